// SPDX-License-Identifier: LGPL-2.1-or-later
/* Runs the tests of c-header.cc and wrapper*.cc. The harness itself does not compile as C++. */
#include "../lib/kself.h"

#define CXX_TEST(function, name)	\
	void function(void);		\
	TEST(name) { function(); }

CXX_TEST(cxx_c_header, the_c_header_works)
CXX_TEST(cxx_messages, messages_arrive_in_order)
CXX_TEST(cxx_topics, topics)
CXX_TEST(cxx_requests, requests_and_wake)
CXX_TEST(cxx_pending_calls, calls_have_a_result_and_can_be_cancelled)
CXX_TEST(cxx_kept_requests, a_request_can_be_kept_and_answered_later)
CXX_TEST(cxx_kept_messages, a_message_can_be_kept)
CXX_TEST(cxx_reused_messages, a_message_has_nothing_of_an_earlier_one)
CXX_TEST(cxx_owned_messages, copies_and_moves_of_a_message_outlast_its_ring)
CXX_TEST(cxx_owned_sender, a_message_owns_its_sender)
CXX_TEST(cxx_deadlines, an_expired_deadline_times_out)
CXX_TEST(cxx_inherited_deadlines, a_call_inherits_the_deadline_until_the_answer)
CXX_TEST(cxx_replicas, replicas_that_call_their_own_service_recover)
CXX_TEST(cxx_lone_server, a_lone_server_does_not_wait_for_itself)
CXX_TEST(cxx_outcomes, a_failed_call_throws_one_of_three_kinds)
CXX_TEST(cxx_drain, a_drain_finishes_the_requests_that_have_arrived)
CXX_TEST(cxx_headers, headers_are_sent_and_kept)
CXX_TEST(cxx_call_headers, requests_and_replies_have_headers)
CXX_TEST(cxx_close, closing_throws_a_loss_and_the_destructor_prints_it)
CXX_TEST(cxx_errors, errors_are_thrown_with_their_message)
CXX_TEST(cxx_cache_invalidations, an_invalidation_reaches_another_cache_and_frees_its_value)
CXX_TEST(cxx_cache_shared_loads, threads_share_a_load_of_a_cache_and_keep_their_timeouts)
CXX_TEST(cxx_cache_deadlines, a_shared_load_inherits_no_deadline_and_a_waiter_keeps_its_own)
CXX_TEST(cxx_cache_recursion, a_loader_may_use_its_own_cache)
CXX_TEST(cxx_cache_outage, a_cache_without_a_quorum_is_bypassed_and_warns)
CXX_TEST(cxx_faults, faults_can_be_injected)
CXX_TEST(cxx_groups, a_private_ring_has_queue_groups)
CXX_TEST(cxx_quorum, a_lost_quorum_is_logged_and_is_an_event)

TEST_HARNESS_MAIN
