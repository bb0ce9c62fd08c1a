/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The ring helpers of the Python package; part of dmring._lib
 *
 * A call from Python costs more than most functions of the library. With these, a message needs
 * one call. Reading each field through cffi would cost as much again, so receive() is an ordinary
 * extension function.
 */
#ifndef DMRING_PYTHON_RING_H
#define DMRING_PYTHON_RING_H

#include <Python.h>
#include <time.h>
#include <unistd.h>
#include <dmring.h>

/* The Python objects that make a message; invariant after bind() */
static struct {
	PyObject *type;
	PyObject *fields;	/* a tuple of the names of its fields */
	PyObject *kinds;	/* a tuple, indexed by DMRING_REC_* */
} maker;

/*
 * Make a Message of the @count @values, and consume them. A NULL among them is an exception.
 * The constructor of a frozen dataclass would take longer than the rest of a read.
 */
static PyObject *new_message(PyObject **values, size_t count)
{
	PyObject *message = NULL;
	size_t i;

	if (!PyErr_Occurred())
		message = PyType_GenericAlloc((PyTypeObject *)maker.type, 0);

	for (i = 0; i < count; i++) {
		PyObject *name = PyTuple_GetItem(maker.fields, i);

		if (message && PyObject_GenericSetAttr(message, name, values[i]))
			Py_CLEAR(message);
		Py_XDECREF(values[i]);
	}
	return message;
}

/* By the clock of time.monotonic(), or None */
static PyObject *deadline_of(const struct dmring_msg *m)
{
	struct timespec now;

	if (m->type != DMRING_REC_REQUEST || m->left_ms < 0)
		Py_RETURN_NONE;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return PyFloat_FromDouble(now.tv_sec + now.tv_nsec / 1e9 + m->left_ms / 1e3);
}

/* The Message is allocated last. It can start the garbage collector, whose finalizers may read. */
static PyObject *copy_message(const struct dmring_msg *m, const char *headers)
{
	size_t topic_len;
	const char *topic = dmring_topic(m, &topic_len);
	PyObject *values[] = {
		Py_XNewRef(PyTuple_GetItem(maker.kinds, m->type)),
		PyBytes_FromStringAndSize(m->data, m->len),
		PyLong_FromUnsignedLongLong(m->ref),
		/* With a topic, these two are private to the library. */
		PyLong_FromUnsignedLong(topic ? 0 : m->service),
		PyLong_FromUnsignedLong(topic ? 0 : m->flags),
		PyLong_FromLong(-m->error),
		topic ? PyBytes_FromStringAndSize(topic, topic_len) : Py_NewRef(Py_None),
		deadline_of(m),
		PyBytes_FromString(headers),
	};

	return new_message(values, Py_ARRAY_LENGTH(values));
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
static PyObject *ring_parse_headers(PyObject *module, PyObject *text)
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

/* receive(address of the handle, timeout_ms) returns a Message, or -errno. */
static PyObject *ring_receive(PyObject *module, PyObject *args)
{
	const struct dmring_msg *m;
	PyThreadState *thread;
	unsigned long address;
	int timeout_ms, ret;

	if (!PyArg_ParseTuple(args, "ki", &address, &timeout_ms))
		return NULL;

	thread = PyEval_SaveThread();
	ret = dmring_next((struct dmring *)address, &m, timeout_ms);
	PyEval_RestoreThread(thread);

	if (ret)
		return PyLong_FromLong(ret);

	return copy_message(m, dmring_headers((struct dmring *)address, m));
}

/* bind() takes the objects of maker, and keeps them for ever. */
static PyObject *ring_bind(PyObject *module, PyObject *args)
{
	if (!PyArg_ParseTuple(args, "OOO", &maker.type, &maker.fields, &maker.kinds))
		return NULL;

	Py_INCREF(args);
	Py_RETURN_NONE;
}

/* Add those functions to dmring._lib. cffi calls this without the GIL. */
static void ring_add_functions(void)
{
	static PyMethodDef functions[] = {
		{ "bind", ring_bind, METH_VARARGS }, { "receive", ring_receive, METH_VARARGS },
		{ "parse_headers", ring_parse_headers, METH_O },
	};
	PyGILState_STATE gil = PyGILState_Ensure();
	PyObject *module = PyImport_AddModule("dmring._lib");
	size_t i;

	/* After a failure, the caller gets Python's pending exception. */
	for (i = 0; i < Py_ARRAY_LENGTH(functions) && !PyErr_Occurred(); i++)
		PyModule_AddObject(module, functions[i].ml_name,
				   PyCFunction_New(functions + i, NULL));
	PyGILState_Release(gil);
}

/* The process that has called ring_fail_at_exit(). Its children inherit the handler. */
static pid_t failed_process;

static void exit_with_failure(void)
{
	if (getpid() != failed_process)
		return;

	fflush(NULL);
	_exit(EXIT_FAILURE);
}

/* Python's own exit handlers cannot change the exit status. This one runs after them. */
static int ring_fail_at_exit(void)
{
	if (__atomic_exchange_n(&failed_process, getpid(), __ATOMIC_RELAXED))
		return 0;
	return atexit(exit_with_failure) ? -ENOMEM : 0;
}

/* A number that changes when the connection is lost, and when it is back */
static int64_t ring_epoch(struct dmring *r)
{
	return dmring_reason(r) ? -1 : (int64_t)dmring_reconnects(r);
}

/* Publish, or send if @topic is NULL. Returns -errno, or ring_epoch(). */
static int64_t ring_post(struct dmring *r, const char *topic, size_t topic_len, const char *data,
			 size_t len, int timeout_ms)
{
	int ret = topic ? dmring_publish_wait(r, topic, topic_len, data, len, timeout_ms) :
			  dmring_send_wait(r, data, len, timeout_ms);

	return ret ?: (int64_t)dmring_reconnects(r);
}

#endif /* DMRING_PYTHON_RING_H */
