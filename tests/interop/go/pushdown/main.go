// Replays recorded TiKV coprocessor plans through client-go.
//
//	interop-pushdown PD_ADDRESS v1|v2 RECORDINGS MAX_BATCH_SIZE
//
// The program writes the recorded tables, sends all requests concurrently, and compares the response bytes. It prints
// `ok NAME` or `FAIL NAME: reason` for each group of requests, and the exit code indicates whether all passed. With
// MAX_BATCH_SIZE 0, client-go uses unary calls instead of the BatchCommands stream.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/log"
	"github.com/tikv/client-go/v2/config"
	"github.com/tikv/client-go/v2/oracle"
	"github.com/tikv/client-go/v2/tikv"
	"github.com/tikv/client-go/v2/tikvrpc"
	"github.com/tikv/client-go/v2/txnkv"
	"go.uber.org/zap"
)

const (
	pairsOfTransaction = 500
	// The number of concurrent requests.
	senders = 16
	plans   = 103
)

type keyRange struct{ Start, End []byte }

type request struct {
	File, Name string
	Data       []byte
	Ranges     []keyRange
	PagingSize uint64
	answer
	// The messages of a streaming request, which has no other response.
	Stream []answer
}

type answer struct {
	Answer []byte
	// The key range that a page or a stream message covers.
	Page *keyRange
}

type recordings struct {
	Pairs    []struct{ Key, Value []byte }
	Requests []request
}

func main() {
	if len(os.Args) != 5 {
		fmt.Fprintln(os.Stderr, "usage: interop-pushdown PD_ADDRESS v1|v2 RECORDINGS MAX_BATCH_SIZE")
		os.Exit(2)
	}
	log.ReplaceGlobals(zap.NewNop(), &log.ZapProperties{Level: zap.NewAtomicLevelAt(zap.ErrorLevel)})
	if err := run(os.Args[1], os.Args[2], os.Args[3], os.Args[4]); err != nil {
		fmt.Printf("FAIL recordings: %v\n", err)
		os.Exit(1)
	}
}

func run(pd, mode, file, batchSize string) error {
	size, err := strconv.ParseUint(batchSize, 10, 32)
	if err != nil {
		return err
	}
	config.UpdateGlobal(func(conf *config.Config) { conf.TiKVClient.MaxBatchSize = uint(size) })
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var recorded recordings
	if err := json.Unmarshal(text, &recorded); err != nil {
		return err
	}
	var options []txnkv.ClientOpt
	if mode == "v2" {
		options = append(options, txnkv.WithAPIVersion(kvrpcpb.APIVersion_V2), txnkv.WithKeyspace("DEFAULT"))
	}
	client, err := txnkv.NewClient([]string{pd}, options...)
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 4*time.Minute)
	defer cancel()
	if err := load(ctx, client, recorded); err != nil {
		return fmt.Errorf("load: %w", err)
	}
	ts, err := client.CurrentTimestamp(oracle.GlobalTxnScope)
	if err != nil {
		return err
	}
	requests := recorded.Requests
	if mode == "v2" {
		// client-go does not decode streams in this mode.
		requests = slices.DeleteFunc(requests, func(one request) bool { return len(one.Stream) > 0 })
	}
	failures := sendAll(ctx, client, ts, requests)
	return report(requests, failures)
}

func load(ctx context.Context, client *txnkv.Client, recorded recordings) error {
	for pairs := recorded.Pairs; len(pairs) > 0; {
		count := min(len(pairs), pairsOfTransaction)
		txn, err := client.Begin()
		if err != nil {
			return err
		}
		for _, pair := range pairs[:count] {
			if err := txn.Set(pair.Key, pair.Value); err != nil {
				return err
			}
		}
		if err := txn.Commit(ctx); err != nil {
			return err
		}
		pairs = pairs[count:]
	}
	return nil
}

// sendAll returns an error, or nil, for each request.
func sendAll(ctx context.Context, client *txnkv.Client, ts uint64, requests []request) []error {
	failures := make([]error, len(requests))
	next := make(chan int)
	var group sync.WaitGroup
	for range senders {
		group.Go(func() {
			for i := range next {
				failures[i] = check(ctx, client, ts, requests[i])
			}
		})
	}
	for i := range requests {
		next <- i
	}
	close(next)
	group.Wait()
	return failures
}

