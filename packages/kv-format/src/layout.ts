/**
 * The stored keys of one namespace (docs/internals/formats/kv.md):
 *
 *   0xf5 'k' 'v' | namespace, as a tuple part | section: 1 byte | tuple
 *
 * 0xf5 occurs in no UTF-8 text, and tables and TiDB use keys that start with 't' and 'm'.
 */

import { concatBytes, equalBytes, type KeySpan, successor } from '@tessera/base';
import type { Snapshot } from '@tessera/client';
import { KV_PREFIX } from '@tessera/codec';
import { decodeKey, encodeKey, type KeyPart, type KeyPartInput, partsOf } from './key-codec.ts';
import { UnreadableEntryError } from './unreadable-entry.ts';
import { withExpiry } from './value-codec.ts';

const NO_VALUE = Uint8Array.of(0);
/** One scan finds several names that have few keys, and wastes little on a name that has many. */
const NAME_PAGE_KEYS = 32; // DRAWN: 2

/** Returns the prefix of all stored keys of a namespace. */
export function namespacePrefix(namespace: string): Uint8Array {
  return encodeKey(KV_PREFIX, [namespace]);
}

/** The inverse of {@link namespacePrefix}. Returns undefined for any other key. */
export function namespaceOfPrefix(prefix: Uint8Array): string | undefined {
  const [name] = decodeKey(prefix, KV_PREFIX.length, 1) ?? [];
  return typeof name === 'string' && equalBytes(namespacePrefix(name), prefix) ? name : undefined;
}

/** Yields the namespaces that have data. */
export function namespaces(source: Pick<Snapshot, 'scan'>): AsyncGenerator<string, void> {
  return namesAfter(source, KV_PREFIX);
}

/** Yields the distinct string parts that follow `prefix`, with one seek for each. */
async function* namesAfter(source: Pick<Snapshot, 'scan'>, prefix: Uint8Array): AsyncGenerator<string, void> {
  const end = concatBytes(prefix, Uint8Array.of(0xff));
  for (let start = prefix; ;) {
    let last: string | undefined;
    let scanned = 0;
    for await (const { key } of source.scan({ start, end, limit: NAME_PAGE_KEYS, keyOnly: true })) {
      const name = decodeKey(key, prefix.length, 1)?.[0];
      if (typeof name !== 'string') throw new UnreadableEntryError(key);
      if (name !== last) yield name;
      last = name;
      scanned++;
    }
    if (last === undefined || scanned < NAME_PAGE_KEYS) return;
    start = concatBytes(encodeKey(prefix, [last]), Uint8Array.of(0xff));
  }
}

export class Section {
  readonly #prefix: Uint8Array;

  constructor(namespace: Uint8Array, letter: string) {
    this.#prefix = concatBytes(namespace, Uint8Array.of(letter.charCodeAt(0)));
  }

  key(parts: readonly KeyPartInput[]): Uint8Array {
    return encodeKey(this.#prefix, partsOf(parts));
  }

  /** The keys that have more parts after `prefix`. */
  range(prefix: readonly KeyPartInput[]): KeySpan {
    const key = this.key(prefix);
    return { start: successor(key), end: concatBytes(key, Uint8Array.of(0xff)) };
  }

  /** Yields the distinct strings with which the keys of this section begin. */
  names(source: Pick<Snapshot, 'scan'>): AsyncGenerator<string, void> {
    return namesAfter(source, this.#prefix);
  }

  parts(storedKey: Uint8Array): KeyPart[] {
    const parts = decodeKey(storedKey, this.#prefix.length);
    if (parts === undefined) throw new UnreadableEntryError(storedKey);
    return parts;
  }
}

export class Layout {
  readonly name: string;
  readonly data: Section;
  readonly locks: Section;
  readonly fences: Section;
  readonly queues: Section;
  readonly waiters: Section;
  /** The expiry index. Its keys are an expiry time followed by an expiring key without the namespace. */
  readonly #expiry: Section;
  readonly #namespace: Uint8Array;
  readonly #expiryHeadBytes: number;

  constructor(namespace: string) {
    this.name = namespace;
    this.#namespace = namespacePrefix(namespace);
    this.data = new Section(this.#namespace, 'd');
    this.#expiry = new Section(this.#namespace, 'e');
    this.fences = new Section(this.#namespace, 'f');
    this.locks = new Section(this.#namespace, 'l');
    this.queues = new Section(this.#namespace, 'q');
    this.waiters = new Section(this.#namespace, 'w');
    this.#expiryHeadBytes = this.#expiry.key([0]).length;
  }

  /** All keys of the namespace. */
  get range(): KeySpan {
    return { start: this.#namespace, end: concatBytes(this.#namespace, Uint8Array.of(0xff)) };
  }

  expiryKey(expiresMs: number, storedKey: Uint8Array): Uint8Array {
    return concatBytes(this.#expiry.key([expiresMs]), storedKey.subarray(this.#namespace.length));
  }

  /** The writes that store a result of `encodeValue` with an expiry time: the record, and its key in the index. */
  expiringPairs(storedKey: Uint8Array, record: Uint8Array, expiresMs: number): [Uint8Array, Uint8Array][] {
    return [
      [storedKey, withExpiry(record, expiresMs)],
      [this.expiryKey(expiresMs, storedKey), NO_VALUE],
    ];
  }

  /** The time in a key of the expiry index. */
  expiryTime(expiryKey: Uint8Array): number {
    return this.#expiry.parts(expiryKey.subarray(0, this.#expiryHeadBytes))[0] as number;
  }

  /** The stored key that a key of the expiry index refers to. */
  expiringKey(expiryKey: Uint8Array): Uint8Array {
    return concatBytes(this.#namespace, expiryKey.subarray(this.#expiryHeadBytes));
  }

  /** The keys of the expiry index whose time is at most `nowMs`. */
  expiredRange(nowMs: number): KeySpan {
    return { start: this.#expiry.range([]).start, end: this.#expiry.range([nowMs]).end };
  }
}
