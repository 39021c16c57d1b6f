/** Case mapping that maps each character to exactly one character. For example, `ß` is unchanged. */
import type { ByteSink } from '@tessera/datum/byte-sink';
import type { Span } from '@tessera/datum/span';

function each(text: string, change: (character: string) => string): string {
  let changed = '';
  for (const character of text) {
    const other = change(character);
    changed += other.length === 1 || Array.from(other).length === 1 ? other : character;
  }
  return changed;
}

export const lowerCase = (text: string): string =>
  each(text, (character) => (character === '\u0130' ? 'i' : character.toLowerCase()));

export const upperCase = (text: string): string => each(text, (character) => character.toUpperCase());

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
