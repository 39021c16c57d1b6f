// Test cases for plain keys: watches, leases and transactions.
package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// neverBack checks that the key's numeric values increase throughout its history.
func neverBack(client *clientv3.Client, key string) error {
	current, err := retry(func(ctx context.Context) (*clientv3.GetResponse, error) { return client.Get(ctx, key) })
	if err != nil {
		return err
	}
	if len(current.Kvs) == 0 {
		return errors.New("nothing was written")
	}
	last := current.Kvs[0]
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	before := 0
	for response := range client.Watch(ctx, key, clientv3.WithRev(last.CreateRevision)) {
		if err := response.Err(); err != nil {
			return err
		}
		for _, event := range response.Events {
			value := number(&clientv3.GetResponse{Kvs: []*mvccpb.KeyValue{event.Kv}})
			if value < before {
				return fmt.Errorf("%d was written after %d", value, before)
			}
			before = value
			if event.Kv.ModRevision >= last.ModRevision {
				return nil
			}
		}
	}
	return errors.New("the history ends early")
}

// watches checks that a watcher receives every write once and in order, even if its member crashes.
func watches(w *world) error {
	const key = "interop/watch"
	watcher, err := w.client()
	if err != nil {
		return err
	}
	defer watcher.Close()
	writer, err := w.client()
	if err != nil {
		return err
	}
	defer writer.Close()
	first, err := retry(func(ctx context.Context) (*clientv3.PutResponse, error) { return writer.Put(ctx, key, "0") })
	if err != nil {
		return err
	}

	acknowledged := map[int64]string{}
	for i := 1; w.working(); i++ {
		ctx, cancel := callContext()
		value := fmt.Sprint(i)
		if response, err := writer.Put(ctx, key, value); err == nil {
			acknowledged[response.Header.Revision] = value
		}
		cancel()
		time.Sleep(2 * time.Millisecond)
	}
	final, err := retry(func(ctx context.Context) (*clientv3.PutResponse, error) { return writer.Put(ctx, key, "end") })
	if err != nil {
		return err
	}
	seen, err := seenBy(watcher, key, first.Header.Revision, final.Header.Revision)
	if err != nil {
		return err
	}
	for revision, value := range acknowledged {
		if seen[revision] != value {
			return fmt.Errorf("revision %d is %q, the watch has %q", revision, value, seen[revision])
		}
	}
	if len(acknowledged) < 50 {
		return fmt.Errorf("only %d writes", len(acknowledged))
	}
	return nil
}

func seenBy(client *clientv3.Client, key string, from, to int64) (map[int64]string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	seen := map[int64]string{}
	last := int64(0)
	for response := range client.Watch(ctx, key, clientv3.WithRev(from)) {
		if err := response.Err(); err != nil {
			return nil, err
		}
		for _, event := range response.Events {
			if event.Kv.ModRevision <= last {
				return nil, fmt.Errorf("revision %d came after %d", event.Kv.ModRevision, last)
			}
			last = event.Kv.ModRevision
			seen[last] = string(event.Kv.Value)
		}
		if last >= to {
			return seen, nil
		}
	}
	return nil, fmt.Errorf("the watch ended at revision %d of %d", last, to)
}

// leases checks that a key exists while its lease is kept alive, across leader changes, and expires soon afterwards.
func leases(w *world) error {
	client, err := w.client()
	if err != nil {
		return err
	}
	defer client.Close()
	grant := func() (*clientv3.LeaseGrantResponse, error) {
		return retry(func(ctx context.Context) (*clientv3.LeaseGrantResponse, error) { return client.Grant(ctx, 10) })
	}
	kept, err := grant()
	if err != nil {
		return err
	}
	left, err := grant()
	if err != nil {
		return err
	}
	keeping, stop := context.WithCancel(context.Background())
	defer stop()
	answers, err := client.KeepAlive(keeping, kept.ID)
	if err != nil {
		return err
	}
	go func() {
		for range answers {
		}
	}()
	for key, lease := range map[string]clientv3.LeaseID{"interop/lease/kept": kept.ID, "interop/lease/left": left.ID} {
		if _, err := retry(func(ctx context.Context) (*clientv3.PutResponse, error) {
			return client.Put(ctx, key, "v", clientv3.WithLease(lease))
		}); err != nil {
			return err
		}
	}
	there := func(key string) (bool, error) {
		response, err := retry(func(ctx context.Context) (*clientv3.GetResponse, error) { return client.Get(ctx, key) })
		return err == nil && len(response.Kvs) == 1, err
	}
	for w.working() {
		if isThere, err := there("interop/lease/kept"); err != nil || !isThere {
			return fmt.Errorf("the key expired although its lease was kept alive (%v)", err)
		}
		time.Sleep(200 * time.Millisecond)
	}
	stop()
	// A new leader resets each lease to its full TTL.
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(200 * time.Millisecond) {
		isKept, err := there("interop/lease/kept")
		if err != nil {
			return err
		}
		isLeft, err := there("interop/lease/left")
		if err != nil {
			return err
		}
		if !isKept && !isLeft {
			return nil
		}
		if time.Now().After(deadline) {
			return errors.New("keys outlive their leases by a minute")
		}
	}
}

// transfers moves money between two keys, guarded by their revisions. The total must not change.
func transfers(w *world) error {
	const a, b = "interop/txn/a", "interop/txn/b"
	client, err := w.client()
	if err != nil {
		return err
	}
	defer client.Close()
	if _, err := retry(func(ctx context.Context) (*clientv3.TxnResponse, error) {
		return client.Txn(ctx).Then(clientv3.OpPut(a, "1000"), clientv3.OpPut(b, "1000")).Commit()
	}); err != nil {
		return err
	}
	read := func(ctx context.Context, client *clientv3.Client) (int, int, *clientv3.TxnResponse, error) {
		response, err := client.Txn(ctx).Then(clientv3.OpGet(a), clientv3.OpGet(b)).Commit()
		if err != nil {
			return 0, 0, nil, err
		}
		of := func(i int) int { return number((*clientv3.GetResponse)(response.Responses[i].GetResponseRange())) }
		return of(0), of(1), response, nil
	}
	failures := make([]error, 3)
	moved := make([]int, 3)
	var all sync.WaitGroup
	for worker := range failures {
		all.Add(1)
		go func() {
			defer all.Done()
			own, err := w.client()
			if err != nil {
				failures[worker] = err
				return
			}
			defer own.Close()
			for w.working() && failures[worker] == nil {
				ctx, cancel := callContext()
				inA, inB, seen, err := read(ctx, own)
				if err == nil && inA+inB != 2000 {
					failures[worker] = fmt.Errorf("%d and %d are not 2000", inA, inB)
				} else if err == nil {
					revision := func(i int) int64 { return seen.Responses[i].GetResponseRange().Kvs[0].ModRevision }
					response, err := own.Txn(ctx).
						If(clientv3.Compare(clientv3.ModRevision(a), "=", revision(0)), clientv3.Compare(clientv3.ModRevision(b), "=", revision(1))).
						Then(clientv3.OpPut(a, fmt.Sprint(inA-worker-1)), clientv3.OpPut(b, fmt.Sprint(inB+worker+1))).Commit()
					if err == nil && response.Succeeded {
						moved[worker]++
					}
				}
				cancel()
			}
		}()
	}
	all.Wait()
	if err := errors.Join(failures...); err != nil {
		return err
	}
	if moved[0]+moved[1]+moved[2] < 20 {
		return fmt.Errorf("only %v transfers", moved)
	}
	return nil
}
