// Verifies transactions through client-go.
//
//	interop-txn PD_ADDRESS v1|v2 [CASE...]
//
// The program prints `ok NAME` or `FAIL NAME: reason` for each case, and the exit code indicates whether all passed.
package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/log"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
	"go.uber.org/zap"
)

type testCase struct {
	name string
	run  func(ctx context.Context, c *cluster) error
}

var cases = []testCase{
	{"read-own-writes", readOwnWrites},
	{"snapshot-reads", snapshotReads},
	{"sizes-after-silence", sizesAfterSilence},
	{"scans-over-regions", scansOverRegions},
	{"scan-options", scanOptions},
	{"exec-details", execDetails},
	{"insert-refuses-present-key", insertPresent},
	{"assertions", assertions},
	{"optimistic-conflict", optimisticConflict},
	{"no-lost-update", lostUpdate},
	{"write-skew-is-allowed", writeSkew},
	{"bank-optimistic", bank(mode{})},
	{"bank-async-commit", bank(mode{async: true})},
	{"bank-one-phase", bank(mode{async: true, onePC: true})},
	{"bank-pessimistic", bank(mode{pessimistic: true})},
	{"bank-pessimistic-async", bank(mode{pessimistic: true, async: true, onePC: true})},
	{"pessimistic-wait", pessimisticWait},
	{"pessimistic-no-wait", pessimisticNoWait},
	{"pessimistic-time-out", pessimisticTimeOut},
	{"pessimistic-return-values", pessimisticReturnValues},
	{"pessimistic-queue", pessimisticQueue},
	{"deadlock", deadlock},
	{"deadlock-of-three", deadlockOfThree},
	{"hot-key", hotKey},
	{"fair-locking", fairLocking},
	{"fair-locking-queue", fairLockingQueue},
	{"shared-locks-keep-writers-out", sharedKeepsWritersOut},
	{"shared-locks-wait-for-a-writer", sharedWaitsForWriter},
	{"shared-locks-scanned", sharedLocksScanned},
	{"shared-locks-of-the-dead", sharedLocksOfTheDead},
	{"shared-lock-met-by-prewrite", sharedLockMetByPrewrite},
	{"shared-lock-and-fair-waiter", sharedLockAndFairWaiter},
	{"shared-locks-deadlock", sharedDeadlock},
	{"large-transaction", large(mode{})},
	{"large-pessimistic", large(mode{pessimistic: true})},
	{"large-async-commit", large(mode{async: true})},
	{"hundred-megabytes", hundredMegabytes},
	{"pipelined", pipelined},
	{"dies-after-lock", diesAfterLock},
	{"dies-after-primary-prewrite", diesAfterPrimaryPrewrite},
	{"dies-after-prewrite", diesAfterPrewrite},
	{"dies-after-primary-commit", diesAfterPrimaryCommit},
	{"dies-after-async-prewrite", diesAfterAsyncPrewrite},
	{"dies-within-async-prewrite", diesWithinAsyncPrewrite},
	{"dies-after-flush", diesAfterFlush},
	{"heartbeats", heartbeats},
	{"looks", looks},
	{"locks-across-split", locksAcrossSplit},
	{"locks-across-leaders", locksAcrossLeaders},
	{"gc", gc},
	{"gc-old-snapshots", gcOldSnapshots},
	{"delete-range", deleteRange},
	{"change-feed", changeFeed},
	{"change-feed-copy", changeFeedCopy},
}

// beyondV2 lists the cases that this client-go's API V2 codec does not support:
//
//   - It sends the keys of KvFlush without their prefix, which TiKV rejects too.
//   - It encodes the key of MvccGetByKey like a region boundary, so stores encode it again and do not find it.
//   - It rejects every response with a shared lock, because TiKV sets no primary for the lock as a whole and the codec
//     expects the keyspace prefix there.
//   - It does not handle change feeds, whose keys have the prefix.
var beyondV2 = []string{
	"change-feed-copy",
	"pipelined", "dies-after-flush", "looks",
	"shared-locks-keep-writers-out", "shared-locks-scanned", "shared-locks-of-the-dead",
	"shared-lock-met-by-prewrite", "shared-lock-and-fair-waiter",
}

type cluster struct {
	client *txnkv.Client
	pd     string
	// The prefix of the case's keys, which isolates cases from each other.
	prefix string
}

