package main

import (
	"context"
	"fmt"
	"math/rand"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tikv/client-go/v2/txnkv"
)

const (
	// A key is replaced after this many writes, because all its versions must fit in one response.
	writesAKey = 150
	slotCount  = 30
	// A new bank is opened after this many transfers.
	transfersABank = 400
	accounts       = 8
	initialBalance = 100
	// Transactions need a timeout, because a paused store never responds.
	transactionTimeout = 8 * time.Second
	// The pause between a client's transactions. The test checks their order, not their throughput.
	thinkTime     = 4 * time.Millisecond
	accidentPause = 700 * time.Millisecond
	splitsMax     = 24
	splitPause    = 1500 * time.Millisecond
)

type load struct {
	client  *txnkv.Client
	opts    options
	prefix  string
	history *history
	// Makes values unique.
	counter atomic.Int64
	mutex   sync.Mutex
	slots   []slot
	// Prefix of the accounts' keys.
	bank      string
	banks     int
	transfers int
	// Every key that was used, in order.
	used   []string
	splits int
	// The number of snapshots in which a bank's total differed from its initial total.
	badSums atomic.Int64
}

// slot holds one of the plain keys that are currently in use.
type slot struct {
	key        string
	generation int
	left       int
}

func newLoad(client *txnkv.Client, opts options) *load {
	l := &load{client: client, opts: opts, history: newHistory()}
	l.prefix = fmt.Sprintf("isolation/%d/", time.Now().UnixNano())
	l.slots = make([]slot, slotCount)
	for i := range l.slots {
		l.renew(i)
	}
	return l
}

func (l *load) renew(i int) {
	s := &l.slots[i]
	s.generation++
	s.left = writesAKey
	s.key = fmt.Sprintf("%splain/%02d/%04d", l.prefix, i, s.generation)
	l.used = append(l.used, s.key)
}

// plainKeys picks n distinct keys, and counts a write for each if written is true.
func (l *load) plainKeys(random *rand.Rand, n int, written bool) []string {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	keys := make([]string, 0, n)
	for _, i := range random.Perm(slotCount)[:n] {
		if written {
			if l.slots[i].left == 0 {
				l.renew(i)
			}
			l.slots[i].left--
		}
		keys = append(keys, l.slots[i].key)
	}
	return keys
}

func accountKey(bank string, i int) string { return fmt.Sprintf("%s%02d", bank, i) }

// openBank creates a bank with new accounts. Until it exists, transfers continue in the old bank.
func (l *load) openBank(ctx context.Context) error {
	l.mutex.Lock()
	l.banks++
	bank := fmt.Sprintf("%sbank/%04d/", l.prefix, l.banks)
	for i := range accounts {
		l.used = append(l.used, accountKey(bank, i))
	}
	l.mutex.Unlock()
	t, err := l.begin("bank-opens", 0, mode{})
	if err != nil {
		return err
	}
	for i := range accounts {
		t.set(accountKey(bank, i), l.amount(initialBalance))
	}
	if err := t.commit(ctx); err != nil {
		return err
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.bank, l.transfers = bank, 0
	return nil
}

// currentBank counts transfers, and opens the next bank when the limit is exceeded.
func (l *load) currentBank(ctx context.Context, transfer bool) string {
	l.mutex.Lock()
	bank := l.bank
	if transfer {
		l.transfers++
	}
	full := l.transfers == transfersABank
	if full {
		// If this fails, it is retried after the same number of transfers.
		l.transfers = 0
	}
	l.mutex.Unlock()
	if full && transfer {
		_ = l.openBank(ctx)
	}
	return bank
}

// run generates load until the time is up.
func (l *load) run() {
	ctx, stop := context.WithTimeout(context.Background(), time.Duration(l.opts.seconds)*time.Second)
	defer stop()
	var group sync.WaitGroup
	for client := range l.opts.clients {
		group.Go(func() { l.loop(ctx, client) })
	}
	group.Go(func() { l.splitter(ctx) })
	group.Go(func() { l.accidents(ctx) })
	group.Wait()
}

func (l *load) loop(ctx context.Context, client int) {
	random := rand.New(rand.NewSource(l.opts.seed*1000 + int64(client)))
	for ctx.Err() == nil {
		// A transaction may outlast the load, and its outcome is still recorded.
		one, done := context.WithTimeout(context.Background(), transactionTimeout)
		switch n := random.Intn(100); {
		case n < 40:
			l.transfer(one, random, client)
		case n < 70:
			l.mixed(one, random, client)
		default:
			l.snapshot(one, random, client)
		}
		done()
		time.Sleep(thinkTime)
	}
}

// accidents runs clients that crash or time out during a commit. They run at a fixed rate, because each one blocks
// other transactions.
func (l *load) accidents(ctx context.Context) {
	random := rand.New(rand.NewSource(l.opts.seed*1000 + int64(l.opts.clients)))
	for ctx.Err() == nil {
		one, done := context.WithTimeout(context.Background(), transactionTimeout)
		if random.Intn(2) == 0 {
			l.dying(one, random, l.opts.clients)
		} else {
			hasty, stop := context.WithTimeout(one, time.Duration(4+random.Intn(30))*time.Millisecond)
			l.mixed(hasty, random, l.opts.clients)
			stop()
		}
		done()
		time.Sleep(accidentPause)
	}
}

// splitter periodically splits a region at a key that is in use.
func (l *load) splitter(ctx context.Context) {
	random := rand.New(rand.NewSource(l.opts.seed))
	for l.splits < splitsMax {
		select {
		case <-ctx.Done():
			return
		case <-time.After(splitPause):
		}
		l.mutex.Lock()
		key := l.slots[random.Intn(slotCount)].key
		if random.Intn(2) == 0 {
			key = accountKey(l.bank, random.Intn(accounts))
		}
		l.mutex.Unlock()
		one, done := context.WithTimeout(ctx, 2*time.Second)
		if ids, err := l.client.SplitRegions(one, [][]byte{[]byte(key)}, false, nil); err == nil && len(ids) > 0 {
			l.splits++
		}
		done()
	}
}
