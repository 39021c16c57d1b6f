/**
 * Opens the engine, the raft log and raftstore in one data directory, and closes them in reverse order. The layout is
 * TiKV's: `{data-dir}/db` for the engine, `{data-dir}/raft-engine` for the raft log, and `{data-dir}/snap` for
 * snapshots in transit.
 */

import { describeError, EMPTY_BYTES, type Logger } from '@tessera/base';
import { decodeWriteRecord, STORE_IDENT_KEY } from '@tessera/codec';
import { CF, type EngineError, type KvEngine, LmdbEngine, LsmEngine, runRead, WriteBatch } from '@tessera/engine';
import { type DiskHealth, type Env, endsWithin } from '@tessera/env';
import { StoreIdent as EngineIdent } from '@tessera/proto/raft_serverpb';
import { RaftLog } from '@tessera/raft-log';
import {
  type ImportedTables,
  type OpenedRaftStore,
  openRaftStore,
  type RaftstoreConfig,
  type StoreKind,
  type Transport,
} from '@tessera/raftstore';
import { leaderLeaseMs, raftEngineDirectory } from '../../config/effective-config.ts';
import {
  backgroundWriteRate,
  blobSettings,
  compactionsMax,
  levelOptions,
  openFilesMax,
} from '../../config/engine-options.ts';
import type { StoreConfig } from '../../config/items.ts';
import type { OnlineConfig } from '../../config/online-config.ts';
import type { Observers } from '../common/observers.ts';
import type { StopTime } from '../common/stop-time.ts';
import { StoreError, type StoreIdent } from '../common/store-ident.ts';
import type { StoreMemory } from '../resources/store-memory.ts';
import { EngineFlush } from './engine-flush.ts';
import { EngineGc, garbageOptions } from './engine-gc.ts';

export interface Replication extends OpenedRaftStore {
  readonly engine: KvEngine;
  readonly raftLog: RaftLog;
  /** Inactive if the caller supplied the engine. */
  readonly gc: EngineGc;
  /** Whether the previous process has left entries in the raft log that the engine had not flushed. */
  readonly hasReplayed: boolean;
}

export interface ReplicationOptions {
  readonly env: Env;
  readonly config: StoreConfig;
  readonly online: OnlineConfig;
  readonly ident: StoreIdent;
  readonly log: Logger;
  readonly transport: Transport;
  readonly observers: Observers;
  readonly diskHealth: DiskHealth;
  readonly imports: ImportedTables;
  /** Whether PD is marked for snapshot recovery. */
  readonly isRecovering?: boolean;
  readonly otherStores: ReadonlyMap<number, StoreKind>;
  /** Defaults to the LSM engine in `db`. The caller must close an engine that it supplies. */
  readonly engine: KvEngine | undefined;
  readonly isEmbedded: boolean;
  readonly stopTime: StopTime;
  readonly memory: StoreMemory;
}

/**
 * An embedded database leaves this much in the raft log when it closes, as a killed process would. Replaying it takes a
 * few milliseconds, whereas a flush takes twelve syncs and leaves three files.
 */
const [REPLAYED_ENTRIES_MAX, REPLAYED_BYTES_MAX] = [32, 8192];

/** Opens the existing data or creates it. Disposing `parts` closes everything that was opened. */
export async function openReplication(options: ReplicationOptions, parts: AsyncDisposableStack): Promise<Replication> {
  const { env, config, online, ident, log, transport, observers, isRecovering = false } = options;
  const gc = new EngineGc(env, log.child({ name: 'gc' }), config);
  const engineStop = Promise.withResolvers<EngineError>();
  const engine = options.engine ?? (await openEngine(options, gc, engineStop.resolve));
  if (options.engine === undefined) parts.defer(() => engine.close());
  if (options.engine === undefined && engine instanceof LsmEngine) gc.start(engine);
  parts.defer(async () => gc.close());
  const flushedAtStart = engine.persistedSequence;
  await checkEngineIdent(engine, ident, config['storage.data-dir']);
  const raftLog = await RaftLog.open(
    { ...env, log: log.child({ name: 'raft-log' }) },
    { ...raftLogOptions(config), memory: options.memory.raft.logReads },
  );
  parts.defer(() => raftLog.close());
  const { store, kv, recovery } = await openRaftStore(
    { ...env, log: log.child({ name: 'raftstore' }) },
    {
      storeId: ident.storeId,
      engine,
      raftLog,
      transport,
      observer: observers,
      memory: options.memory.raft,
      config: { ...raftstoreConfig(config), isRecovering },
      diskHealth: options.diskHealth,
      imports: options.imports,
      otherStores: options.otherStores,
      snapshotDirectory: `${config['storage.data-dir']}/snap`,
    },
  );
  const appliedEntries = (): number => [...store.replicas.all()].reduce((sum, { applied }) => sum + applied, 0);
  const appliedAtStart = appliedEntries();
  const hasReplayed = [...store.replicas.all()].some(
    ({ region, applied }) => (raftLog.lastIndex(region.id) ?? 0) > applied,
  );
  const isReplayCheap = (): boolean =>
    engine.persistedSequence === flushedAtStart &&
    store.written.bytes <= REPLAYED_BYTES_MAX &&
    appliedEntries() - appliedAtStart <= REPLAYED_ENTRIES_MAX;
  // A background job or a client's read may hit a fatal engine error. Raftstore must stop too, so that leaders move to
  // other stores.
  void engineStop.promise.then((error) => store.fail(error));
  const flush = new EngineFlush(env, log.child({ name: 'flush' }), engine);
  online.subscribe((changed) => {
    flush.every(changed['storage.flush-interval']);
    // Raftstore reads its online settings at each use, and the other settings cannot have changed.
    Object.assign(store.config, raftstoreConfig(changed), { memtablesMax: stallingMemtables(changed) });
  });
  parts.defer(async () => {
    flush.close();
    store.close();
    if (!options.isEmbedded || !isReplayCheap()) await flushAtEnd(engine, options);
    await store.finished();
  });
  return { engine, raftLog, store, gc, kv, recovery, hasReplayed };
}

