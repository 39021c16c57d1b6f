package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/oracle"
	"github.com/tikv/client-go/v2/tikv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
	"github.com/tikv/client-go/v2/txnkv/txnlock"
)

// share locks a key in share mode, as `SELECT ... FOR SHARE` does.
func (c *cluster) share(ctx context.Context, txn *transaction.KVTxn, waitMs int64, key []byte) error {
	ts, err := c.client.CurrentTimestamp(oracle.GlobalTxnScope)
	if err != nil {
		return err
	}
	lock := kv.NewLockCtx(ts, waitMs, time.Now())
	lock.InShareMode = true
	return txn.LockKeys(ctx, lock, key)
}

// sharing begins transactions that each write their own key and hold a shared lock on a common key.
func (c *cluster) sharing(ctx context.Context, count int, key []byte) ([]*transaction.KVTxn, error) {
	var txns []*transaction.KVTxn
	for i := range count {
		own := c.key("own%d", i)
		txn, err := c.locked(ctx, own)
		if err != nil {
			return nil, err
		}
		_ = txn.Set(own, []byte("new"))
		if err := c.share(ctx, txn, kv.LockNoWait, key); err != nil {
			return nil, fmt.Errorf("holder %d: %w", i, err)
		}
		txns = append(txns, txn)
	}
	return txns, nil
}

// locksAt returns a key's locks from transactions that began at or before a timestamp. Shared locks are acknowledged
// before they are written, so it waits for the expected number.
func (c *cluster) locksAt(ctx context.Context, key []byte, maxTS uint64, want int) ([]*txnlock.Lock, error) {
	store := tikv.StoreProbe{KVStore: c.client.KVStore}
	for until := time.Now().Add(10 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		locks, err := store.ScanLocks(ctx, key, append(slices.Clone(key), 0), maxTS)
		if err != nil || len(locks) == want {
			return locks, err
		}
		if time.Now().After(until) {
			return nil, fmt.Errorf("locks up to %d: %v, want %d", maxTS, locks, want)
		}
	}
}

// lockAlone waits for an exclusive lock in the background.
func (c *cluster) lockAlone(ctx context.Context, txn *transaction.KVTxn, key []byte) chan error {
	got := make(chan error, 1)
	go func() {
		for {
			err := txn.LockKeysWithWaitTime(ctx, kv.LockAlwaysWait, key)
			if !tikverr.IsErrWriteConflict(err) {
				got <- err
				return
			}
		}
	}()
	return got
}

func stillWaits(got chan error) error {
	select {
	case err := <-got:
		return fmt.Errorf("did not wait: %w", err)
	case <-time.After(300 * time.Millisecond):
		return nil
	}
}

// A writer waits for all holders of a shared lock, and only for them.
func sharedKeepsWritersOut(ctx context.Context, c *cluster) error {
	key := c.key("k")
	if err := c.write(ctx, key, []byte("old")); err != nil {
		return err
	}
	for _, ends := range []func(*transaction.KVTxn) error{
		func(txn *transaction.KVTxn) error { return txn.Commit(ctx) },
		(*transaction.KVTxn).Rollback,
	} {
		holders, err := c.sharing(ctx, 3, key)
		if err != nil {
			return err
		}
		if err := expectNow(ctx, c, key, []byte("old")); err != nil {
			return err
		}
		if _, err := c.locked(ctx, key); !errors.Is(err, tikverr.ErrLockAcquireFailAndNoWaitSet) {
			return fmt.Errorf("lock of a shared key without waiting: %w", err)
		}
		writer, err := c.begin(pessimistic)
		if err != nil {
			return err
		}
		got := c.lockAlone(ctx, writer, key)
		for i, holder := range holders {
			if err := stillWaits(got); err != nil {
				return fmt.Errorf("with %d holders left: %w", len(holders)-i, err)
			}
			if err := ends(holder); err != nil {
				return err
			}
		}
		if err := <-got; err != nil {
			return fmt.Errorf("when the key is free: %w", err)
		}
		if err := writer.Rollback(); err != nil {
			return err
		}
	}
	return nil
}

