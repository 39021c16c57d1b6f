/**
 * Clients that keep a cache of raw keys up to date with a watch, as the manual recommends. Each change is applied to
 * the cache. When the watch reports a gap, which API V1 cannot avoid, the client reads the range again. At the end
 * every cache must match the cluster, because an unreported gap would leave a stale value.
 */

import { fromUtf8, type Prng, utf8 } from '@tessera/base';
import { type Client, ClientError, type RawChange, UndeterminedError, type Watch } from '@tessera/client';
import { CheckFailure } from '../checks/check-failure.ts';
import type { FailureCauses } from '../checks/failure-causes.ts';
import type { Load } from '../runner/load.ts';
import { SPLIT_KEYS } from './workload.ts';

/** Keys on both sides of every region boundary. */
const KEYS = SPLIT_KEYS.flatMap((key) => [`${key}.`, `${key}~`]).sort();

/** The number of consecutive comparisons that must succeed at the end. */
const MATCHES_MIN = 10;
const isWithin = (key: string, start: string, end: string): boolean => key >= start && (end === '' || key < end);

class Copy {
  readonly #client: Client;
  readonly #watch: Watch<RawChange>;
  readonly pairs = new Map<string, string>();
  /** The number of changes applied. */
  changes = 0;
  gaps = 0;
  flaw: string | undefined;

  constructor(client: Client) {
    this.#client = client;
    this.#watch = client.raw.watch();
    this.#run().catch((error: unknown) => {
      if (!(error instanceof ClientError)) this.flaw ??= String(error);
      else if (error.code !== 'Client:Closed') this.flaw ??= `a watch ended: ${error.message}`;
    });
  }

  close(): Promise<void> {
    return this.#watch.close();
  }

  async #run(): Promise<void> {
    await this.#watch.startTs;
    await this.#read('', '');
    for await (const change of this.#watch) {
      this.changes++;
      if (change.kind === 'put') this.pairs.set(fromUtf8(change.key), textOf(change.value));
      else if (change.kind === 'delete') this.pairs.delete(fromUtf8(change.key));
      else {
        const [start, end] = [fromUtf8(change.start), fromUtf8(change.end)];
        if (change.kind === 'deleteRange') this.#forget(start, end);
        else {
          this.gaps++;
          await this.#read(start, end);
        }
      }
    }
  }

  #forget(start: string, end: string): void {
    for (const key of [...this.pairs.keys()]) if (isWithin(key, start, end)) this.pairs.delete(key);
  }

  async #read(start: string, end: string): Promise<void> {
    for (;;) {
      try {
        const found = await readAll(this.#client, start, end);
        this.#forget(start, end);
        for (const [key, value] of found) this.pairs.set(key, value);
        return;
      } catch (error) {
        if (!(error instanceof ClientError) || error.code === 'Client:Closed') throw error;
      }
    }
  }
}

async function readAll(client: Client, start: string, end: string): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>();
  for await (const { key, value } of client.raw.scan({ start, ...(end !== '' && { end: utf8(end) }) })) {
    found.set(fromUtf8(key), textOf(value));
  }
  return found;
}

const textOf = (value: Uint8Array): string => fromUtf8(value).trimEnd();

export class Caches implements Load {
  readonly #client: Client;
  readonly #causes: FailureCauses;
  readonly #copies: Copy[] = [];
  #values = 0;
  readonly counts = { calls: 0, ok: 0, refused: 0, unknown: 0, undecided: 0 };

  constructor(client: Client, causes: FailureCauses) {
    this.#causes = causes;
    this.#client = client;
    this.#copies.push(new Copy(client));
  }

  async close(): Promise<void> {
    for (const copy of this.#copies) await copy.close();
  }

  act(prng: Prng): void {
    const { raw } = this.#client;
    const key = prng.pick(KEYS);
    const value = `${++this.#values}`.padEnd(prng.int(4, 200));
    const kind = prng.int(0, 100);
    if (kind < 2 && this.#copies.length < 4) this.#copies.push(new Copy(this.#client));
    else if (kind < 4) void this.#call(raw.deleteRange(key, prng.pick(KEYS.filter((one) => one >= key))));
    else void this.#call(kind < 20 ? raw.delete(key) : raw.put(key, value));
  }

  async #call(call: Promise<unknown>): Promise<void> {
    this.counts.calls++;
    try {
      await call;
      this.counts.ok++;
    } catch (error) {
      this.#causes.check(error, ['timeout']);
      this.counts[error instanceof UndeterminedError ? 'unknown' : 'refused']++;
    }
  }

  /** After the last write, a cache that missed a change stays wrong. One that still replays changes may match by chance. */
  lastCalls(): (() => Promise<boolean>)[] {
    let matches = 0;
    const compare = async (): Promise<boolean> => {
      const { calls, ok, refused, unknown } = this.counts;
      const real =
        calls > ok + refused + unknown ? undefined : await readAll(this.#client, '', '').catch(() => undefined);
      const isEqual = real !== undefined && this.#copies.every(({ pairs }) => differenceOf(pairs, real) === undefined);
      matches = isEqual ? matches + 1 : 0;
      return matches === MATCHES_MIN;
    };
    return [compare];
  }

  checkHistory(): void {
    for (const { flaw, pairs, changes, gaps } of this.#copies) {
      if (flaw !== undefined) throw new CheckFailure('raw watch', flaw);
      const other = this.#copies.map((one) => differenceOf(pairs, one.pairs)).find((one) => one !== undefined);
      if (other !== undefined)
        throw new CheckFailure('raw watch', `after ${changes} changes and ${gaps} gaps ${other}`);
    }
  }
}

function differenceOf(copy: ReadonlyMap<string, string>, real: ReadonlyMap<string, string>): string | undefined {
  for (const key of KEYS) {
    const [a, b] = [copy.get(key), real.get(key)];
    if (a !== b) return `${key} is ${b ?? 'gone'}, and a copy has ${a ?? 'nothing'}`;
  }
  return undefined;
}
