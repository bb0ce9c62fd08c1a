#!/usr/bin/python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""Generator of the C source of dmring._lib. The argument is the output file; see Makefile."""
import sys

from cffi import FFI

DECLARATIONS = """
#define DMRING_NO_ECHO ...
#define DMRING_SEND_ONLY ...
#define DMRING_CONFIRMS ...
#define DMRING_LINGER_MS ...
#define DMRING_INTERRUPT ...
#define DMRING_CALLS_MAX ...
#define DMRING_STATE_ATTACHED ...
#define DMRING_STATE_CONNECTING ...
#define DMRING_EVENTS ...
#define DMRING_FAULT_GAP ...
#define DMRING_FAULT_LOST_MESSAGE ...
#define DMRING_FAULT_NO_QUORUM ...
#define DMRING_FAULT_RECOVERY ...
#define DMRING_LOSSY ...
#define DMRING_NO_LAG_LIMIT ...
#define DMRING_PAUSE_MESSAGES ...
#define DMRING_PAUSE_REQUESTS ...
#define DMRING_PROCESS ...
#define DMRING_PREFIX ...
#define DMRING_WAIT_READ ...
#define DMRING_WAIT_WRITE ...
#define DMRING_REC_DATA ...
#define DMRING_REC_EVENT ...
#define DMRING_REC_REQUEST ...
#define DMRING_REC_REPLY ...
#define DMRING_REQUEST_EACH ...
#define DMRING_REQUEST_IDEMPOTENT ...
#define DMRING_REQUEST_ONE_WAY ...
#define DMRING_REQUEST_OTHERS ...
#define DMRING_NOT_EXECUTED ...
#define DMRING_OUTCOME_UNKNOWN ...
#define DMRING_HANDLER_FAILED ...
#define DMRING_EAPPLICATION ...
#define DMRING_MUX_INBOX ...
#define DMRING_MUX_ONE_WAY ...
#define DMRING_MUX_PIPELINED ...
#define DMRING_MUX_READY ...
#define DMRING_MUX_RESULT ...
#define DMRING_MUX_REQUEST ...
#define DMRING_MUX_STATE ...
#define DMRING_MUX_DRAINED ...
#define DMRING_MUX_END ...
struct dmring_opts {
    size_t size;
    uint32_t flags;
    uint32_t scope;
    uint32_t out_size;
    uint32_t queue_len;
    size_t max_requests;
    size_t backlog;
    ...;
};
struct dmring_ev {
    uint16_t what;
    uint16_t reason;
    uint32_t node;
    uint64_t arg;
    uint64_t arg2;
};
struct dmring_result {
    int error;
    uint32_t flags;
    const void *data;
    size_t len;
    const char *why;
    const char *headers;
    const char *code;
    ...;
};
struct dmring;
int dmring_state(struct dmring *r);
uint64_t dmring_reconnects(struct dmring *r);
int dmring_linger_poll(struct dmring *r, int timeout_ms);
int dmring_linger(struct dmring *r, int timeout_ms);
struct dmring_quorum;
int dmring_quorum_get(struct dmring *r, struct dmring_quorum *q);
int dmring_fd(struct dmring *r);
int dmring_inject(const char *name, int fault);
int dmring_declare_group(const char *name, const char *service, const void *topic, size_t len,
                         unsigned int flags);
void dmring_clear_groups(const char *name);
const char *dmring_host(void);
int dmring_host_stopped(const char *host);
const char *dmring_why(void);
const char *dmring_event_str(int what);
uint64_t dmring_one_way_losses(struct dmring *r);
uint64_t dmring_accepted(struct dmring *r);
int dmring_confirm(struct dmring *r, uint64_t first, uint64_t last, int timeout_ms);
int dmring_flush(struct dmring *r, int timeout_ms);
int dmring_subscribe(struct dmring *r, const void *topic, size_t len, unsigned int flags);
int dmring_unsubscribe_start(struct dmring *r, const void *topic, size_t len, unsigned int flags,
                             uint64_t cookie);
int dmring_unsubscribe(struct dmring *r, const void *topic, size_t len, unsigned int flags);
int dmring_publish_with(struct dmring *r, const void *topic, size_t topic_len, const void *data,
                        size_t len, int timeout_ms, const char *headers);
int dmring_wait(struct dmring *r, unsigned int what, size_t n, int timeout_ms);
int dmring_wake(struct dmring *r);
int dmring_offer_start(struct dmring *r, const char *service, uint32_t *handle);
int dmring_offer_wait(struct dmring *r, int timeout_ms);
int dmring_withdraw(struct dmring *r, const char *service);
struct dmring_result *dmring_call_begin_with(struct dmring *r, const char *service,
                                             const void *data, size_t len, uint64_t cookie,
                                             unsigned int flags, int timeout_ms,
                                             const char *headers);
int dmring_call_wait(struct dmring_result *call, int timeout_ms);
void dmring_call_end(struct dmring_result *call);
int dmring_reply_with(struct dmring *r, uint64_t cap, const void *data, size_t len,
                      int timeout_ms, const char *headers);
int dmring_refuse_with(struct dmring *r, uint64_t cap, int error, const char *code,
                       const char *text, int timeout_ms, const char *headers);
int dmring_outcome(int error, uint32_t flags);

struct dmring_mux;
int dmring_mux_open_inbox(struct dmring_mux **mux, const char *name,
                          const struct dmring_opts *opts);
struct dmring *dmring_mux_connection(struct dmring_mux *mux);
int dmring_mux_offer_with(struct dmring_mux *mux, const char *service, size_t max_requests);
int dmring_mux_withdraw(struct dmring_mux *mux, const char *service);
int dmring_mux_has_service(struct dmring_mux *mux, const char *service);

int ring_fail_at_exit(void);
int64_t ring_epoch(struct dmring *r);
int64_t ring_post_job(struct dmring *r, const char *service, const char *data, size_t len,
                      unsigned int flags, const char *headers);
"""

