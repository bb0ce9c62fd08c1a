#!/usr/bin/python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""Generator of the C source of dmring._lib. The argument is the output file; see Makefile."""
import sys

from cffi import FFI

DECLARATIONS = """
#define DMRING_NO_ECHO ...
#define DMRING_SEND_ONLY ...
#define DMRING_CALLS ...
#define DMRING_EVENTS ...
#define DMRING_PROCESS ...
#define DMRING_REC_DATA ...
#define DMRING_REC_EVENT ...
#define DMRING_REC_REQUEST ...
#define DMRING_REC_REPLY ...
#define DMRING_REPLY_MORE ...
#define DMRING_REPLY_RING ...
#define DMRING_REPLY_UNKNOWN ...
#define DMRING_REQUEST_IDEMPOTENT ...
struct dmring_opts {
    size_t size;
    uint32_t flags;
    uint32_t scope;
    uint32_t in_size;
    uint32_t out_size;
    ...;
};
struct dmring_msg {
    const void *data;
    size_t len;
    uint16_t type;
    uint16_t own;
    uint64_t ref;
    uint32_t service;
    uint32_t flags;
    int error;
    int left_ms;
    ...;
};
struct dmring_ev {
    uint16_t what;
    uint16_t reason;
    uint32_t node;
    uint64_t arg;
    uint64_t arg2;
};
struct dmring;
int dmring_attach(struct dmring **r, const char *name, const struct dmring_opts *opts);
int dmring_detach(struct dmring *r);
struct dmring_quorum;
int dmring_quorum_get(struct dmring *r, struct dmring_quorum *q);
int dmring_fd(struct dmring *r);
const char *dmring_why(void);
const char *dmring_event_str(int what);
const char *dmring_end_str(int err);
int dmring_send(struct dmring *r, const void *data, size_t len);
int dmring_send_wait(struct dmring *r, const void *data, size_t len, int timeout_ms);
int dmring_next(struct dmring *r, const struct dmring_msg **m, int timeout_ms);
int dmring_release(struct dmring *r);
int dmring_wake(struct dmring *r);
int dmring_offer(struct dmring *r, const char *service, uint32_t *handle);
ssize_t dmring_call(struct dmring *r, const char *service, const void *data, size_t len,
                    void *buf, size_t size, int timeout_ms);
int dmring_until(struct dmring *r);
int dmring_call_queue(struct dmring *r, const char *service, const void *data, size_t len,
                      uint64_t cookie, unsigned int flags, int timeout_ms);
int dmring_reply(struct dmring *r, uint64_t cap, const void *data, size_t len);
int dmring_reply_wait(struct dmring *r, uint64_t cap, const void *data, size_t len,
                      int timeout_ms);
int dmring_refuse(struct dmring *r, uint64_t cap, int error);
"""

ffi = FFI()
ffi.cdef(DECLARATIONS)
ffi.set_source("dmring._lib", "#include <dmring.h>")
ffi.emit_c_code(sys.argv[1])
