/** Escapes the characters that a terminal would not display as text. */

const SHORT_ESCAPES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t', '\\': '\\\\' };
/** Matches control characters, invisible characters, and whitespace other than the plain space. */
const HIDDEN = /[\p{C}\p{Zl}\p{Zp}]|(?! )\p{Zs}/gu;

/** Escapes a character as `tikv-ctl` does: `\n`, `\t`, `\r`, `\\`, or three octal digits per byte. */
export function escapeCharacter(character: string, encoding: 'utf8' | 'latin1' = 'utf8'): string {
  const octal = (byte: number): string => `\\${byte.toString(8).padStart(3, '0')}`;
  return SHORT_ESCAPES[character] ?? Array.from(Buffer.from(character, encoding), octal).join('');
}

/** Escapes the characters of untrusted text that would control the terminal or be invisible. It is idempotent. */
export function visible(text: string): string {
  return text.replace(HIDDEN, (character) => escapeCharacter(character));
}
