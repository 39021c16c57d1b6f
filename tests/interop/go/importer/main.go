// Bulk import through client-go and kvproto, following TiDB Lightning's physical import mode.
//
//	interop-importer PD_ADDRESS
//
// Sorted key-value pairs are written to every peer of each region (ImportSST/Write), the leader ingests them, and
// transactions read them. The program prints `ok NAME` or `FAIL NAME: reason` for each case, and the exit code
// indicates whether all passed.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/google/uuid"
	"github.com/pingcap/kvproto/pkg/import_sstpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/log"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/util/codec"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

const count = 5000

type importer struct {
	client *txnkv.Client
	mu     sync.Mutex
	stores map[uint64]import_sstpb.ImportSSTClient
}

func (i *importer) store(ctx context.Context, id uint64) (import_sstpb.ImportSSTClient, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if known, ok := i.stores[id]; ok {
		return known, nil
	}
	store, err := i.client.GetPDClient().GetStore(ctx, id)
	if err != nil {
		return nil, err
	}
	connection, err := grpc.NewClient(store.GetAddress(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return nil, err
	}
	i.stores[id] = import_sstpb.NewImportSSTClient(connection)
	return i.stores[id], nil
}

func key(n int) []byte { return []byte(fmt.Sprintf("import-%06d", n)) }

func value(n int) []byte { return []byte(strings.Repeat(fmt.Sprintf("value %d ", n), 1+n%60)) }

// write sends key-value pairs to one peer and returns the SST files that it can ingest.
func (i *importer) write(ctx context.Context, peer *metapb.Peer, meta *import_sstpb.SSTMeta, ts uint64, pairs []*import_sstpb.Pair) ([]*import_sstpb.SSTMeta, error) {
	store, err := i.store(ctx, peer.StoreId)
	if err != nil {
		return nil, err
	}
	stream, err := store.Write(ctx)
	if err != nil {
		return nil, err
	}
	if err := stream.Send(&import_sstpb.WriteRequest{Chunk: &import_sstpb.WriteRequest_Meta{Meta: meta}}); err != nil {
		return nil, err
	}
	for at := 0; at < len(pairs); at += 256 {
		batch := &import_sstpb.WriteBatch{CommitTs: ts, Pairs: pairs[at:min(at+256, len(pairs))]}
		if err := stream.Send(&import_sstpb.WriteRequest{Chunk: &import_sstpb.WriteRequest_Batch{Batch: batch}}); err != nil {
			return nil, err
		}
	}
	answer, err := stream.CloseAndRecv()
	return answer.GetMetas(), err
}

func (i *importer) load(ctx context.Context) error {
	pd := i.client.GetPDClient()
	physical, logical, err := pd.GetTS(ctx)
	if err != nil {
		return err
	}
	ts := uint64(physical)<<18 | uint64(logical)
	pairs := make([]*import_sstpb.Pair, count)
	for n := range pairs {
		pairs[n] = &import_sstpb.Pair{Key: key(n), Value: value(n)}
	}
	region, err := pd.GetRegion(ctx, codec.EncodeBytes(nil, key(0)))
	if err != nil {
		return err
	}
	id := uuid.New()
	meta := &import_sstpb.SSTMeta{
		Uuid:        id[:],
		RegionId:    region.Meta.Id,
		RegionEpoch: region.Meta.RegionEpoch,
		Range:       &import_sstpb.Range{Start: codec.EncodeBytes(nil, key(0)), End: codec.EncodeBytes(nil, key(count-1))},
	}
	var metas []*import_sstpb.SSTMeta
	for _, peer := range region.Meta.Peers {
		found, err := i.write(ctx, peer, meta, ts, pairs)
		if err != nil {
			return err
		}
		if peer.Id == region.Leader.Id {
			metas = found
		}
	}
	leader, err := i.store(ctx, region.Leader.StoreId)
	if err != nil {
		return err
	}
	request := &import_sstpb.MultiIngestRequest{
		Context: &kvrpcpb.Context{RegionId: region.Meta.Id, RegionEpoch: region.Meta.RegionEpoch, Peer: region.Leader},
		Ssts:    metas,
	}
	answer, err := leader.MultiIngest(ctx, request)
	if err != nil {
		return err
	}
	if answer.Error != nil {
		return fmt.Errorf("ingest: %v", answer.Error)
	}
	return nil
}

func (i *importer) read(ctx context.Context) error {
	txn, err := i.client.Begin()
	if err != nil {
		return err
	}
	found, err := txn.Iter(key(0), key(count))
	if err != nil {
		return err
	}
	defer found.Close()
	for n := 0; n < count; n++ {
		if !found.Valid() || string(found.Key()) != string(key(n)) || string(found.Value()) != string(value(n)) {
			return fmt.Errorf("pair %d is not as it was written", n)
		}
		if err := found.Next(); err != nil {
			return err
		}
	}
	return nil
}

func (i *importer) modes(ctx context.Context) error {
	stores, err := i.client.GetPDClient().GetAllStores(ctx)
	if err != nil {
		return err
	}
	for _, one := range stores {
		store, err := i.store(ctx, one.Id)
		if err != nil {
			return err
		}
		for _, mode := range []import_sstpb.SwitchMode{import_sstpb.SwitchMode_Import, import_sstpb.SwitchMode_Normal} {
			if _, err := store.SwitchMode(ctx, &import_sstpb.SwitchModeRequest{Mode: mode}); err != nil {
				return err
			}
		}
	}
	return nil
}

// severalTables sends an empty multi-file ingest request. BR probes every store in this way before a restore, and
// aborts if the call fails.
func (i *importer) severalTables(ctx context.Context) error {
	stores, err := i.client.GetPDClient().GetAllStores(ctx)
	if err != nil {
		return err
	}
	for _, one := range stores {
		store, err := i.store(ctx, one.Id)
		if err != nil {
			return err
		}
		if _, err := store.MultiIngest(ctx, &import_sstpb.MultiIngestRequest{}); err != nil {
			return err
		}
	}
	return nil
}

func main() {
	log.ReplaceGlobals(zap.NewNop(), &log.ZapProperties{})
	ctx := context.Background()
	client, err := txnkv.NewClient([]string{os.Args[1]})
	if err != nil {
		fmt.Println("FAIL connect:", err)
		os.Exit(1)
	}
	i := &importer{client: client, stores: map[uint64]import_sstpb.ImportSSTClient{}}
	code := 0
	for _, one := range []struct {
		name string
		run  func(context.Context) error
	}{
		{"import-mode", i.modes},
		{"several-tables", i.severalTables},
		{"ingest", i.load},
		{"read", i.read},
		{"ingest-again", i.load},
		{"read-again", i.read},
		{"beside-splits", i.besideSplits},
	} {
		if err := one.run(ctx); err != nil {
			fmt.Printf("FAIL %s: %v\n", one.name, err)
			code = 1
		} else {
			fmt.Println("ok", one.name)
		}
	}
	os.Exit(code)
}
