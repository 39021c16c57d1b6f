/**
 * Reads the keys, the recent history and the leases of a PD through the etcd API, with their revisions and IDs.
 *
 * All calls of one copy go to one member, so the first linearizable read makes the later local reads current. The copy of
 * a frozen etcd depends only on its content, so every reader obtains the same state.
 */
import { assert, fromLatin1, latin1, must } from '@tessera/base';
import { type GrpcClient, GrpcError, Status } from '@tessera/grpc';
import * as etcd from '@tessera/proto/etcdserverpb';
import type * as mvccpb from '@tessera/proto/mvccpb';
import * as pdpb from '@tessera/proto/pdpb';
import { PD_GIT_HASH } from '../common/version.ts';
import type { KeyVersion } from '../state/mvcc-kv.ts';
import { PdState } from '../state/pd-state.ts';

export const CALL = { timeoutMs: 5000 };
/** etcd's notation for the first key and, as the end of a range, for no upper bound. */
const ZERO = Uint8Array.of(0);
const PAGE_KEYS = 2000;
const CONCURRENT_LEASES = 64;
/**
 * A watch resumes at the revision of its last event, and fails if that is not in the history. etcd delivers 10,000 past
 * revisions per second, and the copy counts toward the pause of the cluster.
 */
const HISTORY_REVISIONS = 5000;
const HISTORY_BYTES = 16 << 20;

export interface EtcdCopy {
  readonly state: PdState;
  /** The ID in etcd's response headers, which differs from PD's cluster ID. */
  readonly etcdClusterId: bigint;
}

export async function isTesseraPd(channel: GrpcClient): Promise<boolean> {
  try {
    const { members } = await channel.unary(pdpb.PD.GetMembers, {}, CALL);
    return members.some(({ gitHash }) => gitHash === PD_GIT_HASH);
  } catch (error) {
    // A plain etcd can serve the data directory of a fenced PD, which no longer starts.
    if (error instanceof GrpcError && error.status === Status.UNIMPLEMENTED) return false;
    throw error;
  }
}

export async function readKey(channel: GrpcClient, key: string): Promise<mvccpb.KeyValue | undefined> {
  return (await channel.unary(etcd.KV.Range, { key: fromLatin1(key) }, CALL)).kvs[0];
}

export async function readHeader(channel: GrpcClient): Promise<etcd.ResponseHeader> {
  return must((await channel.unary(etcd.KV.Range, { key: ZERO }, CALL)).header, 'a response of etcd has a header');
}

export function putOf(key: string, value: Uint8Array): etcd.RequestOpInit {
  return { request: { kind: 'requestPut', value: { key: fromLatin1(key), value } } };
}

/** Holds if the key was last written at `modRevision`. A revision of 0 stands for a key that does not exist. */
export function isAtRevision(key: string, modRevision: number): etcd.CompareInit {
  const targetUnion = { kind: 'modRevision', value: modRevision } as const;
  return { key: fromLatin1(key), target: etcd.Compare_CompareTarget.MOD, targetUnion };
}

/** Copies the state at the current revision. The leases are those of a moment later, unless the source is frozen. */
export async function copyEtcd(channel: GrpcClient, revisions = HISTORY_REVISIONS): Promise<EtcdCopy> {
  const { revision, clusterId } = await readHeader(channel);
  const { base, changes } = await readHistory(channel, revision, revisions);
  const state = new PdState();
  state.kv.restore(revision, base, [...(await readKeys(channel, base)), ...changes]);
  for (const { id, grantedTTL } of await readLeases(channel)) state.leases.grant(id, grantedTTL);
  for (const { key, lease } of liveKeys(state)) state.leases.move(key, 0n, lease);
  return { state, etcdClusterId: clusterId };
}

/** Returns the live keys that begin with `prefix`, in order. */
export function liveKeys({ kv }: PdState, prefix = ''): readonly KeyVersion[] {
  const result = kv.range({ from: prefix, to: prefix === '' ? undefined : `${prefix}\u0100` });
  assert(typeof result !== 'string', 'the latest revision can be read');
  return result.kvs;
}

