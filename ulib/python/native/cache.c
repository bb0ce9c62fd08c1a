// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * dmring._native.Cache: a struct dmring_cache, and the list of its values
 *
 * A slot of the list has None, a running load, or an entry, which is a tuple of a key and a value.
 * The GIL keeps the list in step with the library, or a critical section if there is no GIL. So no
 * Python code may run between a call of the library and the use of its slot, not even a finalizer.
 */
#include "native.h"

#include <dmring_cache.h>

#define COLLECT_MAX	64

/* The first three are arguments of the constructor, as cache.py describes them. */
enum reference { TEXT_OF, FAKE_NOW, WARN, SLOTS, TIME_NAMES, MONOTONIC, REFERENCES };

/* All fields are invariant. */
struct cache {
	PyObject_HEAD
	struct dmring_cache *handle;
	PyObject *refs[REFERENCES];
};

/* The text of a key. @data is in the key, in @buffer, or in @owner. */
struct text {
	const char *data;
	Py_ssize_t len;
	PyObject *owner;
	char buffer[256];
};

/*
 * Keys
 */

static bool append(struct text *t, const char *data, size_t len)
{
	if (len > sizeof(t->buffer) - t->len)
		return false;

	memcpy(t->buffer + t->len, data, len);
	t->len += len;
	return true;
}

static bool append_integer(struct text *t, PyObject *key)
{
	char digits[24], *first = digits + sizeof(digits);
	int overflow;
	long long number = PyLong_AsLongLongAndOverflow(key, &overflow);

	if (overflow || number < 0)
		return false;

	do {
		*--first = '0' + number % 10;
		number /= 10;
	} while (number);
	return append(t, first, digits + sizeof(digits) - first);
}

static bool append_part(struct text *t, PyObject *key)
{
	const char *data;
	Py_ssize_t len;

	if (PyLong_CheckExact(key))
		return append_integer(t, key);
	if (PyBytes_CheckExact(key))
		return append(t, PyBytes_AsString(key), PyBytes_Size(key));
	if (!PyUnicode_CheckExact(key))
		return false;

	/* TEXT_OF also takes surrogates. */
	data = PyUnicode_AsUTF8AndSize(key, &len);
	if (!data)
		PyErr_Clear();
	return data && append(t, data, len);
}

/* Returns false if TEXT_OF is needed, whose result this equals for the usual keys. */
static bool append_key(struct text *t, PyObject *key)
{
	if (!PyTuple_CheckExact(key))
		return append_part(t, key);

	for (Py_ssize_t i = 0; i < PyTuple_Size(key); i++) {
		if ((i && !append(t, ":", 1)) || !append_part(t, PyTuple_GetItem(key, i)))
			return false;
	}
	return true;
}

/* Returns false with an exception. The caller releases @t->owner in any case. */
static bool read_key(struct cache *self, PyObject *key, struct text *t)
{
	t->data = t->buffer;
	t->len = 0;
	t->owner = NULL;
	if (append_key(t, key))
		return true;

	t->owner = PyObject_CallFunctionObjArgs(self->refs[TEXT_OF], key, NULL);
	return t->owner && !PyBytes_AsStringAndSize(t->owner, (char **)&t->data, &t->len);
}

/*
 * Lookups. Each function that can fail returns NULL or false with an exception.
 */

/* The ttl follows a test's clock, which replaces time.monotonic(). */
static bool read_clock(struct cache *self, struct dmring_cache_lookup *lookup)
{
	PyObject *monotonic = PyDict_GetItem(self->refs[TIME_NAMES], self->refs[MONOTONIC]), *now;

	lookup->now_ns = 0;
	if (!monotonic || PyCFunction_CheckExact(monotonic))
		return true;

	now = PyObject_CallNoArgs(self->refs[FAKE_NOW]);
	if (!now)
		return false;

	lookup->now_ns = PyLong_AsUnsignedLongLongMask(now) ?: 1;
	Py_DECREF(now);
	return !PyErr_Occurred();
}

