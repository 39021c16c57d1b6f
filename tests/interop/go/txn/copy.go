package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand"
	"slices"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/cdcpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/tikv/client-go/v2/util/codec"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
)

// span is a part of a range that one request subscribes to. A span without a request is waiting for one.
type span struct {
	start, end []byte
	resolved   uint64
	store      uint64
	live       bool
	prewrites  map[string]*cdcpb.Event_Row
	// Commits that arrived before the initial scan delivered their prewrites.
	early []*cdcpb.Event_Row
}

type change struct {
	key, value, old string
	commitTS        uint64
	deleted         bool
}

// follower keeps a range subscribed across region and leader changes, as TiCDC does.
type follower struct {
	*cluster
	mu      sync.Mutex
	streams map[uint64]cdcpb.ChangeData_EventFeedV2Client
	spans   map[uint64]*span
	waiting []*span
	next    uint64
	changes []change
	failure error
}

func (f *follower) run(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
		f.mu.Lock()
		waiting := f.waiting
		f.waiting = nil
		for _, one := range waiting {
			if rest := f.place(ctx, one); rest != nil {
				f.waiting = append(f.waiting, rest)
			}
		}
		f.mu.Unlock()
	}
}

// place subscribes to the span region by region, and returns the part that has no leader yet.
func (f *follower) place(ctx context.Context, one *span) *span {
	for bytes.Compare(one.start, one.end) < 0 {
		region, err := f.client.GetPDClient().GetRegion(ctx, one.start)
		if err != nil || region == nil || region.Leader == nil {
			return one
		}
		stream, err := f.stream(ctx, region.Leader.StoreId)
		if err != nil {
			return one
		}
		end := one.end
		if len(region.Meta.EndKey) > 0 && bytes.Compare(region.Meta.EndKey, end) < 0 {
			end = region.Meta.EndKey
		}
		f.next++
		if err := stream.Send(&cdcpb.ChangeDataRequest{
			Header:   &cdcpb.Header{ClusterId: f.client.GetClusterID(), TicdcVersion: "8.5.0"},
			RegionId: region.Meta.Id, RegionEpoch: region.Meta.RegionEpoch, RequestId: f.next, CheckpointTs: one.resolved,
			StartKey: codec.EncodeBytes(nil, one.start), EndKey: codec.EncodeBytes(nil, end), ExtraOp: kvrpcpb.ExtraOp_ReadOldValue,
		}); err != nil {
			return one
		}
		f.spans[f.next] = &span{
			start: one.start, end: end, resolved: one.resolved, store: region.Leader.StoreId, prewrites: map[string]*cdcpb.Event_Row{},
		}
		one.start = end
	}
	return nil
}

func (f *follower) stream(ctx context.Context, store uint64) (cdcpb.ChangeData_EventFeedV2Client, error) {
	if stream := f.streams[store]; stream != nil {
		return stream, nil
	}
	found, err := f.client.GetPDClient().GetStore(ctx, store)
	if err != nil {
		return nil, err
	}
	connection, err := grpc.NewClient(found.Address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return nil, err
	}
	outgoing := metadata.AppendToOutgoingContext(ctx, "features", "stream-multiplexing")
	stream, err := cdcpb.NewChangeDataClient(connection).EventFeedV2(outgoing)
	if err != nil {
		_ = connection.Close()
		return nil, err
	}
	f.streams[store] = stream
	go func() {
		defer connection.Close()
		for f.receive(store, stream) {
		}
	}()
	return stream, nil
}

// receive returns false at the end of the stream.
func (f *follower) receive(store uint64, stream cdcpb.ChangeData_EventFeedV2Client) bool {
	event, err := stream.Recv()
	f.mu.Lock()
	defer f.mu.Unlock()
	if err != nil {
		delete(f.streams, store)
		for id, one := range f.spans {
			if one.store == store {
				f.again(id)
			}
		}
		return false
	}
	for _, one := range event.Events {
		f.event(one)
	}
	if settled := event.ResolvedTs; settled != nil && f.spans[settled.RequestId] != nil {
		one := f.spans[settled.RequestId]
		one.resolved = max(one.resolved, settled.Ts)
	}
	return true
}

func (f *follower) again(id uint64) {
	f.waiting = append(f.waiting, f.spans[id])
	delete(f.spans, id)
}

func (f *follower) event(event *cdcpb.Event) {
	one := f.spans[event.RequestId]
	if one == nil {
		return
	}
	if event.GetError() != nil {
		f.again(event.RequestId)
		return
	}
	for _, row := range event.GetEntries().GetEntries() {
		id := fmt.Sprintf("%d/%s", row.StartTs, row.Key)
		switch row.Type {
		case cdcpb.Event_INITIALIZED:
			one.live = true
			for _, commit := range one.early {
				f.commit(one, commit, one.prewrites[fmt.Sprintf("%d/%s", commit.StartTs, commit.Key)])
			}
		case cdcpb.Event_PREWRITE:
			one.prewrites[id] = row
		case cdcpb.Event_ROLLBACK:
			delete(one.prewrites, id)
		case cdcpb.Event_COMMITTED:
			f.commit(one, row, row)
		case cdcpb.Event_COMMIT:
			if one.prewrites[id] == nil && !one.live {
				one.early = append(one.early, row)
			} else {
				f.commit(one, row, one.prewrites[id])
				delete(one.prewrites, id)
			}
		}
	}
}

