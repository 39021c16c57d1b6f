/** Collations, which define the order and equality of strings. */

import { QueryError } from './eval-error.ts';
import type { FieldType } from './field-type.ts';
import { gb18030Code, placeOfFourBytes } from './gb18030.ts';
import { upperGb18030 } from './gb18030-case.ts';
import { checkLimit } from './limits.ts';
import { PINYIN_ORDER } from './pinyin-order.ts';
import { characterAt, characterStart, INVALID, widthOf } from './utf8.ts';
import { Weights } from './weights.ts';
import { GBK, GBK_CHINESE_CI, GENERAL_CI, UNICODE_4, UNICODE_9 } from './weights-data.ts';

export interface Collation {
  compare(a: Uint8Array, b: Uint8Array): number;
  /** Returns a key that is identical for strings that compare as equal. */
  sortKey(text: Uint8Array): Uint8Array;
  /** Returns bytes whose binary order is the order of {@link compare}. They are never stored or sent. */
  orderKey(text: Uint8Array): Uint8Array;

  /** Sets `key` to the order key of `text[start, end)` without allocating, or with `isStored` to its sort key. */
  buildKey(text: Uint8Array, start: number, end: number, key: CollationKey, isStored: boolean): void;
  /** Whether the collation is case-insensitive. This also applies to substring searches. */
  readonly ignoresCase: boolean;
  /** Whether LIKE matches single bytes or characters. */
  readonly like: 'bytes' | 'characters';
  /** Whether ORD treats each byte as a character. */
  readonly hasBytes?: boolean;
  /** Returns a non-negative integer that is equal for exactly the characters that LIKE treats as equal. */
  likeClass(character: number): number;
}

const itself = <T>(value: T): T => value;
const CODE_POINTS = 0x11_0000;

function endBeforeSpaces(text: Uint8Array, start: number, end: number): number {
  let at = end;
  while (at > start && text[at - 1] === 0x20) at--;
  return at;
}

function withoutEndingSpaces(text: Uint8Array): Uint8Array {
  const end = endBeforeSpaces(text, 0, text.length);
  return end === text.length ? text : text.subarray(0, end);
}

const binary: Collation = {
  compare: (a, b) => Buffer.compare(a, b),
  sortKey: itself,
  orderKey: itself,
  buildKey: (text, start, end, key) => key.view(text, start, end),
  ignoresCase: false,
  like: 'bytes',
  hasBytes: true,
  likeClass: itself,
};

const utf8Binary: Collation = { ...binary, like: 'characters', hasBytes: false };

/** The PAD SPACE binary collation, which ignores trailing spaces. */
const padded: Collation = {
  ...utf8Binary,
  compare: (a, b) => Buffer.compare(withoutEndingSpaces(a), withoutEndingSpaces(b)),
  sortKey: withoutEndingSpaces,
  orderKey: withoutEndingSpaces,
  buildKey: (text, start, end, key) => key.view(text, start, endBeforeSpaces(text, start, end)),
};

interface WeightOptions {
  readonly packed: string;
  readonly characters?: number;
  readonly isPadded?: boolean;
  readonly ignoresCase?: boolean;
  /** Whether a weight below 256 takes only one byte in the key. */
  readonly isNarrow?: boolean;
  /** Returns the weights of a character that is outside the table. */
  beyond(character: number): readonly number[];
  /** The character that replaces an invalid byte. If it is undefined, the string ends at that byte. */
  readonly invalid?: number;
  /** Returns true if LIKE matches a character with these weights only to itself. */
  isOpaqueToLike?(weights: ArrayLike<number>): boolean;
}

const BMP = 0x1_0000;

const KEPT_KEY_BYTES = 64 * 1024;

/** A reusable key in `bytes[start, end)`. It is a part of the string itself, or weights in a buffer of its own. */
// HOT
export class CollationKey {
  #buffer = new Uint8Array(64);
  bytes: Uint8Array = this.#buffer;
  start = 0;
  end = 0;

  view(text: Uint8Array, start: number, end: number): void {
    this.bytes = text;
    this.start = start;
    this.end = end;
  }

  begin(textBytes: number): void {
    if (textBytes > KEPT_KEY_BYTES) checkLimit('collatedBytes', textBytes);
    if (this.#buffer.length > KEPT_KEY_BYTES) this.#buffer = new Uint8Array(KEPT_KEY_BYTES);
    this.view(this.#buffer, 0, 0);
  }

  /** Appends the lowest `width` bytes of a weight in big-endian order. */
  push(weight: number, width: number): void {
    if (this.end + width > this.bytes.length) this.#grow(this.end + width);
    const { bytes, end } = this;
    this.end = end + width;
    bytes[end + width - 1] = weight;
    if (width === 2) bytes[end] = weight >>> 8;
    else for (let i = 1; i < width; i++) bytes[end + width - 1 - i] = weight >>> (8 * i);
  }

  #grow(needed: number): void {
    checkLimit('valueBytes', needed);
    this.#buffer = new Uint8Array(2 * this.bytes.length);
    this.#buffer.set(this.bytes);
    this.bytes = this.#buffer;
  }
}

/** A key is built without yielding, so all callers share this one. */
const sharedKey = new CollationKey();

/** A collation whose keys consist of weights. */
abstract class KeyedCollation {
  abstract buildKey(text: Uint8Array, start: number, end: number, key: CollationKey, isStored: boolean): void;

