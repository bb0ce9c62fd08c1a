// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * dmring._native: the records of a multiplexer as Python objects
 *
 * No Python code may run here: it could use the multiplexer, and so overwrite the batch.
 */
#include "native.h"

#include <structmember.h>

#define NONE	Py_NewRef(Py_None)

typedef PyObject *convert_fn(const struct state *s, const struct dmring_mux_record *r);

static const char *const field_names[FIELDS] = {
	"kind", "data", "ref", "service", "flags", "error", "topic", "deadline", "_headers",
	"sender", "_job",
};

int native_find_fields(struct state *s)
{
	PyMemberDef *all = PyType_GetSlot((PyTypeObject *)s->objects[TYPE_MESSAGE], Py_tp_members);
	int found = 0;

	for (PyMemberDef *slot = all; slot && slot->name; slot++) {
		for (int i = 0; i < FIELDS; i++) {
			if (strcmp(slot->name, field_names[i]) || slot->type != T_OBJECT_EX)
				continue;
			s->offsets[i] = slot->offset;
			found++;
		}
	}

	if (found != FIELDS)
		PyErr_SetString(PyExc_ImportError, "dmring's extension is from another release");
	return found == FIELDS ? 0 : -1;
}

static const char *name_of(const struct dmring_mux_record *r)
{
	return (const char *)(r + 1);
}

static PyObject *new_headers(const struct dmring_mux_record *r)
{
	return PyBytes_FromStringAndSize(name_of(r) + r->name_len, r->headers_len);
}

static PyObject *new_data(const struct dmring_mux_record *r)
{
	return PyBytes_FromStringAndSize(name_of(r) + r->name_len + r->headers_len, r->len);
}

/* The constructor of a named tuple is Python code, but that of tuple is not. */
static PyObject *new_sender(const struct state *s, const struct dmring_mux_record *r)
{
	const struct dmring_ident *who = dmring_mux_sender(r);

	if (!who)
		return NONE;
	return PyObject_CallMethod((PyObject *)&PyTuple_Type, "__new__", "O(IIII)",
				   s->objects[TYPE_SENDER], who->pid, who->uid, who->gid,
				   who->node);
}

/*
 * Make a Message of the @values, and consume them. A NULL among them is an exception. The
 * constructor of a frozen dataclass would take longer than the rest of a read.
 */
static PyObject *new_message(const struct state *s, PyObject **values)
{
	PyObject *message = PyType_GenericAlloc((PyTypeObject *)s->objects[TYPE_MESSAGE], 0);
	bool is_whole = true;

	for (int i = 0; i < FIELDS; i++) {
		is_whole &= !!values[i];
		if (message)
			*(PyObject **)((char *)message + s->offsets[i]) = values[i];
		else
			Py_XDECREF(values[i]);
	}

	if (!is_whole)
		Py_CLEAR(message);
	return message;
}

static PyObject *new_gap(const struct dmring_mux_record *r)
{
	PyObject *why = PyUnicode_DecodeUTF8(name_of(r), r->len, "replace");

	return PyObject_CallFunction(PyExc_OSError, "iN", EOVERFLOW, why);
}

static PyObject *new_item(const struct state *s, const struct dmring_mux_record *r)
{
	struct dmring_mux_queued request = { };
	enum object kind = r->type == DMRING_MUX_EVENT ? KIND_EVENT : KIND_DATA;
	bool has_topic = r->type == DMRING_MUX_MESSAGE && r->name_len;

	if (r->type == DMRING_MUX_GAP)
		return new_gap(r);
	if (r->type == DMRING_MUX_QUEUED) {
		memcpy(&request, name_of(r), sizeof(request));
		kind = KIND_REQUEST;
	}

	return new_message(s, (PyObject *[FIELDS]){
		Py_NewRef(s->objects[kind]), new_data(r), PyLong_FromUnsignedLongLong(request.ref),
		PyLong_FromLong(request.service), PyLong_FromLong(request.flags),
		PyLong_FromLong(0),
		has_topic ? PyBytes_FromStringAndSize(name_of(r), r->name_len) : NONE,
		request.deadline_ns ? PyFloat_FromDouble(request.deadline_ns / 1e9) : NONE,
		new_headers(r), new_sender(s, r), PyLong_FromUnsignedLongLong(request.job),
	});
}

static PyObject *new_record(const struct state *s, const struct dmring_mux_record *r)
{
	bool has_deadline = r->type == DMRING_MUX_REQUEST && r->value >= 0;
	PyObject *values[] = {
		PyLong_FromLong(r->type), PyLong_FromUnsignedLongLong(r->id),
		PyLong_FromLong(r->error), PyLong_FromLong(r->value),
		PyBytes_FromStringAndSize(name_of(r), r->name_len), new_headers(r), new_data(r),
		has_deadline ? PyFloat_FromDouble(native_now() + r->value / 1e3) : NONE,
		new_sender(s, r),
	};
	Py_ssize_t count = sizeof(values) / sizeof(*values);
	PyObject *record = PyTuple_New(count);

	for (Py_ssize_t i = 0; i < count; i++) {
		if (!values[i])
			Py_CLEAR(record);
		else if (record)
			PyTuple_SetItem(record, i, values[i]);
		else
			Py_DECREF(values[i]);
	}
	return record;
}

/* Before Python 3.12, an allocation can start the garbage collector, which runs finalizers. */
static PyObject *new_list(const struct state *s, const struct dmring_mux_batch *batch,
			  convert_fn *convert)
{
	bool was_collecting = Py_Version < 0x030c0000 && PyGC_Disable();
	PyObject *list = PyList_New(0);
	const struct dmring_mux_record *r;

	for (size_t at = 0; list && at < batch->size; at += r->size) {
		PyObject *item;

		r = (const void *)((const char *)batch->records + at);
		item = convert(s, r);
		if (!item || PyList_Append(list, item))
			Py_CLEAR(list);
		Py_XDECREF(item);
	}

	if (was_collecting)
		PyGC_Enable();
	return list;
}

PyObject *native_records(const struct state *s, const struct dmring_mux_batch *batch)
{
	return new_list(s, batch, new_record);
}

PyObject *native_items(const struct state *s, const struct dmring_mux_batch *batch)
{
	return new_list(s, batch, new_item);
}
