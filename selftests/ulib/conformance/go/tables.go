// SPDX-License-Identifier: GPL-2.0-only

package main

import (
	"context"
	"errors"
	"strconv"
	"time"

	"dmring.invalid/dmring"
)

// The further fields of the commands of tables
type tableFields struct {
	Table         int
	Key           []byte
	Memory, Lease bool
	LocalReads    bool   `json:"local_reads"`
	EachTimeout   *int64 `json:"each_timeout"`
	IfVersion     *int64 `json:"if_version"`
	TTL           *int64
	Since         uint64
}

type openTable struct {
	*dmring.Table
	eachTimeout *int64
}

func (cmd *command) conditions() []dmring.Condition {
	switch {
	case cmd.IfVersion == nil:
		return nil
	case *cmd.IfVersion == 0:
		return []dmring.Condition{dmring.IfAbsent()}
	case *cmd.IfVersion < 0:
		return []dmring.Condition{dmring.IfPresent()}
	}
	return []dmring.Condition{dmring.IfVersion(uint64(*cmd.IfVersion))}
}

func (cmd *command) lifetime() (lifetime dmring.Lifetime) {
	if cmd.TTL != nil {
		lifetime = dmring.ExpireAfter(time.Duration(*cmd.TTL) * time.Millisecond)
	} else if cmd.Lease {
		lifetime = dmring.Lease()
	}
	return lifetime
}

func entryResult(e dmring.Entry, err error) (object, error) {
	if errors.Is(err, dmring.ErrNotFound) {
		return nil, nil
	}
	return object{"found": true, "data": e.Value, "version": e.Version}, err
}

func listResult(all func(func(dmring.Entry, error) bool)) (object, error) {
	var entries []object
	for e, err := range all {
		if err != nil {
			return nil, err
		}
		entries = append(entries, object{"key": []byte(e.Key), "data": e.Value})
	}
	return object{"entries": entries}, nil
}

func ttlResult(left time.Duration, err error) (object, error) {
	return object{"left": left.Milliseconds()}, err
}

func writeResult(version uint64, err error) (object, error) {
	return object{"version": version}, err
}

func doOpenTable(ctx context.Context, cmd *command) error {
	options := appendIf[dmring.TableOption](nil, cmd.Private, dmring.Private())
	options = appendIf(options, cmd.Memory, dmring.InMemory())
	options = appendIf(options, cmd.LocalReads, dmring.LocalReads())

	table, err := dmring.OpenTable(ctx, cmd.Ring, options...)
	objects.Store(cmd.ID, openTable{table, cmd.EachTimeout})
	return err
}

// performOnTable takes the commands with the field "table". ctx has the command's timeout.
func (t *task) performOnTable(ctx context.Context, cmd *command) (object, error) {
	switch cmd.Op {
	case "unwatch":
		find[*dmring.Watch](&objects, cmd.Target).Close()
		return nil, nil
	case "cancel_lock":
		find[context.CancelFunc](&objects, cmd.Target)()
		return nil, nil
	case "check_lock":
		return nil, find[*dmring.Lock](&objects, cmd.Target).Check()
	case "update_lock":
		return nil, find[*dmring.Lock](&objects, cmd.Target).Update(ctx, cmd.Data)
	case "lock":
		return nil, t.lock(ctx, cmd)
	}

	if txn, ok := find[any](&objects, cmd.Table).(*dmring.Txn); ok {
		return performInTxn(txn, cmd)
	}
	return find[openTable](&objects, cmd.Table).perform(ctx, cmd)
}

func performInTxn(txn *dmring.Txn, cmd *command) (object, error) {
	switch key := string(cmd.Key); cmd.Op {
	case "get":
		return entryResult(txn.Entry(key))
	case "list":
		return listResult(txn.List(key))
	case "time_to_live":
		return ttlResult(txn.TTL(key))
	case "put":
		return nil, txn.Put(key, cmd.Data, cmd.lifetime())
	case "delete":
		return nil, txn.Delete(key)
	}
	panic("unknown command " + cmd.Op)
}

