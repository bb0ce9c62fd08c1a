// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"encoding"
	"fmt"
	"reflect"
	"strconv"
	"syscall"
)

// appendKey appends the text that stands for a key in invalidations. It is the same in all
// languages. Different keys can have one text, such as 7 and "7", and then share their invalidations.
func appendKey[K comparable](text []byte, key K) ([]byte, *Error) {
	switch key := any(key).(type) {
	case string:
		return append(text, key...), nil
	case int:
		return strconv.AppendInt(text, int64(key), 10), nil
	case int64:
		return strconv.AppendInt(text, key, 10), nil
	case uint64:
		return strconv.AppendUint(text, key, 10), nil
	}

	// The recursion would move the caller's buffer to the heap.
	other, err := appendKeyValue(nil, reflect.ValueOf(key))
	return append(text, other...), err
}

func appendKeyValue(text []byte, v reflect.Value) ([]byte, *Error) {
	switch {
	case !v.IsValid():
		return append(text, "None"...), nil
	case v.Kind() == reflect.Interface:
		return appendKeyValue(text, v.Elem())
	case v.Kind() == reflect.Pointer || !v.Comparable():
		return nil, keyError(v)
	case v.Type().Implements(reflect.TypeFor[encoding.TextMarshaler]()):
		return appendMarshalled(text, v)
	case v.Kind() == reflect.String:
		return append(text, v.String()...), nil
	case v.CanInt():
		return strconv.AppendInt(text, v.Int(), 10), nil
	case v.CanUint():
		return strconv.AppendUint(text, v.Uint(), 10), nil
	case v.Kind() == reflect.Bool && v.Bool():
		return append(text, '1'), nil
	case v.Kind() == reflect.Bool:
		return append(text, '0'), nil
	case v.Kind() == reflect.Array && v.Type().Elem().Kind() == reflect.Uint8:
		for i := range v.Len() {
			text = append(text, byte(v.Index(i).Uint()))
		}
		return text, nil
	case v.Kind() == reflect.Array || v.Kind() == reflect.Struct:
		return appendKeyParts(text, v)
	}
	return nil, keyError(v)
}

// appendMarshalled cannot call the method of an unexported field. Any other text of that field
// would not match the invalidations of other programs.
func appendMarshalled(text []byte, v reflect.Value) ([]byte, *Error) {
	if !v.CanInterface() {
		return nil, &Error{Errno: syscall.EINVAL,
			Text: fmt.Sprintf("the key has an unexported field of type %v; export it", v.Type())}
	}

	part, err := v.Interface().(encoding.TextMarshaler).MarshalText()
	if err != nil {
		return nil, &Error{Errno: syscall.EINVAL, Text: "the key has no text: " + err.Error()}
	}
	return append(text, part...), nil
}

func appendKeyParts(text []byte, v reflect.Value) (_ []byte, err *Error) {
	count, part := reflect.Value.Len, reflect.Value.Index
	if v.Kind() == reflect.Struct {
		count, part = reflect.Value.NumField, reflect.Value.Field
	}

	for i := range count(v) {
		if i > 0 {
			text = append(text, ':')
		}
		if text, err = appendKeyValue(text, part(v, i)); err != nil {
			return nil, err
		}
	}
	return text, nil
}

func keyError(v reflect.Value) *Error {
	return &Error{Errno: syscall.EINVAL, Text: fmt.Sprintf("a key must be a string, an integer, a "+
		"TextMarshaler, or an array or struct of these, not %v", v.Type())}
}
