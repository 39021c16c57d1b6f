/**
 * A data directory records the API version of its data, because keys of one version cannot be read in another.
 *
 * As in TiKV, a store may switch between V1 and V2 if it contains only TiDB's keys (those that start with `m` or `t`),
 * which TiDB reads in both versions. The keys of `client.table()` and those of an embedded database only look like
 * TiDB's: a V2 client cannot see them, so they prevent the switch. A release before `SINCE.apiVersionCheck` allowed it.
 * A directory that has such hidden V1 keys in addition to V2 keys may therefore switch in both directions, and no key
 * is modified.
 *
 * Values with and without a TTL cannot be distinguished, so `enable-ttl` can change only in an empty store.
 */
import { compareBytes, EMPTY_BYTES, ignoreFault, prefixEnd, toHex } from '@tessera/base';
import {
  dataKey,
  encodeBytes,
  RAW_KEY_BYTE,
  STORE_IDENT_KEY,
  TIDB_KEY_BYTES,
  TXN_KEY_BYTE,
  tablePrefix,
} from '@tessera/codec';
import { CF, CF_NAMES, type KvEngine, runRead, WriteBatch } from '@tessera/engine';
import { type Clock, sleep } from '@tessera/env';
import { StoreIdent as EngineIdent } from '@tessera/proto/raft_serverpb';
import { DATA_FAMILIES, type StorageApi } from '@tessera/storage';
import type { StoreConfig } from '../../config/items.ts';
import { apiOf } from '../../config/storage-api.ts';
import { StoreError, type StoreIdent } from '../common/store-ident.ts';
import type { StoreOptions } from '../common/store-options.ts';
import type { Replication } from '../raft/replication.ts';

type Ranges = readonly (readonly [lower: Uint8Array, upper: Uint8Array])[];

/** The values of kvrpcpb.APIVersion. */
const NUMBERS: Readonly<Record<StorageApi, number>> = { V1: 0, V1ttl: 1, V2: 2 };

const ALL = outside([]);
const TIDB_PREFIXES = TIDB_KEY_BYTES.map((byte) => Uint8Array.of(byte));
const TIDB = withPrefixes(TIDB_PREFIXES);
const NOT_TIDB = outside(TIDB);
/** Raw and transactional keys of API V2, in the first 65,536 keyspaces. */
const V2_PREFIXES = [RAW_KEY_BYTE, TXN_KEY_BYTE].map((mode) => Uint8Array.of(mode, 0));
const V2_KEYS = withPrefixes(V2_PREFIXES);
const NEITHER_TIDB_NOR_V2 = outside(withPrefixes([...TIDB_PREFIXES, ...V2_PREFIXES].sort(compareBytes)));
/** The catalog and the tables of `client.table()`, whose ids start at 2^40. */
const CLIENT_TABLES: Ranges = [
  [dataKey(encodeBytes(tablePrefix(2 ** 40))), dataKey(encodeBytes(tablePrefix(2 ** 41)))],
];

function withPrefixes(prefixes: readonly Uint8Array[]): Ranges {
  return prefixes.map((prefix) => dataKey(prefix)).map((lower) => [lower, prefixEnd(lower)]);
}

/** All data keys that are not in `ranges`, which must be in order. */
function outside(ranges: Ranges): Ranges {
  const first = dataKey(EMPTY_BYTES);
  const uppers = [...ranges.map(([lower]) => lower), prefixEnd(first)];
  return uppers.map((upper, i) => [ranges[i - 1]?.[1] ?? first, upper]);
}

/**
 * Durably records the API version of `config` in the engine, and returns `ident` with that version. Throws
 * {@link StoreError} if the store contains data of another version. A directory without a recorded version predates
 * API V2: it is V1, with or without TTL.
 */
export async function resolveApiVersion(
  replication: Replication,
  ident: StoreIdent,
  config: StoreConfig,
  { embedded }: Pick<StoreOptions, 'embedded'>,
  clock: Clock,
): Promise<StoreIdent> {
  const api = apiOf(config);
  const { engine } = replication;
  const v1Only = embedded === undefined ? CLIENT_TABLES : TIDB;
  const from = ident.api ?? (api === 'V2' ? 'V1' : api);
  if (from !== api && embedded !== undefined) await untilReplayed(replication, clock);
  const obstacle = from === api ? undefined : await findObstacle(replication, from, api, v1Only);
  if (obstacle !== undefined) throw refusal(from, api, obstacle);
  // This is only a warning, so a corrupt block must not prevent the start that accepts its loss.
  if (embedded !== undefined && api === 'V2' && (await firstKey(engine, v1Only).catch(ignoreFault)) !== undefined)
    embedded.onHiddenV1Data();
  if (ident.api === api) return ident;
  await rememberInEngine(engine, api);
  return { ...ident, api };
}

