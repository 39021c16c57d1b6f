// Runs the workloads of bench/harness/workloads.ts on client-go, with async commit and 1PC.
//
//	load PD_ADDRESS...
//
// The program prints a line when it is connected. Each line of its input is a job in JSON, and it responds with a line
// that has the latencies (bench/harness/callers.ts).
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand"
	"os"
	"sync"
	"time"

	"github.com/pingcap/log"
	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/txnkv"
	"go.uber.org/zap"
)

const (
	valueBytes = 200
	scanRows   = 50
)

type job struct {
	Workload                     string
	Records, Callers, DurationMs int
}

type latencies struct {
	TransactionsMs []float64 `json:"transactionsMs"`
	CommitsMs      []float64 `json:"commitsMs"`
}

type caller struct {
	random  *rand.Rand
	records int
	txn     *txnkv.KVTxn
}

var workloads = map[string]func(*caller){
	"get":      func(c *caller) { c.read(c.uniform()) },
	"get-zipf": func(c *caller) { c.read(c.zipfian()) },
	"scan":     (*caller).scan,
	"mixed": func(c *caller) {
		if c.random.Intn(20) == 0 {
			c.write(c.uniform())
		} else {
			c.read(c.uniform())
		}
	},
	"update": func(c *caller) { c.write(c.uniform()) },
	"transfer": func(c *caller) {
		for range 2 {
			key := c.uniform()
			c.read(key)
			c.write(key)
		}
	},
}

func main() {
	log.ReplaceGlobals(zap.NewNop(), &log.ZapProperties{Level: zap.NewAtomicLevelAt(zap.ErrorLevel)})
	client, err := txnkv.NewClient(os.Args[1:])
	check(err)
	fmt.Println("ready")
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for input.More() {
		var next job
		check(input.Decode(&next))
		check(output.Encode(run(client, next)))
	}
}

func run(client *txnkv.Client, j job) latencies {
	var result latencies
	var mutex sync.Mutex
	var running sync.WaitGroup
	end := time.Now().Add(time.Duration(j.DurationMs) * time.Millisecond)
	for range j.Callers {
		running.Go(func() {
			c := &caller{random: rand.New(rand.NewSource(rand.Int63())), records: j.Records}
			for start := time.Now(); start.Before(end); start = time.Now() {
				commitStart := c.transact(client, workloads[j.Workload])
				now := time.Now()
				mutex.Lock()
				result.TransactionsMs = append(result.TransactionsMs, float64(now.Sub(start).Microseconds())/1000)
				result.CommitsMs = append(result.CommitsMs, float64(now.Sub(commitStart).Microseconds())/1000)
				mutex.Unlock()
			}
		})
	}
	running.Wait()
	return result
}

// transact retries after write conflicts, and returns the time at which the successful commit started.
func (c *caller) transact(client *txnkv.Client, work func(*caller)) time.Time {
	for {
		var err error
		c.txn, err = client.Begin()
		check(err)
		c.txn.SetEnable1PC(true)
		c.txn.SetEnableAsyncCommit(true)
		work(c)
		commitStart := time.Now()
		if err = c.txn.Commit(context.Background()); !tikverr.IsErrWriteConflict(err) {
			check(err)
			return commitStart
		}
	}
}

func keyOf(record int) []byte { return fmt.Appendf(nil, "user%012d", record) }

func (c *caller) uniform() []byte { return keyOf(c.random.Intn(c.records)) }

func (c *caller) zipfian() []byte {
	return keyOf(int(math.Pow(float64(c.records), c.random.Float64())) * 2_654_435 % c.records)
}

func (c *caller) read(key []byte) {
	entry, err := c.txn.Get(context.Background(), key)
	check(err)
	if !bytes.HasPrefix(entry.Value, key) {
		check(fmt.Errorf("wrong value for %s", key))
	}
}

func (c *caller) write(key []byte) {
	value := make([]byte, valueBytes)
	c.random.Read(value[:valueBytes/2])
	copy(value, key)
	check(c.txn.Set(key, value))
}

func (c *caller) scan() {
	from := c.random.Intn(c.records - scanRows)
	iterator, err := c.txn.Iter(keyOf(from), keyOf(from+scanRows))
	rows := 0
	for ; err == nil && iterator.Valid(); err = iterator.Next() {
		rows++
	}
	check(err)
	if rows != scanRows {
		check(fmt.Errorf("%d rows instead of %d from %s", rows, scanRows, keyOf(from)))
	}
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "client-go:", err)
		os.Exit(1)
	}
}
