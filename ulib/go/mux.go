// SPDX-License-Identifier: LGPL-2.1-or-later

//go:build linux && cgo

package dmring

/*
#cgo pkg-config: dmring

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <dmring_mux.h>

// A goroutine can move to another thread between two calls, so these copy dmring_why() at once.
struct why {
	char text[256];
};

static int keep_why(int ret, struct why *why)
{
	if (ret)
		snprintf(why->text, sizeof(why->text), "%s", dmring_why());
	return ret;
}

static int mux_open(struct dmring_mux **mux, const char *name, struct dmring_opts opts,
		    struct why *why)
{
	return keep_why(dmring_mux_open(mux, name, &opts), why);
}

static int mux_linger(struct dmring_mux *mux, int timeout_ms, struct why *why)
{
	return keep_why(dmring_linger(dmring_mux_connection(mux), timeout_ms), why);
}

static int mux_close(struct dmring_mux *mux, struct why *why)
{
	return keep_why(dmring_mux_close(mux), why);
}

static int mux_set_offer(struct dmring_mux *mux, const char *service, _Bool on, size_t limit,
			 struct why *why)
{
	return keep_why(on ? dmring_mux_offer_with(mux, service, limit) :
			     dmring_mux_withdraw(mux, service), why);
}

struct joined {
	int ret;
	size_t at; // the offset of the name whose header has failed
};

// Make the text of the headers whose names and values are the strings in the len bytes of fields.
static struct joined join_headers(char *text, const char *fields, size_t len)
{
	text[0] = '\0';
	for (const char *name = fields; name < fields + len;) {
		const char *value = name + strlen(name) + 1;
		int ret = dmring_header_add(text, DMRING_HEADERS_MAX + 1, name, value);

		if (ret)
			return (struct joined){ ret, name - fields };
		name = value + strlen(value) + 1;
	}
	return (struct joined){ 0 };
}

// These take "char *". For "void *", cgo inspects the whole Go object around a payload, which takes
// time, and panics if that object also has pointers.
static int mux_subscribe(struct dmring_mux *mux, __u64 id, const char *topic, size_t len,
			 unsigned int flags)
{
	return dmring_mux_subscribe(mux, id, topic, len, flags);
}

static int mux_publish(struct dmring_mux *mux, __u64 id, const char *topic, size_t topic_len,
		       const char *data, size_t len, const char *headers, unsigned int flags)
{
	return dmring_mux_publish(mux, id, topic, topic_len, data, len, headers, flags);
}

static int mux_call(struct dmring_mux *mux, __u64 id, const char *service, const char *data,
		    size_t len, const char *headers, unsigned int flags, int timeout_ms)
{
	return dmring_mux_call(mux, id, service, data, len, headers, flags, timeout_ms);
}

static int mux_reply(struct dmring_mux *mux, __u64 cap, const char *data, size_t len,
		     const char *headers)
{
	return dmring_mux_reply(mux, cap, data, len, headers);
}
*/
import "C"

