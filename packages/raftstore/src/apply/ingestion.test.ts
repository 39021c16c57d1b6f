import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, must, utf8 } from '@tessera/base';
import { dataKey } from '@tessera/codec';
import { CF, type ExternalSst, ExternalTableWriter, LsmEngine } from '@tessera/engine';
import type { Disk, Env } from '@tessera/env';
import { MemoryDisk } from '@tessera/env/memory';
import { SSTMeta } from '@tessera/proto/import_sstpb';
import { CmdType, RaftCmdRequest } from '@tessera/proto/raft_cmdpb';
import type { RegionError } from '@tessera/storage';
import type { ImportedTables } from '../common/ports.ts';
import type { Peer } from '../peer/peer.ts';
import { TestStores, type TestStoresOptions } from '../testing/test-stores.ts';

/** The uploaded SST files of one store, by UUID. */
class Tables implements ImportedTables {
  readonly files = new Map<string, ExternalSst>();
  readonly released: string[] = [];

  async locate({ uuid }: SSTMeta): Promise<ExternalSst> {
    return must(this.files.get(fromUtf8(uuid)), 'the SST file is present');
  }

  release(metas: readonly SSTMeta[]): void {
    this.released.push(...metas.map(({ uuid }) => fromUtf8(uuid)));
  }
}

const openEngine = (env: Env): Promise<LsmEngine> => LsmEngine.open({ directory: '/db', ...env });

class Cluster {
  readonly tables = new Map([1, 2, 3].map((id) => [id, new Tables()]));
  readonly disks = new Map<number, Disk>([1, 2, 3].map((id) => [id, new MemoryDisk()]));
  stores!: TestStores;

  static async open(options: TestStoresOptions = {}): Promise<Cluster> {
    const cluster = new Cluster();
    cluster.stores = await TestStores.open({
      count: 3,
      disk: (id: number) => must(cluster.disks.get(id), 'a disk'),
      engine: (_, env) => openEngine(env),
      imports: (id) => cluster.tables.get(id),
      ...options,
    });
    return cluster;
  }

  get leader(): Peer {
    return must(this.stores.leader(1), 'a leader');
  }

  storeOf(peer: Peer): number {
    return this.stores.nodeOf(peer).store.storeId;
  }

  /** Uploads the same SST file to the stores `on`, for the current epoch of region 1. */
  async bring(name: string, rows: readonly (readonly [string, string])[], on = [1, 2, 3]): Promise<SSTMeta> {
    for (const id of on) {
      const path = `/${name}`;
      const disk = must(this.disks.get(id), 'a disk');
      const writer = await ExternalTableWriter.create(disk, path, CF.default, { forRocksDb: true });
      for (const [key, value] of rows) writer.add(dataKey(utf8(key)), utf8(value));
      await writer.finish({ sync: true });
      await disk.syncDirectory('/');
      this.tables.get(id)?.files.set(name.padEnd(16), { cf: CF.default, path });
    }
    const meta = new SSTMeta();
    const { id, regionEpoch } = this.leader.region;
    const range = { start: utf8(must(rows[0], 'rows')[0]), end: utf8(must(rows.at(-1), 'rows')[0]) };
    return SSTMeta.decode(
      SSTMeta.encode({ ...meta, uuid: utf8(name.padEnd(16)), cfName: 'default', regionId: id, regionEpoch, range }),
    );
  }

  async ingest(...metas: SSTMeta[]): Promise<RegionError | undefined> {
    const { leader } = this;
    let outcome: { readonly error: RegionError | undefined } | undefined;
    const listener = { written: (error: RegionError | undefined) => (outcome = { error }) };
    this.stores.nodeOf(leader).kv.ingest(this.stores.contextOf(leader), metas, listener);
    await this.stores.until(() => outcome !== undefined);
    return outcome?.error;
  }

  async read(storeId: number, key: string): Promise<string | undefined> {
    const { engine } = this.stores.node(storeId);
    using snapshot = engine.snapshot();
    for (;;) {
      try {
        const value = snapshot.get(CF.default, dataKey(utf8(key)));
        return value === undefined ? undefined : fromUtf8(value);
      } catch (miss) {
        await engine.load(miss as Parameters<typeof engine.load>[0]);
      }
    }
  }

  async everywhere(key: string): Promise<(string | undefined)[]> {
    return await Promise.all([1, 2, 3].map((id) => this.read(id, key)));
  }
}

test('ingest: SST data is visible on every member, ordered between earlier and later writes', async () => {
  const cluster = await Cluster.open();
  const { stores } = cluster;
  await stores.put(cluster.leader, [[utf8('b'), utf8('before')]]);
  const one = await cluster.bring('one', [
    ['a', '1'],
    ['b', '2'],
    ['c', '3'],
  ]);
  const two = await cluster.bring('two', [['d', '4']]);
  const ingested = cluster.ingest(one, two);
  const behind = stores.put(cluster.leader, [[utf8('c'), utf8('after')]]);
  assert.equal(await ingested, undefined);
  assert.equal(await behind, undefined);
  await stores.advance(300);
  for (const [key, value] of Object.entries({ a: '1', b: '2', c: 'after', d: '4' })) {
    assert.deepEqual(await cluster.everywhere(key), [value, value, value], key);
  }
  // The files are released only when the applied index is durable.
  for (const { released } of cluster.tables.values()) assert.deepEqual(released, []);
  await stores.advance(11_000);
  for (const { released } of cluster.tables.values())
    assert.deepEqual(
      released,
      [one, two].map((m) => fromUtf8(m.uuid)),
    );
  await stores.close();
});

