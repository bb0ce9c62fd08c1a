// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * dmring._native.Mux: a struct dmring_mux, with the functions that never block as its methods
 *
 * Each method runs without a break, under the GIL or in the object's critical section. So any
 * thread, signal handler or finalizer may call it. Errors raise OSError. After shut(), a method
 * that begins something fails, and the others do nothing.
 */
#include "native.h"

#include <math.h>

/* @mux is NULL after shut(), and @owned after close(). @state lives as long as the type. */
struct mux {
	PyObject_HEAD
	struct dmring_mux *mux;
	struct dmring_mux *owned;
	const struct state *state;
	char name[DMRING_NAME_SIZE];
};

/* The arguments of a method, after its format. Text is a str or a buffer, or None for NULL. */
#define ARGS_MAX	6
struct arg {
	union {
		__u64 number;
		double seconds;
		PyObject *object;
	};
	const char *text;
	size_t len;
	Py_buffer view;
};

static int get_text(PyObject *from, struct arg *to)
{
	Py_ssize_t len = 0;

	if (from == Py_None)
		to->text = NULL;
	else if (PyBytes_CheckExact(from))
		PyBytes_AsStringAndSize(from, (char **)&to->text, &len);
	else if (PyUnicode_Check(from))
		to->text = PyUnicode_AsUTF8AndSize(from, &len);
	else if (!PyObject_GetBuffer(from, &to->view, PyBUF_SIMPLE))
		to->text = to->view.buf ?: "";

	to->len = to->view.obj ? to->view.len : len;
	return PyErr_Occurred() ? -1 : 0;
}

/* @kind: 'n' is a number, 's' seconds or None, 'o' an object, 't' text, and 'd' text but None. */
static int get_arg(char kind, PyObject *from, struct arg *to)
{
	to->view.obj = NULL;
	if (kind == 'd' && from == Py_None)
		PyErr_SetString(PyExc_TypeError, "expected bytes or a str, not None");
	else if (kind == 't' || kind == 'd')
		return get_text(from, to);
	else if (kind == 'n')
		to->number = PyLong_AsUnsignedLongLongMask(from);
	else if (kind == 's')
		to->seconds = from == Py_None ? INFINITY : PyFloat_AsDouble(from);
	else
		to->object = from;
	return PyErr_Occurred() ? -1 : 0;
}

/* Rounded up. A time that does not fit an int is no limit. */
static int milliseconds(double seconds)
{
	double ms = seconds * 1000;

	if (!(ms < INT_MAX - 1000))
		return -1;
	return ms <= 0 ? 0 : (int)ms + ((int)ms < ms);
}

typedef PyObject *method_fn(struct mux *self, const struct arg *a);
enum when_shut { FAILS, IS_SILENT };

static PyObject *raise_closed(struct mux *self)
{
	int error = dmring_fail(-EINVAL, "ring \"%s\" is closed", self->name);

	return native_raise(error, dmring_why());
}

/* Converting an argument can run Python code, so that comes first. */
static inline PyObject *invoke(struct mux *self, method_fn *method, const char *format,
			       enum when_shut when_shut, PyObject *const *args, Py_ssize_t count)
{
	struct arg a[ARGS_MAX];
	PyObject *result = NULL;
	Py_ssize_t i = 0;

	if ((size_t)count != strlen(format))
		return PyErr_Format(PyExc_TypeError, "wrong number of arguments");
	while (i < count && !get_arg(format[i], args[i], a + i))
		i++;

	Py_BEGIN_CRITICAL_SECTION(self);
	if (i == count && self->mux)
		result = method(self, a);
	else if (i == count)
		result = when_shut == FAILS ? raise_closed(self) : PyLong_FromLong(0);
	Py_END_CRITICAL_SECTION();

	while (i--) {
		if (a[i].view.obj)
			PyBuffer_Release(&a[i].view);
	}
	return result;
}

