package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand"
	"sync"
	"time"

	"github.com/google/uuid"
	"github.com/pingcap/kvproto/pkg/import_sstpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/tikv/client-go/v2/util/codec"
)

const (
	loaders = 5
	rows    = 2000
	// One in this many keys is loaded twice.
	everyTwice = 10
)

// besideRun distinguishes this run's versions from those of earlier runs.
var besideRun = time.Now().UnixNano()

func besideKey(loader, n int) []byte {
	return fmt.Appendf(nil, "beside-%d-%d-%05d", besideRun, loader, n)
}

// besideSplits runs concurrent loaders while their regions split. All data must arrive, and duplicates must be
// detected.
func (i *importer) besideSplits(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	physical, logical, err := i.client.GetPDClient().GetTS(ctx)
	if err != nil {
		return err
	}
	ts := uint64(physical)<<18 | uint64(logical)
	failures := make([]error, loaders)
	var group sync.WaitGroup
	for loader := range loaders {
		group.Go(func() {
			var all, some []*import_sstpb.Pair
			for n := range rows {
				all = append(all, &import_sstpb.Pair{Key: besideKey(loader, n), Value: value(n)})
				if n%everyTwice == 0 {
					some = append(some, &import_sstpb.Pair{Key: besideKey(loader, n), Value: []byte("again")})
				}
			}
			for from := 0; from < rows; from += rows / 4 {
				failures[loader] = errors.Join(failures[loader], i.loadParts(ctx, ts, all[from:from+rows/4]))
			}
			failures[loader] = errors.Join(failures[loader], i.loadParts(ctx, ts+1, some))
		})
	}
	for range 10 {
		if _, err := i.client.SplitRegions(ctx, [][]byte{besideKey(rand.Intn(loaders), rand.Intn(rows))}, false, nil); err != nil {
			return fmt.Errorf("split: %w", err)
		}
	}
	group.Wait()
	if err := errors.Join(failures...); err != nil {
		return err
	}
	found, err := i.client.GetSnapshot(ts+1).Iter(besideKey(0, 0), besideKey(loaders, 0))
	if err != nil {
		return err
	}
	defer found.Close()
	for n := range loaders * rows {
		want := value(n % rows)
		if n%everyTwice == 0 {
			want = []byte("again")
		}
		if !found.Valid() || !bytes.Equal(found.Key(), besideKey(n/rows, n%rows)) || !bytes.Equal(found.Value(), want) {
			return fmt.Errorf("pair %d is not as it was written", n)
		}
		if err := found.Next(); err != nil {
			return err
		}
	}
	return i.duplicates(ctx)
}

// loadParts loads region by region. If a store rejects a part because the region changed, the part is rebuilt.
func (i *importer) loadParts(ctx context.Context, ts uint64, pairs []*import_sstpb.Pair) error {
	for len(pairs) > 0 {
		region, err := i.client.GetPDClient().GetRegion(ctx, pairs[0].Key)
		if err != nil {
			return err
		}
		count := len(pairs)
		for n, pair := range pairs {
			if end := region.Meta.EndKey; len(end) > 0 && bytes.Compare(pair.Key, end) >= 0 {
				count = n
				break
			}
		}
		if count > 0 && region.Leader != nil && i.loadRegion(ctx, region.Meta, region.Leader, ts, pairs[:count]) {
			pairs = pairs[count:]
		} else {
			time.Sleep(10 * time.Millisecond)
		}
	}
	return nil
}

func (i *importer) loadRegion(ctx context.Context, region *metapb.Region, leader *metapb.Peer, ts uint64, pairs []*import_sstpb.Pair) bool {
	id := uuid.New()
	meta := &import_sstpb.SSTMeta{
		Uuid: id[:], RegionId: region.Id, RegionEpoch: region.RegionEpoch,
		Range: &import_sstpb.Range{Start: codec.EncodeBytes(nil, pairs[0].Key), End: codec.EncodeBytes(nil, pairs[len(pairs)-1].Key)},
	}
	var metas []*import_sstpb.SSTMeta
	for _, peer := range region.Peers {
		found, err := i.write(ctx, peer, meta, ts, pairs)
		if err != nil {
			return false
		}
		if peer.Id == leader.Id {
			metas = found
		}
	}
	store, err := i.store(ctx, leader.StoreId)
	if err != nil {
		return false
	}
	in := &kvrpcpb.Context{RegionId: region.Id, RegionEpoch: region.RegionEpoch, Peer: leader}
	answer, err := store.MultiIngest(ctx, &import_sstpb.MultiIngestRequest{Context: in, Ssts: metas})
	return err == nil && answer.Error == nil
}

// duplicates queries every region for keys with several versions, as Lightning does after a load.
func (i *importer) duplicates(ctx context.Context) error {
	versions := map[string]int{}
	for at, end := besideKey(0, 0), besideKey(loaders, 0); bytes.Compare(at, end) < 0; {
		region, err := i.client.GetPDClient().GetRegion(ctx, at)
		if err != nil {
			return err
		}
		leader, err := i.store(ctx, region.Leader.GetStoreId())
		if err != nil {
			return err
		}
		to := end
		if len(region.Meta.EndKey) > 0 && bytes.Compare(region.Meta.EndKey, end) < 0 {
			to = region.Meta.EndKey
		}
		in := &kvrpcpb.Context{RegionId: region.Meta.Id, RegionEpoch: region.Meta.RegionEpoch, Peer: region.Leader}
		stream, err := leader.DuplicateDetect(ctx, &import_sstpb.DuplicateDetectRequest{Context: in, StartKey: at, EndKey: to})
		if err != nil {
			return err
		}
		answer, err := stream.Recv()
		for ; err == nil && answer.RegionError == nil; answer, err = stream.Recv() {
			if answer.KeyError != nil {
				return fmt.Errorf("duplicates: %v", answer.KeyError)
			}
			for _, pair := range answer.Pairs {
				versions[string(pair.Key)]++
			}
		}
		if err == io.EOF {
			at = to
		} else if err != nil {
			return err
		}
	}
	for loader := range loaders {
		for n := 0; n < rows; n += everyTwice {
			if found := versions[string(besideKey(loader, n))]; found != 2 {
				return fmt.Errorf("%d versions of %s, want 2", found, besideKey(loader, n))
			}
		}
	}
	if len(versions) != loaders*rows/everyTwice {
		return fmt.Errorf("%d keys were loaded twice, want %d", len(versions), loaders*rows/everyTwice)
	}
	return nil
}