func check(ctx context.Context, client *txnkv.Client, ts uint64, request request) error {
	if len(request.Stream) > 0 {
		return checkStream(ctx, client, ts, request)
	}
	reply, err := ask(ctx, client, ts, request, tikvrpc.CmdCop)
	if err != nil {
		return err
	}
	return compare(reply.Resp.(*coprocessor.Response), request.answer)
}

func checkStream(ctx context.Context, client *txnkv.Client, ts uint64, request request) error {
	reply, err := ask(ctx, client, ts, request, tikvrpc.CmdCopStream)
	if err != nil {
		return err
	}
	stream := reply.Resp.(*tikvrpc.CopStreamResponse)
	defer stream.Close()
	message := stream.Response
	for i, want := range request.Stream {
		if message == nil {
			return fmt.Errorf("%d messages, want %d", i, len(request.Stream))
		}
		if err := compare(message, want); err != nil {
			return fmt.Errorf("message %d: %w", i, err)
		}
		if message, err = stream.Recv(); err != nil && !errors.Is(err, io.EOF) {
			return err
		}
	}
	if message != nil {
		return fmt.Errorf("more than %d messages", len(request.Stream))
	}
	return nil
}

func compare(got *coprocessor.Response, want answer) error {
	if got.OtherError != "" || got.Locked != nil {
		return fmt.Errorf("other error %q, lock %v", got.OtherError, got.Locked)
	}
	if !bytes.Equal(got.Data, want.Answer) {
		return fmt.Errorf("got %x, want %x", got.Data, want.Answer)
	}
	if (got.Range == nil) != (want.Page == nil) {
		return fmt.Errorf("page %v, want %v", got.Range, want.Page)
	}
	if page := want.Page; page != nil && !(bytes.Equal(got.Range.Start, page.Start) && bytes.Equal(got.Range.End, page.End)) {
		return fmt.Errorf("page %x to %x, want %x to %x", got.Range.Start, got.Range.End, page.Start, page.End)
	}
	return nil
}

// ask sends the request to the region of its first key. Each table fits in one region.
func ask(
	ctx context.Context, client *txnkv.Client, ts uint64, request request, command tikvrpc.CmdType,
) (*tikvrpc.Response, error) {
	backoff := tikv.NewBackofferWithVars(ctx, 20_000, nil)
	for {
		location, err := client.GetRegionCache().LocateKey(backoff, request.Ranges[0].Start)
		if err != nil {
			return nil, err
		}
		message := &coprocessor.Request{Tp: plans, StartTs: ts, Data: request.Data, PagingSize: request.PagingSize}
		for _, one := range request.Ranges {
			message.Ranges = append(message.Ranges, &coprocessor.KeyRange{Start: one.Start, End: one.End})
		}
		reply, err := client.SendReq(backoff, tikvrpc.NewRequest(command, message), location.Region, time.Minute)
		if err != nil {
			return nil, err
		}
		regionError, err := reply.GetRegionError()
		if err != nil {
			return nil, err
		}
		if regionError == nil {
			return reply, nil
		}
		if err := backoff.Backoff(tikv.BoRegionMiss(), fmt.Errorf("%v", regionError)); err != nil {
			return nil, err
		}
	}
}

func report(requests []request, failures []error) error {
	failed := 0
	for begin := 0; begin < len(requests); {
		end, file := begin, requests[begin].File
		first, wrong := "", 0
		for ; end < len(requests) && requests[end].File == file; end++ {
			if failures[end] == nil {
				continue
			}
			if wrong++; wrong == 1 {
				first = fmt.Sprintf("%s: %.600s", requests[end].Name, failures[end])
			}
		}
		if wrong == 0 {
			fmt.Printf("ok %s\n", file)
		} else {
			fmt.Printf("FAIL %s: %d of %d, first %s\n", file, wrong, end-begin, first)
		}
		failed += wrong
		begin = end
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d responses are wrong", failed, len(requests))
	}
	if len(requests) == 0 {
		return fmt.Errorf("there are none")
	}
	return nil
}
