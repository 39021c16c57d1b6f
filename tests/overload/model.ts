/**
 * What the clients have written. Each key has one writer, and its value is a function of its number and version. A read
 * must return a version between the last one that was acknowledged before it and the last one that was attempted.
 */
import assert from 'node:assert/strict';
import { Prng } from '@tessera/base';
import { type Load, logUniform, MIB } from './load.ts';

/** Returns the bytes of which every value is a part. */
export function drawBytes(load: Load, random: Prng): Uint8Array {
  const bytes = new Uint8Array(load.valueBytesMax + MIB);
  if (!load.isCompressible) random.fill(bytes);
  else for (let at = 0; at < bytes.length; at += 4096) random.fill(bytes.subarray(at, at + 8));
  return bytes;
}

export class Keys {
  readonly count: number;
  readonly prefix: string;
  readonly #load: Load;
  readonly #bytes: Uint8Array;
  readonly #acknowledged: Uint32Array;
  readonly #attempted: Uint32Array;

  constructor(prefix: string, load: Load, bytes: Uint8Array) {
    this.prefix = prefix;
    this.#load = load;
    this.count = load.clients * load.keysPerClient;
    this.#acknowledged = new Uint32Array(this.count);
    this.#attempted = new Uint32Array(this.count);
    this.#bytes = bytes;
  }

  name(key: number): string {
    return `${this.prefix}${String(key).padStart(7, '0')}`;
  }

  /** Returns undefined for version 0, which is the absence of the key. */
  value(key: number, version: number): Uint8Array | undefined {
    if (version === 0) return undefined;
    const random = new Prng(key * 65_521 + version + (this.prefix.charCodeAt(0) << 8));
    const start = random.int(0, MIB);
    return this.#bytes.subarray(start, start + logUniform(random, this.#load.valueBytesMin, this.#load.valueBytesMax));
  }

  /** Passes the next version of each key to `write`, and records the outcome. */
  async write(keys: readonly number[], write: (pairs: [string, Uint8Array][]) => Promise<unknown>): Promise<void> {
    const next = (key: number): Uint8Array => this.value(key, ++(this.#attempted[key] as number)) as Uint8Array;
    await write(keys.map((key) => [this.name(key), next(key)]));
    for (const key of keys) this.#acknowledged[key] = this.#attempted[key] as number;
  }

  /** Call it before a read of the keys `[from, to)`. The result checks what the read returns. */
  expect(from: number, to: number): (key: number, found: Uint8Array | undefined) => void {
    const oldest = this.#acknowledged.slice(from, to);
    return (key, found) => {
      for (let version = this.#attempted[key] as number; version >= (oldest[key - from] as number); version--) {
        const value = this.value(key, version);
        if (value === undefined || found === undefined ? value === found : Buffer.compare(value, found) === 0) return;
      }
      const versions = `${oldest[key - from]} to ${this.#attempted[key]}`;
      assert.fail(`${this.name(key)} has ${found?.length ?? 'no'} bytes, which is none of its versions ${versions}`);
    };
  }

  /** Checks that a scan of `[from, to)` returns every key that it must. */
  async checkScan(
    from: number,
    to: number,
    scan: () => AsyncIterable<{ readonly key: Uint8Array; readonly value: Uint8Array }>,
  ): Promise<void> {
    const check = this.expect(from, to);
    let next = from;
    for await (const pair of scan()) {
      const key = Number(Buffer.from(pair.key).toString().slice(this.prefix.length));
      assert.ok(key >= next && key < to, `a scan of ${from} to ${to} has returned ${key} after ${next - 1}`);
      while (next < key) check(next++, undefined);
      check(next++, pair.value);
    }
    while (next < to) check(next++, undefined);
  }
}
