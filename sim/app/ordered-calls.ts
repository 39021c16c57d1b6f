/** Each process makes overlapping calls on its own keys, which must take effect in the order of the calls. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Prng } from '@tessera/base';
import { coreOf, Latches } from '@tessera/client/testing/internals';
import type { Answer } from '../raw/kv.ts';
import type { AppProcess } from './app-process.ts';
import { KeyModel } from './key-model.ts';
import { expectEqual, type Part, type SplitKey } from './part.ts';

export type Values = readonly (string | undefined)[];
export type Pairs = readonly (readonly [key: number, value: string])[];

/** The keys from `from` to before `to`. */
export interface Span {
  readonly from: number;
  readonly to: number;
  readonly reverse: boolean;
  readonly limit: number;
}

/** One API's view of numbered keys. Each method draws one of the API's ways to do its job, and calls it immediately. */
export interface Keys {
  read(keys: readonly number[]): Promise<Values>;
  list(span: Span): Promise<Pairs>;
  /**
   * Undefined deletes. A write without an effect, such as the deletion of a missing row, returns false. If it `isLast`, it is
   * awaited before the next call, so it may be a transaction.
   */
  write(
    keys: readonly number[],
    value: string | undefined,
    ttlMs: number | undefined,
    isLast: boolean,
  ): Promise<unknown>;
  /** Deletes all keys, in batches. */
  clear?(): Promise<unknown>;
  /** A write of a range that is neither atomic nor ordered. After a failure, the keys are not used again. */
  replace?(keys: readonly number[], value: string | undefined): Promise<void>;
}

export interface Driver {
  readonly name: string;
  readonly keyCount: number;
  readonly writtenKeysMax: number;
  readonly deletedKeysMax?: number;
  /** Raw writes are not atomic, and may arrive late after a lost connection. Later calls do not wait for a transaction. */
  readonly kind: 'ordered' | 'raw' | 'transactions';
  hasTtl?(app: AppProcess): boolean;
  open(app: AppProcess, space: number, prng: Prng): Promise<Keys>;
  splitKey(space: number, key: number): SplitKey;
}

interface Space {
  readonly id: number;
  readonly model: KeyModel;
}

/** Updates or checks the model with the outcome of a call. */
type Step = (model: KeyModel) => void;

const VALUE_BYTES = [8, 8, 8, 100, 300, 300, 1000, 5000, 20_000];
const WRITE_BYTES_MAX = 24_000;

/** The drawn call that the running code belongs to. */
const calls = new AsyncLocalStorage<{ isBlocked: boolean }>();

/** Records which calls wait for a lock, another transaction or a retry, because only those are exempt from the order. */
export function observeBlocking(app: AppProcess): void {
  const { order } = coreOf(app.db.client);
  order.block = (latch) => {
    const call = calls.getStore();
    if (call !== undefined) call.isBlocked = true;
    Latches.prototype.block.call(order, latch);
  };
}

/** Starts a call at once, and reports whether it was blocked. It needs {@link observeBlocking}. */
export async function attemptInOrder<T>(
  app: AppProcess,
  start: () => Promise<T>,
): Promise<{ readonly answer: Answer<T>; readonly isBlocked: boolean }> {
  const call = { isBlocked: false };
  const answer = await app.attempt(() => calls.run(call, start));
  return { answer, isBlocked: call.isBlocked };
}

export function keysOf(from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, i) => from + i);
}

export class OrderedCalls implements Part {
  readonly #driver: Driver;
  readonly #spaces = new Map<number, Space>();
  #spaceCount = 0;
  #valueCount = 0;

  constructor(driver: Driver) {
    this.#driver = driver;
  }

