// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
/**
 * Encodes values, and the expiry time that is stored with them (docs/internals/formats/kv.md):
 *
 *   | header: 1 byte | expiry: float64, big endian, if the header has bit 0x10 | payload |
 *
 * The low bits of the header select the payload: JSON, JSON with tags for the types that JSON lacks, or bytes. A value
 * that would not come back as it was written is rejected.
 */
import { types } from 'node:util';
import { copyBytes, isInstant, isPlainDate, viewOf } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';
import { hasSymbolKey, VALUE_BYTES_MAX } from '@tessera/client-core/value-limits';
import { UnreadableEntryError } from './unreadable-entry.ts';

const JSON_TEXT = 0x01;
const TAGGED_JSON = 0x02;
const BYTES = 0x03;
const EXPIRES = 0x10;
/** Far below the depth at which the stack overflows. A circular structure reaches it too. */
const DEPTH_MAX = 200;
/** A bigint with more bits has more digits than a value has bytes. */
const BIGINT_BITS_MAX = Math.ceil(VALUE_BYTES_MAX * Math.log2(10)) + 1;

/** Decodes a part of any Uint8Array without creating a view. */
const { utf8Slice } = Buffer.prototype as { utf8Slice(this: Uint8Array, start: number, end: number): string };

/** Converts a value to one that JSON can represent. */
class Tagger {
  hasTags = false;
  readonly #path: (string | number)[] = [];
  readonly #isReadable: boolean;
  /** A lower bound of the stored size, so that a value that is too large is rejected before it is encoded. */
  #sizeBytes = 0;

  /** With `isReadable`, dates are written in ISO 8601 instead of milliseconds. */
  constructor(isReadable = false) {
    this.#isReadable = isReadable;
  }

  convert(value: unknown): unknown {
    switch (typeof value) {
      case 'string':
        this.#grow(value.length);
        return value;
      case 'boolean':
        return value;
      case 'number':
        if (Object.is(value, -0)) return this.#tag('$number', '-0');
        return Number.isFinite(value) ? value : this.#tag('$number', String(value));
      case 'bigint':
        if (BigInt.asIntN(BIGINT_BITS_MAX, value) !== value) throw tooLarge();
        return this.#tag('$bigint', this.convert(String(value)));
      case 'undefined':
        return this.#tag('$undefined', 0);
      case 'object':
        return value === null ? null : this.#object(value);
      default:
        throw this.#unsupported(`a ${typeof value}`);
    }
  }

  #object(value: object): unknown {
    if (Array.isArray(value)) return this.#items(value, value.length);
    const prototype: object | null = Object.getPrototypeOf(value);
    // This also recognizes the plain objects of another realm, such as Jest's sandbox.
    if (prototype === null || Object.getPrototypeOf(prototype) === null) {
      if (hasSymbolKey(value)) throw this.#unsupported('an object with a symbol as a key');
      // An object without a prototype is a hash table, which is several times slower to fill and to stringify.
      const copy: Record<string, unknown> = {};
      for (const name of Object.keys(value)) {
        this.#grow(name.length + 3);
        const needsEscape = name.startsWith('$');
        const item = this.#child(name, (value as Record<string, unknown>)[name]);
        this.hasTags ||= needsEscape;
        // An assignment to an inherited name, such as `__proto__`, may not create a property.
        if (name in Object.prototype) Object.defineProperty(copy, name, { value: item, enumerable: true });
        else copy[needsEscape ? `$${name}` : name] = item;
      }
      return copy;
    }
    if (types.isDate(value)) return this.#tag('$date', (this.#isReadable && value.toJSON()) || String(value.getTime()));
    if (types.isUint8Array(value)) {
      this.#grow(value.length);
      return this.#tag('$bytes', Buffer.from(value).toString('base64'));
    }
    if (types.isMap(value)) return this.#tag('$map', this.#items(value, value.size));
    if (types.isSet(value)) return this.#tag('$set', this.#items(value, value.size));
    if (isInstant(value)) return this.#tag('$instant', String(value));
    if (isPlainDate(value)) return this.#tag('$plainDate', String(value));
    throw this.#unsupported(`an instance of ${value.constructor?.name || 'a class'}`);
  }

  #grow(bytes: number): void {
    this.#sizeBytes += bytes;
    if (this.#sizeBytes > VALUE_BYTES_MAX) throw tooLarge();
  }

  #items(items: Iterable<unknown>, count: number): unknown[] {
    this.#grow(2 * count);
    return Array.from(items, (item, i) => this.#child(i, item));
  }

  #child(name: string | number, value: unknown): unknown {
    if (this.#path.push(name) > DEPTH_MAX) {
      const start = this.#path.slice(0, 5).join('.');
      throw new InvalidArgumentError(`cannot store value.${start}...: it is circular or over ${DEPTH_MAX} levels deep`);
    }
    const converted = this.convert(value);
    this.#path.pop();
    return converted;
  }

  #tag(tag: string, body: unknown): object {
    this.hasTags = true;
    // Bytes are stored without their tag if they are the whole value.
    if (this.#path.length > 0) this.#grow(tag.length);
    return { [tag]: body };
  }

  #unsupported(what: string): InvalidArgumentError {
    const supported =
      'plain objects, arrays, primitives, Date, Temporal.Instant, Temporal.PlainDate, Uint8Array, Map and Set';
    return new InvalidArgumentError(
      `cannot store ${['value', ...this.#path].join('.')}: it is ${what}; use ${supported}`,
    );
  }
}