TABLE_DECLARATIONS = """
#define DMRING_TABLE_CREATE ...
#define DMRING_TABLE_STALE_OK ...
#define DMRING_TABLE_MERGE ...
#define DMRING_TABLE_MEMORY ...
#define DMRING_TABLE_LOCAL_READS ...
#define DMRING_TABLE_LEASE ...
#define DMRING_TABLE_ABSENT ...
#define DMRING_TABLE_PRESENT ...
#define DMRING_TABLE_ANY ...
struct dmring_table_opts {
    size_t size;
    uint32_t flags;
    uint32_t scope;
    void (*log)(const char *text, void *arg);
    ...;
};
extern "Python" void table_log(const char *text, void *arg);
void log_to_stderr(const char *text, void *arg);
struct dmring_entry {
    const char *value;
    size_t len;
    uint64_t version;
    uint64_t owner;
    ...;
};
struct dmring_table_info {
    uint64_t version;
    uint64_t session;
    uint64_t losses;
    ...;
};
struct dmring_table;
struct dmring_txn;
int dmring_table_open(struct dmring_table **t, const char *name,
                      const struct dmring_table_opts *opts, int timeout_ms);
int dmring_table_close(struct dmring_table *t);
int dmring_table_stat(struct dmring_table *t, struct dmring_table_info *info, size_t size);
ssize_t dmring_table_try_get(struct dmring_table *t, const void *key, size_t key_len, void *buf,
                             size_t size, uint64_t *version);
ssize_t dmring_table_get_local(struct dmring_table *t, const void *key, size_t key_len, void *buf,
                               size_t size, uint64_t *version);
int dmring_table_catch_up(struct dmring_table *t, const void *key, size_t key_len, int timeout_ms);
int64_t dmring_table_sync(struct dmring_table *t, int timeout_ms);
int64_t dmring_table_put_if(struct dmring_table *t, const void *key, size_t key_len,
                            const void *value, size_t len, uint64_t version, unsigned int flags,
                            int timeout_ms);
int64_t dmring_table_put_ttl(struct dmring_table *t, const void *key, size_t key_len,
                             const void *value, size_t len, uint64_t version, uint64_t ttl_ms,
                             int timeout_ms);
int64_t dmring_table_del_if(struct dmring_table *t, const void *key, size_t key_len,
                            uint64_t version, int timeout_ms);
int64_t dmring_table_del_prefix(struct dmring_table *t, const void *prefix, size_t prefix_len,
                                int timeout_ms);
int64_t dmring_table_lock_unless(struct dmring_table *t, const void *key, size_t key_len,
                                 const void *value, size_t len, int timeout_ms,
                                 const int *cancelled);
int64_t dmring_table_lock_update(struct dmring_table *t, const void *key, size_t key_len,
                                 uint64_t token, const void *value, size_t len, int timeout_ms);
int dmring_table_lock_enter(struct dmring_table *t, const void *key, size_t key_len,
                            uint64_t token);
void dmring_table_lock_leave(struct dmring_table *t, const void *key, size_t key_len,
                             uint64_t token);
int64_t dmring_table_lock_until(struct dmring_table *t, const void *key, size_t key_len,
                                uint64_t token);
int dmring_table_begin_local(struct dmring_table *t, struct dmring_txn **txn);
int64_t dmring_table_commit(struct dmring_txn *txn, int timeout_ms);
void dmring_table_abort(struct dmring_txn *txn);
uint64_t dmring_txn_version(const struct dmring_txn *txn);
int dmring_txn_get(struct dmring_txn *txn, const void *key, size_t key_len,
                   struct dmring_entry *e);
int64_t dmring_txn_ttl(struct dmring_txn *txn, const void *key, size_t key_len);
int dmring_txn_put(struct dmring_txn *txn, const void *key, size_t key_len, const void *value,
                   size_t len, unsigned int flags);
int dmring_txn_put_ttl(struct dmring_txn *txn, const void *key, size_t key_len, const void *value,
                       size_t len, uint64_t ttl_ms);
int dmring_txn_del(struct dmring_txn *txn, const void *key, size_t key_len);

struct batch {
    char *data;
    size_t len;
    bool stopped;
    bool stale;
    bool merged;
    uint64_t reached;
    ...;
};
struct queue {
    int fd;
    ...;
};
int batch_list(struct batch *b, struct dmring_txn *txn, const void *prefix, size_t len);
struct queue *queue_new(struct dmring_table *table, size_t limit);
int queue_start(struct queue *q, const void *prefix, size_t len, uint64_t version);
void queue_take(struct queue *q, struct batch *to);
void queue_wake(struct queue *q);
void queue_free(struct queue *q);

void free(void *memory);
int add_fork_hooks(void);
"""

ffi = FFI()
ffi.cdef(DECLARATIONS + TABLE_DECLARATIONS)
ffi.set_source("dmring._lib", '#include <dmring_testing.h>\n#include "queue.h"\n#include "ring.h"')
ffi.emit_c_code(sys.argv[1])
