/**
 * Decodes the keys and values of the application API (docs/internals/formats/kv.md), and the keys of tables. A decoder
 * returns undefined for bytes in any other format, which the caller then shows with escapes.
 */
import { APPLICATION_PREFIX, type TableName } from '../src/api.ts';

/** The names with which the keys of tables are shown. */
export interface TableNames {
  /** The ID of the keyspace that has these tables. Undefined for keys outside of any keyspace. */
  readonly keyspace?: string | undefined;
  /** The names of Tessera's own tables by their ID. */
  readonly own: ReadonlyMap<number, string>;
  readonly tidb: ReadonlyMap<number, TableName>;
}

export function bytesOf(hex: string): Uint8Array {
  return Uint8Array.from(hex.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}

export function hexOf(bytes: Iterable<number>): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0').toUpperCase()).join('');
}

const STRICT = new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });
const TAG = { bytes: 1, string: 2, number: 3, negativeBigint: 4, bigint: 5, false: 6, true: 7, date: 8 } as const;
const DEFAULT_NAMESPACE = 'default';
const SECTIONS: Readonly<Record<string, string>> = { d: '', e: 'expiry ', f: 'fence ', l: 'lock ', q: 'queue ' };

/** Escapes the characters that are invisible, or that change the direction of the following text. */
function visible(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\p{Co}\p{Zl}\p{Zp}]/gu, (hidden) => `\\u{${hidden.codePointAt(0)?.toString(16)}}`);
}

const quoted = (text: string): string => visible(JSON.stringify(text));
const dateText = (ms: number): string => `Date(${new Date(ms).toJSON() ?? 'invalid'})`;

/** Reads the parts of a key. Its methods throw if the bytes are not a tuple. */
class TupleReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  byte(): number {
    const byte = this.#bytes[this.#at++];
    if (byte === undefined) throw new RangeError('the key is truncated');
    return byte;
  }

  expect(tag: number): this {
    if (this.byte() !== tag) throw new RangeError('the key has an unexpected tag');
    return this;
  }

  escaped(): Uint8Array {
    const bytes: number[] = [];
    for (let byte = this.byte(); byte !== 0 || this.#bytes[this.#at] === 0xff; byte = this.byte()) {
      if (byte === 0) this.#at++;
      bytes.push(byte);
    }
    return Uint8Array.from(bytes);
  }

  float(): number {
    const isNegative = (this.#bytes[this.#at] ?? 0) < 0x80;
    const bytes = Uint8Array.from({ length: 8 }, (_, i) => this.byte() ^ (isNegative ? 0xff : i === 0 ? 0x80 : 0));
    return new DataView(bytes.buffer).getFloat64(0);
  }

  /** Formats a section and the tuple that fills the rest of the key. */
  section(): string {
    const letter = String.fromCharCode(this.byte());
    const name = SECTIONS[letter];
    if (name === undefined) throw new RangeError('the key has an unknown section');
    if (letter === 'e') return `${name}${dateText(this.expect(TAG.number).float())} of ${this.section()}`;
    const parts: string[] = [];
    while (this.#at < this.#bytes.length) parts.push(this.#part());
    return `${name}[${parts.join(', ')}]`;
  }

  #part(): string {
    const tag = this.byte();
    if (tag === TAG.bytes) return `0x${hexOf(this.escaped())}`;
    if (tag === TAG.string) return quoted(STRICT.decode(this.escaped()));
    if (tag === TAG.number) return String(this.float());
    if (tag === TAG.date) return dateText(this.float());
    if (tag === TAG.false || tag === TAG.true) return String(tag === TAG.true);
    if (tag !== TAG.bigint && tag !== TAG.negativeBigint) throw new RangeError('the key has an unknown tag');
    const mask = tag === TAG.bigint ? 0 : 0xff;
    const magnitude = Array.from({ length: this.byte() ^ mask }, () => this.byte() ^ mask);
    return `${mask === 0 ? '' : '-'}${BigInt(`0x${hexOf(magnitude)}`)}n`;
  }
}

