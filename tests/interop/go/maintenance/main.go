// The Go application of the maintenance test. It runs until it is killed, and never creates a second client.
// tests/maintenance/workload.ts describes its transactions and its output.
//
//	maintenance PD_ADDRESSES CA CERT KEY
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/log"
	"github.com/tikv/client-go/v2/config"
	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/tikv"
	"github.com/tikv/client-go/v2/txnkv"
	"go.uber.org/zap"
)

func main() {
	// The client would log to standard output.
	log.ReplaceGlobals(zap.Must(zap.NewProduction()), &log.ZapProperties{Level: zap.NewAtomicLevel()})
	config.UpdateGlobal(func(c *config.Config) {
		c.Security = config.NewSecurity(os.Args[2], os.Args[3], os.Args[4], nil)
	})
	endpoints := strings.Split(os.Args[1], ",")
	client, err := txnkv.NewClient(endpoints, txnkv.WithAPIVersion(kvrpcpb.APIVersion_V2), txnkv.WithKeyspace("shop"))
	if err != nil {
		panic(err)
	}
	go repeat("go-2pc", func() (int, error) { return increment(client, "go-2pc", false) })
	go repeat("go-async", func() (int, error) { return increment(client, "go-async", true) })
	// The client does this in the background, through a separate etcd client, and fails all reads once it has not
	// succeeded for 100 s. Doing it here reveals a lost connection sooner.
	repeat("go-safe-point", func() (int, error) {
		_, err := client.GetSafePointKV().Get(tikv.GcSavedSafePoint)
		return 0, err
	})
}

func repeat(stream string, operation func() (int, error)) {
	for {
		if count, err := operation(); err == nil {
			fmt.Printf("ack %s %d %d\n", stream, time.Now().UnixMilli(), count)
		} else {
			fmt.Printf("error %s %d %q\n", stream, time.Now().UnixMilli(), err.Error())
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func increment(client *txnkv.Client, stream string, isAsync bool) (int, error) {
	txn, err := client.Begin()
	if err != nil {
		return 0, err
	}
	txn.SetEnableAsyncCommit(isAsync)
	var counts [2]int
	for i, prefix := range []string{"a/", "z/"} {
		entry, err := txn.Get(context.Background(), []byte(prefix+stream))
		if err != nil && !tikverr.IsErrNotFound(err) {
			return 0, err
		}
		counts[i], _ = strconv.Atoi(string(entry.Value))
	}
	if counts[0] != counts[1] {
		panic(fmt.Sprintf("%s read part of a transaction: %v", stream, counts))
	}
	count := strconv.Itoa(counts[0] + 1)
	for _, key := range []string{"a/" + stream, "m/" + stream + "/" + count, "z/" + stream} {
		if err := txn.Set([]byte(key), []byte(count)); err != nil {
			return 0, err
		}
	}
	return counts[0] + 1, txn.Commit(context.Background())
}
