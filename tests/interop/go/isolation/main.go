// An exact check of snapshot isolation under faults.
//
//	interop-isolation PD_ADDRESS [-seconds 20] [-clients 16] [-seed 1] [-out DIRECTORY]
//
// Clients run all kinds of transactions through client-go while another process kills stores: bank transfers, multi-key
// reads and writes, snapshot reads from leaders and followers, and commits that crash midway. After the faults are
// healed, every key's versions are fetched (MvccGetByKey) and compared with the clients' results; see judge.go.
// The program prints `ok NAME` or `FAIL NAME: reason` lines and `stats` lines. A failing history is written to
// DIRECTORY.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/log"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
	"go.uber.org/zap"
)

type options struct {
	pd      string
	seconds int
	clients int
	seed    int64
	out     string
}

// The maximum number of violations to print. The file has all of them.
const printedMax = 10

func main() {
	opts := options{}
	flag.IntVar(&opts.seconds, "seconds", 20, "duration of the load")
	flag.IntVar(&opts.clients, "clients", 16, "concurrent clients")
	flag.Int64Var(&opts.seed, "seed", 1, "seed for the choice of operations")
	flag.StringVar(&opts.out, "out", os.TempDir(), "directory for a failing history")
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: interop-isolation PD_ADDRESS [flags]")
		os.Exit(2)
	}
	opts.pd = os.Args[1]
	_ = flag.CommandLine.Parse(os.Args[2:])
	// client-go reads the log level when it stops retrying.
	log.ReplaceGlobals(zap.NewNop(), &log.ZapProperties{Level: zap.NewAtomicLevelAt(zap.ErrorLevel)})
	// The test waits for the locks of crashed clients to expire, so shorten their TTL from the default of 20 s.
	transaction.ManagedLockTTL = 5000
	if !selfTest() || !run(opts) {
		os.Exit(1)
	}
}

func run(opts options) bool {
	client, err := txnkv.NewClient([]string{opts.pd})
	if err != nil {
		fmt.Printf("FAIL connect: %v\n", err)
		return false
	}
	load := newLoad(client, opts)
	if err := load.openBank(context.Background()); err != nil {
		fmt.Printf("FAIL first-bank: %v\n", err)
		return false
	}
	fmt.Println("running")
	load.run()
	printStats(load)
	ctx, done := context.WithTimeout(context.Background(), 2*time.Minute)
	defer done()
	if err := load.settle(ctx); err != nil {
		fmt.Printf("FAIL settle: %v\n", err)
		return false
	}
	stored, err := load.readStores(ctx)
	if err != nil {
		fmt.Printf("FAIL versions: %v\n", err)
		return false
	}
	fmt.Println("ok every-key-is-writable")
	if load.badSums.Load() == 0 {
		fmt.Println("ok bank")
	}
	violations := newJudge(load.history.records, stored).run()
	if len(violations) == 0 {
		fmt.Println("ok snapshot-isolation")
		return load.badSums.Load() == 0
	}
	path := filepath.Join(opts.out, "history.json")
	report, err := json.Marshal(map[string]any{"records": load.history.records, "versions": stored})
	if err == nil {
		err = os.WriteFile(path, report, 0o644)
	}
	fmt.Printf("FAIL snapshot-isolation: %d violations, history in %s (%v)\n", len(violations), path, err)
	for _, v := range violations[:min(len(violations), printedMax)] {
		fmt.Printf("FAIL %s: %s\n", v.kind, v.text)
	}
	return false
}

func printStats(l *load) {
	total, counts, kinds := map[outcome]int{}, map[string]map[outcome]int{}, []string{}
	for _, r := range l.history.records {
		if counts[r.How] == nil {
			counts[r.How] = map[outcome]int{}
			kinds = append(kinds, r.How)
		}
		counts[r.How][r.Outcome]++
		total[r.Outcome]++
	}
	slices.Sort(kinds)
	var each []string
	for _, kind := range kinds {
		n := counts[kind]
		each = append(each, fmt.Sprintf("%s %d/%d/%d", kind, n[committed], n[aborted], n[unknown]))
	}
	fmt.Printf("stats committed=%d aborted=%d unknown=%d splits=%d keys=%d longest-gap-ms=%d until=%d\n", total[committed],
		total[aborted], total[unknown], l.splits, len(l.used), l.history.gap.Milliseconds(),
		l.history.gapEnd.Milliseconds())
	fmt.Printf("stats %s\n", strings.Join(each, ", "))
}