/** Formats a key such as `["users", "ada"]`, after its namespace unless that is the default one. */
export function applicationKey(hex: string): string | undefined {
  if (!hex.toUpperCase().startsWith(APPLICATION_PREFIX)) return undefined;
  try {
    const reader = new TupleReader(bytesOf(hex.slice(APPLICATION_PREFIX.length)));
    const namespace = STRICT.decode(reader.expect(TAG.string).escaped());
    return (namespace === DEFAULT_NAMESPACE ? '' : `${quoted(namespace)}: `) + reader.section();
  } catch {
    return undefined;
  }
}

function encodePart(part: unknown): number[] {
  if (typeof part === 'boolean') return [part ? TAG.true : TAG.false];
  if (typeof part === 'string') {
    return [TAG.string, ...[...new TextEncoder().encode(part)].flatMap((byte) => (byte === 0 ? [0, 0xff] : byte)), 0];
  }
  if (typeof part !== 'number') throw new TypeError('a part must be a string, a number or a boolean');
  const view = new DataView(new ArrayBuffer(8));
  view.setFloat64(0, part + 0);
  return [TAG.number, ...new Uint8Array(view.buffer).map((byte, i) => byte ^ (part < 0 ? 0xff : i === 0 ? 0x80 : 0))];
}

/** Converts a key in the form of {@link applicationKey} to hex. Its parts must be strings, numbers or booleans. */
export function parseApplicationKey(text: string): string {
  try {
    const [, namespace = `"${DEFAULT_NAMESPACE}"`, tuple = ''] =
      /^(?:("(?:[^"\\]|\\.)*"):\s*)?(\[.*\])$/s.exec(text.trim()) ?? [];
    const parts = (JSON.parse(tuple) as unknown[]).flatMap(encodePart);
    return APPLICATION_PREFIX + hexOf([...encodePart(JSON.parse(namespace)), 'd'.charCodeAt(0), ...parts]);
  } catch {
    throw new Error('invalid tuple: write strings, numbers and booleans as in ["users", 42] or "namespace": ["users"]');
  }
}

const PAYLOAD = { json: 1, taggedJson: 2, bytes: 3 } as const;
const EXPIRES = 0x10;

const VALUE_TAGS = new Map<string, (body: never) => string>([
  ['$bigint', (body: string) => `${body}n`],
  ['$date', (body: string) => dateText(Number(body))],
  ['$instant', (body: string) => `Instant(${body})`],
  ['$plainDate', (body: string) => `PlainDate(${body})`],
  ['$bytes', (body: string) => `0x${hexOf(Array.from(atob(body), (character) => character.charCodeAt(0)))}`],
  ['$number', (body: string) => body],
  ['$undefined', () => 'undefined'],
  ['$map', (body: unknown) => `Map(${valueText(body, true)})`],
  ['$set', (body: unknown) => `Set(${valueText(body, true)})`],
]);