#define METHOD(name, format, when_shut)							\
	static method_fn do_##name;							\
	static PyObject *mux_##name(PyObject *self, PyObject *const *args, Py_ssize_t count) \
	{										\
		return invoke((struct mux *)self, do_##name, format, when_shut, args, count); \
	}										\
	static PyObject *do_##name(struct mux *self, const struct arg *a)

static PyObject *done(void)
{
	return Py_NewRef(Py_None);
}

static PyObject *result_of(struct mux *self, int ret)
{
	return ret < 0 ? native_raise(ret, dmring_mux_why(self->mux)) : PyLong_FromLong(ret);
}

/* An operation returns its ID if it is pending, or else 0. */
static PyObject *started(struct mux *self, __u64 id, int ret)
{
	return ret == DMRING_MUX_PENDING ? PyLong_FromUnsignedLongLong(id) : result_of(self, ret);
}

static unsigned int prefix_flag(const struct arg *is_prefix)
{
	return is_prefix->number ? DMRING_PREFIX : 0;
}

/* Consume @list, and append it to @deque. A signal handler cannot come in between. */
static PyObject *extend(struct mux *self, PyObject *deque, PyObject *list, bool result)
{
	PyObject *name = self->state->objects[NAME_EXTEND];
	PyObject *none = list ? PyObject_CallMethodObjArgs(deque, name, list, NULL) : NULL;

	Py_XDECREF(list);
	Py_XDECREF(none);
	return none ? PyBool_FromLong(result) : NULL;
}

/*
 * Reading
 */

/* read(deque) returns whether it must be called again. */
METHOD(read, "o", IS_SILENT)
{
	struct dmring_mux_batch batch;
	int ret = dmring_mux_read(self->mux, &batch);

	if (ret < 0 || !batch.size)
		return result_of(self, ret);
	return extend(self, a[0].object, native_records(self->state, &batch), ret);
}

/* take(id, deque) returns whether there was anything. */
METHOD(take, "no", IS_SILENT)
{
	struct dmring_mux_batch batch;

	dmring_mux_take(self->mux, a[0].number, &batch);
	if (!batch.size)
		return PyBool_FromLong(false);
	return extend(self, a[1].object, native_items(self->state, &batch), true);
}

METHOD(fd, "", FAILS)
{
	return result_of(self, dmring_mux_fd(self->mux));
}

METHOD(attend, "nn", IS_SILENT)
{
	dmring_mux_attend(self->mux, a[0].number, a[1].number, 0);
	return done();
}

/* leave(id, unhandled) */
METHOD(leave, "nn", IS_SILENT)
{
	dmring_mux_attend(self->mux, a[0].number, false, a[1].number);
	return done();
}

METHOD(hold, "n", IS_SILENT)
{
	dmring_mux_hold(self->mux, a[0].number);
	return done();
}

METHOD(pace_by_inbox, "n", IS_SILENT)
{
	dmring_mux_pace_by_inbox(self->mux, a[0].number);
	return done();
}

METHOD(limit_calls, "n", IS_SILENT)
{
	dmring_mux_limit_calls(self->mux, a[0].number);
	return done();
}

METHOD(queue_requests, "n", FAILS)
{
	return result_of(self, dmring_mux_queue_requests(self->mux, a[0].number));
}

/*
 * Subscriptions. A topic is followed by whether it is a prefix.
 */

METHOD(route, "ndn", FAILS)
{
	return result_of(self, dmring_mux_route(self->mux, a[0].number, a[1].text, a[1].len,
						prefix_flag(a + 2)));
}

METHOD(unroute, "n", IS_SILENT)
{
	dmring_mux_unroute(self->mux, a[0].number);
	return done();
}

METHOD(discard, "nn", IS_SILENT)
{
	dmring_mux_discard(self->mux, a[0].number, a[1].number);
	return done();
}

METHOD(route_inbox, "dnn", IS_SILENT)
{
	return result_of(self, dmring_mux_route_inbox(self->mux, a[0].text, a[0].len,
						      prefix_flag(a + 1), a[2].number));
}

METHOD(inbox_wants, "d", IS_SILENT)
{
	return result_of(self, dmring_mux_inbox_wants(self->mux, a[0].text, a[0].len));
}

METHOD(remember, "n", IS_SILENT)
{
	return PyLong_FromUnsignedLongLong(dmring_mux_remember(self->mux, a[0].number));
}

METHOD(replay, "nn", IS_SILENT)
{
	dmring_mux_replay(self->mux, a[0].number, a[1].number);
	return done();
}

/*
 * Operations
 */

METHOD(change, "ndnn", FAILS)
{
	return started(self, a[0].number,
		       dmring_mux_change(self->mux, a[0].number, a[1].text, a[1].len,
					 prefix_flag(a + 2), a[3].number));
}

/* publish(id, topic, data, headers, confirm) */
METHOD(publish, "ntdtn", FAILS)
{
	unsigned int flags = a[4].number ? DMRING_MUX_CONFIRM : 0;

	return started(self, a[0].number,
		       dmring_mux_publish(self->mux, a[0].number, a[1].text, a[1].len, a[2].text,
					  a[2].len, a[3].text, flags));
}

/*
 * post(topic, data, headers) publishes on the connection, and is no operation. It does not wait,
 * and returns -errno, or else dmring_reconnects().
 */
METHOD(post, "tdt", FAILS)
{
	struct dmring *r = dmring_mux_connection(self->mux);
	int ret = dmring_publish_with(r, a[0].text, a[0].len, a[1].text, a[1].len, 0, a[2].text);

	return PyLong_FromLongLong(ret ?: (long long)dmring_reconnects(r));
}

/* flush(id, the number of the first message) */
METHOD(flush, "nn", FAILS)
{
	struct dmring_mux_mark since;

	dmring_mux_mark(self->mux, &since);
	since.accepted = a[1].number - 1;
	return started(self, a[0].number, dmring_mux_flush(self->mux, a[0].number, &since));
}

/* offer_wait(id) */
METHOD(offer_wait, "n", FAILS)
{
	return started(self, a[0].number, dmring_mux_offer_wait(self->mux, a[0].number));
}

/* call(id, service, data, headers, flags, timeout). The service is a str, which ends with a NUL. */
METHOD(call, "nddtns", FAILS)
{
	if (a[1].view.obj)
		return PyErr_Format(PyExc_TypeError, "the name of a service must be a str");
	if (strlen(a[1].text) != a[1].len)
		return native_raise(-EINVAL, "the name of the service has a NUL character");

	return started(self, a[0].number,
		       dmring_mux_call(self->mux, a[0].number, a[1].text, a[2].text, a[2].len,
				       a[3].text, a[4].number, milliseconds(a[5].seconds)));
}

/* untaken(mark) returns 0 if the ring has taken those jobs, or else the mark. 0 is now. */
METHOD(untaken, "n", IS_SILENT)
{
	__u64 mark = a[0].number;

	return PyLong_FromUnsignedLongLong(dmring_mux_has_taken(self->mux, &mark) ? 0 : mark);
}

METHOD(cancel, "n", IS_SILENT)
{
	dmring_mux_cancel(self->mux, a[0].number);
	return done();
}

METHOD(expire, "n", IS_SILENT)
{
	dmring_mux_expire(self->mux, a[0].number);
	return done();
}

/*
 * Answers
 */

METHOD(start_job, "n", IS_SILENT)
{
	return result_of(self, dmring_mux_start_job(self->mux, a[0].number));
}

METHOD(end_job, "n", IS_SILENT)
{
	return result_of(self, dmring_mux_reply(self->mux, a[0].number, "", 0, NULL));
}

/* reply(id, data, headers) */
METHOD(reply, "ntt", FAILS)
{
	return result_of(self, dmring_mux_reply(self->mux, a[0].number, a[1].text ?: "", a[1].len,
						a[2].text));
}

/* fail(id, error, code, text, headers, is_nested) */
METHOD(fail, "nntttn", FAILS)
{
	return result_of(self, dmring_mux_fail(self->mux, a[0].number, a[1].number, a[2].text,
					       a[3].text, a[4].text, a[5].number));
}

METHOD(refuse, "nnt", IS_SILENT)
{
	dmring_mux_refuse(self->mux, a[0].number, a[1].number, a[2].text, false);
	return done();
}

METHOD(has_answer, "n", IS_SILENT)
{
	return result_of(self, dmring_mux_has_answer(self->mux, a[0].number));
}

METHOD(await_own, "nn", IS_SILENT)
{
	return result_of(self, dmring_mux_await_own(self->mux, a[0].number, a[1].number));
}

/*
 * The beginning and the end
 */

METHOD(drain, "s", IS_SILENT)
{
	dmring_mux_drain(self->mux, milliseconds(a[0].seconds));
	return done();
}

METHOD(forked, "", IS_SILENT)
{
	return result_of(self, dmring_mux_forked(self->mux));
}

/* shut(wakes). A child of fork() must not wake the parent's descriptor. */
METHOD(shut, "n", IS_SILENT)
{
	if (a[0].number)
		dmring_mux_wake(self->mux);
	self->mux = NULL;
	return done();
}

/* close() may block, and returns the library's result. Its caller has the last use of the ring. */
static PyObject *mux_close(PyObject *object, PyObject *unused)
{
	struct mux *self = (struct mux *)object;
	struct dmring_mux *owned;
	PyThreadState *thread;
	int ret;

	Py_BEGIN_CRITICAL_SECTION(self);
	owned = self->owned;
	self->owned = NULL;
	self->mux = NULL;
	Py_END_CRITICAL_SECTION();

	thread = PyEval_SaveThread();
	ret = owned ? dmring_mux_close(owned) : 0;
	PyEval_RestoreThread(thread);
	return PyLong_FromLong(ret);
}

/* Mux(the address of a struct dmring_mux, the name of its ring). Only close() frees the former. */
static PyObject *mux_new(PyTypeObject *type, PyObject *args, PyObject *keywords)
{
	unsigned long address;
	const char *name;
	struct mux *self;

	if (!PyArg_ParseTuple(args, "ks", &address, &name))
		return NULL;

	self = (struct mux *)PyType_GenericAlloc(type, 0);
	if (!self)
		return NULL;

	self->owned = (struct dmring_mux *)address;
	self->mux = self->owned;
	self->state = PyType_GetModuleState(type);
	snprintf(self->name, sizeof(self->name), "%s", name);
	return (PyObject *)self;
}

#define ENTRY(name)	{ #name, (PyCFunction)(void (*)(void))mux_##name, METH_FASTCALL }

static PyMethodDef methods[] = {
	ENTRY(read), ENTRY(take), ENTRY(fd), ENTRY(attend), ENTRY(leave), ENTRY(hold),
	ENTRY(pace_by_inbox), ENTRY(limit_calls), ENTRY(post),
	ENTRY(queue_requests), ENTRY(route), ENTRY(unroute), ENTRY(discard), ENTRY(route_inbox),
	ENTRY(inbox_wants), ENTRY(remember), ENTRY(replay), ENTRY(change), ENTRY(publish),
	ENTRY(flush), ENTRY(call), ENTRY(cancel), ENTRY(expire), ENTRY(reply), ENTRY(fail),
	ENTRY(refuse), ENTRY(has_answer), ENTRY(await_own), ENTRY(drain), ENTRY(forked),
	ENTRY(offer_wait), ENTRY(untaken), ENTRY(start_job), ENTRY(end_job), ENTRY(shut),
	{ "close", mux_close, METH_NOARGS },
	{ }
};

static PyType_Slot slots[] = { { Py_tp_new, mux_new }, { Py_tp_methods, methods }, { } };

PyType_Spec native_mux_spec = {
	.name = "dmring._native.Mux",
	.basicsize = sizeof(struct mux),
	.flags = Py_TPFLAGS_DEFAULT | Py_TPFLAGS_IMMUTABLETYPE,
	.slots = slots,
};