// Shared lock requests wait for the key's writer, and are then all granted.
func sharedWaitsForWriter(ctx context.Context, c *cluster) error {
	key := c.key("k")
	writer, err := c.locked(ctx, key)
	if err != nil {
		return err
	}
	_ = writer.Set(key, []byte("new"))
	var txns []*transaction.KVTxn
	got := make(chan error, 3)
	for i := range 3 {
		txn, err := c.locked(ctx, c.key("own%d", i))
		if err != nil {
			return err
		}
		txns = append(txns, txn)
		go func() {
			err := c.share(ctx, txn, kv.LockAlwaysWait, key)
			for tikverr.IsErrWriteConflict(err) {
				err = c.share(ctx, txn, kv.LockAlwaysWait, key)
			}
			got <- err
		}()
	}
	if err := stillWaits(got); err != nil {
		return err
	}
	if err := writer.Commit(ctx); err != nil {
		return err
	}
	for range txns {
		if err := <-got; err != nil {
			return fmt.Errorf("when the key is free: %w", err)
		}
	}
	for _, txn := range txns {
		if err := txn.Rollback(); err != nil {
			return err
		}
	}
	return nil
}

// A lock scan reports each holder separately, from its start timestamp on, and holders are released separately.
func sharedLocksScanned(ctx context.Context, c *cluster) error {
	key := c.key("k")
	for _, commits := range []bool{true, false} {
		holders, err := c.sharing(ctx, 3, key)
		if err != nil {
			return err
		}
		last := holders[2].StartTS()
		if _, err := c.locksAt(ctx, key, last, 3); err != nil {
			return err
		}
		for i, holder := range holders {
			locks, err := c.locksAt(ctx, key, holder.StartTS(), i+1)
			if err != nil {
				return err
			}
			for _, lock := range locks {
				if lock.LockType != kvrpcpb.Op_PessimisticLock || string(lock.Key) != string(key) || lock.TxnID > holder.StartTS() {
					return fmt.Errorf("up to %d there is %v", holder.StartTS(), lock)
				}
			}
		}
		for i, holder := range holders {
			if commits {
				err = holder.Commit(ctx)
			} else {
				err = holder.Rollback()
			}
			if err != nil {
				return err
			}
			locks, err := c.locksAt(ctx, key, last, 2-i)
			if err != nil {
				return err
			}
			for _, lock := range locks {
				if lock.TxnID == holder.StartTS() {
					return fmt.Errorf("%d has finished but still holds its lock", lock.TxnID)
				}
			}
		}
	}
	return nil
}

// Some holders of a shared lock crash, each at a different step. Other transactions resolve their locks, and live
// holders keep theirs.
func sharedLocksOfTheDead(ctx context.Context, c *cluster) error {
	key := c.key("k")
	if _, err := c.client.SplitRegions(ctx, [][]byte{key}, false, nil); err != nil {
		return fmt.Errorf("split: %w", err)
	}
	if err := c.write(ctx, key, []byte("old")); err != nil {
		return err
	}
	holders, err := c.sharing(ctx, 4, key)
	if err != nil {
		return err
	}
	living := holders[3]
	for i, dead := range holders[:3] {
		committer := transaction.TxnProbe{KVTxn: dead}.GetCommitter()
		if i > 0 {
			if err := committer.InitKeysAndMutations(); err != nil {
				return err
			}
			if err := committer.PrewriteAllMutations(ctx); err != nil {
				return fmt.Errorf("prewrite: %w", err)
			}
		}
		if i > 1 {
			ts, err := c.client.CurrentTimestamp(oracle.GlobalTxnScope)
			if err != nil {
				return err
			}
			committer.SetCommitTS(ts)
			if err := committer.CommitMutations(ctx); err != nil {
				return err
			}
		}
		committer.CloseTTLManager()
	}
	time.Sleep(time.Duration(transaction.ManagedLockTTL)*time.Millisecond + 500*time.Millisecond)
	locks, err := c.locksAt(ctx, key, living.StartTS(), 4)
	if err != nil {
		return err
	}
	resolver := tikv.StoreProbe{KVStore: c.client.KVStore}.NewLockResolver()
	// The resolver's timestamp may be two seconds old, so it considers recently expired locks alive.
	left := locks
	for tries := 0; len(left) != 1 && tries < 100; tries++ {
		if _, err := resolver.ResolveLocks(tikv.NewGcResolveLockMaxBackoffer(ctx), 0, left); err != nil {
			return fmt.Errorf("resolve: %w", err)
		}
		time.Sleep(100 * time.Millisecond)
		left, err = tikv.StoreProbe{KVStore: c.client.KVStore}.ScanLocks(ctx, key, append(slices.Clone(key), 0), living.StartTS())
		if err != nil {
			return err
		}
	}
	if len(left) != 1 {
		return fmt.Errorf("locks are left: %v", left)
	}
	if left[0].TxnID != living.StartTS() {
		return fmt.Errorf("the lock of %d is left, want %d", left[0].TxnID, living.StartTS())
	}
	for i, want := range [][]byte{nil, nil, []byte("new")} {
		if err := expectNow(ctx, c, c.key("own%d", i), want); err != nil {
			return err
		}
	}
	if err := living.Commit(ctx); err != nil {
		return err
	}
	return c.write(ctx, key, []byte("next"))
}

