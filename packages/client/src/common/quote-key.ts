/** Formats keys for error messages. */
import { isUtf8 } from 'node:buffer';
import { fromLatin1 } from '@tessera/base';

/** Returns the key in double quotes. Control characters, and the non-ASCII bytes of a binary key, become `\xNN`. */
export function quoteKey(key: Uint8Array): string {
  const hexEscapes = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex').replace(/../g, '\\x$&');
  const [encoding, unprintable] = isUtf8(key) ? (['utf8', /\p{C}/gu] as const) : (['latin1', /[^ -~]/g] as const);
  const text = Buffer.from(key)
    .toString(encoding)
    .replace(/["\\]/g, '\\$&')
    .replace(unprintable, (character) => hexEscapes(Buffer.from(character, encoding)));
  return `"${text}"`;
}

/** A store quotes the keys in a denial as JSON strings with one character for each byte. */
const DENIED_KEY =
  /(?<=permission denied: .* (?:key|from|to) )"(?:[^"\\\p{Cc}]|[\x7f-\x9f]|\\["\\bfnrt]|\\u00[\da-f]{2})*"/gu;

/** Formats the keys in a message of access control with {@link quoteKey}. Other messages are returned unchanged. */
export function requoteDeniedKeys(message: string): string {
  return message.replace(DENIED_KEY, (json) => quoteKey(fromLatin1(JSON.parse(json))));
}