func (table openTable) perform(ctx context.Context, cmd *command) (object, error) {
	ctx, cancel := (&command{Timeout: table.eachTimeout}).withTimeout(ctx)
	defer cancel()

	switch key := string(cmd.Key); cmd.Op {
	case "close_table":
		return nil, table.Close()
	case "get":
		return entryResult(table.Entry(ctx, key))
	case "list":
		return listResult(table.List(ctx, key))
	case "time_to_live":
		return ttlResult(table.TTL(ctx, key))
	case "put":
		options := []dmring.PutOption{cmd.lifetime()}
		for _, condition := range cmd.conditions() {
			options = append(options, condition)
		}
		return writeResult(table.Put(ctx, key, cmd.Data, options...))
	case "delete":
		return writeResult(table.Delete(ctx, key, cmd.conditions()...))
	case "delete_prefix":
		return writeResult(table.DeletePrefix(ctx, key))
	case "transact":
		return writeResult(table.Transact(ctx, func(txn *dmring.Txn) error {
			return steer(context.Background(), cmd, txn, object{"event": "attempt"})
		}))
	case "increment":
		return nil, table.increment(ctx, key, *cmd.Count)
	case "watch":
		return nil, table.watch(ctx, cmd)
	}
	panic("unknown command " + cmd.Op)
}

// steer prints the event with a new task, and runs that.
func steer(ctx context.Context, cmd *command, subject any, event object) error {
	objects.Store(cmd.ID, subject)
	t := newTask(ctx)
	event["source"], event["task"] = cmd.ID, t.number
	emit(event)

	_, err := t.run()
	return err
}

func (table openTable) increment(ctx context.Context, key string, count int) error {
	for range count {
		_, err := table.Transact(ctx, func(txn *dmring.Txn) error {
			value, err := txn.Get(key)
			if err != nil && !errors.Is(err, dmring.ErrNotFound) {
				return err
			}

			old, _ := strconv.Atoi(string(value))
			return txn.Put(key, []byte(strconv.Itoa(old+1)))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (table openTable) watch(ctx context.Context, cmd *command) error {
	w, err := table.Watch(ctx, string(cmd.Key), dmring.Since(cmd.Since))
	if err != nil {
		return err
	}
	objects.Store(cmd.ID, w)

	go func() {
		defer emit(object{"event": "end", "source": cmd.ID})

		for c, err := range w.All(context.Background()) {
			if c.Kind == dmring.ChangeStale {
				emit(object{"event": "stale", "source": cmd.ID})
			} else if err == nil {
				emit(object{"event": "change", "source": cmd.ID, "key": []byte(c.Key),
					"data": c.Value, "deleted": c.Kind == dmring.ChangeDelete,
					"version": c.Version, "more": c.More})
			}
		}
	}()
	return nil
}

// lock lets its task ignore the end of the lock's context, so that the library must guard the writes.
func (t *task) lock(ctx context.Context, cmd *command) error {
	table := find[openTable](&objects, cmd.Table)
	take := table.Lock
	if cmd.Cancellable {
		ctx = cmd.cancelled
	} else if cmd.Timeout != nil && *cmd.Timeout == 0 {
		take, ctx = table.TryLock, t.ctx
	}

	lock, err := take(ctx, string(cmd.Key), cmd.Data)
	if err != nil {
		return err
	}

	held := lock.Context(t.ctx)
	context.AfterFunc(held, func() {
		if errors.Is(context.Cause(held), dmring.ErrLockLost) {
			emit(object{"event": "lost", "source": cmd.ID})
		}
	})

	err = steer(context.WithoutCancel(held), cmd, lock, object{"event": "locked", "token": lock.Token()})
	return errors.Join(err, lock.Unlock())
}
