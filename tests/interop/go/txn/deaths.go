package main

import (
	"context"
	"fmt"
	"time"

	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/oracle"
	"github.com/tikv/client-go/v2/tikv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
)

// Long enough not to expire early on a slow machine, and short enough to wait for.
const deadLockTTLMs = 1500

// dying begins a transaction on two keys in two regions, whose client performs only the steps that the test requests.
func (c *cluster) dying(ctx context.Context, m mode) (transaction.CommitterProbe, [][]byte, error) {
	keys := [][]byte{c.key("a"), c.key("b")}
	none := transaction.CommitterProbe{}
	if _, err := c.client.SplitRegions(ctx, keys[1:], false, nil); err != nil {
		return none, nil, fmt.Errorf("split: %w", err)
	}
	if err := c.write(ctx, keys[0], []byte("old"), keys[1], []byte("old")); err != nil {
		return none, nil, err
	}
	txn, err := c.begin(m)
	if err != nil {
		return none, nil, err
	}
	for _, key := range keys {
		_ = txn.Set(key, []byte("new"))
	}
	committer, err := transaction.TxnProbe{KVTxn: txn}.NewCommitter(0)
	if err != nil {
		return none, nil, err
	}
	committer.SetPrimaryKey(keys[0])
	committer.SetLockTTL(deadLockTTLMs)
	if m.async {
		committer.SetUseAsyncCommit()
	}
	return committer, keys, nil
}

// survives checks that readers and writers resolve the crashed client's locks and see its transaction atomically.
func (c *cluster) survives(ctx context.Context, keys [][]byte, want string) error {
	for _, key := range keys {
		if err := expectNow(ctx, c, key, []byte(want)); err != nil {
			return err
		}
	}
	if err := c.write(ctx, keys[1], []byte("next"), keys[0], []byte("next")); err != nil {
		return fmt.Errorf("the next write: %w", err)
	}
	return expectNow(ctx, c, keys[1], []byte("next"))
}

func diesAfterLock(ctx context.Context, c *cluster) error {
	if err := c.write(ctx, c.key("a"), []byte("old"), c.key("b"), []byte("old")); err != nil {
		return err
	}
	txn, err := c.locked(ctx, c.key("a"), c.key("b"))
	if err != nil {
		return err
	}
	transaction.TxnProbe{KVTxn: txn}.GetCommitter().CloseTTLManager()
	begin := time.Now()
	other, err := c.begin(pessimistic)
	if err != nil {
		return err
	}
	if err := other.LockKeysWithWaitTime(ctx, kv.LockAlwaysWait, c.key("b"), c.key("a")); err != nil {
		return fmt.Errorf("lock after the crash: %w", err)
	}
	if waited := time.Since(begin); waited < time.Duration(transaction.ManagedLockTTL)*time.Millisecond/2 {
		return fmt.Errorf("a live lock was broken after %v", waited)
	}
	_ = other.Set(c.key("a"), []byte("new"))
	if err := other.Commit(ctx); err != nil {
		return err
	}
	// The client resumes, but too late.
	_ = txn.Set(c.key("a"), []byte("zombie"))
	if err := txn.Commit(ctx); err == nil {
		return fmt.Errorf("a transaction whose locks were broken commits")
	}
	return expectNow(ctx, c, c.key("a"), []byte("new"))
}

func diesAfterPrimaryPrewrite(ctx context.Context, c *cluster) error {
	committer, keys, err := c.dying(ctx, mode{})
	if err != nil {
		return err
	}
	if err := committer.PrewriteMutations(ctx, committer.MutationsOfKeys(keys[:1])); err != nil {
		return err
	}
	committer.CloseTTLManager()
	return c.survives(ctx, keys, "old")
}

func diesAfterPrewrite(ctx context.Context, c *cluster) error {
	committer, keys, err := c.dying(ctx, mode{})
	if err != nil {
		return err
	}
	if err := committer.PrewriteAllMutations(ctx); err != nil {
		return err
	}
	committer.CloseTTLManager()
	if err := c.survives(ctx, keys, "old"); err != nil {
		return err
	}
	// The late commit must fail, because other transactions have already observed the rollback.
	ts, err := c.client.CurrentTimestamp(oracle.GlobalTxnScope)
	if err != nil {
		return err
	}
	committer.SetCommitTS(ts)
	if err := committer.CommitMutations(ctx); err == nil {
		return fmt.Errorf("a rolled back transaction commits")
	}
	return expectNow(ctx, c, keys[0], []byte("next"))
}

func diesAfterPrimaryCommit(ctx context.Context, c *cluster) error {
	committer, keys, err := c.dying(ctx, mode{})
	if err != nil {
		return err
	}
	if err := committer.PrewriteAllMutations(ctx); err != nil {
		return err
	}
	ts, err := c.client.CurrentTimestamp(oracle.GlobalTxnScope)
	if err != nil {
		return err
	}
	committer.SetCommitTS(ts)
	if err := committer.CommitMutations(ctx); err != nil {
		return err
	}
	committer.CloseTTLManager()
	return c.survives(ctx, keys, "new")
}

// All keys are prewritten, so the transaction is committed although it was never acknowledged.
func diesAfterAsyncPrewrite(ctx context.Context, c *cluster) error {
	committer, keys, err := c.dying(ctx, mode{async: true})
	if err != nil {
		return err
	}
	if err := committer.PrewriteAllMutations(ctx); err != nil {
		return err
	}
	committer.CloseTTLManager()
	if committer.GetMinCommitTS() == 0 {
		return fmt.Errorf("the prewrite fell back from async commit")
	}
	return c.survives(ctx, keys, "new")
}

// One secondary is missing, so the transaction is rolled back and the missing prewrite must fail.
func diesWithinAsyncPrewrite(ctx context.Context, c *cluster) error {
	committer, keys, err := c.dying(ctx, mode{async: true})
	if err != nil {
		return err
	}
	if err := committer.PrewriteMutations(ctx, committer.MutationsOfKeys(keys[:1])); err != nil {
		return err
	}
	committer.CloseTTLManager()
	if err := expectNow(ctx, c, keys[0], []byte("old")); err != nil {
		return err
	}
	if err := committer.PrewriteMutations(ctx, committer.MutationsOfKeys(keys[1:])); !tikverr.IsErrWriteConflict(err) {
		return fmt.Errorf("a late prewrite of a rolled back transaction: %w", err)
	}
	return c.survives(ctx, keys, "old")
}

// The client of a pipelined transaction crashes after a partial flush.
func diesAfterFlush(ctx context.Context, c *cluster) error {
	keys := [][]byte{c.key("a"), c.key("b")}
	if _, err := c.client.SplitRegions(ctx, keys[1:], false, nil); err != nil {
		return fmt.Errorf("split: %w", err)
	}
	if err := c.write(ctx, keys[0], []byte("old"), keys[1], []byte("old")); err != nil {
		return err
	}
	txn, err := c.client.Begin(tikv.WithPipelinedMemDB())
	if err != nil {
		return err
	}
	for _, key := range keys {
		_ = txn.Set(key, []byte("never"))
	}
	if _, err := txn.GetMemBuffer().Flush(true); err != nil {
		return fmt.Errorf("flush: %w", err)
	}
	if err := txn.GetMemBuffer().FlushWait(); err != nil {
		return fmt.Errorf("flush: %w", err)
	}
	transaction.TxnProbe{KVTxn: txn}.GetCommitter().CloseTTLManager()
	return c.survives(ctx, keys, "old")
}