/* Put @item into the existing @slot, and return what was there. */
static PyObject *exchange(struct cache *self, __u32 slot, PyObject *item)
{
	PyObject *old = Py_NewRef(PyList_GetItem(self->refs[SLOTS], slot));

	PyList_SetItem(self->refs[SLOTS], slot, Py_NewRef(item));
	return old;
}

static void collect(struct cache *self)
{
	PyObject *values[COLLECT_MAX];
	__u32 slots[COLLECT_MAX];
	size_t count;

	do {
		Py_BEGIN_CRITICAL_SECTION(self);
		count = dmring_cache_collect(self->handle, slots, COLLECT_MAX);
		for (size_t i = 0; i < count; i++)
			values[i] = slots[i] < PyList_Size(self->refs[SLOTS]) ?
				    exchange(self, slots[i], Py_None) : NULL;
		Py_END_CRITICAL_SECTION();

		for (size_t i = 0; i < count; i++)
			Py_XDECREF(values[i]);
	} while (count == COLLECT_MAX);
}

static bool do_pending(struct cache *self, unsigned int pending)
{
	char text[DMRING_CACHE_NOTICE_SIZE];

	if (pending & DMRING_CACHE_COLLECT)
		collect(self);

	while (pending & DMRING_CACHE_NOTICE && dmring_cache_notice(self->handle, text)) {
		PyObject *result = PyObject_CallFunction(self->refs[WARN], "y", text);

		if (!result)
			return false;
		Py_DECREF(result);
	}
	return true;
}

/* Returns what the slot had. */
static PyObject *begin_load(struct cache *self, struct dmring_cache_lookup *lookup, PyObject *load)
{
	while (PyList_Size(self->refs[SLOTS]) <= lookup->slot) {
		if (PyList_Append(self->refs[SLOTS], Py_None)) {
			dmring_cache_finish(self->handle, lookup->slot, lookup->load, false);
			return NULL;
		}
	}
	return exchange(self, lookup->slot, load);
}

/* Returns the entry of a hit, or the load to join. For any other *@result, it is of no use. */
static PyObject *ask(struct cache *self, const struct text *key, struct dmring_cache_lookup *lookup,
		     PyObject *load, int *result)
{
	PyObject *found;

	Py_BEGIN_CRITICAL_SECTION(self);
	*result = dmring_cache_lookup(self->handle, key->data, key->len, lookup);
	if (*result < 0)
		found = native_raise(*result, dmring_why());
	else if (*result == DMRING_CACHE_HIT || *result == DMRING_CACHE_JOIN)
		found = Py_XNewRef(PyList_GetItem(self->refs[SLOTS], lookup->slot));
	else if (*result == DMRING_CACHE_LOAD)
		found = begin_load(self, lookup, load);
	else
		found = Py_NewRef(Py_None);
	Py_END_CRITICAL_SECTION();
	return found;
}

static PyObject *find(struct cache *self, PyObject *key, struct dmring_cache_lookup *lookup,
		      PyObject *load, int *result)
{
	PyObject *found = NULL;
	struct text text;

	if (read_key(self, key, &text) && read_clock(self, lookup))
		found = ask(self, &text, lookup, load, result);
	Py_XDECREF(text.owner);

	if (found && lookup->pending && !do_pending(self, lookup->pending))
		Py_CLEAR(found);
	return found;
}

/* hit(key): return the key's entry, or None. False: the entry of another key has the same text. */
static PyObject *hit(PyObject *object, PyObject *key)
{
	struct dmring_cache_lookup lookup = { .flags = DMRING_CACHE_ONLY_HIT };
	int result, is_equal;
	PyObject *entry = find((struct cache *)object, key, &lookup, NULL, &result);

	if (!entry || result != DMRING_CACHE_HIT)
		return entry;

	is_equal = PyObject_RichCompareBool(PyTuple_GetItem(entry, 0), key, Py_EQ);
	if (is_equal > 0)
		return entry;

	Py_DECREF(entry);
	return is_equal ? NULL : Py_NewRef(Py_False);
}

