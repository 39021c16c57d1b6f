/** Substring search in linear time. `Buffer.indexOf` alone is quadratic for a long, repetitive needle. */
import type { Span } from '@tessera/datum/span';
import { HIGH_BITS } from '@tessera/datum/utf8';
import { wordViewOf } from '@tessera/datum/word-view';

/** A longer needle uses the Knuth-Morris-Pratt algorithm. A shorter one is tried at every position. */
const SHORT_NEEDLE = 16;
/** The native search is faster, but a call costs as much as trying this many positions. */
const NATIVE_DISTANCE = 256;

const EACH_BYTE = 0x0101_0101;

type Units = Uint8Array | Int32Array;

/** Returns the offset of the first occurrence of `needle[start, end)` in `text[from, to)`, or -1. */
// HOT
export function indexOfUnits(text: Units, from: number, to: number, needle: Units, start: number, end: number): number {
  const length = end - start;
  if (length > to - from) return -1;
  if (length > SHORT_NEEDLE) return searchLong(text, from, to - from, needle, start, length, 1);
  if (length === 0) return from;
  const first = needle[start] as number;
  const isBytes = text instanceof Uint8Array;
  const last = isBytes && to - length - from > NATIVE_DISTANCE ? from + NATIVE_DISTANCE : to - length;
  const view = isBytes ? wordViewOf(text) : undefined;
  for (let at = from; at <= last; at++) {
    if (view !== undefined) at = skipOthers(view, at, last, first);
    if (text[at] === first && matchesAt(text, at, needle, start, end)) return at;
  }
  return last === to - length ? -1 : searchNatively(text.subarray(last, to), needle.subarray(start, end), last);
}

/** Returns an offset up to `last` before which there is no such byte. */
function skipOthers(view: DataView, from: number, last: number, byte: number): number {
  const pattern = Math.imul(byte, EACH_BYTE);
  let at = from;
  for (; at + 4 <= last; at += 4) {
    // The subtraction borrows first at the first byte that is zero.
    const word = view.getInt32(at, true) ^ pattern;
    const zeros = (word - EACH_BYTE) & ~word & HIGH_BITS;
    if (zeros !== 0) return at + ((31 - Math.clz32(zeros & -zeros)) >> 3);
  }
  return at;
}

function searchNatively(text: Units, needle: Units, offset: number): number {
  const found = Buffer.prototype.indexOf.call(text, new Uint8Array(needle));
  return found < 0 ? -1 : offset + found;
}

export function matchesAt(text: Units, at: number, needle: Units, start: number, end: number): boolean {
  for (let i = start; i < end; i++) if (text[at + i - start] !== needle[i]) return false;
  return true;
}

/** Returns the offset in `text.bytes` of the first occurrence at or after the offset `from`, or -1. */
export const indexOf = (text: Span, needle: Span, from: number): number =>
  indexOfUnits(text.bytes, from, text.end, needle.bytes, needle.start, needle.end);

/** Returns the offset in `text.bytes` of the last occurrence that ends at or before the offset `to`, or -1. */
export function lastIndexOf(text: Span, { bytes, start, end, length }: Span, to: number): number {
  if (length > to - text.start) return -1;
  if (length > SHORT_NEEDLE) return searchLong(text.bytes, to - 1, to - text.start, bytes, end - 1, length, -1);
  for (let at = to - length; at >= text.start; at--) if (matchesAt(text.bytes, at, bytes, start, end)) return at;
  return -1;
}

/** Reads `count` units of the text and `length` of the needle in the direction `step`. Returns the lowest offset of a match. */
function searchLong(
  text: Units,
  from: number,
  count: number,
  needle: Units,
  start: number,
  length: number,
  step: number,
): number {
  // Entry `i` is the length of the longest proper prefix of the first `i + 1` units that is also their suffix.
  const fallbacks = length <= FALLBACKS.length ? FALLBACKS : new Int32Array(length);
  for (let i = 1, matched = 0; i < length; i++) {
    const unit = needle[start + step * i];
    while (matched > 0 && unit !== needle[start + step * matched]) matched = fallbacks[matched - 1] as number;
    if (unit === needle[start + step * matched]) matched++;
    fallbacks[i] = matched;
  }
  for (let i = 0, matched = 0; i < count; i++) {
    const unit = text[from + step * i];
    while (matched > 0 && unit !== needle[start + step * matched]) matched = fallbacks[matched - 1] as number;
    if (unit === needle[start + step * matched] && ++matched === length)
      return step > 0 ? from + i + 1 - length : from - i;
  }
  return -1;
}

const FALLBACKS = new Int32Array(1024);
