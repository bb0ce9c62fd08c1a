/* SPDX-License-Identifier: GPL-2.0-only */
/* The mocks that the targets for ringapp's HTTP gateway and Redis gateway share */
#ifndef SELFTESTS_FUZZ_MOCK_RINGAPP_H
#define SELFTESTS_FUZZ_MOCK_RINGAPP_H

#include "common/ev/member.h"
#include "auth/auth.h"
#include "status/status.h"
#include "fuzz.h"

/* Consumes the input up to the next "|". */
static GString *fuzz_string(struct fuzz_input *in)
{
	size_t len;
	g_autofree char *bytes = fuzz_text(in, '|', &len);

	return g_string_new_len(bytes, len);
}

/* Returns a message whose topic is the first @topic_len bytes of @s. */
static struct dmring_msg message_with_topic(const GString *s, size_t topic_len)
{
	return (struct dmring_msg){
		.type = DMRING_REC_DATA, .data = s->str + topic_len, .len = s->len - topic_len,
		.service = topic_len,
	};
}

const char *dmring_topic(const struct dmring_msg *m, size_t *len)
{
	*len = m->service;
	return *len ? (const char *)m->data - *len : NULL;
}

void member_auto_attach(struct member *m, const char *ring) { member_attach(m, ring); }
const char *member_strerror(int err) { return "error"; }
int dmring_status_set(struct dmring *r, __u32 state, __u32 progress, const char *text) { return 0; }
int dmring_submit(struct dmring *r) { return 0; }
int dmring_quorum_get(struct dmring *r, struct dmring_quorum *q) { return 0; }
int dmring_intact(struct dmring *r) { return 0; }
void status_refresh(void) { }
const struct ring_access *status_access(const char *ring) { return NULL; }
void peer_identify(struct peer_user *user, int fd, bool groups) { user->kind = PEER_REMOTE; }
bool peer_is_confined(struct peer_user *user) { return false; }
bool peer_is_in_group(const struct peer_user *user, gid_t gid) { return false; }
void peer_forget(struct peer_user *user) { }

#endif /* SELFTESTS_FUZZ_MOCK_RINGAPP_H */