/** Flushes the memtables at shutdown, so that the next startup does not have to replay them from the raft log. */
async function flushAtEnd(engine: KvEngine, { env, log, stopTime }: ReplicationOptions): Promise<void> {
  try {
    if (await endsWithin(env.clock, stopTime.flushMs(), engine.flush())) return;
    log.info?.('the flush at shutdown timed out: the next startup will replay the raft log');
  } catch (error) {
    log.warn?.('the flush at shutdown failed', { error: describeError(error) });
  }
}

async function openEngine(
  { env, config, online, log, memory, isEmbedded }: ReplicationOptions,
  gc: EngineGc,
  stopped: (error: EngineError) => void,
): Promise<KvEngine> {
  if (config['storage.kv-engine'] === 'lmdb') {
    return await LmdbEngine.open({
      directory: `${config['storage.data-dir']}/lmdb`,
      // A rollback record only prevents a late prewrite, and the prewrite of an oversized key is always rejected.
      isDispensable: (cf, value) => cf === CF.write && decodeWriteRecord(value).kind === 'rollback',
    });
  }
  const engine = await LsmEngine.open({
    directory: `${config['storage.data-dir']}/db`,
    disk: env.disk,
    tasks: env.tasks,
    clock: env.clock,
    helpers: env.helpers,
    ...gc.engineOptions,
    rateBytesPerSec: backgroundWriteRate(config),
    log: log.child({ name: 'engine' }),
    stopped,
    memtableBytes: config['rocksdb.defaultcf.write-buffer-size'],
    blockCacheBytes: config['storage.block-cache.capacity'],
    shares: memory.engine,
    memtablesBytesMax: config['rocksdb.write-buffer-limit'],
    openFilesMax: openFilesMax(config),
    ...levelOptions(config),
    versionedFamilies: [CF.write],
    mirroredFamily: CF.raft,
    defersCleanup: true,
    defersManifest: isEmbedded,
  });
  env.descriptorCaches?.add(engine.options.disk);
  online.subscribe((changed) => {
    const { levelBaseBytes, tableBytes } = levelOptions(changed);
    engine.setCompaction({
      levelBaseBytes,
      tableBytes,
      garbage: garbageOptions(changed),
      compactionsMax: compactionsMax(changed, env.helpers.cores ?? 1, isEmbedded),
    });
    engine.setBlobs(blobSettings(changed));
  });
  return engine;
}

/** The log is freed in whole segments, so its limit must span at least this many. */
const SEGMENTS_MIN = 8;
const PAGE_BYTES = 4096;

function segmentBytes(config: StoreConfig): number {
  const pages = Math.floor(config['raft-engine.purge-threshold'] / SEGMENTS_MIN / PAGE_BYTES);
  return Math.min(config['raft-engine.target-file-size'], pages * PAGE_BYTES);
}

function raftLogOptions(config: StoreConfig) {
  return {
    directory: raftEngineDirectory(config),
    segmentBytes: segmentBytes(config),
    cacheBytes: config['raft-engine.memory-limit'],
    concurrentWrites: config['raft-engine.max-concurrent-writes'],
    compressionThresholdBytes: config['raft-engine.batch-compression-threshold'],
    salvage: true,
    freshSegment: config['security.encryption.data-encryption-method'] !== 'plaintext',
  };
}

/**
 * The raft log may retain obsolete entries up to this fraction of the purge threshold: by default 128 MiB, or two
 * segments. They are read at startup.
 */
const LOG_TRIM_SHARE = 8;

/**
 * Apply must not stall before flow control rejects writes, at twice its threshold, or throttling would end in a stall.
 * The engine holds at most 16 memtables.
 */
