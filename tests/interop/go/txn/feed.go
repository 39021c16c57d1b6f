package main

import (
	"context"
	"fmt"
	"io"

	"github.com/pingcap/kvproto/pkg/cdcpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/tikv"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
)

// feedOf reads one region's change feed as TiCDC does. A commit takes its value from the preceding prewrite, and no
// commit may arrive at or below the resolved timestamp.
type feedOf struct {
	stream      cdcpb.ChangeData_EventFeedV2Client
	initialized bool
	resolved    uint64
	prewrites   map[string]*cdcpb.Event_Row
	// `key=value over old`, in the order of commits.
	changes []string
}

func (f *feedOf) row(row *cdcpb.Event_Row) error {
	id := fmt.Sprintf("%d/%s", row.StartTs, row.Key)
	switch row.Type {
	case cdcpb.Event_INITIALIZED:
		f.initialized = true
	case cdcpb.Event_PREWRITE:
		f.prewrites[id] = row
	case cdcpb.Event_ROLLBACK:
		delete(f.prewrites, id)
	case cdcpb.Event_COMMIT, cdcpb.Event_COMMITTED:
		if row.CommitTs <= f.resolved {
			return fmt.Errorf("a commit at %d, want it above the resolved %d", row.CommitTs, f.resolved)
		}
		if row.Type == cdcpb.Event_COMMIT {
			prewrite := f.prewrites[id]
			if prewrite == nil {
				return fmt.Errorf("a commit of %q without its prewrite", row.Key)
			}
			row.Value, row.OldValue = prewrite.Value, prewrite.OldValue
			delete(f.prewrites, id)
		}
		f.changes = append(f.changes, fmt.Sprintf("%s over %q", row.Value, row.OldValue))
	}
	return nil
}

// until reads events until done returns true or a region error arrives.
func (f *feedOf) until(done func() bool) (*cdcpb.Error, error) {
	for !done() {
		event, err := f.stream.Recv()
		if err != nil {
			return nil, err
		}
		for _, one := range event.Events {
			if one.RequestId != 7 {
				return nil, fmt.Errorf("an event for request %d, want 7", one.RequestId)
			}
			if failure := one.GetError(); failure != nil {
				return failure, nil
			}
			for _, row := range one.GetEntries().GetEntries() {
				if err := f.row(row); err != nil {
					return nil, err
				}
			}
		}
		if event.ResolvedTs != nil {
			f.resolved = max(f.resolved, event.ResolvedTs.Ts)
		}
	}
	return nil, nil
}

// changeFeed uses the stores' change feed with TiCDC's sequence of calls.
func changeFeed(ctx context.Context, c *cluster) error {
	key := c.key("k")
	if err := c.write(ctx, key, []byte("0")); err != nil {
		return err
	}
	cache := c.client.GetRegionCache()
	backoff := tikv.NewBackofferWithVars(ctx, 20000, nil)
	place, err := cache.LocateKey(backoff, key)
	if err != nil {
		return err
	}
	rpc, err := cache.GetTiKVRPCContext(backoff, place.Region, kv.ReplicaReadLeader, 0)
	if err != nil {
		return err
	}
	start, err := c.client.CurrentTimestamp("global")
	if err != nil {
		return err
	}
	connection, err := grpc.NewClient(rpc.Addr, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return err
	}
	defer connection.Close()
	outgoing := metadata.AppendToOutgoingContext(ctx, "features", "stream-multiplexing")
	// TiCDC probes for feature support in this way.
	probe, err := cdcpb.NewChangeDataClient(connection).EventFeedV2(outgoing)
	if err != nil {
		return err
	}
	if err := probe.CloseSend(); err != nil {
		return err
	}
	if _, err := probe.Recv(); err != io.EOF {
		return fmt.Errorf("a call without a request: %v, want io.EOF", err)
	}
	stream, err := cdcpb.NewChangeDataClient(connection).EventFeedV2(outgoing)
	if err != nil {
		return err
	}
	feed := &feedOf{stream: stream, prewrites: map[string]*cdcpb.Event_Row{}}
	if err := stream.Send(&cdcpb.ChangeDataRequest{
		Header:       &cdcpb.Header{ClusterId: c.client.GetClusterID(), TicdcVersion: "8.5.0"},
		RegionId:     place.Region.GetID(),
		RegionEpoch:  &metapb.RegionEpoch{ConfVer: place.Region.GetConfVer(), Version: place.Region.GetVer()},
		CheckpointTs: start,
		RequestId:    7,
		ExtraOp:      kvrpcpb.ExtraOp_ReadOldValue,
		Request:      &cdcpb.ChangeDataRequest_Register_{Register: &cdcpb.ChangeDataRequest_Register{}},
	}); err != nil {
		return err
	}
	if failure, err := feed.until(func() bool { return feed.initialized }); failure != nil || err != nil {
		return fmt.Errorf("registering: %v %w", failure, err)
	}
	const rounds = 20
	for i := 1; i <= rounds; i++ {
		if err := c.write(ctx, key, fmt.Appendf(nil, "%d", i)); err != nil {
			return err
		}
	}
	now, err := c.client.CurrentTimestamp("global")
	if err != nil {
		return err
	}
	if failure, err := feed.until(func() bool { return feed.resolved >= now }); failure != nil || err != nil {
		return fmt.Errorf("following: %v %w", failure, err)
	}
	if len(feed.changes) != rounds {
		return fmt.Errorf("%d changes, want %d", len(feed.changes), rounds)
	}
	for i, change := range feed.changes {
		if expected := fmt.Sprintf("%d over %q", i+1, fmt.Sprint(i)); change != expected {
			return fmt.Errorf("change %d is %s, want %s", i, change, expected)
		}
	}
	if _, err := c.client.SplitRegions(ctx, [][]byte{c.key("j")}, false, nil); err != nil {
		return err
	}
	failure, err := feed.until(func() bool { return false })
	if err != nil || len(failure.GetEpochNotMatch().GetCurrentRegions()) < 2 {
		return fmt.Errorf("after a split: %v %v, want both regions", failure, err)
	}
	if err := stream.CloseSend(); err != nil {
		return err
	}
	if _, err := stream.Recv(); err != io.EOF {
		return fmt.Errorf("the end of the call: %v, want io.EOF", err)
	}
	return nil
}
