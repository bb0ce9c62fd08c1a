// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * dmring._native: headers as a dict, and as the library's text
 */
#include "native.h"

/*
 * Return @string in UTF-8, or NULL with an exception. Only one with surrogates needs a copy, which
 * the caller finds in *@copy.
 */
static const char *utf8_of(PyObject *string, Py_ssize_t *len, PyObject **copy)
{
	char *text = (char *)PyUnicode_AsUTF8AndSize(string, len);

	if (text || !PyErr_ExceptionMatches(PyExc_UnicodeEncodeError))
		return text;

	PyErr_Clear();
	*copy = PyUnicode_AsEncodedString(string, NULL, "surrogateescape");
	return *copy && !PyBytes_AsStringAndSize(*copy, &text, len) ? text : NULL;
}

/* Returns -1 with an exception. @text has DMRING_HEADERS_MAX + 1 bytes. */
static int add_line(char *text, PyObject *name, PyObject *value)
{
	PyObject *name_copy = NULL, *value_copy = NULL;
	Py_ssize_t name_len, value_len;
	const char *n = utf8_of(name, &name_len, &name_copy);
	const char *v = n ? utf8_of(value, &value_len, &value_copy) : NULL;
	int ret = v ? 0 : -ENOMEM;

	if (v && (memchr(n, 0, name_len) || memchr(v, 0, value_len)))
		ret = dmring_fail(-EINVAL, "header \"%.64s\" has a NUL character", n);
	if (!ret)
		ret = dmring_header_add(text, DMRING_HEADERS_MAX + 1, n, v);
	if (ret && v)
		native_raise(ret, dmring_why());

	Py_XDECREF(name_copy);
	Py_XDECREF(value_copy);
	return ret ? -1 : 0;
}

/* An exception can start the garbage collector, whose finalizers may change the dict. */
static int add_item(char *text, PyObject *name, PyObject *value)
{
	int ret = -1;

	Py_INCREF(name);
	Py_INCREF(value);
	if (PyUnicode_Check(name) && PyUnicode_Check(value))
		ret = add_line(text, name, value);
	else
		PyErr_Format(PyExc_TypeError, "the name and the value of header %R must be str",
			     name);

	Py_DECREF(name);
	Py_DECREF(value);
	return ret;
}

static int add_dict(char *text, PyObject *dict)
{
	PyObject *name, *value;
	Py_ssize_t at = 0;
	int ret = 0;

	Py_BEGIN_CRITICAL_SECTION(dict);
	while (!ret && PyDict_Next(dict, &at, &name, &value))
		ret = add_item(text, name, value);
	Py_END_CRITICAL_SECTION();
	return ret;
}

/* Its items() may repeat a name. */
static int add_mapping(char *text, PyObject *mapping)
{
	PyObject *items = PyMapping_Items(mapping);
	int ret = items ? 0 : -1;

	for (Py_ssize_t i = 0; !ret && i < PyList_Size(items); i++) {
		PyObject *item = PyList_GetItem(items, i), *name = PyTuple_GetItem(item, 0);
		PyObject *value = name ? PyTuple_GetItem(item, 1) : NULL;

		ret = value ? add_item(text, name, value) : -1;
	}

	Py_XDECREF(items);
	return ret;
}

/* join_headers(mapping or None) returns bytes. */
PyObject *native_join_headers(PyObject *module, PyObject *headers)
{
	char text[DMRING_HEADERS_MAX + 1];
	int ret = PyObject_IsTrue(headers);

	text[0] = '\0';
	if (ret > 0)
		ret = (PyDict_CheckExact(headers) ? add_dict : add_mapping)(text, headers);
	return ret ? NULL : PyBytes_FromString(text);
}

/* Returns -1 with an exception. The first header of a name counts, as in dmring_header_get(). */
static int add_header(PyObject *to, const struct dmring_header *h)
{
	PyObject *name = PyUnicode_FromStringAndSize(h->name, h->name_len);
	PyObject *value = name ? PyUnicode_DecodeUTF8(h->value, h->len, "surrogateescape") : NULL;
	int ret = value ? PyDict_Contains(to, name) : -1;

	if (!ret)
		ret = PyDict_SetItem(to, name, value);

	Py_XDECREF(name);
	Py_XDECREF(value);
	return ret;
}

/* parse_headers(bytes) returns a dict. */
PyObject *native_parse_headers(PyObject *module, PyObject *text)
{
	const char *rest = PyBytes_AsString(text);
	PyObject *headers = rest ? PyDict_New() : NULL;
	struct dmring_header h;

	while (headers && (rest = dmring_header_next(rest, &h))) {
		if (add_header(headers, &h) < 0)
			Py_CLEAR(headers);
	}
	return headers;
}