  async act(app: AppProcess, prng: Prng): Promise<void> {
    const { name, kind } = this.#driver;
    const space = this.#spaces.get(app.id) ?? {
      model: new KeyModel(`${name} ${this.#spaceCount}`),
      id: this.#spaceCount++,
    };
    this.#spaces.set(app.id, space);
    const api = await this.#driver.open(app, space.id, prng);
    const { closedSockets } = app.process;
    const { replace } = api;
    if (replace !== undefined && space.model.isCertain && prng.chance(0.15)) {
      const { from, to } = this.#drawSpan(prng);
      const value = this.#drawValue(prng, to - from);
      this.#spaces.delete(app.id);
      await replace(keysOf(from, to), value);
      space.model.write(keysOf(from, to), { value }, true);
      if (app.process.closedSockets === closedSockets) this.#spaces.set(app.id, space);
      return;
    }
    const steps = await this.#burst(app, api, prng);
    const last = await this.#read(app, api, keysOf(0, this.#driver.keyCount));
    if (kind === 'raw' && (last === undefined || app.process.closedSockets !== closedSockets))
      this.#spaces.delete(app.id);
    else for (const step of [...steps, last]) step?.(space.model);
  }

  async #burst(app: AppProcess, api: Keys, prng: Prng): Promise<(Step | undefined)[]> {
    const { kind, keyCount, writtenKeysMax } = this.#driver;
    const steps: Promise<Step | undefined>[] = [];
    const hot = prng.int(0, keyCount);
    if (kind === 'ordered') observeBlocking(app);
    const drawKeys = (countMax: number): number[] => {
      const others = prng.chance(0.5) ? 0 : prng.int(0, countMax);
      return [...new Set([hot, ...Array.from({ length: others }, () => prng.int(0, keyCount))])];
    };
    // A transaction does not wait for earlier reads.
    let hasRead = false;
    for (let left = prng.int(1, 8); left > 0; left--) {
      const isAwaited = kind === 'transactions' || prng.chance(0.25);
      if (api.clear !== undefined && prng.chance(0.05)) steps.push(this.#clear(app, api.clear));
      else if (prng.chance(0.65))
        steps.push(this.#write(app, api, drawKeys(writtenKeysMax), isAwaited && !hasRead, prng));
      else {
        hasRead ||= !isAwaited;
        steps.push(this.#read(app, api, drawKeys(keyCount)));
      }
      if (isAwaited) await steps.at(-1);
    }
    steps.push(this.#list(app, api, this.#drawSpan(prng)));
    return await Promise.all(steps);
  }

  #drawSpan(prng: Prng): Span {
    const { keyCount } = this.#driver;
    const from = prng.pick([0, prng.int(0, keyCount)]);
    const to = prng.pick([keyCount, prng.int(from, keyCount) + 1]);
    return { from, to, reverse: prng.chance(0.4), limit: prng.pick([keyCount, prng.int(1, keyCount)]) };
  }

  #drawValue(prng: Prng, keys: number): string | undefined {
    if (prng.chance(0.3)) return undefined;
    return `v${this.#valueCount++}`.padEnd(prng.pick(VALUE_BYTES.filter((bytes) => bytes * keys <= WRITE_BYTES_MAX)));
  }

  async #clear(app: AppProcess, clear: () => Promise<unknown>): Promise<Step> {
    const { answer, isBlocked } = await attemptInOrder(app, clear);
    const { kind } = answer;
    app.run.trace.note(`application ${app.id}: clearing ${this.#driver.name} is ${kind}`);
    const write = { value: undefined, blockedUntilMs: isBlocked ? app.nowMs : undefined };
    // A call that has failed may have committed some of its batches.
    return (model) => model.write(keysOf(0, this.#driver.keyCount), write, kind === 'ok');
  }

  async #write(
    app: AppProcess,
    api: Keys,
    drawn: readonly number[],
    isLast: boolean,
    prng: Prng,
  ): Promise<Step | undefined> {
    const value = this.#drawValue(prng, drawn.length);
    const keys = value === undefined ? drawn.slice(0, this.#driver.deletedKeysMax) : drawn;
    const hasTtl = value !== undefined && this.#driver.hasTtl?.(app) === true && prng.chance(0.3);
    const ttlMs = hasTtl ? prng.pick([1000, 6000, 7_200_000]) : undefined;
    const fromMs = app.nowMs;
    const { answer, isBlocked } = await attemptInOrder(app, () => api.write(keys, value, ttlMs, isLast));
    app.run.trace.note(`application ${app.id}: ${this.#driver.name} ${keys} = ${value?.trimEnd()} is ${answer.kind}`);
    if (answer.kind === 'refused') return undefined;
    const toMs = app.nowMs;
    if (answer.kind === 'ok' && answer.value === false)
      return (model) => model.read(new Map(keys.map((key) => [key, undefined])), fromMs, toMs);
    const isRaw = this.#driver.kind === 'raw';
    // Raw values expire by the clocks of the stores.
    const slackMs = isRaw ? Infinity : app.slackMs(ttlMs ?? 0);
    const expiresMs = ttlMs === undefined ? undefined : ([fromMs + ttlMs - slackMs, toMs + ttlMs + slackMs] as const);
    const write = { value, expiresMs, isAtomic: !isRaw, blockedUntilMs: isBlocked ? toMs : undefined };
    return (model) => model.write(keys, write, answer.kind === 'ok');
  }

  #read(app: AppProcess, api: Keys, keys: readonly number[]): Promise<Step | undefined> {
    return observe(app, async () => {
      const values = await api.read(keys);
      return new Map(keys.map((key, i) => [key, values[i]]));
    });
  }

  #list(app: AppProcess, api: Keys, span: Span): Promise<Step | undefined> {
    return observe(app, async () => {
      const pairs = await api.list(span);
      const found = new Map(pairs);
      const keys = span.reverse ? keysOf(span.from, span.to).reverse() : keysOf(span.from, span.to);
      const listed = keys.filter((key) => found.has(key)).slice(0, span.limit);
      expectEqual(
        pairs.map(([key]) => key),
        listed,
        `the keys of a listing of ${this.#driver.name}`,
      );
      const covered = pairs.length < span.limit ? keys : keys.slice(0, keys.indexOf(listed.at(-1) ?? 0) + 1);
      return new Map(covered.map((key) => [key, found.get(key)]));
    });
  }

  async finish(app: AppProcess, prng: Prng): Promise<boolean> {
    const { keyCount } = this.#driver;
    for (const { id, model } of this.#spaces.values()) {
      const api = await this.#driver.open(app, id, prng);
      const step = await this.#list(app, api, { from: 0, to: keyCount, reverse: false, limit: keyCount });
      if (step === undefined) return false;
      step(model);
    }
    return true;
  }

  splitKey(prng: Prng): SplitKey {
    return this.#driver.splitKey(
      prng.pick([0, ...Array.from(this.#spaces.values(), ({ id }) => id)]),
      prng.int(0, this.#driver.keyCount),
    );
  }
}

async function observe(
  app: AppProcess,
  read: () => Promise<Map<number, string | undefined>>,
): Promise<Step | undefined> {
  const fromMs = app.nowMs;
  const { answer, isBlocked } = await attemptInOrder(app, read);
  const toMs = app.nowMs;
  // Later writes do not wait for a query that is blocked while it finds its rows.
  return answer.kind === 'ok' && !isBlocked ? (model) => model.read(answer.value, fromMs, toMs) : undefined;
}