function stallingMemtables(config: StoreConfig): number {
  return Math.min(15, Math.max(8, 2 * config['storage.flow-control.memtables-threshold']));
}

/** Maps TiKV's configuration keys to the settings of raftstore. */
function raftstoreConfig(config: StoreConfig): Partial<RaftstoreConfig> {
  const tickMs = config['raftstore.raft-base-tick-interval'];
  return {
    tickMs,
    electionTicks: config['raftstore.raft-election-timeout-ticks'],
    electionTicksMin: config['raftstore.raft-min-election-timeout-ticks'],
    electionTicksMax: config['raftstore.raft-max-election-timeout-ticks'],
    heartbeatTicks: config['raftstore.raft-heartbeat-ticks'],
    leaseMs: leaderLeaseMs(config),
    entryBytesMax: config['raftstore.raft-entry-max-size'],
    rejectAppendsRatio: config['server.reject-messages-on-memory-ratio'],
    inflightMax: config['raftstore.raft-max-inflight-msgs'],
    messageBytesMax: config['raftstore.raft-max-size-per-msg'],
    logGcTicks: Math.max(1, Math.round(config['raftstore.raft-log-gc-tick-interval'] / tickMs)),
    defersSpares: config['raftstore.defer-spare-replicas'],
    storeLeases: config['raftstore.store-leases'],
    transferLagMax: config['raftstore.leader-transfer-max-log-lag'],
    logGcThreshold: config['raftstore.raft-log-gc-threshold'],
    logGcCountLimit: config['raftstore.raft-log-gc-count-limit'],
    acceptsLogLoss: config['raft-engine.recovery-mode'] === 'tolerate-any-corruption',
    logBytesMax: config['raft-engine.purge-threshold'],
    logTrimBytes: config['raft-engine.purge-threshold'] / LOG_TRIM_SHARE,
    snapshotsMax: config['server.concurrent-send-snap-limit'],
    snapshotTableBytes: config['raftstore.max-snapshot-file-raw-size'] || Number.POSITIVE_INFINITY,
    snapshotIngestBytesMin: config['server.snap-min-ingest-size'],
    snapshotBytesPerSecond: config['server.snap-io-max-bytes-per-sec'] || Number.POSITIVE_INFINITY,
    ...(config['raftstore.hibernate-regions'] ? {} : { hibernateTicks: 0 }),
    consistencyCheckTicks: Math.ceil(config['raftstore.consistency-check-interval'] / tickMs),
    mergeMaxLogGap: config['raftstore.merge-max-log-gap'],
    mergeCheckTicks: Math.max(1, Math.round(config['raftstore.merge-check-tick-interval'] / tickMs)),
    maxPeerDownMs: config['raftstore.max-peer-down-duration'],
    splitCheckTicks: Math.max(
      1,
      Math.round((config['raftstore.split-region-check-tick-interval'] || Number.POSITIVE_INFINITY) / tickMs),
    ),
    splitCheckDiffBytes: config['raftstore.region-split-check-diff'],
    regionMaxBytes: config['coprocessor.region-max-size'],
    regionSplitBytes: config['coprocessor.region-split-size'],
    regionMaxKeys: config['coprocessor.region-max-keys'],
    regionSplitKeys: config['coprocessor.region-split-keys'],
    acceptedLosses: config['storage.accept-loss-of-files'],
    batchSplitMax: config['coprocessor.batch-split-limit'],
  };
}

/**
 * Checks that the engine belongs to this store. If the store has used an engine before but this one has no identity, it
 * was lost or replaced. Starting anyway would forget the store's votes and acknowledged entries.
 */
async function checkEngineIdent(engine: KvEngine, ident: StoreIdent, dataDir: string): Promise<void> {
  using snapshot = engine.snapshot();
  const bytes = await runRead(engine, snapshot, () => snapshot.get(CF.raft, STORE_IDENT_KEY)?.slice() ?? EMPTY_BYTES);
  if (bytes.length === 0) {
    if (ident.engineUsed) {
      throw new StoreError(
        'KV:Store:EngineLost',
        `the data of store ${ident.storeId} is gone from ${dataDir}/db: restore it, or start the store with --replace to get the data from the other stores`,
      );
    }
    const batch = new WriteBatch();
    batch.put(CF.raft, STORE_IDENT_KEY, EngineIdent.encode({ clusterId: ident.clusterId, storeId: ident.storeId }));
    engine.write(batch);
    await engine.flush();
    return;
  }
  const { clusterId, storeId } = EngineIdent.decode(bytes);
  if (clusterId !== ident.clusterId || storeId !== ident.storeId) {
    throw new StoreError(
      'KV:Store:EngineForeign',
      `${dataDir}/db belongs to store ${storeId} of cluster ${clusterId}, not to store ${ident.storeId} of cluster ${ident.clusterId}`,
    );
  }
}
