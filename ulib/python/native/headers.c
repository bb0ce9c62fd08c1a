// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * dmring._native: headers as a dict, and as the library's text
 */
#include "native.h"

/* Returns -1 with an exception. @text has DMRING_HEADERS_MAX + 1 bytes. */
static int add_line(char *text, PyObject *name, PyObject *value)
{
	PyObject *n = PyUnicode_AsEncodedString(name, NULL, "surrogateescape");
	PyObject *v = n ? PyUnicode_AsEncodedString(value, NULL, "surrogateescape") : NULL;
	int ret = v ? 0 : -ENOMEM;

	if (v && (strlen(PyBytes_AsString(n)) != (size_t)PyBytes_Size(n) ||
		  strlen(PyBytes_AsString(v)) != (size_t)PyBytes_Size(v)))
		ret = dmring_fail(-EINVAL, "header \"%.64s\" has a NUL character",
				  PyBytes_AsString(n));
	if (!ret)
		ret = dmring_header_add(text, DMRING_HEADERS_MAX + 1, PyBytes_AsString(n),
					PyBytes_AsString(v));
	if (ret && v)
		native_raise(ret, dmring_why());

	Py_XDECREF(n);
	Py_XDECREF(v);
	return ret ? -1 : 0;
}

static int add_item(char *text, PyObject *item)
{
	PyObject *name = PyTuple_GetItem(item, 0), *value = name ? PyTuple_GetItem(item, 1) : NULL;

	if (!value)
		return -1;
	if (PyUnicode_Check(name) && PyUnicode_Check(value))
		return add_line(text, name, value);

	PyErr_Format(PyExc_TypeError, "the name and the value of header %R must be str", name);
	return -1;
}

/* join_headers(mapping) returns bytes. */
PyObject *native_join_headers(PyObject *module, PyObject *headers)
{
	PyObject *items = PyMapping_Items(headers);
	char text[DMRING_HEADERS_MAX + 1];
	int ret = items ? 0 : -1;

	text[0] = '\0';
	for (Py_ssize_t i = 0; !ret && i < PyList_Size(items); i++)
		ret = add_item(text, PyList_GetItem(items, i));

	Py_XDECREF(items);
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
