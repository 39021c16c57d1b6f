/** Collations, which define the order and equality of strings. */

import { compareSpans } from './byte-source.ts';
import { upperGb18030 } from './charset-case.ts';
import { QueryError } from './eval-error.ts';
import type { FieldType } from './field-type.ts';
import { gb18030Code, placeOfFourBytes } from './gb18030.ts';
import { checkLimit } from './limits.ts';
import { PINYIN_ORDER } from './pinyin-order.ts';
import { cachedByCharacter, characterAt, characterStart, INVALID, widthOf } from './utf8.ts';
import { Weights } from './weights.ts';
import { GBK, GBK_CHINESE_CI, GENERAL_CI, UNICODE_4, UNICODE_9 } from './weights-data.ts';

export interface Collation {
  /** Returns a negative number if `a[aStart, aEnd)` sorts before `b[bStart, bEnd)`. */
  compare(a: Uint8Array, aStart: number, aEnd: number, b: Uint8Array, bStart: number, bEnd: number): number;
  /** Returns a key that is identical for strings that compare as equal. */
  sortKey(text: Uint8Array): Uint8Array;
  /**
   * Sets `key` to bytes whose binary order is the order of {@link compare}, without allocating. With `isStored`, it is
   * the sort key instead.
   */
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
  compare: compareSpans,
  sortKey: itself,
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
  compare: (a, aStart, aEnd, b, bStart, bEnd) =>
    compareSpans(a, aStart, endBeforeSpaces(a, aStart, aEnd), b, bStart, endBeforeSpaces(b, bStart, bEnd)),
  sortKey: withoutEndingSpaces,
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

/** Keys are built without yielding, so all callers share these. */
const [FIRST, SECOND] = [new CollationKey(), new CollationKey()];
const FIRST_PREFIX_BYTES = 64;
const SIMPLE_PREFIX_BYTES = 1024;

/** A collation whose keys consist of weights. */
abstract class KeyedCollation {
  abstract buildKey(text: Uint8Array, start: number, end: number, key: CollationKey, isStored: boolean): void;

  sortKey(text: Uint8Array): Uint8Array {
    this.buildKey(text, 0, text.length, FIRST, true);
    const key = FIRST.bytes.slice(0, FIRST.end);
    FIRST.begin(0);
    return key;
  }

  /** Compares by the keys of growing prefixes, so that the cost depends on where the strings differ. */
  compare(a: Uint8Array, aStart: number, aEnd: number, b: Uint8Array, bStart: number, bEnd: number): number {
    if (aEnd - aStart === bEnd - bStart && compareSpans(a, aStart, aEnd, b, bStart, bEnd) === 0) return 0;
    for (let size = FIRST_PREFIX_BYTES; ; size *= 8) {
      const isWhole = 8 * size >= Math.max(aEnd - aStart, bEnd - bStart);
      const aStop = isWhole || aStart + size >= aEnd ? aEnd : characterStart(a, aStart + size);
      const bStop = isWhole || bStart + size >= bEnd ? bEnd : characterStart(b, bStart + size);
      this.buildKey(a, aStart, aStop, FIRST, false);
      this.buildKey(b, bStart, bStop, SECOND, false);
      const common = Math.min(FIRST.end, SECOND.end);
      const order =
        compareSpans(FIRST.bytes, 0, common, SECOND.bytes, 0, common) || (isWhole ? FIRST.end - SECOND.end : 0);
      FIRST.begin(0);
      SECOND.begin(0);
      if (order !== 0 || isWhole) return order;
    }
  }
}

/** A collation that is defined by a table of weights. */
class WeightCollation extends KeyedCollation implements Collation {
  readonly ignoresCase: boolean;
  readonly like = 'characters';
  readonly #options: WeightOptions;
  readonly #isPadded: boolean;
  #table: Weights | undefined;
  #simple: Uint16Array | undefined;
  /** Maps a sequence of weights to the first character seen that has it. */
  readonly #classes = new Map<string, number>();

  constructor(options: WeightOptions) {
    super();
    this.#options = options;
    this.#isPadded = options.isPadded ?? true;
    this.ignoresCase = options.ignoresCase ?? true;
  }