function tooLarge(): InvalidArgumentError {
  return new InvalidArgumentError(`cannot store the value: it exceeds the limit of ${VALUE_BYTES_MAX} bytes; split it`);
}

const ISO_TIME = /^([+-]\d\d)?\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d)$/;

const REVIVERS = new Map<string, (body: unknown) => unknown>([
  ['$number', (body) => Number(body)],
  ['$bigint', (body) => BigInt(body as string)],
  ['$undefined', () => undefined],
  ['$date', (body) => new Date(ISO_TIME.test(body as string) ? (body as string) : Number(body))],
  ['$instant', (body) => Temporal.Instant.from(body as string)],
  ['$plainDate', (body) => Temporal.PlainDate.from(body as string)],
  ['$bytes', (body) => new Uint8Array(Buffer.from(body as string, 'base64'))],
  ['$map', (body) => new Map(revive(body) as [unknown, unknown][])],
  ['$set', (body) => new Set(revive(body) as unknown[])],
]);

const matching = (pattern: RegExp) => (body: unknown) => typeof body === 'string' && pattern.test(body);

/** What a tag must contain in a file, which a person may have edited. */
const BODIES = new Map<string, readonly [expected: string, isValid: (body: unknown) => boolean]>([
  ['$number', ['"NaN", "Infinity", "-Infinity" or "-0"', matching(/^(NaN|-?Infinity|-0)$/)]],
  ['$bigint', ['a string of digits', matching(/^-?\d+$/)]],
  ['$undefined', ['0', (body) => body === 0]],
  [
    '$date',
    [
      'a time with a zone, such as "2030-01-31T12:00:00Z", in whole milliseconds',
      (body) => body === 'NaN' || (isTime(body) && !/\.\d{3}0*[1-9]/.test(body)),
    ],
  ],
  ['$instant', ['a time with a zone, such as "2030-01-31T12:00:00Z"', isTime]],
  ['$plainDate', ['a date such as "2030-01-31"', matching(/^([+-]\d\d)?\d{4}-\d\d-\d\d(\[u-ca=[\w-]+\])?$/)]],
  ['$bytes', ['base64', (body) => typeof body === 'string' && Buffer.from(body, 'base64').toString('base64') === body]],
  [
    '$map',
    [
      'an array of pairs with different keys',
      (body) =>
        Array.isArray(body) &&
        body.every((one) => Array.isArray(one) && one.length === 2) &&
        new Map(body).size === body.length,
    ],
  ],
  ['$set', ['an array', Array.isArray]],
]);

/** Whether this is a time in ISO 8601 with a zone. `Date` would read February 30 as a day in March. */
export function isTime(text: unknown): text is string {
  if (!matching(ISO_TIME)(text) || Number.isNaN(Date.parse(text as string))) return false;
  const day = (text as string).split(/[T ]/)[0] as string;
  return new Date(`${day}T00:00Z`).toJSON()?.startsWith(day) !== false;
}

