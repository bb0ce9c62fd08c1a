// SPDX-License-Identifier: GPL-2.0-only
/* An addon that is one function: it returns the bytes that malloc() has handed out. */
#include <malloc.h>
#include <node_api.h>

static napi_value heap_size(napi_env env, napi_callback_info info)
{
	struct mallinfo2 heap = mallinfo2();
	napi_value size = NULL;

	napi_create_double(env, heap.uordblks + heap.hblkhd, &size);
	return size;
}

NAPI_MODULE_INIT()
{
	napi_create_function(env, "heapSize", NAPI_AUTO_LENGTH, heap_size, NULL, &exports);
	return exports;
}
