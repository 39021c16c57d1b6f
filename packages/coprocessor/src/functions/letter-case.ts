/** Changes the letter case of strings. */
import { type Budget, later, type Work } from '@tessera/datum/budget';
import type { ByteSink } from '@tessera/datum/byte-sink';
import type { Span } from '@tessera/datum/span';
import type { CaseMapping } from '@tessera/datum/unicode';
import { characterAt, HIGH_BITS, widthOf } from '@tessera/datum/utf8';
import { wordViewOf } from '@tessera/datum/word-view';

const RUN_BYTES = 1024;
const BMP = 0x1_0000;
const EACH_BYTE = 0x0101_0101;

/** For each mapping, the results that are known for the basic plane. An unknown one is 0. */
const tables = new Map<CaseMapping, Uint16Array>();

function tableOf(map: CaseMapping): Uint16Array {
  const known = tables.get(map);
  if (known !== undefined) return known;
  const table = new Uint16Array(BMP);
  tables.set(map, table);
  return table;
}

/** Writes a string of valid UTF-8, which this consumes. */
export function writeCase(text: Span, map: CaseMapping, out: ByteSink, budget: Budget): ByteSink | Work<ByteSink> {
  const table = tableOf(map);
  while (text.start < text.end) {
    const { start } = text;
    writeRun(text, map, table, out);
    if (budget.spend(2 * (text.start - start))) return later(writeCase, text, map, out, budget);
  }
  return out;
}

// HOT
function writeRun(text: Span, map: CaseMapping, table: Uint16Array, out: ByteSink): void {
  const { bytes, start, end } = text;
  const stop = Math.min(end, start + RUN_BYTES);
  let at = start;
  while (at < stop) {
    // This loop takes the characters of one or two bytes whose known results have the same width.
    const target = out.bytes;
    const shift = out.length - at;
    for (const last = Math.min(stop, target.length - shift - 1); at < last;) {
      const first = bytes[at] as number;
      if (first >= 0xe0) break;
      const mapped = table[first < 0x80 ? first : ((first & 0x1f) << 6) | ((bytes[at + 1] as number) & 0x3f)] as number;
      if (first < 0x80 ? mapped === 0 || mapped >= 0x80 : mapped < 0x80 || mapped >= 0x800) break;
      if (first < 0x80) target[at++ + shift] = mapped;
      else {
        target[at++ + shift] = 0xc0 | (mapped >> 6);
        target[at++ + shift] = 0x80 | (mapped & 0x3f);
      }
    }
    out.length = at + shift;
    if (at >= stop) break;
    const character = characterAt(bytes, at, end);
    const mapped = (character < BMP && table[character]) || map(character);
    if (character < BMP && mapped < BMP) table[character] = mapped;
    out.character(mapped);
    at += widthOf(character);
  }
  text.start = at;
}

/** Writes an ASCII string, whose case is the same in every character set and mapping. */
// HOT
export function writeAsciiCase({ bytes, start, end }: Span, isUpper: boolean, out: ByteSink): ByteSink {
  const first = isUpper ? 0x61 : 0x41;
  out.reserve(end - start);
  const target = out.bytes;
  const shift = out.length - start;
  const from = wordViewOf(bytes);
  const to = wordViewOf(target);
  let at = start;
  for (; from !== undefined && to !== undefined && at + 4 <= end; at += 4) {
    // Each addition sets the highest bit of the bytes from a bound on: the first letter, and the byte after the last one.
    const word = from.getInt32(at, true);
    const letters = (word + (0x80 - first) * EACH_BYTE) & ~(word + (0x80 - first - 26) * EACH_BYTE) & HIGH_BITS;
    to.setInt32(at + shift, word ^ (letters >>> 2), true);
  }
  for (; at < end; at++) {
    const byte = bytes[at] as number;
    target[at + shift] = byte ^ (Number((byte - first) >>> 0 < 26) << 5);
  }
  out.length = end + shift;
  return out;
}
