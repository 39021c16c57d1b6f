/**
 * Memcomparable encoding, which preserves the order of its input even if a suffix is appended.
 *
 * The input is split into groups of 8 bytes. Each group is followed by a marker: 0xff minus the number of zero bytes
 * that pad the group. The marker 0xff means that more groups follow, so the last group is never full and may be empty:
 *
 *    "abc"      61 62 63 00 00 00 00 00 fa
 *    "12345678" 31 32 33 34 35 36 37 38 ff  00 00 00 00 00 00 00 00 f7
 */
import { EMPTY_BYTES } from '@tessera/base';
import { CodecError } from './codec-error.ts';

const GROUP = 8;

/** Bytes that `length` bytes take when encoded. */
export function encodedBytesLength(length: number): number {
  return (Math.floor(length / GROUP) + 1) * (GROUP + 1);
}

// HOT: every key of a transaction passes here.
/** Writes the encoding of `source` at `offset` and returns the offset after it. `target` must be large enough. */
export function writeEncodedBytes(target: Uint8Array, offset: number, source: Uint8Array): number {
  let to = offset;
  let from = 0;
  for (; from + GROUP <= source.length; from += GROUP) {
    for (let i = 0; i < GROUP; i++) target[to + i] = source[from + i] as number;
    target[to + GROUP] = 0xff;
    to += GROUP + 1;
  }
  const rest = source.length - from;
  for (let i = 0; i < GROUP; i++) target[to + i] = i < rest ? (source[from + i] as number) : 0;
  target[to + GROUP] = 0xff - (GROUP - rest);
  return to + GROUP + 1;
}

// HOT
/** Compares the encoding of `source` with `other` without materializing it. The first bytes usually decide. */
export function compareEncoded(source: Uint8Array, other: Uint8Array): number {
  let at = 0;
  for (let from = 0; from <= source.length; from += GROUP) {
    const rest = Math.min(GROUP, source.length - from);
    for (let i = 0; i <= GROUP; i++, at++) {
      if (at === other.length) return 1;
      const byte = i < rest ? (source[from + i] as number) : i < GROUP ? 0 : 0xff - (GROUP - rest);
      if (byte !== other[at]) return byte - (other[at] as number);
    }
  }
  return at - other.length;
}

/** The encoding of `source`, owned by the caller. */
export function encodeBytes(source: Uint8Array): Uint8Array {
  const out = new Uint8Array(encodedBytesLength(source.length));
  writeEncodedBytes(out, 0, source);
  return out;
}

/**
 * Offset after the encoding that starts at `offset`: where a trailing timestamp is. Throws {@link CodecError} when
 * there is no whole, well-formed encoding.
 */
export function encodedBytesEnd(bytes: Uint8Array, offset = 0): number {
  let at = offset;
  for (;;) {
    const marker = bytes[at + GROUP];
    if (marker === undefined) throw new CodecError('KeyLength', 'encoded bytes end before their last group');
    at += GROUP + 1;
    if (marker === 0xff) continue;
    const pad = 0xff - marker;
    if (pad > GROUP) throw new CodecError('BadPadding', `encoded bytes claim ${pad} bytes of padding`);
    for (let i = at - 1 - pad; i < at - 1; i++) {
      if (bytes[i] !== 0) throw new CodecError('BadPadding', 'padding of encoded bytes is not zero');
    }
    return at;
  }
}

/**
 * Returns where the encoding at `offset` ends, or -1 if there is none. Use it for keys that may be raw: an
 * exception for each of them would cost far more than the check.
 */
export function findEncodedEnd(bytes: Uint8Array, offset = 0): number {
  let end = offset + GROUP + 1;
  while (bytes[end - 1] === 0xff) end += GROUP + 1;
  if (end > bytes.length) return -1;
  const pad = 0xff - (bytes[end - 1] as number);
  if (pad > GROUP) return -1;
  for (let i = end - 1 - pad; i < end - 1; i++) if (bytes[i] !== 0) return -1;
  return end;
}

/**
 * The bytes whose encoding starts at `offset`, owned by the caller. What follows is ignored; throws {@link CodecError}.
 */
export function decodeBytes(bytes: Uint8Array, offset = 0): Uint8Array {
  const end = encodedBytesEnd(bytes, offset);
  const out = new Uint8Array(decodedBytesLength(bytes, offset, end));
  readEncodedBytes(bytes, offset, out, out.length);
  return out;
}

/** Decodes a bound of a range. As in TiKV, a bound that is not a valid encoded key is treated as unbounded. */
export function decodeBound(bound: Uint8Array): Uint8Array {
  try {
    return bound.length === 0 ? EMPTY_BYTES : decodeBytes(bound);
  } catch (error) {
    if (!(error instanceof CodecError)) throw error;
    return EMPTY_BYTES;
  }
}

/**
 * Returns the first key whose encoding is not less than the region boundary `border`. The caller owns the result. If
 * the boundary is an encoded key, the result is that key. Where raw API V1 data coexists with transactional data, a
 * boundary may be a raw key, which is not a valid encoding.
 */
export function keyAtBoundary(border: Uint8Array): Uint8Array {
  let at = 0;
  while (border[at + GROUP] === 0xff) at += GROUP + 1;
  const marker = border[at + GROUP];
  let length = Math.min(GROUP, border.length - at);
  while (length > 0 && border[at + length - 1] === 0) length--;
  if (marker !== undefined) {
    // If two keys differ only in trailing zeros, the longer one has the higher marker.
    const least = border.length > at + GROUP + 1 ? marker + 1 : marker;
    length = Math.max(length, Math.min(GROUP, least - 0xff + GROUP));
  }
  const out = new Uint8Array((at / (GROUP + 1)) * GROUP + length);
  readEncodedBytes(border, 0, out, out.length);
  return out;
}

/** Returns the decoded length of an encoding whose `end` comes from {@link encodedBytesEnd}. */
export function decodedBytesLength(bytes: Uint8Array, offset: number, end: number): number {
  return ((end - offset) / (GROUP + 1)) * GROUP - (0xff - (bytes[end - 1] as number));
}

// HOT: every key of a raw scan in API V2 passes here.
/** Writes the `length` bytes whose encoding starts at `offset` to the front of `target`. */
export function readEncodedBytes(bytes: Uint8Array, offset: number, target: Uint8Array, length: number): void {
  for (let i = 0, from = offset; i < length; from++) {
    for (let n = 0; n < GROUP && i < length; n++) target[i++] = bytes[from++] as number;
  }
}