/** Returns the keys at a revision, ordered by their own revisions. */
async function readKeys(channel: GrpcClient, revision: number): Promise<KeyVersion[]> {
  const keys: KeyVersion[] = [];
  for (let key: Uint8Array = ZERO; ; key = fromLatin1(`${keys.at(-1)?.key}\0`)) {
    const { kvs, more } = await channel.unary(etcd.KV.Range, { key, rangeEnd: ZERO, revision, limit: PAGE_KEYS }, CALL);
    for (const kv of kvs) keys.push(versionOf(kv));
    if (!more) return keys.sort((a, b) => a.modRevision - b.modRevision);
  }
}

function versionOf({ key, value, createRevision, modRevision, version, lease }: mvccpb.KeyValue): KeyVersion {
  return { key: latin1(key), value: new Uint8Array(value), createRevision, modRevision, version, lease };
}

/** Returns the changes after the revision `base` up to `last`, for the earliest `base` that the limits allow. */
async function readHistory(
  channel: GrpcClient,
  last: number,
  revisions: number,
): Promise<{ base: number; changes: readonly KeyVersion[] }> {
  for (let base = Math.max(1, last - revisions); base < last;) {
    const result = await replay(channel, base, last);
    if (result.kind === 'complete') return { base, changes: result.changes };
    base = result.kind === 'compacted' ? result.revision : last - Math.floor((last - base) / 8);
  }
  return { base: last, changes: [] };
}

type Replay =
  | { readonly kind: 'complete'; readonly changes: readonly KeyVersion[] }
  | { readonly kind: 'compacted'; readonly revision: number }
  | { readonly kind: 'too-large' };

/** Every revision changes a key, and a response has whole revisions, so the history is complete when `last` arrives. */
function replay(channel: GrpcClient, base: number, last: number): Promise<Replay> {
  const { promise, resolve, reject } = Promise.withResolvers<Replay>();
  const changes: KeyVersion[] = [];
  let sizeBytes = 0;
  const message = ({ events, compactRevision, canceled, cancelReason }: etcd.WatchResponse): void => {
    for (const { kv } of events) {
      if (kv === undefined || kv.modRevision <= base || kv.modRevision > last) continue;
      changes.push(versionOf(kv));
      sizeBytes += kv.key.length + kv.value.length;
    }
    if (compactRevision > base) resolve({ kind: 'compacted', revision: compactRevision });
    else if (canceled) reject(new GrpcError(Status.UNAVAILABLE, `etcd cancelled the watch: ${cancelReason}`));
    else if (sizeBytes > HISTORY_BYTES) resolve({ kind: 'too-large' });
    else if (changes.at(-1)?.modRevision === last) resolve({ kind: 'complete', changes });
  };
  const end = (error?: GrpcError): void => reject(error ?? new GrpcError(Status.UNAVAILABLE, 'etcd closed the watch'));
  const stream = channel.stream(etcd.Watch.Watch, { message, end }, CALL);
  // Starting at `base` proves that the keys can be read at that revision.
  stream.send({ requestUnion: { kind: 'createRequest', value: { key: ZERO, rangeEnd: ZERO, startRevision: base } } });
  return promise.finally(() => stream.cancel());
}

async function readLeases(channel: GrpcClient): Promise<etcd.LeaseTimeToLiveResponse[]> {
  const { leases } = await channel.unary(etcd.Lease.LeaseLeases, {}, CALL);
  const found: etcd.LeaseTimeToLiveResponse[] = [];
  for (let i = 0; i < leases.length; i += CONCURRENT_LEASES) {
    const batch = leases.slice(i, i + CONCURRENT_LEASES);
    found.push(...(await Promise.all(batch.map(({ id }) => channel.unary(etcd.Lease.LeaseTimeToLive, { id }, CALL)))));
  }
  // A lease that was revoked in the meantime has no granted TTL.
  return found.filter(({ grantedTTL }) => grantedTTL > 0);
}
