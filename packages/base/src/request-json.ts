/** Parses the JSON body of an HTTP request within a budget. */
import { parseJsonDocument } from './text-file.ts';

/** The deepest real body, a bundle of placement rules, has seven levels. */
const DEPTH_MAX = 100;
/** A value takes two bytes in the body and up to a hundred in memory. A placement rule has about 20 values. */
const VALUES_MAX = 1024 * 1024;

const [QUOTE, COMMA, BACKSLASH] = [0x22, 0x2c, 0x5c];
/** With bit 0x20 set, square brackets equal curly ones. */
const [OPEN, CLOSE] = [0x7b, 0x7d];

export class JsonLimitError extends Error {
  override name = 'JsonLimitError';

  constructor(limit: string) {
    super(`the JSON body exceeds the limit of ${limit}`);
  }
}

/** Throws {@link JsonLimitError} before anything is allocated, or SyntaxError if the body is not JSON. */
export function parseRequestJson(body: Uint8Array): unknown {
  let depth = 0;
  let values = 0;
  for (let at = 0; at < body.length; at++) {
    const byte = body[at] as number;
    if (byte === QUOTE) {
      for (at++; at < body.length && body[at] !== QUOTE; at++) if (body[at] === BACKSLASH) at++;
    } else if ((byte | 0x20) === CLOSE) {
      depth--;
    } else if (byte === COMMA || (byte | 0x20) === OPEN) {
      if (byte !== COMMA && ++depth > DEPTH_MAX) throw new JsonLimitError(`${DEPTH_MAX} levels of nesting`);
      if (++values > VALUES_MAX) throw new JsonLimitError(`${VALUES_MAX} values; split it into smaller requests`);
    }
  }
  return parseJsonDocument(body);
}
