// SPDX-License-Identifier: GPL-2.0-only
/* The commands of tables and locks. dmring.hpp has no class for them, so these call C. */
#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <thread>

#include <dmring_table.h>

#include "tables.hh"

#define SIZED(text)	(text).data(), (text).size()

namespace {

/* What a command has opened. The case orders the uses, except for those of the atomic fields. */
struct object {
	std::int64_t id = 0;
	dmring_table *table = nullptr;
	dmring_txn *txn = nullptr;
	int timeout_ms = -1, watch = 0, cancelled = 0;
	std::string key;
	std::uint64_t token = 0;
};

struct failure {
	int number;
	std::string why;
};

object &object_of(std::int64_t id)
{
	static auto &lock = *new std::mutex;
	static auto &objects = *new std::map<std::int64_t, object>;
	const std::lock_guard held(lock);

	return objects.try_emplace(id, id).first->second;
}

std::int64_t check(std::int64_t ret)
{
	if (ret < 0)
		throw failure(-ret, std::string(dmring_strerror(ret)) + ": " + dmring_why());
	return ret;
}

const char *kind_of(int number)
{
	switch (number) {
	case EAGAIN:
		return "conflict";
	case EBUSY:
	case EEXIST:
		return "key_in_use";
	case EINPROGRESS:
		return "unknown";
	case ENOLCK:
		return "lock_lost";
	case ERANGE:
		return "history_lost";
	case ESTALE:
	case ETIMEDOUT:
		return "unavailable";
	default:
		return "";
	}
}

json entry_of(const dmring_entry &e)
{
	return json().set_bytes("key", { e.key, e.key_len }).set_bytes("data", { e.value, e.len });
}

void on_change(dmring_table *, const dmring_table_event *ev, void *source)
{
	json event;

	if (ev->what == DMRING_TABLE_EV_PUT || ev->what == DMRING_TABLE_EV_DEL)
		event = entry_of(ev->entry).set("event", "change").set("deleted", !ev->entry.value);
	else if (ev->what == DMRING_TABLE_EV_STALE)
		event.set("event", "stale");
	else if (ev->what == DMRING_TABLE_EV_MERGED)
		return;
	else
		event.set("event", "end");

	event.set("version", ev->version).set("more", ev->more);
	event.set("source", static_cast<object *>(source)->id).print();
}

void report_loss(std::stop_token stop, const object &lock)
{
	while (dmring_table_lock_until(lock.table, SIZED(lock.key), lock.token) > 0) {
		std::this_thread::sleep_for(std::chrono::milliseconds(5));
		if (stop.stop_requested())
			return;
	}
	json().set("event", "lost").set("source", lock.id).print();
}

struct table_op {
	const json &command;
	json &result;
	object &self = object_of(command.number("id"));
	object &on = object_of(command.number(command.has("target") ? "target" : "table"));
	const std::string key = command.bytes("key"), data = command.bytes("data");

	using transaction = std::unique_ptr<dmring_txn, decltype(&dmring_table_abort)>;

	transaction begin() const
	{
		dmring_txn *txn;

		check(dmring_table_begin(on.table, &txn));
		return { txn, dmring_table_abort };
	}

	void read(const std::function<std::int64_t(dmring_txn *)> &work) const
	{
		const std::int64_t ret = on.txn ? work(on.txn) : work(begin().get());

		if (ret != -ENOENT)
			check(ret);
	}

	void retry(const std::function<void(dmring_txn *)> &work) const
	{
		std::int64_t ret;

		do {
			transaction txn = begin();

			work(txn.get());
			ret = dmring_table_commit(txn.release(), on.timeout_ms);
		} while (ret == -EAGAIN);
		check(ret);
	}

	std::uint64_t condition() const
	{
		if (!command.has("if_version"))
			return DMRING_TABLE_ANY;
		if (command.number("if_version") < 0)
			return DMRING_TABLE_PRESENT;
		return command.number("if_version");
	}

	void open_table()
	{
		dmring_table_opts opts = {};

		opts.size = sizeof(opts);
		opts.scope = command.flag("private", DMRING_PROCESS);
		opts.flags = DMRING_TABLE_MERGE | command.flag("private", DMRING_TABLE_CREATE) |
			     command.flag("memory", DMRING_TABLE_MEMORY) |
			     command.flag("local_reads", DMRING_TABLE_LOCAL_READS);
		if (command.has("each_timeout"))
			opts.read_timeout_ms = self.timeout_ms = command.number("each_timeout");

		check(dmring_table_open(&self.table, command.text("ring").c_str(), &opts,
					command.timeout().count()));
	}

	void close_table() { check(dmring_table_close(on.table)); }

	void get()
	{
		read([&](dmring_txn *txn) {
			dmring_entry e;
			const int ret = dmring_txn_get(txn, SIZED(key), &e);

			if (!ret)
				result = entry_of(e).set("version", e.version).set("found", true);
			return ret;
		});
	}

