/**
 * Parses JSON paths. A path is `$` followed by legs:
 *
 *   .key  ."any key"  .*     object members
 *   [3]  [last - 2]  [*]     array elements
 *   [1 to last]              a range of array elements
 *   **                       all descendants
 */
import { utf8 } from '@tessera/base';
import { QueryError } from '@tessera/datum/eval-error';
import { Span } from '@tessera/datum/span';
import { unescapeJson } from './json-unquote.ts';

/** An array index, counted from the start or from the end. */
export interface ArrayPosition {
  readonly index: number;
  readonly fromEnd: boolean;
}

export type PathLeg =
  | { readonly kind: 'key'; readonly key: string; readonly bytes: Span }
  | { readonly kind: 'keys' }
  | { readonly kind: 'item'; readonly place: ArrayPosition }
  | { readonly kind: 'items' }
  | { readonly kind: 'range'; readonly from: ArrayPosition; readonly to: ArrayPosition }
  | { readonly kind: 'below' };

export interface JsonPath {
  readonly legs: readonly PathLeg[];
  readonly hasAsterisk: boolean;
  readonly hasRange: boolean;
}

const PLACE = /^(?:(\d+)|last\s*-\s*(\d+)|last)/;
const RANGE = /^(\s+to)(\s+)/;
const INDEX_MAX = 0xffff_ffff;
/** An unquoted key consists of letters, digits, `_`, `$` and non-ASCII characters. It cannot start with a digit. */
const PLAIN_KEY = /^[^\s.[*]+/;
const PLAIN_KEY_CHARACTERS = /^(?!\d)[A-Za-z0-9_$\u0080-\u{10ffff}]+$/u;

const keyLeg = (key: string): PathLeg => ({ kind: 'key', key, bytes: new Span(utf8(key)) });

class PathParser {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  #fail(at = this.#at): QueryError {
    const place = Buffer.byteLength(this.#text.slice(0, at)) + 1;
    return new QueryError(`Invalid JSON path expression. The error is around character position ${place}.`);
  }

  get #rest(): string {
    return this.#text.slice(this.#at);
  }

  #space(): void {
    this.#at += /^[ \t\r\n]*/.exec(this.#rest)?.[0].length ?? 0;
  }

  #accept(token: string): boolean {
    if (!this.#text.startsWith(token, this.#at)) return false;
    this.#at += token.length;
    return true;
  }

  parse(): JsonPath {
    this.#space();
    if (!this.#accept('$')) throw this.#fail();
    const legs: PathLeg[] = [];
    for (;;) {
      const before = this.#at;
      this.#space();
      const leg = this.#leg();
      if (leg === undefined) {
        this.#at = before;
        break;
      }
      legs.push(leg);
      this.#space();
    }
    if (this.#at < this.#text.length) throw this.#fail();
    if (legs.at(-1)?.kind === 'below') throw this.#fail(this.#text.length - 1);
    return {
      legs,
      hasAsterisk: legs.some(({ kind }) => kind === 'keys' || kind === 'items' || kind === 'below'),
      hasRange: legs.some(({ kind }) => kind === 'range'),
    };
  }

  #leg(): PathLeg | undefined {
    if (this.#accept('.')) return this.#key();
    if (this.#accept('[')) return this.#items();
    return this.#accept('**') ? { kind: 'below' } : undefined;
  }

  #key(): PathLeg {
    this.#space();
    const quoted = /^"([^"]+)"/.exec(this.#rest);
    if (quoted !== null) {
      const key = unescapeJson(quoted[1] as string);
      if (key !== undefined && !/\p{Cc}/u.test(key)) {
        this.#at += quoted[0].length;
        return keyLeg(key);
      }
    }
    const plain = PLAIN_KEY.exec(this.#rest)?.[0];
    if (plain !== undefined && PLAIN_KEY_CHARACTERS.test(plain)) {
      this.#at += plain.length;
      return keyLeg(plain);
    }
    if (this.#accept('*')) return { kind: 'keys' };
    throw this.#fail();
  }

  #place(): ArrayPosition | undefined {
    const found = PLACE.exec(this.#rest);
    const index = Number(found?.[1] ?? found?.[2] ?? 0);
    if (found === null || index > INDEX_MAX) return undefined;
    this.#at += found[0].length;
    return { index, fromEnd: found[1] === undefined };
  }

  #items(): PathLeg {
    this.#space();
    const leg = this.#accept('*') ? ({ kind: 'items' } as const) : this.#itemOrRange();
    this.#space();
    if (!this.#accept(']')) throw this.#fail();
    return leg;
  }

  #itemOrRange(): PathLeg {
    const from = this.#place();
    if (from === undefined) throw this.#fail();
    const range = RANGE.exec(this.#rest);
    if (range === null) return { kind: 'item', place: from };
    const before = this.#at;
    this.#at += range[0].length;
    const toAt = this.#at;
    const to = this.#place();
    if (to === undefined) {
      this.#at = before;
      return { kind: 'item', place: from };
    }
    const isBackwards = from.fromEnd === to.fromEnd && (from.fromEnd ? from.index < to.index : from.index > to.index);
    if (isBackwards) throw this.#fail(toAt);
    return { kind: 'range', from, to };
  }
}

/** Throws {@link QueryError} with the position of the first syntax error. */
export function parseJsonPath(text: string): JsonPath {
  return new PathParser(text).parse();
}