const [REPLAY_POLLS_MAX, REPLAY_POLL_MS] = [1000, 10];

/** An embedded database may leave its last writes in the raft log when it closes. It needs no other store to apply them. */
async function untilReplayed({ store }: Replication, clock: Clock): Promise<void> {
  const isLagging = (): boolean => [...store.replicas.regionIds()].some((id) => store.replicas.hasUnappliedWrites(id));
  for (let polls = 0; polls < REPLAY_POLLS_MAX && !store.stopped && isLagging(); polls++)
    await sleep(clock, REPLAY_POLL_MS);
}

/** The reason why the store cannot switch, if there is one. `v1Only`: keys like TiDB's that V2 clients cannot see. */
async function findObstacle(
  { engine, store }: Replication,
  from: StorageApi,
  to: StorageApi,
  v1Only: Ranges,
): Promise<string | undefined> {
  // Such writes are only in the Raft log, where the scans below do not find them.
  const lagging = [...store.replicas.regionIds()].find((id) => store.replicas.hasUnappliedWrites(id));
  const involvesV2 = from === 'V2' || to === 'V2';
  const v1Key = involvesV2 ? await firstKey(engine, v1Only) : undefined;
  if (from === 'V2' && v1Key !== undefined) {
    const txnKey = to === 'V1ttl' ? await firstKey(engine, v1Only, [CF.write]) : undefined;
    return txnKey && `found a transactional key, which cannot be read with \`storage.enable-ttl\`: ${txnKey}`;
  }
  // A key that was found is reported first, because a restart would not remove that obstacle.
  const unapplied =
    lagging === undefined
      ? undefined
      : `region ${lagging} has writes to apply: start the store with its previous settings, and stop it cleanly`;
  if (!involvesV2) {
    const key = await firstKey(engine, ALL);
    return key === undefined ? unapplied : `found data key: ${key}`;
  }
  const hasBoth = v1Key !== undefined && (await firstKey(engine, V2_KEYS)) !== undefined;
  const foreign = await firstKey(engine, hasBoth ? NEITHER_TIDB_NOR_V2 : NOT_TIDB);
  if (foreign !== undefined) return `found data key that is not written by TiDB: ${foreign}`;
  if (v1Key === undefined || hasBoth) return unapplied;
  return `found a table or key that API V2 would hide: ${v1Key}; keep API V1, or copy the data to a new directory`;
}

function refusal(from: StorageApi, to: StorageApi, why: string): StoreError {
  if (from !== 'V2' && to !== 'V2') {
    const text = to === 'V1' ? "can't disable ttl on a ttl instance" : "can't enable ttl on a non-ttl instance";
    return new StoreError('KV:Store:ApiVersion', `storage.enable-ttl: ${text}: ${why}`);
  }
  return new StoreError(
    'KV:Store:ApiVersion',
    `unable to switch \`storage.api_version\` from ${from} to ${to} because ${why}`,
  );
}

/** Describes the first key in these ranges, or returns undefined if they are empty. */
async function firstKey(engine: KvEngine, ranges: Ranges, families = DATA_FAMILIES): Promise<string | undefined> {
  using snapshot = engine.snapshot();
  for (const cf of families) {
    for (const [lower, upper] of ranges) {
      const key = await runRead(engine, snapshot, () => {
        using cursor = snapshot.iterator(cf, { lower, upper });
        cursor.seekToFirst();
        return cursor.valid ? cursor.key().slice(1) : undefined;
      });
      if (key !== undefined) return `${toHex(key)} (column family ${CF_NAMES[cf]})`;
    }
  }
  return undefined;
}

async function rememberInEngine(engine: KvEngine, api: StorageApi): Promise<void> {
  using snapshot = engine.snapshot();
  const bytes = await runRead(engine, snapshot, () => snapshot.get(CF.raft, STORE_IDENT_KEY)?.slice() ?? EMPTY_BYTES);
  const known = EngineIdent.decode(bytes);
  if (known.apiVersion === NUMBERS[api]) return;
  const batch = new WriteBatch(64);
  batch.put(CF.raft, STORE_IDENT_KEY, EngineIdent.encode({ ...known, apiVersion: NUMBERS[api] }));
  engine.write(batch);
  await engine.flush();
}
