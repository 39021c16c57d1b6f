/** The effects of the features of the raft log and the storage engine. */
import { deepEqual, equal, ok } from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Prng, silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { type Member, pause } from '../../../tests/support/cluster.ts';
import { eventually } from '../../../tests/support/eventually.ts';
import { filesContaining, rawFiles } from '../../../tests/support/raw-files.ts';
import { temporaryDirectory } from '../../harness/loaded-cluster.ts';
import { keyOf, splitAt } from '../../harness/many-regions.ts';
import { cpuUsOf } from '../../harness/server-process.ts';
import { recordsOf } from '../bulk/records.ts';
import { ONE_REGION } from '../kv-load/contenders.ts';
import {
  command,
  type Effect,
  elapsedMs,
  eventLoopUs,
  filesMib,
  MIB,
  metric,
  onAndOff,
  repeat,
  type Started,
  settled,
  sideBySide,
  start,
  sum,
  TIMEOUT_MS,
  times,
  underLoad,
} from './effect.ts';

const SMALL_MEMTABLES = 'rocksdb.defaultcf.write-buffer-size = "2MiB"\n';
const EAGER_COMPACTIONS = 'storage.flush-interval = "2s"\nraftstore.region-compact-check-interval = "2s"\n';

const { disk } = createNodeEnv({ log: silentLogger });
const dataMib = (store: Member): number => filesMib(store, /\.(sst|blob)$/);

async function compacted(store: Member): Promise<void> {
  await eventually(async () => (await metric([store], 'tikv_engine_num_running_')) === 0, { timeoutMs: TIMEOUT_MS });
}

