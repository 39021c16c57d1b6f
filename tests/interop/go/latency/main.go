// Runs writers and readers on client-go until its standard input closes, for `npm run bench -- write-gap`.
//
//	latency PD_ADDRESS...
//
// Each caller runs one transaction at a time. For each transaction, the program prints
// `write|read START END ok|failed`, with Unix times in milliseconds.
package main

import (
	"context"
	"fmt"
	"io"
	"math/rand"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/log"
	"github.com/tikv/client-go/v2/txnkv"
	"go.uber.org/zap"
)

// These values equal those of the TypeScript callers in bench/macro/write-gap/callers.ts.
const (
	callers = 4
	keys    = 20_000
	pause   = 20 * time.Millisecond
)

func main() {
	log.ReplaceGlobals(zap.NewNop(), &log.ZapProperties{Level: zap.NewAtomicLevelAt(zap.ErrorLevel)})
	client, err := txnkv.NewClient(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	var stopped atomic.Bool
	var running sync.WaitGroup
	for caller := range 2 * callers {
		kind := []string{"write", "read"}[caller%2]
		running.Add(1)
		go func() {
			defer running.Done()
			for i := 0; !stopped.Load(); i++ {
				start, outcome := time.Now(), "ok"
				if err := transact(client, kind, fmt.Sprintf("go/%d/%d", caller, i)); err != nil {
					fmt.Fprintln(os.Stderr, "client-go:", err)
					outcome = "failed"
				}
				fmt.Println(kind, start.UnixMilli(), time.Now().UnixMilli(), outcome)
				time.Sleep(pause)
			}
		}()
	}
	_, _ = io.Copy(io.Discard, os.Stdin)
	stopped.Store(true)
	running.Wait()
}

func transact(client *txnkv.Client, kind, newKey string) error {
	txn, err := client.Begin()
	if err != nil {
		return err
	}
	if kind == "read" {
		_, err = txn.Get(context.Background(), fmt.Appendf(nil, "data/%d", rand.Intn(keys)))
	} else {
		err = txn.Set([]byte(newKey), make([]byte, 4000))
	}
	if err != nil {
		return err
	}
	return txn.Commit(context.Background())
}
