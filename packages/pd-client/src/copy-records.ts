/**
 * The records of `tessera copy` in PD's meta storage. The command writes them, stores derive their write fence from
 * them, and PD's console and metrics show them.
 *
 *   /tessera/copy/incoming   in the target: the progress of the copy, as JSON
 *   /tessera/copy/outgoing   in the source, from the start of a cutover: the database has moved, as JSON
 *
 * Timestamps and cluster IDs are decimal strings.
 */

import { fromUtf8 } from '@tessera/base';
import { PD_KEYS, physicalMsOf } from '@tessera/codec';
import { WRITES_FENCED } from '@tessera/codec/error-texts';

/** The `request_source` of a copy's writes begins with this. */
export const COPY_WRITER_PREFIX = 'tessera-copy/';
/** A store admits the writes of a copy only this long after it last read the records. */
export const WRITER_LEASE_MS = 5000;

/** The progress of a continuous comparison of a standby or a backup schedule with its source. */
export interface Verification {
  /** Every key has been proved equal at this timestamp of the source or at a later one. */
  readonly verifiedTs?: string | undefined;
  /** The timestamp at which the unfinished pass began, and the key in hex at which it continues. */
  readonly passTs?: string | undefined;
  readonly nextKey?: string | undefined;
}

/** Returns the Unix time as of which all keys were last proved equal. */
export function verifiedMsOf({ verifiedTs }: Verification = {}): number | undefined {
  return verifiedTs === undefined ? undefined : physicalMsOf(BigInt(verifiedTs));
}

export interface IncomingCopy {
  /** Identifies the copy across all commands that work on it. */
  readonly id: string;
  readonly sourceId: string;
  /** The location of the source, for display. */
  readonly source: string;
  /**
   * `checking`: nothing has been written. `loading`: the snapshot is incomplete or unverified. `following`: the target
   * has a state that the source once had. `done`: the target is open.
   */
  readonly phase: 'checking' | 'loading' | 'following' | 'done';
  /** Whether the target stays read-only after the snapshot, until a cutover or a promotion. */
  readonly follows: boolean;
  /** How the target was opened. */
  readonly outcome?: 'snapshot' | 'cutover' | 'promotion' | undefined;
  /** The only `request_source` whose writes the stores admit. */
  readonly writer: string;
  /** Equals `writer` if the command names itself when it changes keyspaces, which it did not before `SINCE.standbyKeyspaces`. */
  readonly keyspaceWriter?: string | undefined;
  /** The target has all transactions of the source up to this timestamp. */
  readonly appliedTs: string;
  /** The target may have transactions up to this timestamp, so the next batch must not end before it. */
  readonly pendingTs: string;
  /** The timeline marker in the source's history records that was made before the last batch. */
  readonly markTs?: string | undefined;
  /** The start of the source's PD in which that timeline marker was made and the position was reached. */
  readonly startId?: number | undefined;
  /** The `tso-save-interval` of the source, by which a restart of its PD can move its timestamps ahead. */
  readonly sourceWindowMs?: number | undefined;
  /** The target has all changes of raw keys up to this timestamp. */
  readonly rawTs: string;
  /** The key in hex at which loading continues. It is absent once the snapshot has been loaded. */
  readonly nextKey?: string | undefined;
  /** Whether all keys must be compared before further changes are applied. */
  readonly mustVerify: boolean;
  readonly verification?: Verification | undefined;
  /** Describes a range in which the target differs from the source. No changes are applied while it is set. */
  readonly difference?: string | undefined;
  /** How far the target was behind the source at `savedTs`. */
  readonly lagMs: number;
  /** The failure that the command is retrying, or with which it has exited. */
  readonly error?: string | undefined;
  /** Why the source no longer receives the writes of the applications. */
  readonly sourceFailure?: string | undefined;
  /** Set if the source has received raw keys of API V1, which cannot be followed. */
  readonly hasRawKeys?: boolean | undefined;
  /** The target's timestamp when the record was saved. */
  readonly savedTs: string;
}

export interface OutgoingCopy {
  readonly targetId: string;
  /** The location of the target, for display. */
  readonly target: string;
}

/** Stores reject every write with `reason`, except those of `writer`. */
export interface WriteFenceState {
  readonly reason: string;
  readonly writer?: string | undefined;
}

/** Returns the value of one of PD's keys. */
export type ReadKey = (key: string) => Uint8Array | undefined;

export function recordAt<T>(read: ReadKey, key: string): T | undefined {
  const value = read(key);
  return value && (JSON.parse(fromUtf8(value)) as T);
}

/**
 * Returns why the keyspaces of this database must not change, if it is a copy: its source may use any name and ID, and its
 * changes need the keyspace to be enabled. `isAsCopy` is whether a copy would make such a request, and `writer` is the caller.
 */
export function keyspaceFenceOf(read: ReadKey, isAsCopy: boolean, writer?: string): string | undefined {
  const incoming = recordAt<IncomingCopy>(read, PD_KEYS.incomingCopy);
  if (incoming === undefined || incoming.phase === 'done' || writer === incoming.writer) return undefined;
  if (isAsCopy && incoming.keyspaceWriter !== incoming.writer) return undefined;
  const advice =
    'Create a keyspace in the source, and make other changes after "tessera copy cutover" or "tessera copy promote"';
  return `the keyspaces of this database cannot be changed, because it is a copy of ${incoming.source}. ${advice}`;
}

export function writeFenceOf(read: ReadKey): WriteFenceState | undefined {
  const incoming = recordAt<IncomingCopy>(read, PD_KEYS.incomingCopy);
  if (incoming !== undefined && incoming.phase !== 'done') {
    const advice = 'Open it with "tessera copy cutover", or with "tessera copy promote" if the source is lost';
    return {
      reason: `${WRITES_FENCED.text}, because it is a copy of ${incoming.source}. ${advice}`,
      writer: incoming.writer,
    };
  }
  const outgoing = recordAt<OutgoingCopy>(read, PD_KEYS.outgoingCopy);
  return (
    outgoing && {
      reason: `${WRITES_FENCED.text}, because it has moved to ${outgoing.target}. Connect to that database`,
    }
  );
}
