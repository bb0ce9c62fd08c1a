// SPDX-License-Identifier: GPL-2.0-only
/*
 * dlclose() of the shared libraries, and of embedded.so, which contains libdmring.a
 */
#include <dlfcn.h>

#include "helpers.h"

#define FUNCTION(library, name)	((typeof(name) *)dlsym(library, #name))

static void *load(const char *path)
{
	void *library = dlopen(path, RTLD_NOW);

	ASSERT_NE(NULL, library) TH_LOG("%s", dlerror());
	return library;
}

static bool has_one_thread(void)
{
	return rig_file_has("/proc/self/status", "Threads:\t1\n");
}

/* The library's thread waits for the stopped daemon, and runs again after dlclose(). */
static void unload_while_the_thread_runs(const char *path)
{
	void *library = load(path);
	struct dmring *r;

	name_daemon();
	start_daemon();
	ASSERT_EQ(0, FUNCTION(library, dmring_connect)(&r, ring, NULL, WAIT_MS));

	signal_daemon(SIGSTOP);
	ASSERT_EQ(0, FUNCTION(library, dmring_detach)(r));
	ASSERT_EQ(0, dlclose(library));

	signal_daemon(SIGCONT);
	ASSERT_TRUE(rig_within(WAIT_MS, has_one_thread()));
}

TEST(the_shared_library_survives_dlclose)
{
	unload_while_the_thread_runs("ulib/libdmring.so");
}

TEST(a_plugin_with_the_static_library_survives_dlclose)
{
	ASSERT_TRUE(rig_file_has("ulib/libdmring.a", "!<arch>"));
	unload_while_the_thread_runs("selftests/ulib/connect/embedded.so");
}

TEST(the_table_library_stays_loaded)
{
	load("ulib/libdmring.so");
	ASSERT_EQ(0, dlclose(load("ulib/libdmring-table.so")));
	EXPECT_TRUE(rig_file_has("/proc/self/maps", "libdmring-table.so"));
}
