/**
 * Fences TiKV's PD in its own replicated state, so that the fence survives every restart of its members.
 *
 * 1. {@link commitMove} is one etcd transaction, and the only commit point. It moves the end of the timestamp window into
 *    the record of the move and leaves a value that PD cannot parse, so no member can reserve another timestamp. It also
 *    gives the leader key, without a lease, to a member that does not exist, so no member campaigns.
 * 2. {@link freeze} raises etcd's CORRUPT alarm, under which etcd serves reads and rejects every change, including the
 *    expiry of leases. A member that is started again exits, because it cannot register itself.
 *
 * See `SaveTimestamp` in pkg/storage/endpoint/tso.go and `Campaign` in pkg/election/leadership.go of TiKV's PD.
 */
import { fromUtf8, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { type GrpcClient, GrpcError, Status } from '@tessera/grpc';
import * as etcd from '@tessera/proto/etcdserverpb';
import * as pdpb from '@tessera/proto/pdpb';
import { CLUSTER_ID_KEY, Keys } from '../state/keys.ts';
import { readU64 } from '../state/stored-values.ts';
import { CALL, isAtRevision, putOf, readKey } from './etcd-copy.ts';

/** The value of `PD_KEYS.pdMove`, as JSON. */
export interface MoveRecord {
  /** A peer URL of each successor, sorted. No other members may copy the state. */
  readonly peerUrls: readonly string[];
  /** TiKV's PD issues no timestamp at or after this Unix time, in decimal nanoseconds. */
  readonly windowEndNs: string;
  /** The time after the loss of its quorum by which the old leader has certainly stopped serving. */
  readonly quietMs: number;
  /** The Unix time of the commit in milliseconds, which becomes PD's generation. */
  readonly committedMs: number;
}

const FENCED = utf8('this PD was replaced by Tessera');
/** etcd derives member IDs from a hash, so none has this one. */
const NO_MEMBER = 1n;
/**
 * etcd's leader renews leases for up to two election timeouts without a quorum, and a TTL is at least 1.5 of them. The
 * lease of PD's leader therefore ends within 2.4 TTLs.
 */
const QUIET_TTLS = 3;
/** The transaction fails if PD saves its window at the same time, which it does every few seconds. */
const COMMIT_ATTEMPTS = 10;

export async function readRecord(channel: GrpcClient): Promise<MoveRecord | undefined> {
  const stored = await readKey(channel, PD_KEYS.pdMove);
  if (stored === undefined) return undefined;
  const record = JSON.parse(fromUtf8(stored.value)) as Omit<MoveRecord, 'committedMs'> & Partial<MoveRecord>;
  // A release before `SINCE.moveTimes` did not record the time. The end of the window stands in for it.
  return { ...record, committedMs: record.committedMs ?? Number(BigInt(record.windowEndNs) / 1_000_000n) };
}

/** Returns the record that committing now would write, and the conditions under which it is still true. */
export async function draftRecord(
  channel: GrpcClient,
  peerUrls: readonly string[],
  nowMs: number,
): Promise<{ record: MoveRecord; keys: Keys; compare: etcd.CompareInit[] }> {
  const keys = new Keys(readU64((await readKey(channel, CLUSTER_ID_KEY))?.value) ?? 0n);
  const [leader, window] = await Promise.all([readKey(channel, keys.leader), readKey(channel, keys.timestamp)]);
  const windowEndNs = readU64(window?.value);
  const lease = leader?.lease && (await channel.unary(etcd.Lease.LeaseTimeToLive, { id: leader.lease }, CALL));
  if (!lease || lease.grantedTTL <= 0 || window === undefined || windowEndNs === undefined)
    throw new GrpcError(Status.UNAVAILABLE, 'PD has no leader that issues timestamps');
  return {
    record: {
      peerUrls,
      windowEndNs: `${windowEndNs}`,
      quietMs: QUIET_TTLS * lease.grantedTTL * 1000,
      committedMs: Math.floor(nowMs),
    },
    keys,
    compare: [
      isAtRevision(PD_KEYS.pdMove, 0),
      isAtRevision(keys.leader, leader.modRevision),
      isAtRevision(keys.timestamp, window.modRevision),
    ],
  };
}

/** Returns the committed record, which is that of other successors if they were first. */
export async function commitMove(channel: GrpcClient, peerUrls: readonly string[], nowMs: number): Promise<MoveRecord> {
  for (let attempt = 0; attempt < COMMIT_ATTEMPTS; attempt++) {
    const committed = await readRecord(channel);
    if (committed !== undefined) return committed;
    const { record, keys, compare } = await draftRecord(channel, peerUrls, nowMs);
    // Followers connect to the first client URL of their leader, and panic if it has none.
    const leader = pdpb.Member.encode({ name: 'tessera', memberId: NO_MEMBER, clientUrls: peerUrls, peerUrls });
    const success = [
      putOf(PD_KEYS.pdMove, utf8(JSON.stringify(record))),
      putOf(keys.timestamp, FENCED),
      putOf(keys.leader, leader),
    ];
    if ((await channel.unary(etcd.KV.Txn, { compare, success }, CALL)).succeeded) return record;
  }
  throw new GrpcError(Status.UNAVAILABLE, `PD changed its leader or its timestamp window ${COMMIT_ATTEMPTS} times`);
}

/** May be repeated. Must be called only after the move is committed. */
export async function freeze(channel: GrpcClient): Promise<void> {
  const alarm = { action: etcd.AlarmRequest_AlarmAction.ACTIVATE, memberID: NO_MEMBER, alarm: etcd.AlarmType.CORRUPT };
  await channel.unary(etcd.Maintenance.Alarm, alarm, CALL);
}
