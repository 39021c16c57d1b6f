/**
 * Decodes the keys of the application API (docs/internals/formats/kv.md), and the keys of tables. A decoder
 * returns undefined for bytes in any other format, which the caller then shows with escapes.
 */
import { APPLICATION_PREFIX, type SstSummary, type TableName } from '../src/api.ts';
import { bytesOf, formatLiteral, hexOf, parseKeyLiteral, visible } from './literal.ts';

/** The names with which the keys of tables are shown. */
export interface TableNames {
  /** The ID of the keyspace that has these tables. Undefined for keys outside of any keyspace. */
  readonly keyspace?: string | undefined;
  /** Tessera's own tables by their ID. */
  readonly own: ReadonlyMap<number, SstSummary>;
  readonly tidb: ReadonlyMap<number, TableName>;
}

const STRICT = new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });
const TAG = { bytes: 1, string: 2, number: 3, negativeBigint: 4, bigint: 5, false: 6, true: 7, date: 8 } as const;
const DEFAULT_APP = 'default';
const SECTIONS: Readonly<Record<string, string>> = {
  d: '',
  e: 'expiry ',
  f: 'fence ',
  l: 'lock ',
  q: 'queue ',
  w: 'waiter ',
};

/** Returns undefined if the bytes are not valid UTF-8. */
export function textOf(bytes: Uint8Array): string | undefined {
  try {
    return STRICT.decode(bytes);
  } catch {
    return undefined;
  }
}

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

  /** Reads a section, and the tuple that fills the rest of the key. The section of entries has an empty name. */
  section(): { readonly section: string; readonly tuple: string } {
    const letter = String.fromCharCode(this.byte());
    const section = SECTIONS[letter];
    if (section === undefined) throw new RangeError('the key has an unknown section');
    if (letter === 'e') {
      const [time, expiring] = [formatLiteral(new Date(this.expect(TAG.number).float())), this.section()];
      return { ...expiring, section: `${section}${time} of ${expiring.section}` };
    }
    const parts: unknown[] = [];
    while (this.#at < this.#bytes.length) parts.push(this.#part());
    return { section, tuple: formatLiteral(parts) };
  }

  #part(): unknown {
    const tag = this.byte();
    if (tag === TAG.bytes) return this.escaped();
    if (tag === TAG.string) return STRICT.decode(this.escaped());
    if (tag === TAG.number) return this.float();
    if (tag === TAG.date) return new Date(this.float());
    if (tag === TAG.false || tag === TAG.true) return tag === TAG.true;
    if (tag !== TAG.bigint && tag !== TAG.negativeBigint) throw new RangeError('the key has an unknown tag');
    const mask = tag === TAG.bigint ? 0 : 0xff;
    const magnitude = Array.from({ length: this.byte() ^ mask }, () => this.byte() ^ mask);
    return (mask === 0 ? 1n : -1n) * BigInt(`0x${hexOf(magnitude)}`);
  }
}

export interface ApplicationKey {
  /** The key, such as `["users", "ada"]`, after its app unless that is the default one. */
  readonly text: string;
  /** Present if the key is that of an entry, and not of a lock, a queue or an index. */
  readonly entry?: { readonly app: string; readonly key: string };
}

export function applicationKey(hex: string): ApplicationKey | undefined {
  if (!hex.toUpperCase().startsWith(APPLICATION_PREFIX)) return undefined;
  try {
    const reader = new TupleReader(bytesOf(hex.slice(APPLICATION_PREFIX.length)));
    const app = STRICT.decode(reader.expect(TAG.string).escaped());
    const { section, tuple } = reader.section();
    const text = (app === DEFAULT_APP ? '' : `${formatLiteral(app)}: `) + section + tuple;
    return section === '' ? { text, entry: { app, key: tuple } } : { text };
  } catch {
    return undefined;
  }
}

function encodePart(part: unknown): number[] {
  const escaped = (bytes: Uint8Array): number[] => [
    ...[...bytes].flatMap((byte) => (byte === 0 ? [0, 0xff] : byte)),
    0,
  ];
  if (typeof part === 'boolean') return [part ? TAG.true : TAG.false];
  if (typeof part === 'string') return [TAG.string, ...escaped(new TextEncoder().encode(part))];
  if (part instanceof Uint8Array) return [TAG.bytes, ...escaped(part)];
  if (typeof part === 'bigint') {
    const digits = (part < 0n ? -part : part).toString(16);
    const magnitude = bytesOf(digits.length % 2 === 0 ? digits : `0${digits}`);
    const body = [magnitude.length, ...magnitude];
    return part < 0n ? [TAG.negativeBigint, ...body.map((byte) => byte ^ 0xff)] : [TAG.bigint, ...body];
  }
  const number = part instanceof Date ? part.getTime() : part;
  if (typeof number !== 'number' || Number.isNaN(number)) {
    throw new Error(
      `${formatLiteral(part)} is not a part of a key: use a string, number, bigint, boolean, Date or bytes`,
    );
  }
  const view = new DataView(new ArrayBuffer(8));
  view.setFloat64(0, number + 0);
  const body = new Uint8Array(view.buffer).map((byte, i) => byte ^ (number < 0 ? 0xff : i === 0 ? 0x80 : 0));
  return [part instanceof Date ? TAG.date : TAG.number, ...body];
}

/** Converts the key of an entry, in the form of {@link applicationKey}, to hex. */
export function parseApplicationKey(text: string): string {
  const { app = DEFAULT_APP, parts } = parseKeyLiteral(text);
  return APPLICATION_PREFIX + hexOf([...encodePart(app), 'd'.charCodeAt(0), ...parts.flatMap(encodePart)]);
}

/** The table under whose ID the definitions of all tables are stored. */
const CATALOG_ID = 2 ** 40;
const orderedInt = (hex: string): bigint => BigInt(`0x${hex}`) - 2n ** 63n;

type KeyColumn = null | bigint | number | Uint8Array;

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
  const table = `table ${visible(names?.own.get(tableId)?.name ?? tidb?.name ?? String(orderedInt(id)))}`;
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

/** An encoded column: null, a number with its type, or bytes in groups of eight with a marker that gives their padding. */
const COLUMN = /^(?:00|0([3457])(\w{16})|01((?:\w{16}FF)*\w{16})(F[7-9A-E]))/;

function columnOf([, type, digits = '', groups, marker = '']: RegExpExecArray): KeyColumn {
  if (type === '4') return BigInt(`0x${digits}`);
  if (type === '5') return new TupleReader(bytesOf(digits)).float();
  if (type !== undefined) return orderedInt(digits);
  if (groups === undefined) return null;
  return bytesOf(groups.replace(/(\w{16})FF/g, '$1').slice(0, -2 * (0xff - Number.parseInt(marker, 16))));
}

/** Appends the leading columns of `hex` to `text`, up to the first one of another type. */
function withColumns(text: string, hex: string): Pick<TableKey, 'text' | 'rest'> {
  const columns: KeyColumn[] = [];
  let rest = hex;
  for (let match = COLUMN.exec(rest); match !== null; match = COLUMN.exec(rest)) {
    columns.push(columnOf(match));
    rest = rest.slice(match[0].length);
  }
  const texts = columns.map((one) => (one instanceof Uint8Array ? formatLiteral(textOf(one) ?? one) : String(one)));
  return { text: columns.length === 0 ? text : `${text} (${texts.join(', ')})`, rest };
}
