// Test cases for the concurrency package: sessions, mutexes and elections.
package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// A new leader resets each lease to its full TTL, so a lost session's locks are released only if a leader outlives the
// TTL.
const sessionSeconds = 3

// inSessions runs each worker in its own session, and starts a new session when one expires.
func inSessions(w *world, workers int, work func(worker int, client *clientv3.Client, session *concurrency.Session) error) error {
	failures := make([]error, workers)
	var all sync.WaitGroup
	for worker := range workers {
		all.Add(1)
		go func() {
			defer all.Done()
			failures[worker] = func() error {
				client, err := w.client()
				if err != nil {
					return err
				}
				defer client.Close()
				for w.working() {
					session, err := concurrency.NewSession(client, concurrency.WithTTL(sessionSeconds))
					if err != nil {
						time.Sleep(100 * time.Millisecond)
						continue
					}
					err = work(worker, client, session)
					session.Close()
					if err != nil {
						return err
					}
				}
				return nil
			}()
		}()
	}
	all.Wait()
	return errors.Join(failures...)
}

// mutexes reads and then writes a counter while holding a mutex. No increment may be lost or counted twice.
func mutexes(w *world) error {
	const key = "interop/mutex/counter"
	var done, perhaps atomic.Int64
	err := inSessions(w, 4, func(_ int, client *clientv3.Client, session *concurrency.Session) error {
		mutex := concurrency.NewMutex(session, "interop/mutex/lock")
		for w.working() {
			ctx, cancel := callContext()
			err := mutex.Lock(ctx)
			if err != nil {
				cancel()
				return nil
			}
			if before, err := client.Get(ctx, key); err == nil {
				next := fmt.Sprint(number(before) + 1)
				response, err := client.Txn(ctx).If(mutex.IsOwner()).Then(clientv3.OpPut(key, next)).Commit()
				if err != nil {
					perhaps.Add(1)
				} else if response.Succeeded {
					done.Add(1)
				}
			}
			cancel()
			if _, unlockErr := retry(func(ctx context.Context) (bool, error) { return true, mutex.Unlock(ctx) }); unlockErr != nil {
				return unlockErr
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	client, err := w.client()
	if err != nil {
		return err
	}
	defer client.Close()
	final, err := retry(func(ctx context.Context) (*clientv3.GetResponse, error) { return client.Get(ctx, key) })
	if err != nil {
		return err
	}
	count := int64(number(final))
	if done.Load() < 10 || count < done.Load() || count > done.Load()+perhaps.Load() {
		return fmt.Errorf("the counter is %d after %d increments and %d with unknown outcome", count, done.Load(), perhaps.Load())
	}
	return nil
}

// elections has each winner write its name, guarded by its election. Terms must never interleave.
func elections(w *world) error {
	const key = "interop/election/log"
	var terms atomic.Int64
	err := inSessions(w, 3, func(worker int, client *clientv3.Client, session *concurrency.Session) error {
		election := concurrency.NewElection(session, "interop/election/office")
		name := fmt.Sprintf("candidate-%d", worker)
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		if election.Campaign(ctx, name) != nil {
			return nil
		}
		owns := clientv3.Compare(clientv3.CreateRevision(election.Key()), "=", election.Rev())
		for range 3 {
			entry := fmt.Sprintf("%d", election.Rev())
			response, err := client.Txn(ctx).If(owns).Then(clientv3.OpPut(key, entry)).Commit()
			if err != nil || !response.Succeeded {
				return nil
			}
			seen, err := election.Leader(ctx)
			if err == nil && string(seen.Kvs[0].Value) != name {
				// A leader may see another leader's name only if its own session has expired.
				check, err := client.Txn(ctx).If(owns).Commit()
				if err == nil && check.Succeeded {
					return fmt.Errorf("%s is the leader, but the key names %s", name, seen.Kvs[0].Value)
				}
			}
		}
		terms.Add(1)
		_ = election.Resign(ctx)
		return nil
	})
	if err != nil {
		return err
	}
	if terms.Load() < 3 {
		return fmt.Errorf("only %d terms", terms.Load())
	}
	client, err := w.client()
	if err != nil {
		return err
	}
	defer client.Close()
	return neverBack(client, key)
}
