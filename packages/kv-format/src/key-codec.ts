// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
/**
 * Encodes tuple keys so that their bytes sort like the tuples, in the manner of FoundationDB's tuple layer. Each part
 * is a type tag and a self-delimiting body. No tag is 0x00 or 0xff, so the keys that extend a tuple `t` are exactly
 * those in `[t 0x00, t 0xff)`.
 */

import { types } from 'node:util';
import { dateOfInstant, fromHex, isInstant, type TemporalInstant, TOO_PRECISE, toHex, viewOf } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';

/** One part of a key. Parts of different types sort in this order: bytes, string, number, bigint, boolean, Date. */
export type KeyPart = Uint8Array | string | number | bigint | boolean | Date;
/** A part of a key that a call takes. A `Temporal.Instant` is the same part as the `Date` with its time. */
export type KeyPartInput = KeyPart | TemporalInstant;
/** A tuple of parts, such as `['users', 42]`. A single part stands for the tuple that contains only that part. */
export type Key = KeyPartInput | readonly KeyPartInput[];

const BYTES = 0x01;
const STRING = 0x02;
const NUMBER = 0x03;
const NEGATIVE_BIGINT = 0x04;
const BIGINT = 0x05;
const FALSE = 0x06;
const TRUE = 0x07;
const DATE = 0x08;
const BIGINT_BYTES_MAX = 255;
const BIGINT_END = 1n << BigInt(8 * BIGINT_BYTES_MAX);
/** A store allows keys of 8 KiB by default, which leaves space for the namespace and the expiry index. */
const KEY_BYTES_MAX = 4096;
const TOO_LONG = `makes the key too long: the limit is ${KEY_BYTES_MAX} bytes; use a hash of the long part`;
/** Up to this length, an ASCII string is decoded faster without a buffer. */
const SHORT_BYTES = 64;

const float = new Uint8Array(8);
const floatView = viewOf(float);

/** Returns the parts of a key, with Dates in place of instants. They are validated when they are encoded. */
export function partsOf(key: Key): readonly KeyPart[] {
  const parts: readonly KeyPartInput[] = Array.isArray(key) ? key : [key as KeyPartInput];
  if (parts.length > KEY_BYTES_MAX)
    throw new InvalidArgumentError(`invalid key of ${parts.length} parts: the limit is ${KEY_BYTES_MAX} bytes`);
  if (!parts.some(isInstant)) return parts as readonly KeyPart[];
  return parts.map((part) => ((isInstant(part) && dateOfInstant(part)) || part) as KeyPart);
}

/** Returns `prefix` followed by the encoded parts. A key that is too long is rejected before it is encoded. */
export function encodeKey(prefix: Uint8Array, parts: readonly KeyPart[]): Uint8Array {
  const out: number[] = [];
  for (const part of parts) {
    const problem = appendPart(out, part) ?? (out.length > KEY_BYTES_MAX ? TOO_LONG : undefined);
    if (problem === undefined) continue;
    // Printing the digits of a huge bigint takes seconds.
    const key = typeof part === 'bigint' && BigInt.asIntN(2 ** 16, part) !== part ? '' : ` ${show(parts)}`;
    throw new InvalidArgumentError(`invalid key${key}: ${show(part)} ${problem}`);
  }
  const key = new Uint8Array(prefix.length + out.length);
  key.set(prefix);
  key.set(out, prefix.length);
  return key;
}

/** Returns the reason if `part` cannot be encoded. */
function appendPart(out: number[], part: KeyPart): string | undefined {
  if (typeof part === 'string') {
    if (part.length > KEY_BYTES_MAX) return TOO_LONG;
    // UTF-8 would map different unpaired surrogates to the same bytes.
    if (!part.isWellFormed()) return 'contains an unpaired surrogate; use toWellFormed() or bytes';
    appendString(out, part);
  } else if (typeof part === 'number') {
    if (Number.isNaN(part)) return 'has no order; check the computation of this number';
    appendFloat(out, NUMBER, part);
  } else if (typeof part === 'bigint') {
    if (part >= BIGINT_END || part <= -BIGINT_END) return `is longer than ${BIGINT_BYTES_MAX} bytes`;
    const hex = (part < 0n ? -part : part).toString(16);
    const magnitude = fromHex(hex.length % 2 === 0 ? hex : `0${hex}`) as Uint8Array;
    const mask = part < 0n ? 0xff : 0;
    out.push(part < 0n ? NEGATIVE_BIGINT : BIGINT, magnitude.length ^ mask);
    for (const byte of magnitude) out.push(byte ^ mask);
  } else if (typeof part === 'boolean') {
    out.push(part ? TRUE : FALSE);
  } else if (types.isUint8Array(part)) {
    if (part.length > KEY_BYTES_MAX) return TOO_LONG;
    appendEscaped(out, BYTES, part);
  } else if (types.isDate(part) && !Number.isNaN(part.getTime())) {
    appendFloat(out, DATE, part.getTime());
  } else if (isInstant(part)) {
    return TOO_PRECISE;
  } else {
    return 'is not a string, number, bigint, boolean, valid Date, Temporal.Instant or Uint8Array';
  }
  return undefined;
}

