/**
 * Parses the parts of a URL as bytes. Keys can contain any byte (such as `%F5`), so only the parts that are known to be
 * text may be decoded as UTF-8. Bytes are represented as latin1 strings, as in the region tree.
 */
import { fromLatin1, fromUtf8 } from '@tessera/base';

/**
 * Decodes percent-escapes, or returns undefined if one is malformed. Set `plusIsSpace` for queries and for the output
 * of Go's `url.QueryEscape`.
 */
export function unescapeBytes(text: string, plusIsSpace: boolean): string | undefined {
  if (/%(?![0-9a-fA-F]{2})/.test(text)) return undefined;
  const spaced = plusIsSpace ? text.replaceAll('+', ' ') : text;
  return spaced.replace(/%(..)/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
}

export function textOfBytes(bytes: string): string {
  return fromUtf8(fromLatin1(bytes));
}

/** A URL query. It has the methods of URLSearchParams for text, and {@link Query.bytes} for keys. */
export class Query {
  readonly #pairs: readonly (readonly [name: string, value: string])[];

  private constructor(pairs: readonly (readonly [string, string])[]) {
    this.#pairs = pairs;
  }

  /** Undefined when an escape is malformed. */
  static parse(text: string): Query | undefined {
    const pairs: [string, string][] = [];
    for (const part of text.split('&')) {
      if (part === '') continue;
      const cut = part.indexOf('=');
      const name = unescapeBytes(cut === -1 ? part : part.slice(0, cut), true);
      const value = unescapeBytes(cut === -1 ? '' : part.slice(cut + 1), true);
      if (name === undefined || value === undefined) return undefined;
      pairs.push([textOfBytes(name), value]);
    }
    return new Query(pairs);
  }

  has(name: string): boolean {
    return this.#pairs.some(([key]) => key === name);
  }

  /** Returns the first value as a string, or null if there is none. */
  get(name: string): string | null {
    const pair = this.#pairs.find(([key]) => key === name);
    return pair === undefined ? null : textOfBytes(pair[1]);
  }

  getAll(name: string): string[] {
    return this.#pairs.filter(([key]) => key === name).map(([, value]) => textOfBytes(value));
  }

  /** Returns the bytes of the first value as a latin1 string, which is empty if there is none. */
  bytes(name: string): string {
    return this.#pairs.find(([key]) => key === name)?.[1] ?? '';
  }
}
