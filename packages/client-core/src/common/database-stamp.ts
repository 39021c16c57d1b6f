/**
 * Ties watch tokens and cursors to the database that issued them. In another database, the same position would silently
 * skip the changes or rows before it. The stamp is `_db` and eight hex digits, so a cursor stays safe in a URL.
 *
 * A restore replaces the rows before a cursor in the same database too. A cursor therefore ends with `t` and the
 * timestamp of its page in hex, which is compared with PD's records of restores. A watch reports a gap instead.
 */

import { crc32, isBeforeEnd, utf8 } from '@tessera/base';
import { PERMISSION_DENIED } from '@tessera/codec/error-texts';
import { HistoryRecords } from '@tessera/history';
import { type PdCallOptions, type PdClient, PdError } from '@tessera/pd-client';
import { type ClientError, InvalidArgumentError } from './errors.ts';
import type { KeySpace } from './key-space.ts';
import { show } from './option-check.ts';

const STAMP = /(_db[0-9a-f]{8})(?:t([0-9a-f]{16}))?$/;

export class DatabaseStamp {
  readonly #suffix: string;
  readonly #pd: PdClient;
  readonly #keys: KeySpace;
  readonly #failure: (error: unknown) => ClientError;

  /** `failure` converts an error of PD. */
  constructor(pd: PdClient, keys: KeySpace, keyspaceId: number | undefined, failure: (error: unknown) => ClientError) {
    const checksum = crc32(utf8(`${pd.clusterId}/${keyspaceId ?? ''}`)) >>> 0;
    this.#suffix = `_db${checksum.toString(16).padStart(8, '0')}`;
    this.#pd = pd;
    this.#keys = keys;
    this.#failure = failure;
  }

  /** `readTs` is the timestamp of the page that a cursor continues. */
  add(position: string, readTs?: bigint): string {
    return position + this.#suffix + (readTs === undefined ? '' : `t${readTs.toString(16).padStart(16, '0')}`);
  }

  /**
   * Returns the position without its stamp. Positions from before `SINCE.stampedPositions` have none, and are accepted.
   */
  remove(what: 'cursor' | 'watch token', position: string): string {
    if (typeof position !== 'string')
      throw new InvalidArgumentError(`invalid ${what} ${show(position)}: it must be a string`);
    const stamp = STAMP.exec(position);
    if (stamp === null) return position;
    if (stamp[1] === this.#suffix) return position.slice(0, stamp.index);
    throw invalid(what, position, 'it belongs to another database or keyspace, for example to the source of a restore');
  }

  /** Rejects if a restore has written to the keyspace since the cursor was issued. Call it after taking the snapshot. */
  async checkNotRestored(cursor: string, options: PdCallOptions = {}): Promise<void> {
    const readTs = STAMP.exec(cursor)?.[2];
    if (readTs === undefined) return;
    const history = new HistoryRecords(this.#pd, options);
    const restores = await history.restoresSince(BigInt(`0x${readTs}`), false).catch((error: unknown) => {
      // A PD of an earlier version denies these records to users who are not administrators.
      if (error instanceof PdError && (error.kind === 'unimplemented' || PERMISSION_DENIED.isIn(error.message))) {
        return [];
      }
      throw this.#failure(error);
    });
    const { start, end } = this.#keys;
    if (restores.some(({ startKey, endKey }) => isBeforeEnd(startKey, end) && isBeforeEnd(start, endKey))) {
      throw invalid('cursor', cursor, 'a backup was restored into the database after it was issued');
    }
  }
}

function invalid(what: string, position: string, reason: string): InvalidArgumentError {
  return new InvalidArgumentError(
    `invalid ${what} "${position.slice(0, 80)}": ${reason}. Discard it and read the data again`,
  );
}