const logSize: Effect = {
  name: 'log-size',
  feature: 'Raft Engine',
  measured:
    'The raft log (MiB) after 80 MiB of overwrites while one of three stores is down, with a `purge-threshold` of 16 MiB and the spare files',
  baseline: 'A threshold that is not reached',
  measure: onAndOff(async (parts, isOn) => {
    const storeConfig = `raft-engine.target-file-size = "2MiB"\nraft-engine.purge-threshold = "${isOn ? 16 : 1024}MiB"`;
    const { cluster, client, store } = await start(parts, { stores: 3, storeConfig });
    await cluster.stores[2]?.stop();
    await repeat(320, 2, (i) => client.raw.put(keyOf(i % 20), randomBytes(MIB / 4)));
    await pause(4000);
    return filesMib(store, /^raft-engine\//);
  }),
};

const logCompression: Effect = {
  name: 'log-compression',
  feature: 'Raft Engine',
  measured: 'Raft log bytes per byte of JSON records, in batches of 100',
  baseline: 'No compression',
  lane: 'waiting',
  measure: onAndOff(async (parts, isOn) => {
    const { client, store } = await start(parts, {
      storeConfig: `raft-engine.target-file-size = "8MiB"\n${isOn ? '' : 'raft-engine.batch-compression-threshold = 0'}`,
    });
    const pairs = recordsOf(10_000, 1).map((record, i) => [keyOf(i), record] as const);
    await repeat(100, 1, (i) => client.raw.batchPut(pairs.slice(100 * i, 100 * (i + 1))));
    let logBytes = 0;
    // Segments are preallocated with zeros.
    for await (const { bytes } of rawFiles(disk, join(store.dataDir, 'raft-engine')))
      logBytes += bytes.findLastIndex(Boolean) + 1;
    return logBytes / sum(pairs.map(([key, value]) => key.length + value.length));
  }),
};

const titan: Effect = {
  name: 'titan',
  feature: 'Titan',
  measured: [
    'Bytes that flushes and compactions write per byte, for 128 MiB of random puts of 64 KiB. Memtables of 2 MiB, a base level of 8 MiB',
    'Data files (MiB) after those puts',
  ],
  baseline: 'Off',
  measure: onAndOff(async (parts, isOn) => {
    const storeConfig = `rocksdb.titan.enabled = ${isOn}\nrocksdb.defaultcf.max-bytes-for-level-base = "8MiB"\n${SMALL_MEMTABLES}${ONE_REGION}`;
    const { client, store } = await start(parts, { storeConfig });
    const prng = new Prng(1);
    await repeat(16, 1, async () => {
      await repeat(128, 4, () => client.raw.put(keyOf(prng.int(0, 1024)), randomBytes(MIB / 16)));
      await compacted(store);
    });
    const written = (type: string) => metric([store], `tikv_io_bytes{type="${type}",op="write"`);
    return [((await written('flush')) + (await written('compaction'))) / (128 * MIB), dataMib(store)];
  }),
};

const flowControl: Effect = {
  name: 'flow-control',
  feature: 'Flow control',
  measured: [
    'Seconds without a put, of 40. 16 writers, memtables of 2 MiB, background writes limited to 1 MiB/s',
    'The longest put (s) under that load',
  ],
  baseline: 'Off',
  lane: 'waiting',
  measure: sideBySide(async (parts, isOn) => {
    const storeConfig = `storage.flow-control.enable = ${isOn}\nrocksdb.rate-bytes-per-sec = "1MiB"\n${SMALL_MEMTABLES}${ONE_REGION}`;
    const { client } = await start(parts, { storeConfig });
    let [puts, longestMs, stalled] = [0, 0, 0];
    const put = async (i: number): Promise<void> => {
      const tookMs = await elapsedMs(() => client.raw.put(keyOf((i * 7919) % 200_000), randomBytes(8192)));
      longestMs = Math.max(longestMs, tookMs);
      puts++;
    };
    await underLoad(16, put, async () => {
      for (let second = 0; second < 40; second++, puts = 0) {
        await pause(1000);
        if (puts === 0) stalled++;
      }
    });
    return [stalled, longestMs / 1000];
  }),
};

/** Returns the size of the data files after the GC safe point has advanced, and before. */
async function collected({ client, store }: Started): Promise<[number, number]> {
  await pause(8000);
  const beforeMib = dataMib(store);
  await client.gc({ keepMs: 0 });
  return [
    await settled(
      () => dataMib(store),
      (mib) => mib < beforeMib / 10,
    ),
    beforeMib,
  ];
}

const distributedGc: Effect = {
  name: 'gc',
  feature: 'Distributed GC',
  measured:
    'Data files (MiB) for 32 versions of 1 MiB, within a minute of a new safe point. Compaction checks every 2 s',
  baseline: 'Before the safe point',
  lane: 'waiting',
  async measure(parts) {
    const started = await start(parts, { storeConfig: EAGER_COMPACTIONS });
    const keys = times(256, keyOf);
    await repeat(32, 1, () =>
      started.client.transaction((txn) => txn.batchPut(keys.map((key) => [key, randomBytes(4096)] as const))),
    );
    const read = () => started.client.transaction((txn) => txn.batchGet(keys));
    const newest = await read();
    const sizes = await collected(started);
    deepEqual(await read(), newest);
    return sizes;
  },
};

const apiV2: Effect = {
  name: 'api-v2',
  feature: 'API V2',
  measured: 'Data files (MiB) for 32 MiB of expired raw keys, under the conditions of `gc`',
  baseline: 'Before the safe point',
  lane: 'waiting',
  async measure(parts) {
    const storeConfig = `storage.api-version = 2\nstorage.enable-ttl = true\n${EAGER_COMPACTIONS}`;
    const started = await start(parts, { storeConfig, clientOptions: { apiVersion: 2 } });
    const pairsOf = (mib: number) => times(256, (i) => [keyOf(256 * mib + i), randomBytes(4096)] as const);
    await repeat(32, 1, (mib) => started.client.raw.batchPut(pairsOf(mib), { ttlSeconds: 5 }));
    return await collected(started);
  },
};

const encryption: Effect = {
  name: 'encryption',
  feature: 'Encryption at rest',
  measured: 'Files of a store and PD in which a key, a value, a blob or a region boundary is readable',
  baseline: 'Off',
  lane: 'waiting',
  measure: onAndOff(async (parts, isOn) => {
    const keyFile = join(temporaryDirectory(parts), 'master.key');
    writeFileSync(keyFile, `${randomBytes(32).toString('hex')}\n`);
    const config = isOn
      ? `security.encryption = { data-encryption-method = "aes256-ctr", master-key = { type = "file", path = "${keyFile}" } }`
      : '';
    const { cluster, client } = await start(parts, {
      storeConfig: `raft-engine.target-file-size = "1MiB"\n${config}`,
      pdConfig: config,
    });
    const secret = 'confidential';
    await client.raw.put(secret, secret);
    await client.raw.put('blob', Buffer.concat([Buffer.from(secret), randomBytes(MIB / 16)]));
    await splitAt(cluster, [secret]);
    await cluster.stop();
    return (await Promise.all(cluster.members.map(({ dataDir }) => filesContaining(disk, dataDir, secret)))).flat()
      .length;
  }),
};

const importer: Effect = {
  name: 'import',
  feature: 'Importer',
  measured: "The store's CPU time (s) for 80,000 unsorted records of 1 KB",
  baseline: 'Transactions of 500 records',
  measure: onAndOff(async (parts, isOn) => {
    const { cluster, client, store, directory } = await start(parts);
    const pairs = times(80_000, (i) => [keyOf((i * 7919) % 80_000), randomBytes(750).toString('base64')] as const);
    const startUs = cpuUsOf(store.pid);
    if (isOn) {
      const file = join(directory, 'records.csv');
      writeFileSync(file, `key,value\n${pairs.join('\n')}\n`);
      await command(cluster, 'import', file);
    } else await repeat(160, 2, (i) => client.transaction((txn) => txn.batchPut(pairs.slice(500 * i, 500 * (i + 1)))));
    await compacted(store);
    const usedUs = cpuUsOf(store.pid) - startUs;
    const snapshot = await client.snapshot();
    for (const [key, value] of pairs.filter((_, i) => i % 1000 === 999))
      equal(Buffer.from((await snapshot.get(key)) ?? []).toString(), value);
    return usedUs / 1e6;
  }),
};

const lmdb: Effect = {
  name: 'lmdb',
  feature: 'Pluggable engine',
  measured: [
    'On LMDB, the intact keys of 50,000 after a split at a key of 2 KB and a kill',
    'Event loop time (us) per put',
  ],
  baseline: 'The LSM engine',
  measure: onAndOff(async (parts, isOn) => {
    const { cluster, client, store } = await start(parts, {
      storeConfig: `storage.kv-engine = "${isOn ? 'lmdb' : 'lsm'}"`,
    });
    const startUs = eventLoopUs(store);
    await repeat(100, 2, (batch) =>
      client.raw.batchPut(times(500, (i) => keyOf(100 * i + batch)).map((key) => [key, key] as const)),
    );
    const putUs = (eventLoopUs(store) - startUs) / 50_000;
    await splitAt(cluster, [keyOf(25_000).padEnd(2000, 'x')]);
    ok((await cluster.regions()).length > 1, 'the region has split');
    await store.stop('SIGKILL');
    await store.start();
    let intact = 0;
    for await (const { key, value } of client.raw.scan()) if (Buffer.compare(key, value) === 0) intact++;
    return [intact, putUs];
  }),
};

export const STORAGE: readonly Effect[] = [
  logSize,
  logCompression,
  titan,
  flowControl,
  distributedGc,
  apiV2,
  encryption,
  importer,
  lmdb,
];
