/**
 * Combines the lock checks of concurrent follower reads, because TiKV's ReadIndex context holds only one check.
 *
 * The combined check has the highest timestamp and all ranges. It raises the leader's maxTs at least as far as each of
 * its parts would, and a lock that blocks a part also blocks the whole. If it finds no lock, every read may therefore
 * proceed. A lock that it finds may concern none of them.
 */
import { EMPTY_BYTES, latin1, probe } from '@tessera/base';
import { TS_MAX } from '@tessera/codec';
import type { KeyRangeInit } from '@tessera/proto/kvrpcpb';
import type { ReadIndexRequestInit } from '@tessera/proto/raft_cmdpb';

/** A check takes no further read once it has this many ranges, which bounds the size of a raft message. */
const RANGES_MAX = 256; // DRAWN: 2

interface CheckedRead {
  readonly check: ReadIndexRequestInit | undefined;
}

export class SharedCheck<Read extends CheckedRead> {
  readonly reads: Read[] = [];
  startTs = 0n;
  readonly keyRanges: KeyRangeInit[] = [];
  /** The end of a range that has been added, by its start. The readers of a hot key need it only once. */
  readonly #ends = new Map<string, string>();

  add(read: Read): void {
    const { startTs = 0n, keyRanges = [] } = read.check ?? {};
    this.reads.push(read);
    probe('a shared ReadIndex combined two timestamps', this.reads.length > 1 && startTs !== this.startTs);
    if (startTs > this.startTs) this.startTs = startTs;
    for (const range of keyRanges) {
      const start = latin1(range.startKey ?? EMPTY_BYTES);
      const end = latin1(range.endKey ?? EMPTY_BYTES);
      if (this.#ends.get(start) === end) continue;
      this.#ends.set(start, end);
      this.keyRanges.push(range);
    }
  }
}

export function shareChecks<Read extends CheckedRead>(reads: readonly Read[]): SharedCheck<Read>[] {
  const checks: SharedCheck<Read>[] = [];
  // The leader does not raise maxTs for a read of the latest version, so that timestamp cannot represent others.
  for (const isLatest of [false, true]) {
    let open: SharedCheck<Read> | undefined;
    for (const read of reads) {
      if ((read.check?.startTs === TS_MAX) !== isLatest) continue;
      if (open === undefined || open.keyRanges.length >= RANGES_MAX) {
        open = new SharedCheck();
        checks.push(open);
      }
      open.add(read);
    }
  }
  return checks;
}