import (
	"fmt"
	"math"
	"os"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

// This file converts types; <dmring_mux.h> has the rules. Only files that call C have the build
// constraint above. unsupported.go repeats the names that other files use.

const (
	flagNoEcho   = C.DMRING_NO_ECHO
	flagSendOnly = C.DMRING_SEND_ONLY
	flagLossy    = C.DMRING_LOSSY
	flagConfirms = C.DMRING_CONFIRMS

	defaultCloseTimeout = C.DMRING_LINGER_MS * time.Millisecond

	flagPrefix     = C.DMRING_PREFIX
	flagConfirm    = C.DMRING_MUX_CONFIRM
	flagIdempotent = C.DMRING_REQUEST_IDEMPOTENT
	flagOneWay     = C.DMRING_REQUEST_ONE_WAY
	flagEach       = C.DMRING_REQUEST_EACH
	flagPipelined  = C.DMRING_MUX_PIPELINED

	recordGap     = C.DMRING_MUX_GAP
	recordReady   = C.DMRING_MUX_READY
	recordResult  = C.DMRING_MUX_RESULT
	recordRequest = C.DMRING_MUX_REQUEST
	recordState   = C.DMRING_MUX_STATE
	recordEnd     = C.DMRING_MUX_END

	stateAttached = C.DMRING_STATE_ATTACHED

	errnoApplication = C.DMRING_EAPPLICATION

	outcomeNotExecuted   = C.DMRING_NOT_EXECUTED
	outcomeUnknown       = C.DMRING_OUTCOME_UNKNOWN
	outcomeHandlerFailed = C.DMRING_HANDLER_FAILED
)

// A mux is a struct dmring_mux. Its methods need Conn.mu, except for those that may block.
type mux struct {
	c *C.struct_dmring_mux

	// Buffers for arguments, which would otherwise be allocated for each call
	batch   C.struct_dmring_mux_batch
	strings []byte
	headers [C.DMRING_HEADERS_MAX + 1]byte
}

// next removes the first record. Appending to one of its slices cannot overwrite another.
func (b *batch) next() record {
	head := (*C.struct_dmring_mux_record)(unsafe.Pointer(&(*b)[0]))
	body := (*b)[C.sizeof_struct_dmring_mux_record:head.size]
	*b = (*b)[head.size:]

	nameEnd := int(head.name_len)
	headersEnd := nameEnd + int(head.headers_len)
	end := headersEnd + int(head.len)
	return record{
		kind:    int(head._type),
		id:      uint64(head.id),
		errno:   syscall.Errno(-head.error),
		value:   int(head.value),
		name:    body[:nameEnd:nameEnd],
		headers: body[nameEnd:headersEnd:headersEnd],
		data:    body[headersEnd:end:end],
		sender:  senderIn(body[end:]),
	}
}

// senderIn is dmring_mux_sender() for what follows the data of a record, without a call of C.
func senderIn(rest []byte) *Sender {
	at := len(rest) - C.sizeof_struct_dmring_ident
	if at < 0 {
		return nil
	}

	ident := (*C.struct_dmring_ident)(unsafe.Pointer(&rest[at]))
	return &Sender{uint32(ident.pid), uint32(ident.uid), uint32(ident.gid), uint32(ident.node)}
}

// isOneWay is dmring_mux_is_one_way() for the services of dmring_mux_offer_with().
func isOneWay(id uint64) bool {
	return id>>60 == C.DMRING_MUX_ONE_WAY>>60
}

func chars(b []byte) *C.char {
	return (*C.char)(unsafe.Pointer(unsafe.SliceData(b)))
}

// topicChars returns NULL only if there is no topic. The empty prefix is a topic.
func topicChars(topic string, hasTopic bool) *C.char {
	if !hasTopic {
		return nil
	}
	if topic == "" {
		topic = "\x00"
	}
	return (*C.char)(unsafe.Pointer(unsafe.StringData(topic)))
}

// appendString appends s as a C string. C would silently cut it at a NUL.
func appendString(buf []byte, s string) ([]byte, *Error) {
	if strings.IndexByte(s, 0) >= 0 {
		return buf, &Error{Errno: syscall.EINVAL, Text: fmt.Sprintf("%.64q contains a NUL", s)}
	}
	return append(append(buf, s...), 0), nil
}

// milliseconds rounds up, so that the library's timeout never precedes a context's deadline.
func milliseconds(d time.Duration) C.int {
	d = min(max(d, 0), math.MaxInt32*time.Millisecond)
	return C.int((d + time.Millisecond - 1) / time.Millisecond)
}

func errorWithWhy(ret C.int, why *C.struct_why) *Error {
	if ret == 0 {
		return nil
	}
	return &Error{Errno: syscall.Errno(-ret), Text: C.GoString(&why.text[0])}
}

// openMux may block.
func openMux(ring string, o *connectOptions) (*mux, *Error) {
	name, err := appendString(nil, ring)
	if err != nil {
		return nil, err
	}

	opts := C.struct_dmring_opts{
		size:         C.sizeof_struct_dmring_opts,
		flags:        C.__u32(o.flags),
		max_requests: C.size_t(o.maxRequests),
		backlog:      C.size_t(o.backlog),
	}
	if o.isPrivate {
		opts.scope = C.DMRING_PROCESS
	}

	var c *C.struct_dmring_mux
	var why C.struct_why
	if ret := C.mux_open(&c, chars(name), opts, &why); ret != 0 {
		return nil, errorWithWhy(ret, &why)
	}
	return &mux{c: c}, nil
}

// linger may block.
func (m *mux) linger(timeout time.Duration) *Error {
	var why C.struct_why
	return errorWithWhy(C.mux_linger(m.c, milliseconds(timeout), &why), &why)
}

// close may block. It cannot fail if nothing was sent.
func (m *mux) close() *Error {
	var why C.struct_why
	return errorWithWhy(C.mux_close(m.c, &why), &why)
}

// setOffer offers or withdraws a service. It may block.
func (m *mux) setOffer(service string, isOffered bool, limit int) *Error {
	name, err := appendString(nil, service)
	if err != nil {
		return err
	}

	var why C.struct_why
	ret := C.mux_set_offer(m.c, chars(name), C._Bool(isOffered), C.size_t(limit), &why)
	return errorWithWhy(ret, &why)
}

// hasService also needs Conn.offering, so that it does not block.
func (m *mux) hasService(service string) bool {
	return C.dmring_mux_has_service(m.c, chars(append([]byte(service), 0))) != 0
}

func (m *mux) pollable() (*os.File, error) {
	return pollableCopy(C.dmring_mux_fd(m.c))
}

// pollableCopy duplicates fd, because a File closes its own. The runtime polls only a non-blocking
// descriptor.
func pollableCopy(fd C.int) (*os.File, error) {
	dup, _, errno := syscall.Syscall(syscall.SYS_FCNTL, uintptr(fd), syscall.F_DUPFD_CLOEXEC, 0)
	if errno != 0 {
		return nil, errno
	}

	if err := syscall.SetNonblock(int(dup), true); err != nil {
		syscall.Close(int(dup))
		return nil, err
	}
	return os.NewFile(dup, "dmring"), nil
}

func (m *mux) hasQuorum() bool {
	return C.dmring_quorum_get(C.dmring_mux_connection(m.c), nil) == 0
}

// check converts a return value. 1 is DMRING_MUX_PENDING, or asks for another read.
func (m *mux) check(ret C.int) (isPending bool, err *Error) {
	if ret < 0 {
		return false, &Error{Errno: syscall.Errno(-ret), Text: C.GoString(C.dmring_mux_why(m.c))}
	}
	return ret > 0, nil
}

// lastBatch returns the library's memory.
func (m *mux) lastBatch() batch {
	records := unsafe.Slice((*byte)(m.batch.records), m.batch.size)
	m.batch = C.struct_dmring_mux_batch{}
	return records
}

// read returns a batch that is valid only until Conn.mu is released.
func (m *mux) read() (b batch, hasMore bool, err *Error) {
	hasMore, err = m.check(C.dmring_mux_read(m.c, &m.batch))
	if err != nil {
		return nil, false, err
	}
	return m.lastBatch(), hasMore, nil
}

// take returns a batch that is valid only until Conn.mu is released.
func (m *mux) take(id uint64) batch {
	C.dmring_mux_take(m.c, C.__u64(id), &m.batch)
	return m.lastBatch()
}

// encode returns h as a string of headers, which is valid until the next call.
func (m *mux) encode(h Header) (*C.char, *Error) {
	if len(h) == 0 {
		return nil, nil
	}

	fields := m.strings[:0]
	for name, value := range h {
		var err *Error
		if fields, err = appendString(fields, name); err == nil {
			fields, err = appendString(fields, value)
		}
		if err != nil {
			return nil, headerError(name, err.Errno, C.DMRING_HEADERS_MAX)
		}
	}

	text := chars(m.headers[:])
	if joined := C.join_headers(text, chars(fields), C.size_t(len(fields))); joined.ret != 0 {
		name := C.GoString(chars(fields[joined.at:]))
		return nil, headerError(name, syscall.Errno(-joined.ret), C.DMRING_HEADERS_MAX)
	}
	m.strings = fields
	return text, nil
}

func (m *mux) subscribe(id uint64, topic string, hasTopic bool, flags uint) (bool, *Error) {
	return m.check(C.mux_subscribe(m.c, C.__u64(id), topicChars(topic, hasTopic),
		C.size_t(len(topic)), C.uint(flags)))
}

func (m *mux) unsubscribe(id uint64, unhandled int) {
	C.dmring_mux_discard(m.c, C.__u64(id), C.size_t(unhandled))
}

func (m *mux) publish(id uint64, topic string, hasTopic bool, data []byte,
	o sendOptions) (bool, *Error) {
	headers, err := m.encode(o.header)
	if err != nil {
		return false, err
	}

	return m.check(C.mux_publish(m.c, C.__u64(id), topicChars(topic, hasTopic),
		C.size_t(len(topic)), chars(data), C.size_t(len(data)), headers, C.uint(o.flags)))
}

type muxPosition C.struct_dmring_mux_mark

func (m *mux) position() (position muxPosition) {
	C.dmring_mux_mark(m.c, (*C.struct_dmring_mux_mark)(&position))
	return position
}

func (m *mux) flush(id uint64, since muxPosition) (bool, *Error) {
	return m.check(C.dmring_mux_flush(m.c, C.__u64(id), (*C.struct_dmring_mux_mark)(&since)))
}

func (m *mux) awaitOffers(id uint64) (bool, *Error) {
	return m.check(C.dmring_mux_offer_wait(m.c, C.__u64(id)))
}

// call has no deadline if that is zero.
func (m *mux) call(id uint64, service string, data []byte, o sendOptions,
	deadline time.Time) (bool, *Error) {
	headers, err := m.encode(o.header)
	if err != nil {
		return false, err
	}
	if m.strings, err = appendString(m.strings[:0], service); err != nil {
		return false, err
	}

	timeout := C.int(-1)
	if !deadline.IsZero() {
		timeout = milliseconds(time.Until(deadline))
	}
	return m.check(C.mux_call(m.c, C.__u64(id), chars(m.strings), chars(data),
		C.size_t(len(data)), headers, C.uint(o.flags), timeout))
}

func (m *mux) cancel(id uint64) {
	C.dmring_mux_cancel(m.c, C.__u64(id))
}

func (m *mux) expire(id uint64) {
	C.dmring_mux_expire(m.c, C.__u64(id))
}

func (m *mux) reply(capability uint64, data []byte, h Header) *Error {
	headers, err := m.encode(h)
	if err != nil {
		return err
	}

	_, err = m.check(C.mux_reply(m.c, C.__u64(capability), chars(data), C.size_t(len(data)),
		headers))
	return err
}

func (m *mux) refuse(capability uint64, r refusal) *Error {
	id, errno, text := C.__u64(capability), C.int(r.errno), textChars(r.text)
	var isNested C.int
	if r.isNested {
		isNested = 1
	}

	if r.errno != errnoApplication && len(r.header) == 0 {
		C.dmring_mux_refuse(m.c, id, errno, text, isNested)
		return nil
	}

	headers, err := m.encode(r.header)
	if err == nil {
		_, err = m.check(C.dmring_mux_fail(m.c, id, errno, textChars(r.code), text, headers,
			isNested))
	}
	return err
}

// textChars makes any string a C string in UTF-8.
func textChars(text string) *C.char {
	text = strings.ReplaceAll(strings.ToValidUTF8(text, "\uFFFD"), "\x00", " ")
	return chars(append([]byte(text), 0))
}

func (m *mux) drain(timeout time.Duration) {
	C.dmring_mux_drain(m.c, milliseconds(timeout))
}