  #keyOf(text: Uint8Array, isStored: boolean): Uint8Array {
    this.buildKey(text, 0, text.length, sharedKey, isStored);
    const key = sharedKey.bytes.slice(0, sharedKey.end);
    sharedKey.begin(0);
    return key;
  }

  sortKey(text: Uint8Array): Uint8Array {
    return this.#keyOf(text, true);
  }

  readonly orderKey = (text: Uint8Array): Uint8Array => this.#keyOf(text, false);

  readonly compare = (a: Uint8Array, b: Uint8Array): number => compareByKeys(a, b, this.orderKey);
}

const FIRST_PREFIX_BYTES = 64;

/** Compares by the keys of growing prefixes, so that the cost depends on where the strings differ. */
function compareByKeys(a: Uint8Array, b: Uint8Array, keyOf: (text: Uint8Array) => Uint8Array): number {
  if (Buffer.compare(a, b) === 0) return 0;
  for (let bytes = FIRST_PREFIX_BYTES; 8 * bytes < Math.max(a.length, b.length); bytes *= 8) {
    const first = keyOf(a.subarray(0, characterStart(a, bytes)));
    const second = keyOf(b.subarray(0, characterStart(b, bytes)));
    const common = Math.min(first.length, second.length);
    const order = Buffer.compare(first.subarray(0, common), second.subarray(0, common));
    if (order !== 0) return order;
  }
  return Buffer.compare(keyOf(a), keyOf(b));
}

/** Caches a function of a character. The function's results must be below 2^32 - 1. */
function cached(compute: (character: number) => number): (character: number) => number {
  let results: Uint32Array | undefined;
  return (character) => {
    results ??= new Uint32Array(CODE_POINTS);
    return (results[character] ||= compute(character) + 1) - 1;
  };
}

/** A collation that is defined by a table of weights. */
class WeightCollation extends KeyedCollation implements Collation {
  readonly ignoresCase: boolean;
  readonly like = 'characters';
  readonly #options: WeightOptions;
  #table: Weights | undefined;
  /** Maps a sequence of weights to the first character seen that has it. */
  readonly #classes = new Map<string, number>();

  constructor(options: WeightOptions) {
    super();
    this.#options = options;
    this.ignoresCase = options.ignoresCase ?? true;
  }

  get #weights(): Weights {
    return (this.#table ??= new Weights(this.#options.packed, this.#options.characters ?? BMP));
  }

  buildKey(text: Uint8Array, start: number, end: number, key: CollationKey): void {
    const { isPadded = true, isNarrow = false, invalid, beyond } = this.#options;
    const { all, starts, characters } = this.#weights;
    const last = isPadded ? endBeforeSpaces(text, start, end) : end;
    const narrowMax = isNarrow ? 0xff : -1;
    key.begin(last - start);
    for (let at = start; at < last; ) {
      const character = characterAt(text, at, last);
      at += widthOf(character);
      const taken = character === INVALID ? invalid : character;
      if (taken === undefined) break;
      if (taken >= characters) {
        for (const weight of beyond(taken)) key.push(weight, weight > narrowMax ? 2 : 1);
        continue;
      }
      for (let i = starts[taken] as number; i < (starts[taken + 1] as number); i++) {
        const weight = all[i] as number;
        key.push(weight, weight > narrowMax ? 2 : 1);
      }
    }
  }