/* A load keeps its struct dmring_cache_lookup in a bytearray, which is empty at first. */
static struct dmring_cache_lookup *lookup_in(PyObject *state)
{
	size_t size = sizeof(struct dmring_cache_lookup);

	if (PyByteArray_Size(state) != (Py_ssize_t)size) {
		if (PyByteArray_Resize(state, size))
			return NULL;
		memset(PyByteArray_AsString(state), 0, size);
	}
	return (struct dmring_cache_lookup *)PyByteArray_AsString(state);
}

/* look_up(key, load, state, reloads): return the library's result, its find, and seconds. */
static PyObject *look_up(PyObject *object, PyObject *args)
{
	struct dmring_cache_lookup *lookup;
	PyObject *key, *load, *state, *found;
	int reloads, result;

	if (!PyArg_ParseTuple(args, "OOYp", &key, &load, &state, &reloads))
		return NULL;
	lookup = lookup_in(state);
	if (!lookup)
		return NULL;

	lookup->flags = reloads ? DMRING_CACHE_RELOAD : 0;
	found = find((struct cache *)object, key, lookup, load, &result);
	return found ? Py_BuildValue("iNd", result, found, lookup->wait_ms / 1000.0) : NULL;
}

/* finish(load, state, entry): end the load if it has begun. The entry is None after a failure. */
static PyObject *finish(PyObject *object, PyObject *args)
{
	struct cache *self = (struct cache *)object;
	PyObject *load, *state, *entry, *old = NULL;
	struct dmring_cache_lookup *lookup;
	unsigned int pending = 0;

	if (!PyArg_ParseTuple(args, "OYO", &load, &state, &entry))
		return NULL;
	lookup = lookup_in(state);
	if (!lookup)
		return NULL;

	/* If the loader has forked, another load may have the slot. */
	Py_BEGIN_CRITICAL_SECTION(self);
	if (lookup->load && lookup->slot < PyList_Size(self->refs[SLOTS]) &&
	    PyList_GetItem(self->refs[SLOTS], lookup->slot) == load) {
		old = exchange(self, lookup->slot, entry);
		pending = dmring_cache_finish(self->handle, lookup->slot, lookup->load,
					      PyTuple_CheckExact(entry));
	}
	Py_END_CRITICAL_SECTION();

	Py_XDECREF(old);
	return do_pending(self, pending) ? Py_NewRef(Py_None) : NULL;
}

/*
 * Invalidations
 */

/* invalidate(key): start an invalidation, and return its number. */
static PyObject *invalidate(PyObject *object, PyObject *key)
{
	struct cache *self = (struct cache *)object;
	PyObject *result = NULL;
	struct text text;
	__u64 number;

	if (read_key(self, key, &text)) {
		int ret = dmring_cache_invalidate_start(self->handle, text.data, text.len, &number);

		result = ret ? native_raise(ret, dmring_why()) : Py_BuildValue("K", number);
	}

	Py_XDECREF(text.owner);
	if (result)
		collect(self);
	return result;
}

/* wait(number, timeout_ms): dmring_cache_wait() */
static PyObject *wait_for(PyObject *object, PyObject *args)
{
	struct cache *self = (struct cache *)object;
	unsigned long long number;
	PyThreadState *thread;
	int timeout_ms, ret;

	if (!PyArg_ParseTuple(args, "Ki", &number, &timeout_ms))
		return NULL;

	thread = PyEval_SaveThread();
	ret = dmring_cache_wait(self->handle, number, timeout_ms);
	PyEval_RestoreThread(thread);
	return ret ? native_raise(ret, dmring_why()) : Py_NewRef(Py_None);
}

/*
 * The object
 */

/* stats(): return the fields of struct dmring_cache_stats. */
static PyObject *stats(PyObject *object, PyObject *unused)
{
	struct dmring_cache_stats s;

	dmring_cache_stats_get(((struct cache *)object)->handle, &s);
	return Py_BuildValue("KKKK", s.hits, s.misses, s.bypasses, s.entries);
}