func (f *follower) commit(one *span, row, prewrite *cdcpb.Event_Row) {
	if prewrite == nil || row.CommitTs <= one.resolved {
		f.failure = cmp.Or(f.failure, fmt.Errorf("a commit of %q at %d, resolved is %d, its prewrite %v", row.Key, row.CommitTs, one.resolved, prewrite))
		return
	}
	f.changes = append(f.changes, change{
		key: string(row.Key), value: string(prewrite.Value), old: string(prewrite.OldValue),
		commitTS: row.CommitTs, deleted: row.OpType == cdcpb.Event_Row_DELETE,
	})
}

// settled returns the resolved timestamp of the whole range.
func (f *follower) settled() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	least := ^uint64(0)
	for _, one := range f.spans {
		least = min(least, one.resolved)
	}
	for _, one := range f.waiting {
		least = min(least, one.resolved)
	}
	return least
}

// A copy built only from change feeds equals the source range, although regions split, merge and move. Each change
// carries the old value.
func changeFeedCopy(ctx context.Context, c *cluster) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	start, err := c.client.CurrentTimestamp("global")
	if err != nil {
		return err
	}
	f := &follower{cluster: c, streams: map[uint64]cdcpb.ChangeData_EventFeedV2Client{}, spans: map[uint64]*span{}}
	f.waiting = []*span{{start: c.key(""), end: c.key("~"), resolved: start}}
	go f.run(ctx)
	const keys, workers, rounds = 100, 4, 60
	key := func() []byte { return c.key("%03d", rand.Intn(keys)) }
	err = parallel(workers+1, func(worker int) error {
		if worker == workers {
			for range 8 {
				if _, err := c.client.SplitRegions(ctx, [][]byte{key()}, false, nil); err != nil {
					return fmt.Errorf("split: %w", err)
				}
				if _, err := c.moveLeader(ctx, key()); err != nil {
					// PD rejects the operator while the region has another one.
					continue
				}
			}
			return nil
		}
		for round := range rounds {
			txn, err := c.begin(mode{pessimistic: round%2 == 0, async: round%3 == 0, onePC: round%4 == 0})
			if err != nil {
				return err
			}
			for range 3 {
				if one := key(); rand.Intn(4) == 0 {
					_ = txn.Delete(one)
				} else {
					_ = txn.Set(one, bytes.Repeat([]byte{byte('a' + worker)}, 1+rand.Intn(2000)))
				}
			}
			// Conflicts are expected.
			_ = txn.Commit(ctx)
		}
		return nil
	})
	if err != nil {
		return err
	}
	now, err := c.client.CurrentTimestamp("global")
	if err != nil {
		return err
	}
	for f.settled() < now {
		if ctx.Err() != nil {
			return errors.New("the feeds did not catch up")
		}
		time.Sleep(50 * time.Millisecond)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.failure != nil {
		return f.failure
	}
	return c.expectCopy(f.changes, now)
}

// expectCopy tolerates duplicate changes from two leaders of a region.
func (c *cluster) expectCopy(changes []change, now uint64) error {
	slices.SortFunc(changes, func(a, b change) int { return cmp.Or(cmp.Compare(a.commitTS, b.commitTS), cmp.Compare(a.key, b.key)) })
	copied := map[string]string{}
	for _, one := range slices.Compact(changes) {
		if one.commitTS > now {
			break
		}
		if copied[one.key] != one.old {
			return fmt.Errorf("%q at %d replaces %q, want %q", one.key, one.commitTS, clip([]byte(one.old)), clip([]byte(copied[one.key])))
		}
		if one.deleted {
			delete(copied, one.key)
		} else {
			copied[one.key] = one.value
		}
	}
	found, err := c.client.GetSnapshot(now).Iter(c.key(""), c.key("~"))
	if err != nil {
		return err
	}
	defer found.Close()
	count := 0
	for ; found.Valid(); count++ {
		if value, ok := copied[string(found.Key())]; !ok || value != string(found.Value()) {
			return fmt.Errorf("%q is %q in the copy, want %q", found.Key(), clip([]byte(value)), clip(found.Value()))
		}
		if err := found.Next(); err != nil {
			return err
		}
	}
	if count != len(copied) {
		return fmt.Errorf("the copy has %d keys, want %d", len(copied), count)
	}
	return nil
}
