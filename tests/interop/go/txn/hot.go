package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"time"

	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/kv"
)

// Many writers increment one counter in consecutive pessimistic transactions. They are served in order, so none waits
// much longer than the rest.
func hotKey(ctx context.Context, c *cluster) error {
	const writers, duration = 100, 8 * time.Second
	key := c.key("counter")
	if err := c.write(ctx, key, make([]byte, 8)); err != nil {
		return err
	}
	end := time.Now().Add(duration)
	latencies := make([][]time.Duration, writers)
	var group sync.WaitGroup
	failures := make(chan error, writers)
	for writer := range writers {
		group.Add(1)
		go func() {
			defer group.Done()
			for time.Now().Before(end) {
				begin := time.Now()
				if err := c.raise(ctx, key); err != nil {
					failures <- err
					return
				}
				latencies[writer] = append(latencies[writer], time.Since(begin))
			}
		}()
	}
	group.Wait()
	select {
	case err := <-failures:
		return err
	default:
	}
	all := slices.Sorted(slices.Values(slices.Concat(latencies...)))
	fewest, most := len(all), 0
	for _, one := range latencies {
		fewest, most = min(fewest, len(one)), max(most, len(one))
	}
	want := make([]byte, 8)
	binary.BigEndian.PutUint64(want, uint64(len(all)))
	if err := expectNow(ctx, c, key, want); err != nil {
		return err
	}
	p50, p99 := all[len(all)/2], all[len(all)*99/100]
	if p99 > 5*p50 || most > 2*fewest+2 {
		return fmt.Errorf("%d to %d commits per writer, p50 %s, p99 %s", fewest, most, p50, p99)
	}
	return nil
}

func (c *cluster) raise(ctx context.Context, key []byte) error {
	txn, err := c.begin(pessimistic)
	if err != nil {
		return err
	}
	for {
		forUpdateTS, err := c.client.CurrentTimestamp("global")
		if err != nil {
			return err
		}
		lock := kv.NewLockCtx(forUpdateTS, kv.LockAlwaysWait, time.Now())
		lock.InitReturnValues(1)
		// Retry at a newer timestamp, as TiDB does with a statement.
		if err := txn.LockKeys(ctx, lock, key); tikverr.IsErrWriteConflict(err) {
			continue
		} else if err != nil {
			return err
		}
		value := make([]byte, 8)
		binary.BigEndian.PutUint64(value, binary.BigEndian.Uint64(lock.Values[string(key)].Value)+1)
		if err := txn.Set(key, value); err != nil {
			return err
		}
		return txn.Commit(ctx)
	}
}
