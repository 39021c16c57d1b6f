/**
 * A seeded history of client calls, which records every result and error. The two transports of an embedded database
 * must produce the same record. Timestamps differ between runs, so they are masked.
 */
import { crc32, Prng, toHex } from '@tessera/base';
import type { Client, Transaction } from '@tessera/client';

const KEYS = 300;
const OPEN_TRANSACTIONS = 3;
/** Lengths on both sides of the limits for short values, for the client's slabs and for one batch. */
const VALUE_LENGTHS = [0, 1, 8, 100, 255, 256, 5000, 20_000];

export async function recordHistory(db: Client, seed: number, steps: number): Promise<string[]> {
  const history = new History(db, new Prng(seed));
  const record: string[] = [];
  for (let i = 0; i < steps; i++) {
    const [name, call] = history.pick();
    const outcome = await call().then(describe, (error: Error) => `${error.name}: ${error.message}`);
    record.push(`${i} ${name} ${outcome.replace(/\d{15,}/g, 'TS')}`);
    // Locks that are released in the background would make later outcomes depend on timing.
    await db.drain();
  }
  return record;
}

export async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

function describe(result: unknown): string {
  const arrays: Uint8Array[] = [];
  const show = (part: unknown): string => {
    if (part instanceof Uint8Array) {
      arrays.push(part);
      return part.length <= 6 ? toHex(part) : `${part.length}#${crc32(part)}`;
    }
    if (typeof part !== 'object' || part === null) return String(part);
    return `{${Object.entries(part).map(([name, value]) => `${name}:${show(value)}`)}}`;
  };
  const text = show(result);
  // The application owns its results, so this must not affect any later one.
  for (const bytes of arrays) bytes.fill(0xee);
  return text;
}

type Step = readonly [name: string, call: () => Promise<unknown>];

class History {
  readonly #db: Client;
  readonly #prng: Prng;
  readonly #open: (Transaction | undefined)[] = [];

  constructor(db: Client, prng: Prng) {
    this.#db = db;
    this.#prng = prng;
  }

  pick(): Step {
    const prng = this.#prng;
    return prng.pick(prng.chance(0.3) ? this.#rawSteps() : prng.chance(0.4) ? this.#singleSteps() : this.#txnSteps());
  }

  #rawSteps(): Step[] {
    const { raw } = this.#db;
    const key = (): Uint8Array | string => this.#key('r');
    const previous = (): string | undefined => (this.#prng.chance(0.5) ? undefined : 'x');
    return [
      ['raw.get', () => raw.get(key())],
      ['raw.get of an unknown CF', () => raw.get(key(), { cf: 'nope' })],
      ['raw.put', () => raw.put(key(), this.#value(), { atomic: true })],
      ['raw.put with a TTL', () => raw.put(key(), 'x', { ttlSeconds: 1e6, atomic: true })],
      ['raw.delete', () => raw.delete(key(), { atomic: true })],
      ['raw.batchGet', () => raw.batchGet(this.#keys('r', 20))],
      ['raw.batchPut', () => raw.batchPut(this.#pairs('r', 20), { atomic: true })],
      ['raw.batchDelete', () => raw.batchDelete(this.#keys('r', 5), { atomic: true })],
      ['raw.compareAndSwap', () => raw.compareAndSwap(key(), previous(), 'x')],
      ['raw.atomic', () => raw.atomic().compare('r/{a}1', previous()).put('r/{a}1', 'x').delete('r/{a}2').commit()],
      ['raw.scan', () => collect(raw.scan(this.#range('r')))],
      ['raw.checksum', () => raw.checksum({ prefix: 'r/' })],
    ];
  }

  #singleSteps(): Step[] {
    const db = this.#db;
    // These keys are never locked by an open transaction, so no call waits.
    const pairs = (): [string, Uint8Array][] => this.#pairs('u', this.#prng.pick([2, 40, 700]));
    const options = { onePc: this.#prng.chance(0.7), asyncCommit: this.#prng.chance(0.5) };
    return [
      ['batchPut', () => db.transaction((txn) => txn.batchPut(pairs()), options)],
      ['insert', () => db.transaction((txn) => txn.insert(this.#key('u'), this.#value()), options)],
      ['delete', () => db.transaction((txn) => txn.delete(this.#key('u')), options)],
      ['get', async () => (await db.snapshot()).get(this.#key('u'))],
      ['batchGet', async () => (await db.snapshot()).batchGet(this.#keys('u', 50))],
      ['scan', async () => collect((await db.snapshot()).scan(this.#range('u')))],
      ['scan of t/', async () => collect((await db.snapshot()).scan(this.#range('t')))],
    ];
  }

  /** Calls of overlapping transactions on a few keys, so that they conflict. */
  #txnSteps(): Step[] {
    const prng = this.#prng;
    const slot = prng.int(0, OPEN_TRANSACTIONS - 1);
    const txn = this.#open[slot];
    if (txn?.state !== 'active') {
      const begin = async (): Promise<void> => {
        this.#open[slot] = await this.#db.begin({ pessimistic: slot === 0, lockWaitMs: 0 });
      };
      return [['begin', begin]];
    }
    // An optimistic commit would wait for the locks of the pessimistic transaction.
    const key = `t/${slot === 0 ? 'p' : 'o'}${prng.int(0, 3)}`;
    // A commit of several requests may report any of their conflicts, so these transactions stay small.
    const value = this.#value().subarray(0, 300);
    return [
      ['txn.get', () => txn.get(key)],
      ['txn.put', () => txn.put(key, value)],
      ['txn.insert', () => txn.insert(key, value)],
      ['txn.delete', () => txn.delete(key)],
      ['txn.getForUpdate', () => txn.getForUpdate(key)],
      ['txn.scan', () => collect(txn.scan({ prefix: 't/', reverse: prng.chance(0.5), pageSize: 2 }))],
      ['txn.commit', () => txn.commit()],
      ['txn.commit', () => txn.commit()],
      ['txn.rollback', () => txn.rollback()],
    ];
  }

  #name(prefix: string): string {
    return `${prefix}/${String(this.#prng.int(0, KEYS)).padStart(3, '0')}`;
  }

  /** Sometimes a key that exceeds `storage.max-key-size`. */
  #key(prefix: string): Uint8Array | string {
    const name = this.#name(prefix);
    if (this.#prng.chance(0.05)) return name.padEnd(9000, 'k');
    return this.#prng.pick([name, Buffer.from(name), new TextEncoder().encode(name)]);
  }

  #keys(prefix: string, count: number): string[] {
    return Array.from({ length: count }, () => this.#name(prefix));
  }

  #value(): Uint8Array {
    return new Uint8Array(this.#prng.pick(VALUE_LENGTHS)).fill(this.#prng.int(0, 255));
  }

  #pairs(prefix: string, count: number): [string, Uint8Array][] {
    const small = (): Uint8Array => this.#prng.fill(new Uint8Array(this.#prng.int(1, 200)));
    return this.#keys(prefix, count).map((key) => [key, this.#prng.chance(0.02) ? this.#value() : small()]);
  }

  #range(prefix: string) {
    const prng = this.#prng;
    return {
      prefix: `${prefix}/`,
      start: this.#name(prefix),
      limit: prng.pick([0, 1, 20, 1000]),
      pageSize: prng.pick([7, 256]),
      reverse: prng.chance(0.4),
      keyOnly: prng.chance(0.2),
    };
  }
}
