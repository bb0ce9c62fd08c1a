// SPDX-License-Identifier: GPL-2.0-only
/*
 * TCP allocates new pages for all that it sends, and most distributions' kernels clear each one
 * first (init_on_alloc). So a stream is copied into pages of a pool instead, which TCP references.
 * A page is reused only when no packet refers to it any more. The pool therefore grows only to what
 * the socket has had in flight.
 *
 * The pool is not used if TCP would split its pages. Each fragment costs a DMA mapping, and TCP's
 * own pages then make fewer fragments.
 */
#include <linux/mm.h>
#include <net/sock.h>

#include "compat/compat.h"
#include "send_pool.h"

#define PAGE_BYTES	(32U << 10)	/* of one compound page, as in TCP's own allocations */
/* If the machine's pages are larger than that, fewer of them fit into the same memory. */
#define PAGES_MAX	(DMRING_POOL_PAGES * PAGE_BYTES / PAGE_ALIGN(PAGE_BYTES))
#define SEND_MIN	(PAGE_BYTES / 2)
#define IDLE_NS		NSEC_PER_SEC

/* Returns a page that only the pool refers to, or NULL if none is available without waiting. */
static struct page *next_page(struct dmring_send_pool *pool)
{
	struct page *page = pool->page[pool->head % DMRING_POOL_PAGES];
	u32 count = pool->tail - pool->head;

	if (count && page_ref_count(page) == 1)
		pool->head++;
	else if (count < PAGES_MAX)
		page = alloc_pages(GFP_NOWAIT | __GFP_ACCOUNT | __GFP_COMP | __GFP_NOWARN,
				   get_order(PAGE_BYTES));
	else
		page = NULL;
	if (page)
		pool->page[pool->tail++ % DMRING_POOL_PAGES] = page;
	return page;
}

/* Send the unsent output, or its first parts. Returns 0 or -errno. */
static int send_pages(struct dmring_send_pool *pool, struct dmring_conn *conn)
{
	struct iov_iter rest;
	int len, sent;

	dmring_conn_unsent(conn, &rest);
	do {
		struct page *page = next_page(pool);

		if (!page)
			return 0;
		len = copy_from_iter(page_address(page), PAGE_BYTES, &rest);
		sent = sock_splice_page(conn->sock, page, len, iov_iter_count(&rest));
		if (sent < 0)
			return sent;
		conn->sent += sent;
	} while (sent == len && iov_iter_count(&rest));
	return 0;
}

int dmring_pool_send(struct dmring_send_pool *pool, struct dmring_conn *conn, u64 now)
{
	if (!sock_splices_whole(PAGE_BYTES) || conn->bytes - conn->sent < SEND_MIN ||
	    !sk_stream_memory_free(conn->sock->sk))
		return dmring_conn_send(conn);

	pool->used_at = now;
	dmring_congestion_check(&conn->congestion, conn->sock);
	return send_pages(pool, conn) ?: dmring_conn_send(conn);
}

void dmring_pool_expire(struct dmring_send_pool *pool, u64 now)
{
	while (pool->head != pool->tail && now - pool->used_at >= IDLE_NS)
		put_page(pool->page[pool->head++ % DMRING_POOL_PAGES]);
}
