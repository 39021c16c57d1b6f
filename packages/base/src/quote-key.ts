/** Formats keys for error messages. */
import { isUtf8 } from 'node:buffer';
import { offHeap } from './bytes.ts';

/** Returns the key in double quotes. Control characters, and the non-ASCII bytes of a binary key, become `\xNN`. */
export function quoteKey(key: Uint8Array): string {
  const hexEscapes = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex').replace(/../g, '\\x$&');
  const [encoding, unprintable] = isUtf8(offHeap(key))
    ? (['utf8', /\p{C}/gu] as const)
    : (['latin1', /[^ -~]/g] as const);
  const text = Buffer.from(key)
    .toString(encoding)
    .replace(/["\\]/g, '\\$&')
    .replace(unprintable, (character) => hexEscapes(Buffer.from(character, encoding)));
  return `"${text}"`;
}