// An optimistic writer encounters a crashed holder's lock only when it prewrites.
func sharedLockMetByPrewrite(ctx context.Context, c *cluster) error {
	key := c.key("k")
	holders, err := c.sharing(ctx, 1, key)
	if err != nil {
		return err
	}
	transaction.TxnProbe{KVTxn: holders[0]}.GetCommitter().CloseTTLManager()
	if err := c.write(ctx, key, []byte("new")); err != nil {
		return err
	}
	if err := holders[0].Commit(ctx); err == nil {
		return errors.New("a transaction whose shared lock was broken commits")
	}
	return expectNow(ctx, c, key, []byte("new"))
}

func sharedLockAndFairWaiter(ctx context.Context, c *cluster) error {
	key := c.key("k")
	holders, err := c.sharing(ctx, 1, key)
	if err != nil {
		return err
	}
	writer, err := c.locked(ctx, c.key("own"))
	if err != nil {
		return err
	}
	writer.StartAggressiveLocking()
	got := c.lockAlone(ctx, writer, key)
	if err := stillWaits(got); err != nil {
		return err
	}
	if err := holders[0].Rollback(); err != nil {
		return err
	}
	if err := <-got; err != nil {
		return fmt.Errorf("when the key is free: %w", err)
	}
	writer.DoneAggressiveLocking(ctx)
	locks, err := c.locksAt(ctx, key, writer.StartTS(), 1)
	if err != nil {
		return err
	}
	if locks[0].TxnID != writer.StartTS() {
		return fmt.Errorf("%d holds the key, want %d", locks[0].TxnID, writer.StartTS())
	}
	return writer.Rollback()
}

// Each of two transactions holds a shared lock on the key that the other wants to write.
func sharedDeadlock(ctx context.Context, c *cluster) error {
	keys := [][]byte{c.key("a"), c.key("b")}
	var txns []*transaction.KVTxn
	for i := range keys {
		txn, err := c.locked(ctx, c.key("own%d", i))
		if err != nil {
			return err
		}
		if err := c.share(ctx, txn, kv.LockNoWait, keys[i]); err != nil {
			return err
		}
		txns = append(txns, txn)
	}
	if err := txns[0].LockKeysWithWaitTime(ctx, kv.LockNoWait, keys[0]); err == nil || !strings.Contains(err.Error(), "upgrading") {
		return fmt.Errorf("a shared lock becomes an exclusive one: %w", err)
	}
	first, second := c.lockAlone(ctx, txns[0], keys[1]), c.lockAlone(ctx, txns[1], keys[0])
	other, victim, winner := second, txns[0], txns[1]
	var err error
	select {
	case err = <-first:
	case err = <-second:
		other, victim, winner = first, txns[1], txns[0]
	}
	var found *tikverr.ErrDeadlock
	if !errors.As(err, &found) {
		return fmt.Errorf("a deadlock ends with %w", err)
	}
	if err := victim.Rollback(); err != nil {
		return err
	}
	if err := <-other; err != nil {
		return fmt.Errorf("the other one: %w", err)
	}
	return winner.Rollback()
}
