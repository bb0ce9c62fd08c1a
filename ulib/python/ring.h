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
#include <dmring.h>

/* The Python objects that make a message; invariant after bind() */
static struct {
	PyObject *new_tuple;
	PyObject *plain_type;
	PyObject *topic_type;
	PyObject *topic_attribute;
	PyObject *timed_type;
	PyObject *deadline_attribute;
	PyObject *headers_type;
	PyObject *headers_attribute;
	PyObject *kinds;	/* a tuple, indexed by DMRING_REC_* */
} maker;

static PyObject *new_message(PyObject *type, const struct dmring_msg *m, PyObject *data)
{
	/* With a topic, these two are private to the library. */
	unsigned int service = type == maker.topic_type ? 0 : m->service;
	unsigned int flags = type == maker.topic_type ? 0 : m->flags;
	PyObject *fields, *message;

	fields = Py_BuildValue("OOKIIiO", PyTuple_GetItem(maker.kinds, m->type), data, m->ref,
			       service, flags, -m->error, Py_False);
	if (!fields)
		return NULL;

	message = PyObject_CallFunctionObjArgs(maker.new_tuple, type, fields, NULL);
	Py_DECREF(fields);
	return message;
}

/* A message of @type whose @attribute is @value. This consumes @value, which may be NULL. */
static PyObject *new_message_with(PyObject *type, const struct dmring_msg *m, PyObject *data,
				  PyObject *attribute, PyObject *value)
{
	PyObject *message = value ? new_message(type, m, data) : NULL;

	if (message && PyObject_SetAttr(message, attribute, value))
		Py_CLEAR(message);

	Py_XDECREF(value);
	return message;
}

/* By the clock of time.monotonic() */
static PyObject *deadline_of(const struct dmring_msg *m)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return PyFloat_FromDouble(now.tv_sec + now.tv_nsec / 1e9 + m->left_ms / 1e3);
}

/* The tuple comes last. It can start the garbage collector, whose finalizers may read. */
static PyObject *copy_message(const struct dmring_msg *m, PyObject *plain_type)
{
	size_t len;
	const char *topic = dmring_topic(m, &len);
	PyObject *data = PyBytes_FromStringAndSize(m->data, m->len);
	PyObject *message;

	if (!data)
		return NULL;

	if (topic)
		message = new_message_with(maker.topic_type, m, data, maker.topic_attribute,
					   PyBytes_FromStringAndSize(topic, len));
	else if (m->type == DMRING_REC_REQUEST && m->left_ms >= 0)
		message = new_message_with(maker.timed_type, m, data, maker.deadline_attribute,
					   deadline_of(m));
	else
		message = new_message(plain_type, m, data);

	Py_DECREF(data);
	return message;
}

static PyObject *copy_with_headers(const struct dmring_msg *m, const char *headers)
{
	PyObject *text = PyBytes_FromString(headers);
	PyObject *message = text ? copy_message(m, maker.headers_type) : NULL;

	if (message && PyObject_SetAttr(message, maker.headers_attribute, text))
		Py_CLEAR(message);

	Py_XDECREF(text);
	return message;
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
	const char *headers;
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

	headers = dmring_headers((struct dmring *)address, m);
	return *headers ? copy_with_headers(m, headers) : copy_message(m, maker.plain_type);
}

/* bind() takes the members of maker, and keeps them for ever. */
static PyObject *ring_bind(PyObject *module, PyObject *args)
{
	if (!PyArg_ParseTuple(args, "OOOOOOOOO", &maker.new_tuple, &maker.plain_type,
			      &maker.topic_type, &maker.topic_attribute, &maker.timed_type,
			      &maker.deadline_attribute, &maker.headers_type,
			      &maker.headers_attribute, &maker.kinds))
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
