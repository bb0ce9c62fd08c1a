/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * dmring._native: the parts of the Python package that run for each message
 *
 * A call through cffi costs more than most functions of the library, and so does each field of a
 * record. This is an ordinary extension module instead. All its Python objects are in the module's
 * state, so each interpreter has its own.
 */
#ifndef DMRING_PYTHON_NATIVE_H
#define DMRING_PYTHON_NATIVE_H

#include <pyconfig.h>

#define PY_SSIZE_T_CLEAN
#if !defined(Py_GIL_DISABLED) && !defined(Py_LIMITED_API)
#define Py_LIMITED_API 0x030b0000
#endif
#include <Python.h>

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <dmring_mux_inbox.h>

#ifndef Py_GIL_DISABLED
#undef Py_BEGIN_CRITICAL_SECTION
#undef Py_END_CRITICAL_SECTION
#define Py_BEGIN_CRITICAL_SECTION(object)	{
#define Py_END_CRITICAL_SECTION()		}
#endif

#pragma GCC visibility push(hidden)

enum field {
	FIELD_KIND, FIELD_DATA, FIELD_REF, FIELD_SERVICE, FIELD_FLAGS, FIELD_ERROR, FIELD_TOPIC,
	FIELD_DEADLINE, FIELD_HEADERS, FIELD_SENDER, FIELD_JOB, FIELDS
};

/* The first five are the arguments of bind(). */
enum object {
	TYPE_MESSAGE, TYPE_SENDER, KIND_DATA, KIND_EVENT, KIND_REQUEST, NAME_EXTEND, OBJECTS
};

/* The module's state; invariant after bind(). @offsets are those of the slots of a Message. */
struct state {
	PyObject *objects[OBJECTS];
	Py_ssize_t offsets[FIELDS];
};

extern PyType_Spec native_mux_spec, native_cache_spec;

/* By the clock of the library, in seconds */
double native_now(void);
/* Raise OSError for the result @error of the library. Returns NULL. */
PyObject *native_raise(int error, const char *why);

/* Fill in @s->offsets. Returns -1 with an exception. */
int native_find_fields(struct state *s);
/* Return a list of the records of dmring_mux_read(), as connection.py describes them. */
PyObject *native_records(const struct state *s, const struct dmring_mux_batch *batch);
/* Return a list of those of dmring_mux_take(): a Message each, or an OSError for a gap. */
PyObject *native_items(const struct state *s, const struct dmring_mux_batch *batch);

PyObject *native_join_headers(PyObject *module, PyObject *headers);
PyObject *native_parse_headers(PyObject *module, PyObject *text);

#pragma GCC visibility pop

#endif /* DMRING_PYTHON_NATIVE_H */
