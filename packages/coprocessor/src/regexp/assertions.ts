/** Evaluates anchors and word boundaries at a position in valid UTF-8. */
import type { Span } from '@tessera/datum/span';
import { characterAt, characterStart } from '@tessera/datum/utf8';
import { WORD } from './classes.ts';
import type { Assertion, WordEdge } from './parser.ts';
import { CharacterSet } from './program.ts';

const LF = 0x0a;
const CR = 0x0d;
const WORD_CHARACTERS = new CharacterSet(WORD);

const EDGES: Readonly<Record<WordEdge, (isAfterWord: boolean, isBeforeWord: boolean) => boolean>> = {
  boundary: (isAfterWord, isBeforeWord) => isAfterWord !== isBeforeWord,
  notBoundary: (isAfterWord, isBeforeWord) => isAfterWord === isBeforeWord,
  start: (isAfterWord, isBeforeWord) => !isAfterWord && isBeforeWord,
  end: (isAfterWord, isBeforeWord) => isAfterWord && !isBeforeWord,
  'start-half': (isAfterWord) => !isAfterWord,
  'end-half': (_, isBeforeWord) => !isBeforeWord,
};

const ASCII_END = 0x80;

/** Tests the character that contains the byte at an offset. */
function isWordAt({ bytes, start, end }: Span, at: number, isUnicode: boolean): boolean {
  if (at < start || at >= end || (!isUnicode && (bytes[at] as number) >= ASCII_END)) return false;
  return WORD_CHARACTERS.has(characterAt(bytes, characterStart(bytes, at), end));
}

const Neighbor = { none: 0, lineFeed: 1, carriageReturn: 2, nonWord: 3, asciiWord: 4, unicodeWord: 5 } as const;
export const NEIGHBOR_KINDS: number = Object.keys(Neighbor).length;

/** Returns a number below {@link NEIGHBOR_KINDS} for everything that an assertion can see before an offset. */
export function neighborBefore(text: Span, at: number): number {
  if (at === text.start) return Neighbor.none;
  const byte = text.bytes[at - 1] as number;
  if (byte === LF) return Neighbor.lineFeed;
  if (byte === CR) return Neighbor.carriageReturn;
  if (!isWordAt(text, at - 1, true)) return Neighbor.nonWord;
  return byte < ASCII_END ? Neighbor.asciiWord : Neighbor.unicodeWord;
}

export function holdsAt(assertion: Assertion, text: Span, at: number): boolean {
  if (assertion.of === 'word') {
    const { edge, isUnicode } = assertion;
    return EDGES[edge](isWordAt(text, at - 1, isUnicode), isWordAt(text, at, isUnicode));
  }
  if (at === (assertion.isStart ? text.start : text.end)) return true;
  if (assertion.of === 'text') return false;
  const before = at > text.start ? text.bytes[at - 1] : undefined;
  const after = at < text.end ? text.bytes[at] : undefined;
  const neighbor = assertion.isStart ? before : after;
  if (!assertion.allowsCrLf) return neighbor === LF;
  return (neighbor === LF || neighbor === CR) && !(before === CR && after === LF);
}