  get #weights(): Weights {
    return (this.#table ??= new Weights(this.#options.packed, this.#options.characters ?? BMP));
  }

  /**
   * The weight of each character of the basic plane that has exactly one, of two bytes in a key. It is 0 for any other
   * character, and until a key with the character has been built.
   */
  get #simpleWeights(): Uint16Array {
    return (this.#simple ??= new Uint16Array(BMP));
  }

  /** Most strings are identical, or differ in the weights of two characters after an equal prefix, which needs no keys. */
  override compare(a: Uint8Array, aStart: number, aEnd: number, b: Uint8Array, bStart: number, bEnd: number): number {
    const { all, starts, characters } = this.#weights;
    const aLast = this.#isPadded ? endBeforeSpaces(a, aStart, aEnd) : aEnd;
    const bLast = this.#isPadded ? endBeforeSpaces(b, bStart, bEnd) : bEnd;
    if (aLast - aStart === bLast - bStart && compareSpans(a, aStart, aLast, b, bStart, bLast) === 0) return 0;
    let i = aStart;
    let j = bStart;
    for (const stop = Math.min(aLast, aStart + SIMPLE_PREFIX_BYTES); i < stop && j < bLast;) {
      const x = (a[i] as number) < 0x80 ? (a[i] as number) : characterAt(a, i, aLast);
      const y = (b[j] as number) < 0x80 ? (b[j] as number) : characterAt(b, j, bLast);
      if (x === INVALID || y === INVALID) break;
      if (x !== y) {
        if (x >= characters || y >= characters || this.#options.isNarrow === true) break;
        const xAt = starts[x] as number;
        const yAt = starts[y] as number;
        const xCount = (starts[x + 1] as number) - xAt;
        const yCount = (starts[y + 1] as number) - yAt;
        for (let k = 0; k < xCount && k < yCount; k++)
          if (all[xAt + k] !== all[yAt + k]) return (all[xAt + k] as number) - (all[yAt + k] as number);
        if (xCount !== yCount) break;
      }
      i += widthOf(x);
      j += widthOf(y);
    }
    if (i === aLast && j === bLast) return 0;
    return super.compare(a, i, aLast, b, j, bLast);
  }

  // HOT
  buildKey(text: Uint8Array, start: number, end: number, key: CollationKey): void {
    const simple = this.#simpleWeights;
    const last = this.#isPadded ? endBeforeSpaces(text, start, end) : end;
    key.begin(last - start);
    for (let at = start; at < last;) {
      const { bytes } = key;
      let to = key.end;
      while (at < last && to + 2 <= bytes.length) {
        const first = text[at] as number;
        const character = first < 0x80 ? first : characterAt(text, at, last);
        const weight = character >>> 0 < BMP ? (simple[character] as number) : 0;
        if (weight === 0) break;
        bytes[to++] = weight >> 8;
        bytes[to++] = weight;
        at += first < 0x80 ? 1 : first < 0xe0 ? 2 : 3;
      }
      key.end = to;
      if (at < last) at = this.#pushCharacter(text, at, last, key);
    }
  }

  /** Appends the weights of one character, and returns the offset of the next one. */
  #pushCharacter(text: Uint8Array, at: number, last: number, key: CollationKey): number {
    const { isNarrow = false, invalid, beyond } = this.#options;
    const { all, starts, characters } = this.#weights;
    const narrowMax = isNarrow ? 0xff : -1;
    const character = characterAt(text, at, last);
    const taken = character === INVALID ? invalid : character;
    if (taken === undefined) return last;
    if (taken >= characters) for (const weight of beyond(taken)) key.push(weight, weight > narrowMax ? 2 : 1);
    else {
      const first = starts[taken] as number;
      const end = starts[taken + 1] as number;
      for (let i = first; i < end; i++) key.push(all[i] as number, (all[i] as number) > narrowMax ? 2 : 1);
      const isSimple = taken < BMP && end === first + 1 && (all[first] as number) > narrowMax;
      if (isSimple) this.#simpleWeights[taken] = all[first] as number;
    }
    return at + widthOf(character);
  }

  readonly likeClass = cachedByCharacter((character) => {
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
  for (let at = start; at < last;) {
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

  readonly #weight = cachedByCharacter((character) => {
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
