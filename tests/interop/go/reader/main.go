// Reads keys that crashed clients have left locked, as a user who may only read the prefix "bank/".
//
//	reader PD_ADDRESS CA CERT KEY KEY=VALUE...
//
// An empty VALUE means that the key must not exist. Prints `ok KEY` or `FAIL KEY: reason` for each key.
package main

import (
	"context"
	"fmt"
	"math"
	"os"
	"strings"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/log"
	"github.com/tikv/client-go/v2/config"
	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/oracle"
	"github.com/tikv/client-go/v2/tikv"
	"github.com/tikv/client-go/v2/tikvrpc"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/txnlock"
	"go.uber.org/zap"
)

func main() {
	log.ReplaceGlobals(zap.NewNop(), &log.ZapProperties{Level: zap.NewAtomicLevelAt(zap.ErrorLevel)})
	config.UpdateGlobal(func(c *config.Config) {
		c.Security = config.NewSecurity(os.Args[2], os.Args[3], os.Args[4], nil)
	})
	client, err := txnkv.NewClient([]string{os.Args[1]})
	if err != nil {
		report("connect", err)
		os.Exit(1)
	}
	for _, arg := range os.Args[5:] {
		parts := strings.SplitN(arg, "=", 2)
		report(parts[0], expect(client, parts[0], parts[1]))
	}
	report("resolve-remaining-locks-1", resolveRemaining(client, "bank/", "bank/m"))
	report("resolve-remaining-locks-2", resolveRemaining(client, "bank/m", "bank0"))
}

func report(name string, err error) {
	if err != nil {
		fmt.Printf("FAIL %s: %v\n", name, err)
		return
	}
	fmt.Printf("ok %s\n", name)
}

func expect(client *txnkv.Client, key, want string) error {
	ts, err := client.CurrentTimestamp(oracle.GlobalTxnScope)
	if err != nil {
		return err
	}
	got, err := client.GetSnapshot(ts).Get(context.Background(), []byte(key))
	if err != nil && !tikverr.IsErrNotFound(err) {
		return err
	}
	if string(got.Value) != want {
		return fmt.Errorf("got %q, want %q", got.Value, want)
	}
	return nil
}

// Pessimistic locks do not block reads, so they are found by a scan. The range must be within one region.
func resolveRemaining(client *txnkv.Client, start, end string) error {
	for attempt := 0; attempt < 50; attempt++ {
		bo := tikv.NewBackoffer(context.Background(), 20000)
		location, err := client.GetRegionCache().LocateKey(bo, []byte(start))
		if err != nil {
			return err
		}
		scan := &kvrpcpb.ScanLockRequest{MaxVersion: math.MaxUint64, StartKey: []byte(start), EndKey: []byte(end)}
		sent, err := client.SendReq(bo, tikvrpc.NewRequest(tikvrpc.CmdScanLock, scan), location.Region, 10*time.Second)
		if err != nil {
			return err
		}
		response := sent.Resp.(*kvrpcpb.ScanLockResponse)
		if response.RegionError != nil || response.Error != nil {
			return fmt.Errorf("scan: %v", response)
		}
		if len(response.Locks) == 0 {
			return nil
		}
		var locks []*txnlock.Lock
		for _, info := range response.Locks {
			locks = append(locks, txnlock.NewLock(info))
		}
		if _, err := client.GetLockResolver().ResolveLocks(bo, 0, locks); err != nil {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
	return fmt.Errorf("locks remain")
}