function checkTags(json: unknown): void {
  if (typeof json !== 'object' || json === null) return;
  const members = Object.entries(json);
  for (const [name, body] of members) {
    if (/^\$(?!\$)/.test(name)) {
      const [expected, isValid] = BODIES.get(name) ?? [];
      if (isValid === undefined || members.length > 1) {
        throw new InvalidArgumentError(
          `${show(name)} is not a type tag here; write ${show(`$${name}`)} for a property`,
        );
      }
      if (!isValid(body)) throw new InvalidArgumentError(`${name} must be ${expected}, not ${show(body)}`);
    }
    checkTags(body);
  }
}

/** Converts a key or a value to the JSON of an exported file. */
export function toReadableJson(value: unknown): unknown {
  return new Tagger(true).convert(value);
}

/** The inverse of {@link toReadableJson}. Throws InvalidArgumentError for an invalid tag. */
export function fromReadableJson(json: unknown): unknown {
  checkTags(json);
  return revive(json);
}

function revive(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(revive);
  const entries: [string, unknown][] = [];
  for (const [name, item] of Object.entries(value)) {
    const isEscaped = name.startsWith('$$');
    if (!isEscaped && name.startsWith('$')) {
      const reviver = REVIVERS.get(name);
      if (reviver === undefined) throw new Error(`unknown tag ${show(name)}`);
      return reviver(item);
    }
    entries.push([isEscaped ? name.slice(1) : name, revive(item)]);
  }
  // Unlike an assignment, this makes `__proto__` an ordinary property.
  return Object.fromEntries(entries);
}

/** Returns a record without an expiry time. It shares no memory with `value`. */
export function encodeValue(value: unknown): Uint8Array {
  if (value === undefined) throw new InvalidArgumentError('cannot store undefined; store null, or delete the key');
  if (types.isUint8Array(value)) {
    if (value.length > VALUE_BYTES_MAX) throw tooLarge();
    const record = Buffer.allocUnsafe(1 + value.length);
    record[0] = BYTES;
    record.set(value, 1);
    return record;
  }
  const tagger = new Tagger();
  const record = Buffer.from(` ${JSON.stringify(tagger.convert(value))}`);
  if (record.length > VALUE_BYTES_MAX) throw tooLarge();
  record[0] = tagger.hasTags ? TAGGED_JSON : JSON_TEXT;
  return record;
}

/** Adds an expiry time, in Unix milliseconds, to a result of {@link encodeValue}. */
export function withExpiry(record: Uint8Array, expiresMs: number): Uint8Array {
  const expiring = new Uint8Array(record.length + 8);
  expiring[0] = (record[0] as number) | EXPIRES;
  viewOf(expiring).setFloat64(1, expiresMs);
  expiring.set(record.subarray(1), 9);
  return expiring;
}

function expires(record: Uint8Array): boolean {
  return record.length >= 9 && ((record[0] as number) & 0xf0) === EXPIRES;
}

export function expiryOf(record: Uint8Array | undefined): number | undefined {
  return record !== undefined && expires(record) ? viewOf(record).getFloat64(1) : undefined;
}

/** Whether `record` exists and has not expired at `nowMs`. */
export function isLive(record: Uint8Array | undefined, nowMs: number): record is Uint8Array {
  return record !== undefined && (expiryOf(record) ?? Infinity) > nowMs;
}

export function decodeValue<T>(storedKey: Uint8Array, record: Uint8Array): T {
  const hasExpiry = expires(record);
  const kind = (record[0] ?? 0) ^ (hasExpiry ? EXPIRES : 0);
  const start = hasExpiry ? 9 : 1;
  if (kind === BYTES) return copyBytes(record.subarray(start)) as T;
  if (kind !== JSON_TEXT && kind !== TAGGED_JSON) throw new UnreadableEntryError(storedKey);
  try {
    const parsed = JSON.parse(utf8Slice.call(record, start, record.length));
    return (kind === JSON_TEXT ? parsed : revive(parsed)) as T;
  } catch (error) {
    throw new UnreadableEntryError(storedKey, error);
  }
}
