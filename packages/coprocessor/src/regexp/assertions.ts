/** Evaluates anchors and word boundaries at a position in valid UTF-8. */
import { characterAt } from '@tessera/datum/utf8';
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

/** Tests the character that contains the byte at an offset. */
function isWordAt(text: Uint8Array, at: number, isUnicode: boolean): boolean {
  if (at < 0 || at >= text.length || (!isUnicode && (text[at] as number) >= 0x80)) return false;
  let start = at;
  while (((text[start] as number) & 0xc0) === 0x80) start--;
  return WORD_CHARACTERS.has(characterAt(text, start));
}

export function holdsAt(assertion: Assertion, text: Uint8Array, at: number): boolean {
  if (assertion.of === 'word') {
    const { edge, isUnicode } = assertion;
    return EDGES[edge](isWordAt(text, at - 1, isUnicode), isWordAt(text, at, isUnicode));
  }
  if (at === (assertion.isStart ? 0 : text.length)) return true;
  if (assertion.of === 'text') return false;
  const neighbor = text[assertion.isStart ? at - 1 : at];
  if (!assertion.allowsCrLf) return neighbor === LF;
  return (neighbor === LF || neighbor === CR) && !(text[at - 1] === CR && text[at] === LF);
}
