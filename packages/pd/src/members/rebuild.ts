/**
 * Rebuilds the state of a PD that has lost all its members, from what the stores report (`rebuild-from`):
 *
 *   the named stores -> the other stores that they know -> the first state of a single member -> region heartbeats
 *
 * The state has the highest ID and timestamp that any store has seen. `log-start.ts` then skips ahead as it does for
 * `force-new-cluster`, which covers what PD had issued and no store that responded has seen.
 */
import { describeError, type Logger, must, TesseraError, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { composeTimestamp, laterTs, physicalMsOf } from '@tessera/codec/timestamp';
import type { Clock } from '@tessera/env';
import { GrpcError, Status } from '@tessera/grpc';
import * as keyspacepb from '@tessera/proto/keyspacepb';
import * as metapb from '@tessera/proto/metapb';
import { Repair, type StoreSurvey } from '@tessera/proto/tesserapb';
import { rebuiltKeyspaces, splitUrls } from '../config/config.ts';
import type { PdConfig } from '../config/items.ts';
import { CLUSTER_ID_KEY, Keys } from '../state/keys.ts';
import { u64Bytes } from '../state/stored-values.ts';
import type { MemberChannels } from './member-channels.ts';

/** A store reads all its keys before it responds. A store that is down fails much sooner, through the keepalive. */
const SURVEY_TIMEOUT_MS = 6 * 3600_000;

export interface RebuildOptions {
  readonly config: PdConfig;
  readonly channels: MemberChannels;
  readonly clock: Clock;
  readonly log: Logger;
  readonly signal: AbortSignal | undefined;
}

type Surveyed = StoreSurvey & { readonly store: metapb.Store };

function reject(text: string, cause?: unknown): never {
  throw new TesseraError('PD:member:ErrRebuild', `cannot rebuild PD: ${text}`, { cause });
}

/** Returns the keys and values of the rebuilt state. It changes nothing in the stores. */
export async function rebuildState(options: RebuildOptions): Promise<ReadonlyMap<string, Uint8Array>> {
  const { config, clock, log } = options;
  const surveys = await surveyStores(options);
  const { clusterId } = must(surveys[0], 'rebuild-from names a store');
  const keys = new Keys(clusterId);
  const nowMs = Math.floor(clock.wallMs());
  const maxId = surveys.reduce((max, survey) => Math.max(max, survey.maxId), 0);
  const maxTs = surveys.reduce((max, survey) => laterTs(max, survey.maxTs), composeTimestamp(nowMs, 0));
  const aheadMs = physicalMsOf(maxTs) - nowMs;
  if (aheadMs > config['pd-server.max-gap-reset-ts']) {
    const advice = 'Correct the clock of this machine, or raise pd-server.max-gap-reset-ts';
    reject(
      `the stores have the timestamp ${maxTs}, which is ${Math.round(aheadMs / 3600_000)} hours in the future. ${advice}`,
    );
  }
  // If no store remembers the GC safe point, any earlier version may have been removed.
  const safePoints = surveys.filter(({ knowsSafePoint }) => knowsSafePoint).map(({ safePoint }) => safePoint);
  const safePoint = safePoints.length === 0 ? maxTs : safePoints.reduce(laterTs);
  const state = new Map([
    [CLUSTER_ID_KEY, u64Bytes(clusterId)],
    [keys.cluster, metapb.Cluster.encode({ id: clusterId, maxPeerCount: config['replication.max-replicas'] })],
    [keys.bootstrapTime, u64Bytes((clusterId >> 32n) * 1_000_000_000n)],
    [keys.allocId, u64Bytes(BigInt(maxId))],
    [keys.timestamp, u64Bytes(BigInt(physicalMsOf(maxTs) + 1) * 1_000_000n)],
    [PD_KEYS.generation, utf8(`${Math.max(...surveys.map(({ generation }) => generation))}`)],
    [`${keys.gcRoot()}/safe_point`, utf8(safePoint.toString(16))],
  ]);
  const stores = storesOf(surveys);
  for (const store of stores) state.set(keys.store(must(store.id, 'a store has an ID')), metapb.Store.encode(store));
  for (const [id, name] of keyspacesOf(options, surveys)) {
    const seconds = Math.floor(nowMs / 1000);
    const meta = { name, state: keyspacepb.KeyspaceState.ENABLED, createdAt: seconds, stateChangedAt: seconds };
    state.set(keys.keyspaceMeta(id), keyspacepb.KeyspaceMeta.encode({ keyspace: { kind: 'id', value: id }, ...meta }));
    state.set(keys.keyspaceId(name), utf8(`${id}`));
  }
  log.warn?.('rebuilt PD from the stores: set its users, placement rules and backup schedule again', {
    clusterId: `${clusterId}`,
    stores: stores.map(({ id }) => id).join(', '),
    maxId,
    maxTs: `${maxTs}`,
  });
  return state;
}

/** Every named store must respond. A store that only the others know may be down, or may have been removed. */
async function surveyStores({ config, channels, log, signal }: RebuildOptions): Promise<Surveyed[]> {
  const named = splitUrls(config['rebuild-from']);
  const asked = new Set(named);
  const found = new Map<number, Surveyed>();
  const ask = async (address: string): Promise<void> => {
    const url = `http://${address}`;
    try {
      const survey = await channels.to(url).unary(Repair.Survey, {}, { timeoutMs: SURVEY_TIMEOUT_MS, signal });
      const [first = survey] = found.values();
      const store = must(survey.store, 'a survey describes its store');
      if (survey.clusterId === first.clusterId) found.set(store.id, { ...survey, store });
      else if (named.includes(address)) reject(`${address} belongs to another cluster than the other stores`);
    } catch (error) {
      signal?.throwIfAborted();
      if (!(error instanceof GrpcError)) throw error;
      if (error.status === Status.UNIMPLEMENTED) reject(`${address} is not a store of Tessera`, error);
      if (error.status !== Status.UNAVAILABLE || named.includes(address))
        reject(`the store at ${address} failed: ${describeError(error)}`, error);
      log.warn?.('rebuilding PD without a store that does not respond', { address, error: describeError(error) });
    } finally {
      channels.end(url);
    }
  };
  for (let round = named; round.length > 0;) {
    await Promise.all(round.map(ask));
    const known = [...found.values()].flatMap(({ others }) => others.map(({ address }) => address));
    round = [...new Set(known)].filter((address) => !asked.has(address));
    for (const address of round) asked.add(address);
  }
  return [...found.values()].sort((a, b) => a.store.id - b.store.id);
}

/** A store that is down is registered too if it has replicas, so that PD replaces them or an operator removes it. */
function storesOf(surveys: readonly Surveyed[]): metapb.StoreInit[] {
  const stores: metapb.StoreInit[] = surveys.map(({ store }) => store);
  const withReplicas = new Set(surveys.flatMap(({ peerStoreIds }) => peerStoreIds));
  for (const { store, others } of surveys) {
    for (const { id, address } of others) {
      if (!withReplicas.has(id) || stores.some((known) => known.id === id || known.address === address)) continue;
      stores.push({ id, address, peerAddress: address, version: store.version, gitHash: store.gitHash });
    }
  }
  return stores.map((store) => ({ ...store, nodeState: metapb.NodeState.Serving }));
}

/** Only PD knew the names. A keyspace without one would be unreachable, and its ID would be given to a new keyspace. */
function keyspacesOf({ config }: RebuildOptions, surveys: readonly Surveyed[]): ReadonlyMap<number, string> {
  const names = rebuiltKeyspaces(config);
  const ids = new Set(surveys.flatMap(({ keyspaceIds }) => keyspaceIds));
  const unnamed = [...ids].filter((id) => id !== 0 && !names.has(id)).sort((a, b) => a - b);
  if (unnamed.length === 0) return names;
  const example = unnamed.map((id) => `NAME=${id}`).join(',');
  reject(`the stores have keys in keyspaces whose names only PD knew. Name them with --rebuild-keyspaces ${example}`);
}