/** HOT: ASCII without zeros is its own encoding, and needs no buffer. */
function appendString(out: number[], text: string): void {
  const start = out.push(STRING) - 1;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code === 0 || code > 0x7f) {
      out.length = start;
      appendEscaped(out, STRING, Buffer.from(text));
      return;
    }
    out.push(code);
  }
  out.push(0);
}

function appendEscaped(out: number[], tag: number, bytes: Uint8Array): void {
  out.push(tag);
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes[i] as number;
    out.push(byte);
    if (byte === 0) out.push(0xff);
  }
  out.push(0);
}

function appendFloat(out: number[], tag: number, value: number): void {
  // Adding zero turns -0 into 0, so that equal numbers are the same key.
  floatView.setFloat64(0, value + 0);
  out.push(tag);
  for (let i = 0; i < 8; i++) out.push((float[i] as number) ^ (value < 0 ? 0xff : i === 0 ? 0x80 : 0));
}

/** Decodes the parts that start at `offset`. Returns undefined if the bytes are not a tuple. */
export function decodeKey(key: Uint8Array, offset: number, partsMax = Infinity): KeyPart[] | undefined {
  const parts: KeyPart[] = [];
  let at = offset;
  while (at < key.length && parts.length < partsMax) {
    const tag = key[at++];
    if (tag === STRING || tag === BYTES) {
      const bytes: number[] = [];
      let bits = 0;
      for (; key[at] !== 0 || key[at + 1] === 0xff; at += key[at] === 0 ? 2 : 1) {
        if (at >= key.length) return undefined;
        bytes.push(key[at] as number);
        bits |= key[at] as number;
      }
      at++;
      if (tag === BYTES) parts.push(new Uint8Array(bytes));
      else
        parts.push(
          bits < 0x80 && bytes.length <= SHORT_BYTES ? String.fromCharCode(...bytes) : Buffer.from(bytes).toString(),
        );
    } else if (tag === NUMBER || tag === DATE) {
      if (at + 8 > key.length) return undefined;
      const isNegative = (key[at] as number) < 0x80;
      for (let i = 0; i < 8; i++) float[i] = (key[at++] as number) ^ (isNegative ? 0xff : i === 0 ? 0x80 : 0);
      parts.push(tag === DATE ? new Date(floatView.getFloat64(0)) : floatView.getFloat64(0));
    } else if (tag === BIGINT || tag === NEGATIVE_BIGINT) {
      const mask = tag === BIGINT ? 0 : 0xff;
      const length = (key[at++] ?? mask) ^ mask;
      if (length === 0 || at + length > key.length) return undefined;
      const magnitude = BigInt(`0x${toHex(Uint8Array.from(key.subarray(at, at + length), (byte) => byte ^ mask))}`);
      parts.push(tag === BIGINT ? magnitude : -magnitude);
      at += length;
    } else if (tag === TRUE || tag === FALSE) {
      parts.push(tag === TRUE);
    } else {
      return undefined;
    }
  }
  return parts;
}

export function cursorOf(parts: readonly KeyPart[]): string {
  return Buffer.from(encodeKey(new Uint8Array(), parts)).toString('base64url');
}

/** A cursor holds only the parts after the prefix, so a forged one cannot leave the listed range. */
export function parseCursor(cursor: string): KeyPart[] {
  const isShort = typeof cursor === 'string' && cursor.length <= 2 * KEY_BYTES_MAX;
  const bytes = Buffer.from(isShort ? cursor : '', 'base64url');
  const parts = bytes.toString('base64url') === cursor ? decodeKey(bytes, 0) : undefined;
  if (parts !== undefined) return parts;
  throw new InvalidArgumentError(`list: invalid cursor ${show(cursor)}; pass the cursor of the previous page`);
}
