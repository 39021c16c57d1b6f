/**
 * Limits how much a schedule reads from its storage, because a cloud service charges for it. The comparison and the scrub
 * each have a balance of bytes, which grows with time in proportion to the size of the newest backup. Either begins its
 * work only with a positive balance, and may then overdraw it by a pass or by a file.
 *
 * At the rates below, any 24 hours have at most two passes, and a scrub of one backup's size: three times that size in all.
 * The check of the newest files only lists them, and has no balance. It rests after each listing, which keeps the average of all
 * three within that limit even if listings are counted.
 */
import type { Clock } from '@tessera/env';
import type { Survey } from './catalog.ts';
import type { MeteredStorage } from './metered-storage.ts';
import type { ScheduleReads } from './status.ts';

const [HOUR_MS, DAY_MS] = [3_600_000, 86_400_000];
const SIZES_PER_DAY = { comparison: 1.5, scrub: 0.5, check: 1 } as const;
/** A smaller backup gets the budget of this size, so that it is compared more often. That costs next to nothing. */
const SIZE_BYTES_MIN = 16 * 1024 * 1024;
/** What a balance can hold beyond the growth of two hours, which the scrub needs between its runs. */
const BURST_BYTES = 2 * 1024 * 1024;
/** The approximate size of the headers of a request, and of one entry of a listing. */
const [REQUEST_BYTES, LISTED_BYTES] = [512, 300];

type Account = keyof typeof SIZES_PER_DAY;

export class ReadBudget {
  readonly #clock: Clock;
  readonly #storage: MeteredStorage;
  readonly #account: Account;
  #reads: ScheduleReads;
  #spentBytes = 0;

  /** All reads of `storage` are charged to `account`. Setting the schedule again renews the balances. */
  constructor(
    clock: Clock,
    storage: MeteredStorage,
    account: Account,
    setMs: number,
    stored: ScheduleReads | undefined,
  ) {
    const fresh = { setMs, atMs: clock.wallMs(), comparison: BURST_BYTES, scrub: BURST_BYTES };
    this.#clock = clock;
    this.#storage = storage;
    this.#account = account;
    this.#reads = stored?.setMs === setMs ? stored : { backupBytes: 0, hours: [], ...stored, ...fresh };
  }

  /** The bytes that may be read now. It is negative after an overdraft. */
  get balanceBytes(): number {
    return this.#account === 'check' ? -this.#spentBytes : this.settle()[this.#account];
  }

  /** Returns the time until the balance is positive, or until it lacks at most `sizes` times the size of the backup. */
  waitMs(sizes = 0): number {
    return Math.max(0, -(this.balanceBytes + sizes * this.#sizeBytes) / this.#bytesPerMs(this.#account));
  }

  /** Takes the size from the newest full backup and the log after it. */
  measure({ fulls, logs }: Survey): void {
    const { sstFiles = [], endVersion = 0n } = fulls.at(-1) ?? {};
    const { flushes = [], unread = [] } = logs.at(-1)?.manifest ?? {};
    const sizes = [
      ...sstFiles.map(({ size }) => size),
      ...flushes.flatMap(({ flushTs, files }) => (flushTs > endVersion ? files.map(({ length }) => length) : [])),
      ...unread.flatMap(({ flushTs, dataFile }) => (flushTs > endVersion ? (dataFile?.sizeBytes ?? 0) : [])),
    ];
    this.#reads = { ...this.settle(), backupBytes: sizes.reduce((sum, size) => sum + size, 0) };
  }

  /** Charges the reads since the last call, and returns the record for the schedule's progress. */
  settle(): ScheduleReads {
    const { bytes, requests, listed } = this.#storage.takeUsage();
    const [before, atMs] = [this.#reads, this.#clock.wallMs()];
    // Every run must list the files, so that cannot count against the scrub.
    const cost = bytes + REQUEST_BYTES * requests + (this.#account === 'scrub' ? 0 : LISTED_BYTES * listed);
    this.#spentBytes += cost;
    const balanceOf = (account: 'comparison' | 'scrub'): number => {
      const rate = this.#bytesPerMs(account);
      const limit = BURST_BYTES + (account === 'scrub' ? 2 * HOUR_MS * rate : 0);
      const grown = Math.min(limit, before[account] + rate * Math.max(0, atMs - before.atMs));
      return grown - (account === this.#account ? cost : 0);
    };
    const startMs = atMs - (atMs % HOUR_MS);
    const hour = before.hours.find((one) => one.startMs === startMs) ?? { bytes: 0, requests: 0 };
    const hours = [
      ...before.hours.filter((one) => one.startMs < startMs && one.startMs > atMs - DAY_MS),
      { startMs, bytes: hour.bytes + bytes, requests: hour.requests + requests },
    ];
    this.#reads = { ...before, atMs, comparison: balanceOf('comparison'), scrub: balanceOf('scrub'), hours };
    return this.#reads;
  }

  get #sizeBytes(): number {
    return Math.max(SIZE_BYTES_MIN, this.#reads.backupBytes);
  }

  #bytesPerMs(account: Account): number {
    return (SIZES_PER_DAY[account] * this.#sizeBytes) / DAY_MS;
  }
}