  readonly likeClass = cached((character) => {
    const { beyond, isOpaqueToLike } = this.#options;
    if (!this.ignoresCase) return character;
    const isInTable = character < this.#weights.characters;
    const weights = isInTable ? this.#weights.of(character) : beyond(character);
    // Several weights for a character outside the table are derived from its code point, so they are unique.
    if ((!isInTable && weights.length > 1) || isOpaqueToLike?.(weights) === true) return character;
    const key = weights.join();
    if (!this.#classes.has(key)) this.#classes.set(key, character);
    return this.#classes.get(key) as number;
  });
}

/** The weight of characters that are outside a table. */
const UNKNOWN = 0xfffd;

const generalCi = new WeightCollation({ packed: GENERAL_CI, beyond: () => [UNKNOWN] });
const unicodeCi = new WeightCollation({
  packed: UNICODE_4,
  beyond: () => [UNKNOWN],
  isOpaqueToLike: (weights) => weights.length > 4 || (weights.length === 1 && weights[0] === UNKNOWN),
});
const unicode9 = new WeightCollation({
  packed: UNICODE_9,
  characters: 0x2_cea1,
  isPadded: false,
  beyond: (character) => [(character >>> 15) + 0xfbc0, (character & 0x7fff) | 0x8000],
});
const QUESTION_MARK = 0x3f;
const gbk = { isNarrow: true, beyond: () => [QUESTION_MARK] };
const gbkBinary = new WeightCollation({ ...gbk, packed: GBK, ignoresCase: false, invalid: QUESTION_MARK });
const gbkChineseCi = new WeightCollation({ ...gbk, packed: GBK_CHINESE_CI });

/** Orders characters by their numeric GB18030 codes. Four-byte codes sort last, regardless of their first byte. */
class Gb18030Binary extends KeyedCollation implements Collation {
  readonly ignoresCase = false;
  readonly like = 'bytes';

  readonly likeClass = itself;

  buildKey(text: Uint8Array, start: number, end: number, key: CollationKey, isStored: boolean): void {
    pushWeights(text, start, end, key, codeOf, !isStored);
  }
}

const bytesOfWeight = (weight: number): number => (weight > 0xffff ? 4 : weight > 0xff ? 2 : 1);

/** Builds a key from one weight for each character. The string ends at a character that has no weight. */
function pushWeights(
  text: Uint8Array,
  start: number,
  end: number,
  key: CollationKey,
  weightOf: (character: number) => number | undefined,
  isFixedWidth: boolean,
): void {
  const last = endBeforeSpaces(text, start, end);
  key.begin(last - start);
  for (let at = start; at < last; ) {
    const character = characterAt(text, at, last);
    at += widthOf(character);
    const weight = weightOf(character);
    if (weight === undefined) break;
    key.push(weight, isFixedWidth ? 4 : bytesOfWeight(weight));
  }
}

/**
 * Orders Chinese characters by pinyin, after all other characters. The others are ordered by the code of their
 * uppercase form, with four-byte codes last. Each weight uses only the bytes it needs, and keys sort bytewise.
 */
class Gb18030Chinese extends KeyedCollation implements Collation {
  readonly ignoresCase = true;
  readonly like = 'characters';
  #places: ReadonlyMap<number, number> | undefined;

  readonly #weight = cached((character) => {
    this.#places ??= new Map(Array.from(PINYIN_ORDER, (one, i) => [one.codePointAt(0) as number, i + 1]));
    const place = this.#places.get(character);
    if (place !== undefined) return PINYIN_WEIGHTS + place;
    const code = gb18030Code(upperGb18030(character));
    return code <= 0xffff ? code : LONG_WEIGHTS + placeOfFourBytes(code);
  });

  readonly #weightOrEnd = (character: number): number | undefined =>
    character === INVALID ? undefined : this.#weight(character);

  buildKey(text: Uint8Array, start: number, end: number, key: CollationKey): void {
    pushWeights(text, start, end, key, this.#weightOrEnd, false);
  }

  /** All weights of four bytes begin with 0xff, so they stay distinct without their highest bit. */
  likeClass(character: number): number {
    return this.#weight(character) & 0x7fff_ffff;
  }
}

const PINYIN_WEIGHTS = 0xffa0_0000;
const LONG_WEIGHTS = 0xff00_0000;

const codeOf = (character: number): number => gb18030Code(character === INVALID ? QUESTION_MARK : character);

/**
 * The collations by MySQL ID. A cluster that uses TiDB's new collation framework sends negative IDs, and only those
 * take letter case and trailing spaces into account.
 */
const COLLATIONS: ReadonlyMap<number, Collation> = new Map<number, Collation>([
  ...[-63, 63, 47].map((id) => [id, binary] as const),
  ...[-46, -83, -65].map((id) => [id, padded] as const),
  [-47, { ...padded, hasBytes: true }],
  ...[-33, -45].map((id) => [id, generalCi] as const),
  ...[-224, -192].map((id) => [id, unicodeCi] as const),
  [-255, unicode9],
  [-309, utf8Binary],
  [-87, gbkBinary],
  [-28, gbkChineseCi],
  [-249, new Gb18030Binary()],
  [-248, new Gb18030Chinese()],
]);

/** Throws {@link QueryError} if the collation is unknown. */
export function collationOf({ collate }: FieldType): Collation {
  const found = COLLATIONS.get(collate) ?? (collate >= 0 ? utf8Binary : undefined);
  if (found === undefined) throw new QueryError(`invalid schema: UnsupportedCollation { code: ${collate} }`);
  return found;
}
