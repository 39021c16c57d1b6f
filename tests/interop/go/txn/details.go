package main

import (
	"context"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"time"

	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/txnkv/txnsnapshot"
	"github.com/tikv/client-go/v2/util"
)

var scanDetail = regexp.MustCompile(`total_process_keys: (\d+), total_process_keys_size: (\d+), total_keys: (\d+)`)

// execDetails checks `exec_details_v2` through client-go's runtime statistics. client-go charges request units by these
// numbers.
func execDetails(ctx context.Context, c *cluster) error {
	const valueBytes = 1000
	value := make([]byte, valueBytes)
	keys := [][]byte{c.key("a"), c.key("b"), c.key("c")}
	if err := c.write(ctx, keys[0], value, keys[1], value, keys[2], value); err != nil {
		return err
	}
	for reads := 1; reads <= len(keys); reads++ {
		snapshot := c.client.GetSnapshot(math.MaxUint64)
		stats := &txnsnapshot.SnapshotRuntimeStats{}
		snapshot.SetRuntimeStats(stats)
		begin := time.Now()
		var err error
		if reads == 1 {
			_, err = snapshot.Get(ctx, keys[0])
		} else {
			_, err = snapshot.BatchGet(ctx, keys[:reads])
		}
		if err != nil {
			return err
		}
		if err := checkTime(stats.GetTimeDetail(), 0, time.Since(begin)); err != nil {
			return fmt.Errorf("%d reads: %w", reads, err)
		}
		found := scanDetail.FindStringSubmatch(stats.String())
		if found == nil {
			return fmt.Errorf("%d reads: no scan detail in %s", reads, stats)
		}
		processed, _ := strconv.Atoi(found[1])
		size, _ := strconv.Atoi(found[2])
		total, _ := strconv.Atoi(found[3])
		// The size includes each key in memcomparable form, which takes up to 9 bytes for every 8.
		if processed != reads || total < reads || size < reads*(valueBytes+len(keys[0])) || size > reads*(valueBytes+2*len(keys[0])+16) {
			return fmt.Errorf("%d reads of %d bytes: %s", reads, valueBytes, found[0])
		}
	}
	return writeDetails(ctx, c, keys[0])
}

// On a busy machine, the lock request may reach the store too late to wait. It is then repeated with a longer hold.
func writeDetails(ctx context.Context, c *cluster, key []byte) (err error) {
	for held := 300 * time.Millisecond; held < 5*time.Second; held *= 2 {
		if err = writeDetailsAfter(ctx, c, key, held); err == nil {
			break
		}
	}
	return err
}

func writeDetailsAfter(ctx context.Context, c *cluster, key []byte, held time.Duration) error {
	holder, err := c.locked(ctx, key)
	if err != nil {
		return err
	}
	released := make(chan error, 1)
	go func() {
		time.Sleep(held)
		released <- holder.Rollback()
	}()
	txn, err := c.begin(pessimistic)
	if err != nil {
		return err
	}
	// This releases the lock for the next attempt, and has no effect after the commit.
	defer txn.Rollback()
	begin := time.Now()
	lock := kv.NewLockCtx(txn.StartTS(), kv.LockAlwaysWait, begin)
	// With fair locking, the response after the wait grants the lock. client-go keeps the details of only such responses.
	txn.StartAggressiveLocking()
	if err := txn.LockKeys(ctx, lock, key); err != nil {
		return err
	}
	waited := time.Since(begin)
	txn.DoneAggressiveLocking(ctx)
	if err := <-released; err != nil {
		return err
	}
	slowest := lock.Stats.Mu.SlowestExecDetails
	if err := checkTime(slowest.TimeDetail, held/2, waited); err != nil {
		return fmt.Errorf("lock: %w", err)
	}
	if slowest.TimeDetail.ProcessTime > held/2 {
		return fmt.Errorf("lock: waiting counts as work: %s", slowest.TimeDetail)
	}
	if err := txn.Set(key, []byte("new")); err != nil {
		return err
	}
	var commit *util.CommitDetails
	begin = time.Now()
	if err := txn.Commit(context.WithValue(ctx, util.CommitDetailCtxKey, &commit)); err != nil {
		return err
	}
	for name, told := range map[string]util.TiKVExecDetails{
		"prewrite": commit.Mu.SlowestPrewrite.ExecDetails,
		"commit":   commit.Mu.CommitPrimary.ExecDetails,
	} {
		if err := checkTime(told.TimeDetail, 0, time.Since(begin)); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if way := told.WriteDetail.CommitLogDuration; way <= 0 || way > told.TimeDetail.TotalRPCWallTime {
			return fmt.Errorf("%s: %s spent in raft, of %s", name, way, told.TimeDetail)
		}
	}
	return nil
}

func checkTime(told *util.TimeDetail, least, most time.Duration) error {
	total := told.TotalRPCWallTime
	if total <= least || total > most || told.ProcessTime+told.WaitTime > total+time.Microsecond {
		return fmt.Errorf("between %s and %s passed, but the store reports %s in total: %s", least, most, total, told)
	}
	return nil
}
