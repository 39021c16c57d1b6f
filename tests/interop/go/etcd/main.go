// Runs etcd's Go client against PD's etcd API while PD leaders are killed. It covers the features that Kubernetes
// operators, TiCDC and TiDB use.
//
//	interop-etcd SECONDS ENDPOINT...
//
// Each case runs for SECONDS and then checks its results. A call whose response was lost may or may not have taken
// effect. The program prints `ok NAME` or `FAIL NAME: reason` for each case, and the exit code indicates whether all
// passed.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// callTimeout limits one call. A PD election takes a second or two, and longer on a busy machine.
const callTimeout = 15 * time.Second

type world struct {
	endpoints []string
	end       time.Time
}

func (w *world) working() bool { return time.Now().Before(w.end) }

func (w *world) client() (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{
		Endpoints:            w.endpoints,
		DialTimeout:          5 * time.Second,
		DialKeepAliveTime:    2 * time.Second,
		DialKeepAliveTimeout: 2 * time.Second,
		Logger:               zap.NewNop(),
	})
}

func callContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), callTimeout)
}

var cases = []struct {
	name string
	run  func(*world) error
}{
	{"mutex-guards-a-counter", mutexes},
	{"election-has-one-leader", elections},
	{"watch-misses-nothing", watches},
	{"lease-lives-while-it-is-kept", leases},
	{"transactions-are-atomic", transfers},
}

func main() {
	seconds, err := strconv.Atoi(os.Args[1])
	if err != nil || len(os.Args) < 3 {
		fmt.Println("FAIL arguments: SECONDS ENDPOINT...")
		os.Exit(2)
	}
	w := &world{endpoints: os.Args[2:], end: time.Now().Add(time.Duration(seconds) * time.Second)}
	failures := make([]error, len(cases))
	var all sync.WaitGroup
	for i, one := range cases {
		all.Add(1)
		go func() {
			defer all.Done()
			failures[i] = one.run(w)
		}()
	}
	all.Wait()
	for i, one := range cases {
		if failures[i] == nil {
			fmt.Printf("ok %s\n", one.name)
		} else {
			fmt.Printf("FAIL %s: %v\n", one.name, failures[i])
		}
	}
	if errors.Join(failures...) != nil {
		os.Exit(1)
	}
}

// retry repeats an idempotent call until it succeeds.
func retry[T any](call func(context.Context) (T, error)) (T, error) {
	var last error
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		ctx, cancel := callContext()
		result, err := call(ctx)
		cancel()
		if err == nil {
			return result, nil
		}
		last = err
	}
	var none T
	return none, fmt.Errorf("no response for a minute: %w", last)
}

func number(response *clientv3.GetResponse) int {
	if len(response.Kvs) == 0 {
		return 0
	}
	value, _ := strconv.Atoi(string(response.Kvs[0].Value))
	return value
}