function valueText(value: unknown, hasTags: boolean): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map((item) => valueText(item, hasTags)).join(', ')}]`;
  const properties: string[] = [];
  for (const [name, item] of Object.entries(value)) {
    const tagText = hasTags ? VALUE_TAGS.get(name) : undefined;
    if (tagText !== undefined) return tagText(item as never);
    properties.push(`${JSON.stringify(hasTags ? name.replace(/^\$/, '') : name)}: ${valueText(item, hasTags)}`);
  }
  return `{${properties.join(', ')}}`;
}

export interface ApplicationValue {
  readonly text: string;
  /** The expiry time in Unix milliseconds. */
  readonly expiresMs: number | undefined;
}

/** Decodes the record under a key of the application API. `hex` may be only the beginning of the record. */
export function applicationValue(keyHex: string, hex: string): ApplicationValue | undefined {
  if (applicationKey(keyHex) === undefined) return undefined;
  const record = bytesOf(hex);
  const expires = ((record[0] ?? 0) & EXPIRES) !== 0 && record.length >= 9;
  const kind = (record[0] ?? 0) ^ (expires ? EXPIRES : 0);
  const payload = record.subarray(expires ? 9 : 1);
  const expiresMs = expires ? new DataView(record.buffer).getFloat64(1) : undefined;
  if (kind === PAYLOAD.bytes) return { text: `0x${hexOf(payload)}`, expiresMs };
  if (kind !== PAYLOAD.json && kind !== PAYLOAD.taggedJson) return undefined;
  const json = new TextDecoder().decode(payload);
  try {
    return { text: visible(valueText(JSON.parse(json), kind === PAYLOAD.taggedJson)), expiresMs };
  } catch {
    // The beginning of a long record is not valid JSON, but it is readable.
    return { text: visible(json), expiresMs };
  }
}

/** The table under whose ID the definitions of all tables are stored. */
const CATALOG_ID = 2 ** 40;
const orderedInt = (hex: string): bigint => BigInt(`0x${hex}`) - 2n ** 63n;

export interface TableKey {
  readonly tableId: number;
  readonly isRow: boolean;
  /** The readable beginning of the key. */
  readonly text: string;
  /** The rest of the key, in hex. */
  readonly rest: string;
}

/** Decodes a key in TiDB's format: `t`, the table ID, and then `_r` and a row handle, or `_i` and an index entry. */
export function tableKey(hex: string, names?: TableNames): TableKey | undefined {
  const [, id, kind, rest = ''] = /^74(80\w{14})(?:5F(72|69|6D)(\w*))?$/.exec(hex.toUpperCase()) ?? [];
  if (id === undefined) return undefined;
  const tableId = Number(orderedInt(id));
  const tidb = names?.tidb.get(tableId);
  const table = `table ${visible(names?.own.get(tableId) ?? tidb?.name ?? String(orderedInt(id)))}`;
  const key = { tableId, isRow: false, rest };
  if (tableId === CATALOG_ID) return { ...key, text: 'table catalog' };
  if (kind === undefined) return { ...key, text: table };
  if (kind === '6D') return { ...key, text: `${table} metadata` };
  if (kind === '72') {
    if (rest.length === 16) return { tableId, isRow: true, text: `${table} row ${orderedInt(rest)}`, rest: '' };
    return { tableId, isRow: true, ...withColumns(`${table} row`, rest) };
  }
  if (rest.length < 16) return { ...key, text: `${table} index` };
  const index = String(orderedInt(rest.slice(0, 16)));
  return { ...key, ...withColumns(`${table} index ${visible(tidb?.indexes[index] ?? index)}`, rest.slice(16)) };
}

/** An encoded column: null, a signed integer, or bytes in groups of eight with a marker that gives their padding. */
const COLUMN = /^(?:00|03(\w{16})|01((?:\w{16}FF)*\w{16})(F[7-9A-E]))/;

/** Appends the leading columns of `hex` to `text`, up to the first one of another type. */
function withColumns(text: string, hex: string): Pick<TableKey, 'text' | 'rest'> {
  const columns: string[] = [];
  let rest = hex;
  for (let match = COLUMN.exec(rest); match !== null; match = COLUMN.exec(rest)) {
    const [whole, integer, groups, marker = ''] = match;
    if (groups === undefined) columns.push(integer === undefined ? 'null' : String(orderedInt(integer)));
    else {
      const bytes = groups.replace(/(\w{16})FF/g, '$1').slice(0, -2 * (0xff - Number.parseInt(marker, 16)));
      try {
        columns.push(quoted(STRICT.decode(bytesOf(bytes))));
      } catch {
        columns.push(`0x${bytes}`);
      }
    }
    rest = rest.slice(whole.length);
  }
  return { text: columns.length === 0 ? text : `${text} (${columns.join(', ')})`, rest };
}