static PyObject *close_cache(PyObject *object, PyObject *unused)
{
	struct cache *self = (struct cache *)object;
	PyThreadState *thread = PyEval_SaveThread();

	dmring_cache_close(self->handle);
	PyEval_RestoreThread(thread);
	collect(self);
	return Py_NewRef(Py_None);
}

static bool take_references(struct cache *self, PyObject **callbacks)
{
	PyObject *time = PyImport_ImportModule("time");

	if (!time)
		return false;
	self->refs[TIME_NAMES] = Py_XNewRef(PyModule_GetDict(time));
	Py_DECREF(time);

	for (int i = 0; i < SLOTS; i++)
		self->refs[i] = Py_NewRef(callbacks[i]);
	self->refs[SLOTS] = PyList_New(0);
	self->refs[MONOTONIC] = PyUnicode_InternFromString("monotonic");
	return !PyErr_Occurred();
}

/* Cache(ring, topic, max_entries, ttl_ns, scope, text_of, fake_now, warn) */
static PyObject *create(PyTypeObject *type, PyObject *args, PyObject *keywords)
{
	struct dmring_opts connection = { .size = sizeof(connection) };
	struct dmring_cache_opts opts = { .size = sizeof(opts), .connection = &connection };
	PyObject *callbacks[SLOTS];
	const char *ring, *topic;
	Py_ssize_t len, entries;
	struct cache *self;
	int ret;

	if (!PyArg_ParseTuple(args, "yy#nLIOOO", &ring, &topic, &len, &entries, &opts.ttl_ns,
			      &connection.scope, callbacks + TEXT_OF, callbacks + FAKE_NOW,
			      callbacks + WARN))
		return NULL;
	self = (struct cache *)PyType_GenericAlloc(type, 0);
	if (!self)
		return NULL;

	opts.max_entries = entries;
	ret = dmring_cache_open(&self->handle, ring, topic, len, &opts);
	if (ret)
		native_raise(ret, dmring_why());
	if (ret || !take_references(self, callbacks))
		Py_CLEAR(self);
	return (PyObject *)self;
}

/* It needs no tp_clear, because each cycle passes through the list. */
static int traverse(PyObject *object, visitproc visit, void *arg)
{
	Py_VISIT(Py_TYPE(object));
	for (int i = 0; i < REFERENCES; i++)
		Py_VISIT(((struct cache *)object)->refs[i]);
	return 0;
}

static void destroy(PyObject *object)
{
	struct cache *self = (struct cache *)object;
	PyTypeObject *type = Py_TYPE(object);
	PyThreadState *thread;

	PyObject_GC_UnTrack(object);
	thread = PyEval_SaveThread();
	dmring_cache_free(self->handle);
	PyEval_RestoreThread(thread);

	for (int i = 0; i < REFERENCES; i++)
		Py_XDECREF(self->refs[i]);
	PyObject_GC_Del(object);
	Py_DECREF(type);
}

static PyMethodDef methods[] = {
	{ "hit", hit, METH_O },
	{ "look_up", look_up, METH_VARARGS },
	{ "finish", finish, METH_VARARGS },
	{ "invalidate", invalidate, METH_O },
	{ "wait", wait_for, METH_VARARGS },
	{ "stats", stats, METH_NOARGS },
	{ "close", close_cache, METH_NOARGS },
	{ }
};

static PyType_Slot slots[] = {
	{ Py_tp_new, create },
	{ Py_tp_traverse, traverse },
	{ Py_tp_dealloc, destroy },
	{ Py_tp_methods, methods },
	{ }
};

PyType_Spec native_cache_spec = {
	.name = "dmring._native.Cache",
	.basicsize = sizeof(struct cache),
	.flags = Py_TPFLAGS_DEFAULT | Py_TPFLAGS_HAVE_GC,
	.slots = slots,
};