	void list()
	{
		read([&](dmring_txn *txn) {
			return dmring_txn_each(txn, SIZED(key), [](const dmring_entry *e, void *to) {
				static_cast<json *>(to)->append("entries", entry_of(*e));
				return 0;
			}, &result);
		});
	}

	void time_to_live()
	{
		read([&](dmring_txn *txn) {
			const std::int64_t left = dmring_txn_ttl(txn, SIZED(key));

			result.set("left", left);
			return left;
		});
	}

	void put()
	{
		const unsigned int flags = command.flag("lease", DMRING_TABLE_LEASE);
		const std::uint64_t ttl = command.number("ttl");
		std::int64_t ret;

		if (on.txn && command.has("ttl"))
			ret = dmring_txn_put_ttl(on.txn, SIZED(key), SIZED(data), ttl);
		else if (on.txn)
			ret = dmring_txn_put(on.txn, SIZED(key), SIZED(data), flags);
		else if (command.has("ttl"))
			ret = dmring_table_put_ttl(on.table, SIZED(key), SIZED(data), condition(), ttl,
						   on.timeout_ms);
		else
			ret = dmring_table_put_if(on.table, SIZED(key), SIZED(data), condition(), flags,
						  on.timeout_ms);
		result.set("version", check(ret));
	}

	void remove()
	{
		result.set("version", check(on.txn ? dmring_txn_del(on.txn, SIZED(key)) :
			dmring_table_del_if(on.table, SIZED(key), condition(), on.timeout_ms)));
	}

	void delete_prefix() { check(dmring_table_del_prefix(on.table, SIZED(key), on.timeout_ms)); }

	void transact()
	{
		retry([&](dmring_txn *txn) {
			self.txn = txn;
			steer(json().set("event", "attempt").set("source", self.id));
		});
	}

	void increment()
	{
		for (std::int64_t i = 0; i < command.number("count"); i++)
			retry([&](dmring_txn *txn) {
				dmring_entry e;
				const long old = dmring_txn_get(txn, SIZED(key), &e) ? 0 : atol(e.value);
				const std::string sum = std::to_string(old + 1);

				check(dmring_txn_put(txn, SIZED(key), SIZED(sum), 0));
			});
	}

	void watch()
	{
		const std::uint64_t now = check(dmring_table_sync(on.table, on.timeout_ms));
		const std::uint64_t since = command.has("since") ? command.number("since") : now;

		self.table = on.table;
		self.watch = check(dmring_table_watch_from(on.table, SIZED(key), since, on_change,
							   &self));
	}

	void unwatch()
	{
		check(dmring_table_unwatch(on.table, on.watch));
		json().set("event", "end").set("source", on.id).print();
	}

	void hold()
	{
		const std::jthread monitor(report_loss, std::cref(self));

		steer(json().set("event", "locked").set("source", self.id).set("token", self.token));
	}

	std::int64_t unlock()
	{
		dmring_table_lock_leave(self.table, SIZED(key), self.token);
		check(dmring_table_lock_until(self.table, SIZED(key), self.token));
		return dmring_table_del_if(self.table, SIZED(key), self.token, on.timeout_ms);
	}

	void lock()
	{
		self.table = on.table;
		self.key = key;
		self.token = check(dmring_table_lock_unless(on.table, SIZED(key), SIZED(data),
			command.timeout().count(), &self.cancelled));

		try {
			hold();
		} catch (const std::exception &) {
			unlock();
			throw;
		}
		check(unlock());
	}

	void check_lock() { check(dmring_table_lock_until(on.table, SIZED(on.key), on.token)); }

	void update_lock()
	{
		check(dmring_table_lock_update(on.table, SIZED(on.key), on.token, SIZED(data), -1));
	}

	void cancel_lock() { std::atomic_ref(on.cancelled).store(1); }
};

const auto &ops = *new std::map<std::string, void (table_op::*)()>{
	{ "open_table", &table_op::open_table }, { "close_table", &table_op::close_table },
	{ "get", &table_op::get }, { "list", &table_op::list },
	{ "time_to_live", &table_op::time_to_live }, { "put", &table_op::put },
	{ "delete", &table_op::remove }, { "delete_prefix", &table_op::delete_prefix },
	{ "transact", &table_op::transact }, { "increment", &table_op::increment },
	{ "watch", &table_op::watch }, { "unwatch", &table_op::unwatch },
	{ "lock", &table_op::lock }, { "check_lock", &table_op::check_lock },
	{ "update_lock", &table_op::update_lock }, { "cancel_lock", &table_op::cancel_lock },
};

}

bool perform_on_table(const json &command, json &result)
{
	const auto found = ops.find(command.text("op"));

	if (found == ops.end())
		return false;

	try {
		std::invoke(found->second, table_op{ command, result });
	} catch (const failure &f) {
		result.set("error", json().set("text", f.why).set("errno", f.number)
					  .set("kind", kind_of(f.number)));
	} catch (const std::exception &e) {
		result.set("error", json().set("text", e.what()));
	}
	return true;
}
