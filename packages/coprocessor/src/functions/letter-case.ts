/** Changes the letter case of strings. */
import { type Budget, later, type Work } from '@tessera/datum/budget';
import type { ByteSink } from '@tessera/datum/byte-sink';
import type { Span } from '@tessera/datum/span';
import type { CaseMapping } from '@tessera/datum/unicode';
import { characterAt, widthOf } from '@tessera/datum/utf8';

const RUN_BYTES = 1024;

/** Writes a string of valid UTF-8, which this consumes. */
export function writeCase(text: Span, map: CaseMapping, out: ByteSink, budget: Budget): ByteSink | Work<ByteSink> {
  while (text.start < text.end) {
    const { bytes, start, end } = text;
    let at = start;
    for (const stop = Math.min(end, start + RUN_BYTES); at < stop;) {
      const character = characterAt(bytes, at, end);
      at += widthOf(character);
      out.character(map(character));
    }
    text.start = at;
    if (budget.spend(2 * (at - start))) return later(writeCase, text, map, out, budget);
  }
  return out;
}

/** Writes an ASCII string, whose case is the same in every character set and mapping. */
// HOT
export function writeAsciiCase({ bytes, start, end }: Span, isUpper: boolean, out: ByteSink): ByteSink {
  const first = isUpper ? 0x61 : 0x41;
  out.reserve(end - start);
  const target = out.bytes;
  for (let at = start, to = out.length; at < end; at++, to++) {
    const byte = bytes[at] as number;
    target[to] = byte ^ (Number((byte - first) >>> 0 < 26) << 5);
  }
  out.length += end - start;
  return out;
}