func (c *cluster) key(format string, args ...any) []byte {
	return []byte(c.prefix + fmt.Sprintf(format, args...))
}

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: interop-txn PD_ADDRESS v1|v2 [CASE...]")
		os.Exit(2)
	}
	// client-go reads the log level when it stops retrying.
	log.ReplaceGlobals(zap.NewNop(), &log.ZapProperties{Level: zap.NewAtomicLevelAt(zap.ErrorLevel)})
	// The test waits for the locks of crashed clients to expire, so shorten their TTL from the default of 20 s. Heartbeats
	// are sent every half TTL.
	transaction.ManagedLockTTL = 3000
	client, err := newClient(os.Args[1], os.Args[2])
	if err != nil {
		fmt.Printf("FAIL connect: %v\n", err)
		os.Exit(1)
	}
	failed := false
	for _, test := range cases {
		if len(os.Args) > 3 && !slices.Contains(os.Args[3:], test.name) {
			continue
		}
		if os.Args[2] == "v2" && slices.Contains(beyondV2, test.name) {
			continue
		}
		if err := tryCase(client, os.Args[1], test); err != nil {
			fmt.Printf("FAIL %s: %v\n", test.name, err)
			failed = true
		} else {
			fmt.Printf("ok %s\n", test.name)
		}
	}
	if err := client.Close(); err != nil {
		fmt.Printf("FAIL close: %v\n", err)
		failed = true
	}
	if failed {
		os.Exit(1)
	}
}

// newClient connects to the cluster. In API V2 it uses a non-default keyspace.
func newClient(pd, mode string) (*txnkv.Client, error) {
	if mode != "v2" {
		return txnkv.NewClient([]string{pd})
	}
	const keyspace = "interop-txn"
	body := strings.NewReader(fmt.Sprintf(`{"name": %q}`, keyspace))
	response, err := http.Post("http://"+pd+"/pd/api/v2/keyspaces", "application/json", body)
	if err != nil {
		return nil, err
	}
	response.Body.Close()
	return txnkv.NewClient([]string{pd}, txnkv.WithAPIVersion(kvrpcpb.APIVersion_V2), txnkv.WithKeyspace(keyspace))
}

// As in TiKV, a killed store loses its in-memory locks. A case that this interrupts is restarted, but a wrong read
// fails it immediately.
const attemptsWhenHurt = 4

func tryCase(client *txnkv.Client, pd string, test testCase) error {
	attempts := 1
	if os.Getenv("INTEROP_HURT") != "" {
		attempts = attemptsWhenHurt
	}
	var err error
	for range attempts {
		err = runCase(client, pd, test)
		if err == nil || strings.Contains(err.Error(), ", want ") {
			return err
		}
	}
	return err
}

func runCase(client *txnkv.Client, pd string, test testCase) (err error) {
	defer func() {
		if panicked := recover(); panicked != nil {
			err = fmt.Errorf("panic: %v", panicked)
		}
	}()
	ctx, cancel := context.WithTimeout(context.Background(), 60*time.Second)
	defer cancel()
	prefix := fmt.Sprintf("txn/%s/%d/", test.name, time.Now().UnixNano())
	return test.run(ctx, &cluster{client: client, pd: pd, prefix: prefix})
}

// mode is how a transaction commits.
type mode struct{ pessimistic, async, onePC bool }

func (c *cluster) begin(m mode) (*transaction.KVTxn, error) {
	txn, err := c.client.Begin()
	if err != nil {
		return nil, err
	}
	txn.SetPessimistic(m.pessimistic)
	txn.SetEnableAsyncCommit(m.async)
	txn.SetEnable1PC(m.onePC)
	return txn, nil
}

// write commits alternating keys and values.
func (c *cluster) write(ctx context.Context, pairs ...[]byte) error {
	txn, err := c.begin(mode{})
	if err != nil {
		return err
	}
	for i := 0; i < len(pairs); i += 2 {
		if err := txn.Set(pairs[i], pairs[i+1]); err != nil {
			return err
		}
	}
	return txn.Commit(ctx)
}

// parallel runs work in the given number of workers and returns the first error.
func parallel(workers int, work func(worker int) error) error {
	errors := make([]error, workers)
	var group sync.WaitGroup
	for i := range workers {
		group.Go(func() { errors[i] = work(i) })
	}
	group.Wait()
	for i, err := range errors {
		if err != nil {
			return fmt.Errorf("goroutine %d: %w", i, err)
		}
	}
	return nil
}
