/**
 * GB18030 encodes every Unicode character in one, two or four bytes. The tables come from the platform's decoder. TiDB
 * and TiKV differ from it in a few characters, most of which moved between editions of the standard.
 */

/** The codes that TiDB and TiKV map to a different character. */
const OTHERWISE: readonly (readonly [code: number, character: number])[] = [
  [0xa3a0, 0xe5e5],
  [0x82359037, 0xe81e],
  [0x82359038, 0xe826],
  [0x82359039, 0xe82b],
  [0x82359130, 0xe82c],
  [0x82359131, 0xe832],
  [0x82359132, 0xe843],
  [0x82359133, 0xe854],
  [0x82359134, 0xe864],
  [0x84318236, 0xe78d],
  [0x84318237, 0xe78f],
  [0x84318238, 0xe78e],
  [0x84318239, 0xe790],
  [0x84318330, 0xe791],
  [0x84318331, 0xe792],
  [0x84318332, 0xe793],
  [0x84318333, 0xe794],
  [0x84318334, 0xe795],
  [0x84318335, 0xe796],
];

const CHARACTERS_OF_TABLE = 0x1_0000;
/** The first byte of the code of U+10000. From that character on, codes are consecutive. */
const FIRST_BEYOND = 0x90;
/** The number of four-byte codes in the Basic Multilingual Plane. */
const FOUR_BYTES = 39_420;

/** Returns the four-byte code at offset `place` from the first code that begins with the byte `first`. */
function fourBytes(first: number, place: number): readonly [number, number, number, number] {
  return [
    first + Math.floor(place / 12_600),
    0x30 + (Math.floor(place / 1260) % 10),
    0x81 + (Math.floor(place / 10) % 126),
    0x30 + (place % 10),
  ];
}

/** Returns the offset of a four-byte code from the first four-byte code. */
export function placeOfFourBytes(code: number): number {
  const [first, second, third, fourth] = [code >>> 24, (code >>> 16) & 0xff, (code >>> 8) & 0xff, code & 0xff];
  return (first - 0x81) * 12_600 + (second - 0x30) * 1260 + (third - 0x81) * 10 + fourth - 0x30;
}

const numberOf = (bytes: readonly number[]): number => bytes.reduce((code, byte) => code * 0x100 + byte, 0);

/** Decodes a list of codes, and records the code of each character that does not have one yet. */
function learn(codes: Uint32Array, all: readonly (readonly number[])[]): void {
  const characters = Array.from(new TextDecoder('gb18030').decode(Uint8Array.from(all.flat())));
  for (const [i, character] of characters.entries()) {
    const point = character.codePointAt(0) as number;
    codes[point] ||= numberOf(all[i] as readonly number[]);
  }
}

function makeCodes(): Uint32Array {
  const codes = Uint32Array.from({ length: CHARACTERS_OF_TABLE }, (_, i) => (i < 0x80 ? i : 0));
  const pairs: [number, number][] = [];
  for (let first = 0x81; first <= 0xfe; first++) {
    for (let second = 0x40; second <= 0xfe; second++) if (second !== 0x7f) pairs.push([first, second]);
  }
  learn(codes, pairs);
  learn(
    codes,
    Array.from({ length: FOUR_BYTES }, (_, place) => fourBytes(0x81, place)),
  );
  for (const [code, character] of OTHERWISE) codes[character] = code;
  return codes;
}

let codes: Uint32Array | undefined;

/** Returns the code of a character as a big-endian number. */
export function gb18030Code(character: number): number {
  codes ??= makeCodes();
  if (character < CHARACTERS_OF_TABLE) return codes[character] as number;
  return numberOf(fourBytes(FIRST_BEYOND, character - CHARACTERS_OF_TABLE));
}

export function encodeGb18030(text: string): Uint8Array {
  const bytes: number[] = [];
  for (const character of text) {
    const code = gb18030Code(character.codePointAt(0) as number);
    if (code > 0xffff) bytes.push(code >>> 24, (code >>> 16) & 0xff);
    if (code > 0xff) bytes.push((code >>> 8) & 0xff);
    bytes.push(code & 0xff);
  }
  return Uint8Array.from(bytes);
}

const isBetween = (byte: number | undefined, least: number, most: number): boolean =>
  byte !== undefined && byte >= least && byte <= most;

/** Returns the length of the character at offset `at`, or 0 if the bytes there are invalid. */
export function gb18030LengthAt(bytes: Uint8Array, at: number): number {
  const [first, second, third, fourth] = bytes.subarray(at, at + 4);
  if (isBetween(first, 0, 0x7f)) return 1;
  if (!isBetween(first, 0x81, 0xfe)) return 0;
  if (isBetween(second, 0x40, 0xfe) && second !== 0x7f) return 2;
  return isBetween(second, 0x30, 0x39) && isBetween(third, 0x81, 0xfe) && isBetween(fourth, 0x30, 0x39) ? 4 : 0;
}

/** Returns undefined if the bytes are not valid GB18030. */
export function decodeGb18030(bytes: Uint8Array): string | undefined {
  const decoder = new TextDecoder('gb18030', { fatal: true });
  const otherwise = new Map(OTHERWISE);
  let text = '';
  for (let at = 0; at < bytes.length;) {
    const length = gb18030LengthAt(bytes, at);
    if (length === 0) return undefined;
    const character = bytes.subarray(at, at + length);
    const known = otherwise.get(numberOf([...character]));
    try {
      text += known === undefined ? decoder.decode(character) : String.fromCodePoint(known);
    } catch {
      return undefined;
    }
    at += length;
  }
  return text;
}
