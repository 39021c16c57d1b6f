// Tests client-go against a cluster whose store has run out of disk space.
//
//	interop-fulldisk PD_ADDRESS
//
// The program prints `ok NAME` or `FAIL NAME: reason` for each case, and the exit code indicates whether all passed.
// Each case depends on the previous ones.
package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/log"
	"github.com/tikv/client-go/v2/rawkv"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
	"go.uber.org/zap"
)

const (
	writers    = 8
	valueBytes = 64 << 10
	// More values than this suite's store can hold.
	valuesMax = 10_000
	// A store checks its disk usage and reclaims space in the background.
	roomAfter = time.Minute
)

type world struct {
	raw *rawkv.Client
	txn *txnkv.Client
	// The first key that was written, its value, and the number of keys.
	first []byte
	count int64
}

var cases = []struct {
	name string
	run  func(ctx context.Context, w *world) error
}{
	{"raw-puts-are-refused", fill},
	{"reads-go-on", readFirst},
	{"transactions-are-refused", refusedTxn},
	{"transactions-that-may-go-on", allowedTxn},
	{"deletions-go-on", deletion},
	{"space-comes-back", spaceComesBack},
}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: interop-fulldisk PD_ADDRESS")
		os.Exit(2)
	}
	// client-go reads the log level when it stops retrying.
	log.ReplaceGlobals(zap.NewNop(), &log.ZapProperties{Level: zap.NewAtomicLevelAt(zap.ErrorLevel)})
	if !run([]string{os.Args[1]}) {
		os.Exit(1)
	}
}

func run(pd []string) bool {
	raw, err := rawkv.NewClientWithOpts(context.Background(), pd)
	if err != nil {
		fmt.Printf("FAIL connect: %v\n", err)
		return false
	}
	defer raw.Close()
	txn, err := txnkv.NewClient(pd)
	if err != nil {
		fmt.Printf("FAIL connect: %v\n", err)
		return false
	}
	defer txn.Close()
	w := &world{raw: raw, txn: txn}
	for _, test := range cases {
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
		err := test.run(ctx, w)
		cancel()
		if err != nil {
			fmt.Printf("FAIL %s: %v\n", test.name, err)
			return false
		}
		fmt.Printf("ok %s\n", test.name)
	}
	return true
}

func key(i int64) []byte {
	return fmt.Appendf(nil, "fill/%06d", i)
}

func value() []byte {
	bytes := make([]byte, valueBytes)
	_, _ = rand.Read(bytes)
	return bytes
}

// isDiskFull checks that the region error reaches the application with TiKV's wording.
func isDiskFull(err error) error {
	if err == nil {
		return errors.New("no error")
	}
	if text := strings.ToLower(err.Error()); !strings.Contains(text, "disk full") && !strings.Contains(text, "disk_full") {
		return fmt.Errorf("another error: %w", err)
	}
	return nil
}

func fill(ctx context.Context, w *world) error {
	w.first = value()
	if err := w.raw.Put(ctx, key(0), w.first); err != nil {
		return err
	}
	var next atomic.Int64
	errs := make([]error, writers)
	var group sync.WaitGroup
	for i := range writers {
		group.Go(func() {
			for errs[i] == nil && next.Load() < valuesMax {
				errs[i] = w.raw.Put(ctx, key(next.Add(1)), value())
			}
		})
	}
	group.Wait()
	w.count = next.Load() + 1
	for _, err := range errs {
		if err := isDiskFull(err); err != nil {
			return err
		}
	}
	return nil
}

func readFirst(ctx context.Context, w *world) error {
	got, err := w.raw.Get(ctx, key(0))
	if err == nil && !bytes.Equal(got, w.first) {
		return fmt.Errorf("got %d bytes that differ from those written", len(got))
	}
	return err
}

func write(ctx context.Context, w *world, change func(txn *transaction.KVTxn) error) error {
	txn, err := w.txn.Begin()
	if err != nil {
		return err
	}
	if err := change(txn); err != nil {
		return err
	}
	return txn.Commit(ctx)
}

func refusedTxn(ctx context.Context, w *world) error {
	return isDiskFull(write(ctx, w, func(txn *transaction.KVTxn) error {
		return txn.Set([]byte("txn"), []byte("refused"))
	}))
}

func allowedTxn(ctx context.Context, w *world) error {
	return write(ctx, w, func(txn *transaction.KVTxn) error {
		txn.SetDiskFullOpt(kvrpcpb.DiskFullOpt_AllowedOnAlreadyFull)
		return txn.Set([]byte("txn"), []byte("allowed"))
	})
}

func deletion(ctx context.Context, w *world) error {
	if err := write(ctx, w, func(txn *transaction.KVTxn) error { return txn.Delete([]byte("txn")) }); err != nil {
		return fmt.Errorf("transaction: %w", err)
	}
	if err := w.raw.Delete(ctx, key(1)); err != nil {
		return fmt.Errorf("raw: %w", err)
	}
	return w.raw.DeleteRange(ctx, key(2), key(w.count))
}

func spaceComesBack(ctx context.Context, w *world) error {
	ctx, cancel := context.WithTimeout(ctx, roomAfter)
	defer cancel()
	for {
		err := w.raw.Put(ctx, key(1), value())
		if err == nil || ctx.Err() != nil {
			return err
		}
	}
}
