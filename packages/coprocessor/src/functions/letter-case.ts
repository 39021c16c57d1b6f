/** Case mapping that maps each character to exactly one character. For example, `ß` is unchanged. */

function each(text: string, change: (character: string) => string): string {
  let changed = '';
  for (const character of text) {
    const other = change(character);
    changed += other.length === 1 || Array.from(other).length === 1 ? other : character;
  }
  return changed;
}

const isAscii = (text: string): boolean => Buffer.byteLength(text) === text.length;

export function lowerCase(text: string): string {
  if (isAscii(text)) return text.toLowerCase();
  return each(text, (character) => (character === '\u0130' ? 'i' : character.toLowerCase()));
}

export function upperCase(text: string): string {
  if (isAscii(text)) return text.toUpperCase();
  return each(text, (character) => character.toUpperCase());
}
