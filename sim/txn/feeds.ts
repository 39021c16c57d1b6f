/**
 * Watches under load. Clients watch all keys, crash, and resume from the token of the last change that they processed.
 * At the end, each must have received every commit once, in order, with the previous value.
 */
import { fromUtf8, type Prng } from '@tessera/base';
import { type Change, ClientError, type GapChange, type WatchOptions } from '@tessera/client';
import { CheckFailure } from '../checks/check-failure.ts';
import { CLIENTS } from '../runner/planned-run.ts';
import { type MvccDump, versionsOf } from './mvcc-dump.ts';
import { TxnAborted } from './region-calls.ts';
import { drawStyle } from './styles.ts';
import { type LoadOptions, TxnLoad } from './txn-load.ts';

const KEYS = ['fa', 'fb', 'fc', 'fd', 'fe', 'ff', 'fg', 'fh'];
const VALUE_BYTES = [5, 300] as const;
/** This client only watches. */
const READER = CLIENTS - 1;
const VISIT_MS = [300, 4000] as const;
/** A session that ends after a number of changes often leaves a token inside a transaction. */
const VISIT_CHANGES = [1, 3, 10, Infinity];
/** A session that resumes with a large backlog needs time to make progress. */
const LAST_VISIT_MS = 5000;
const DEATH_EVENTS_MAX = 2000;

interface Seen {
  readonly key: string;
  readonly value: string | undefined;
  readonly previous: string | undefined;
  readonly commitTs: bigint;
}

interface Follower {
  readonly order: NonNullable<WatchOptions['order']>;
  /** The timestamp at which the watch started. */
  from: bigint;
  token: string | undefined;
  readonly seen: Seen[];
}

export class Feeds extends TxnLoad {
  override readonly keys = KEYS;
  readonly #followers: readonly Follower[] = (['commit', 'key'] as const).map((order) => ({
    order,
    from: 0n,
    token: undefined,
    seen: [],
  }));
  #values = 0;
  #visits = 0;

  constructor(options: LoadOptions) {
    super(options);
  }

  protected override async work(prng: Prng, client: number): Promise<void> {
    if (client === READER) {
      if (!this.calm && prng.chance(0.3)) this.fleet.dieAfter(client, prng.int(1, DEATH_EVENTS_MAX));
      await this.#follow(client, this.#next(), prng.int(...VISIT_MS), prng.pick(VISIT_CHANGES));
      return;
    }
    await this.transact(prng, client, drawStyle(prng, 0.3), async (txn) => {
      for (const key of KEYS.filter(() => prng.chance(0.3))) {
        const value = `${++this.#values}`.padEnd(prng.pick(VALUE_BYTES), '.');
        // In pessimistic modes, a blind write would cost the transaction its locks.
        await txn.getForUpdate(key);
        await txn.put(key, prng.chance(0.2) ? undefined : value);
      }
    });
  }

  #next(): Follower {
    return this.#followers[this.#visits++ % this.#followers.length] as Follower;
  }

  async #follow(client: number, follower: Follower, visitMs: number, changesMax = Infinity): Promise<void> {
    await this.fleet.as(client, async ({ client: own, protocol, env }) => {
      if (follower.from === 0n) follower.from = await protocol.timestamp();
      const { order, token, from } = follower;
      const watch = own.watch({ from: token ?? from, order, previous: true });
      const timer = env.clock.setTimer(visitMs, () => void watch.close());
      let changes = 0;
      try {
        for await (const change of watch) {
          if (change.kind === 'gap')
            throw new CheckFailure('change feed', 'it reports SST files that were never ingested');
          follower.seen.push(seenOf(change));
          follower.token = watch.token;
          if (++changes >= changesMax) break;
        }
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        throw new TxnAborted(error.message, { cause: error });
      } finally {
        timer.cancel();
      }
    });
  }

  override unsettled(dump: MvccDump): string | undefined {
    const left = super.unsettled(dump);
    if (left !== undefined) return left;
    for (const { order, from, seen } of this.#followers) {
      const commits = commitsOf(dump, from);
      // In commit order, the last commit arrives last. Otherwise any commit may.
      const due = order === 'commit' ? commits.slice(-1) : commits;
      const missing = due.find(
        ({ key, commitTs }) => !seen.some((one) => one.key === key && one.commitTs === commitTs),
      );
      if (missing !== undefined) return `the subscriber in ${order} order has not received ${text(missing)}`;
    }
    return undefined;
  }

  override meetLocks(prng: Prng, dump: MvccDump): void {
    super.meetLocks(prng, dump);
    if (super.unsettled(dump) !== undefined) return;
    void this.lastWork((client) => this.#follow(client, this.#next(), LAST_VISIT_MS))[READER]?.();
  }

  override inspect(dump: MvccDump): void {
    super.inspect(dump);
    for (const follower of this.#followers) {
      const flaw = flawOf(follower, commitsOf(dump, follower.from));
      if (flaw !== undefined) throw new CheckFailure('change feed', `by ${follower.order}: ${flaw}`);
    }
  }
}

function seenOf(change: Exclude<Change, GapChange>): Seen {
  const { key, previous, commitTs } = change;
  const value = change.kind === 'put' ? fromUtf8(change.value) : undefined;
  return { key: fromUtf8(key), value, previous: previous === undefined ? undefined : fromUtf8(previous), commitTs };
}

/** Returns the commits in timestamp order. */
function commitsOf(dump: MvccDump, after: bigint): Seen[] {
  const commits: Seen[] = [];
  for (const [key, versions] of versionsOf(dump)) {
    let previous: string | undefined;
    for (const { kind, value, commitTs } of versions) {
      if (kind === 'lock') continue;
      if (commitTs > after) commits.push({ key, value, previous, commitTs });
      previous = value;
    }
  }
  return commits.sort((a, b) =>
    a.commitTs === b.commitTs ? (a.key < b.key ? -1 : 1) : a.commitTs < b.commitTs ? -1 : 1,
  );
}

function flawOf({ order, seen }: Follower, commits: readonly Seen[]): string | undefined {
  if (order === 'commit') return difference(seen, commits);
  for (const key of KEYS) {
    // Changes after the resume token are delivered again.
    const first = new Map(seen.filter((one) => one.key === key).map((one) => [one.commitTs, one] as const));
    const flaw = difference(
      [...first.values()],
      commits.filter((one) => one.key === key),
    );
    if (flaw !== undefined) return flaw;
  }
  return undefined;
}

function difference(seen: readonly Seen[], commits: readonly Seen[]): string | undefined {
  for (let i = 0; i < Math.max(seen.length, commits.length); i++) {
    const [delivered, real] = [seen[i], commits[i]];
    if (delivered !== undefined && real !== undefined && text(delivered) === text(real)) continue;
    return `change ${i} was delivered as ${text(delivered)} but is ${text(real)}`;
  }
  return undefined;
}

function text(seen: Seen | undefined): string {
  if (seen === undefined) return 'nothing';
  const { key, value = '', previous = '', commitTs } = seen;
  return `${key}=${value.replace(/\.+$/, '.')}@${commitTs} over "${previous.replace(/\.+$/, '.')}"`;
}
