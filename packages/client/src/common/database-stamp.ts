/**
 * Ties watch tokens and cursors to the database that issued them. In another database, the same position would silently
 * skip the changes or rows before it. The stamp is `_db` and eight hex digits, so a cursor stays safe in a URL.
 */
import { crc32, utf8 } from '@tessera/base';
import { InvalidArgumentError } from './errors.ts';

const STAMP = /_db[0-9a-f]{8}$/;

export class DatabaseStamp {
  readonly #suffix: string;

  constructor(clusterId: bigint, keyspaceId: number | undefined) {
    const checksum = crc32(utf8(`${clusterId}/${keyspaceId ?? ''}`)) >>> 0;
    this.#suffix = `_db${checksum.toString(16).padStart(8, '0')}`;
  }

  add(position: string): string {
    return position + this.#suffix;
  }

  /** Returns the position without its stamp. Positions from before 0.4.0 have none, and are accepted. */
  remove(what: 'cursor' | 'watch token', position: string): string {
    if (typeof position !== 'string' || !STAMP.test(position)) return position;
    if (position.endsWith(this.#suffix)) return position.slice(0, -this.#suffix.length);
    throw new InvalidArgumentError(
      `invalid ${what} "${position.slice(0, 80)}": it belongs to another database or keyspace, for example to the source of a restore. Discard it and read the data again`,
    );
  }
}