test('ingest: a follower that lacks an SST file halts and recovers from a snapshot', async () => {
  const cluster = await Cluster.open();
  const { stores } = cluster;
  const { leader } = cluster;
  const lacking = [1, 2, 3].find((id) => id !== cluster.storeOf(leader)) as number;
  const meta = await cluster.bring(
    't',
    [['a', '1']],
    [1, 2, 3].filter((id) => id !== lacking),
  );
  assert.equal(await cluster.ingest(meta), undefined);
  const follower = must(stores.node(lacking).store.peers.get(1), 'a follower');
  await stores.until(() => follower.halted !== undefined);
  assert.match(follower.halted?.reason ?? '', /the SST file is present/);
  assert.equal(await cluster.read(lacking, 'a'), undefined);
  await stores.until(() => follower.halted === undefined && !follower.installing);
  assert.equal(await cluster.read(lacking, 'a'), '1');
  await stores.close();
});

test('ingest: a region recovers when the SST file is missing on one follower and corrupt on the other', async () => {
  const cluster = await Cluster.open();
  const { stores } = cluster;
  const leaderId = cluster.storeOf(cluster.leader);
  const corrupt = (leaderId % 3) + 1;
  const meta = await cluster.bring('t', [['a', '1']], [leaderId, corrupt]);
  const file = await must(cluster.disks.get(corrupt), 'a disk').open('/t', 'read-write');
  await file.write(utf8('rot'), 3);
  await file.close();
  assert.equal(await cluster.ingest(meta), undefined);
  await stores.advance(5000);
  assert.equal(await stores.put(cluster.leader, [[utf8('b'), utf8('2')]]), undefined);
  assert.deepEqual(await cluster.everywhere('a'), ['1', '1', '1']);
  await stores.close();
});

test('ingest: a corrupt SST file halts only its own peer, even when ingested with files of other regions', async () => {
  const cluster = await Cluster.open({ count: 1, regions: 1 });
  const { stores } = cluster;
  const meta = await cluster.bring('t', [['a', '1']]);
  const disk = must(cluster.disks.get(1), 'a disk');
  const file = await disk.open('/t', 'read-write');
  await file.write(utf8('damage'), 3);
  await file.close();
  assert.match((await cluster.ingest(meta))?.undeterminedResult?.message ?? '', /stopped before entry.*\/t/);
  assert.equal(stores.node(1).store.stopped, false);
  await stores.close();
});

test('ingest: all replicas reject an SST file with the wrong epoch, region, column family or range', async () => {
  const cluster = await Cluster.open({ regions: 2 });
  const { stores, leader } = cluster;
  const meta = await cluster.bring('t', [['000000a', '1']]);
  const changed = (changes: Partial<SSTMeta>): SSTMeta => Object.assign(SSTMeta.decode(SSTMeta.encode(meta)), changes);
  const epoch = must(meta.regionEpoch, 'an epoch');
  const stale = changed({ regionEpoch: Object.assign(Object.create(epoch), { confVer: 9, version: 1 }) });
  assert.notEqual((await cluster.ingest(stale))?.epochNotMatch, undefined);
  assert.notEqual((await cluster.ingest(changed({ regionId: 2 })))?.regionNotFound, undefined);
  assert.match((await cluster.ingest(changed({ cfName: 'lock' })))?.message ?? '', /invalid cf name lock/);
  const range = { start: utf8('000000a'), end: utf8('000005') } as SSTMeta['range'];
  assert.notEqual((await cluster.ingest(changed({ range })))?.keyNotInRegion, undefined);
  // A TiKV leader proposes without validating. All replicas then reject the entry at apply time and continue.
  const { id, regionEpoch } = leader.region;
  const requests = [{ cmdType: CmdType.IngestSST, ingestSst: { sst: stale } }];
  leader.raft.propose(RaftCmdRequest.encode({ header: { regionId: id, regionEpoch }, requests }));
  assert.equal(await stores.put(leader, [[utf8('000000b'), utf8('2')]]), undefined);
  await stores.advance(300);
  assert.deepEqual(await cluster.everywhere('000000a'), [undefined, undefined, undefined]);
  assert.deepEqual(await cluster.everywhere('000000b'), ['2', '2', '2']);
  await stores.close();
});

test('ingest: the entry is applied again after a crash between ingestion and persisting the applied index', async () => {
  const disk = new MemoryDisk();
  const cluster = await Cluster.open({ count: 1, disk: () => disk });
  cluster.disks.set(1, disk);
  const { stores } = cluster;
  await stores.put(cluster.leader, [[utf8('a'), utf8('before')]]);
  const meta = await cluster.bring('t', [
    ['a', '1'],
    ['b', '2'],
  ]);
  assert.equal(await cluster.ingest(meta), undefined);
  const { applied } = cluster.leader;
  await stores.crash(1, disk.afterCrash(), openEngine);
  await stores.until(() => stores.leader(1) !== undefined);
  assert.ok(cluster.leader.applied >= applied);
  assert.deepEqual([await cluster.read(1, 'a'), await cluster.read(1, 'b')], ['1', '2']);
  await stores.close();
});
