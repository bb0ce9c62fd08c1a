// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * dmring._native: the module, its clock and its errors
 */
#include "native.h"

#include <time.h>

double native_now(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec + now.tv_nsec / 1e9;
}

/* As failure() in base.py */
PyObject *native_raise(int error, const char *why)
{
	PyObject *type = error == -ETIME ? PyExc_TimeoutError : PyExc_OSError;
	PyObject *args = Py_BuildValue("iN", -error,
				       PyUnicode_DecodeUTF8(why, strlen(why), "replace"));

	if (args)
		PyErr_SetObject(type, args);
	Py_XDECREF(args);
	return NULL;
}

static PyObject *now(PyObject *module, PyObject *unused)
{
	return PyFloat_FromDouble(native_now());
}

static PyObject *is_main_interpreter(PyObject *module, PyObject *unused)
{
	return PyBool_FromLong(PyInterpreterState_GetID(PyInterpreterState_Get()) == 0);
}

static PyObject *bind_objects(PyObject *module, PyObject *args)
{
	struct state *s = PyModule_GetState(module);

	for (int i = 0; i < NAME_EXTEND; i++) {
		s->objects[i] = Py_XNewRef(PyTuple_GetItem(args, i));
		if (!s->objects[i])
			return NULL;
	}

	s->objects[NAME_EXTEND] = PyUnicode_InternFromString("extend");
	if (!s->objects[NAME_EXTEND] || native_find_fields(s))
		return NULL;
	return Py_NewRef(Py_None);
}

static int add_type(PyObject *module, const char *name, PyType_Spec *spec)
{
	PyObject *type = PyType_FromModuleAndSpec(module, spec, NULL);
	int ret = PyModule_AddObjectRef(module, name, type);

	Py_XDECREF(type);
	return ret;
}

static int execute(PyObject *module)
{
	return add_type(module, "Mux", &native_mux_spec) ?:
	       add_type(module, "Cache", &native_cache_spec);
}

static int traverse(PyObject *module, visitproc visit, void *arg)
{
	struct state *s = PyModule_GetState(module);

	for (int i = 0; i < OBJECTS; i++)
		Py_VISIT(s->objects[i]);
	return 0;
}

static void free_state(void *module)
{
	struct state *s = PyModule_GetState(module);

	for (int i = 0; i < OBJECTS; i++)
		Py_CLEAR(s->objects[i]);
}

static PyMethodDef functions[] = {
	{ "bind", bind_objects, METH_VARARGS },
	{ "now", now, METH_NOARGS },
	{ "is_main_interpreter", is_main_interpreter, METH_NOARGS },
	{ "join_headers", native_join_headers, METH_O },
	{ "parse_headers", native_parse_headers, METH_O },
	{ }
};

static PyModuleDef_Slot slots[] = {
	{ Py_mod_exec, execute },
#ifdef Py_GIL_DISABLED
	{ Py_mod_gil, Py_MOD_GIL_NOT_USED },
#endif
	{ }
};

/* It has no m_clear, because a Mux may be used until the module is freed. */
static struct PyModuleDef definition = {
	PyModuleDef_HEAD_INIT,
	.m_name = "dmring._native",
	.m_size = sizeof(struct state),
	.m_methods = functions,
	.m_slots = slots,
	.m_traverse = traverse,
	.m_free = free_state,
};

PyMODINIT_FUNC PyInit__native(void)
{
	return PyModuleDef_Init(&definition);
}
