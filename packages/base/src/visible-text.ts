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

/** Matches what `JSON.stringify` leaves as it is, although it controls a terminal, ends a line or reverses the text. */
const ACTIVE_IN_JSON = /[\u007f-\u009f\u2028\u2029\p{Bidi_Control}]/gu;

/** Returns equivalent JSON that a terminal or a log viewer displays as text. */
export function inertJson(json: string): string {
  return json.replace(ACTIVE_IN_JSON, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
