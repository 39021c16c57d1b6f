/**
 * The table of one run: its column types, the values that clients use, and the successive versions of its definition.
 * Every type has only a few values, which include the limits of the type, so that collisions and boundaries are common.
 */
// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a column value here, not the clock
import { type Prng, toHex } from '@tessera/base';
import type { Columns, TableDefinition } from '@tessera/client';

export type SqlValue = string | number | bigint | null;
export type PlainRow = Readonly<Record<string, unknown>>;

export interface Kind {
  readonly type: Columns[string];
  readonly values: readonly unknown[];
  /** Converts a value to one that SQLite orders and compares in the same way. */
  readonly toSql: (value: never) => SqlValue;
  readonly sqlCollation?: string;
}

const INT_MAX = Number.MAX_SAFE_INTEGER;
const DURATION_MAX = (838 * 3600 + 59 * 60 + 59) * 1000;
const same = (value: SqlValue): SqlValue => value;

export const INT: Kind = {
  type: 'int',
  values: [-INT_MAX, -256, -1, 0, 1, 2, 254, 255, 256, 65_535, INT_MAX],
  toSql: BigInt,
};
const BIGINT: Kind = {
  type: 'bigint',
  values: [-(2n ** 63n), 1n - 2n ** 63n, -1n, 0n, 1n, 255n, 256n, 2n ** 56n - 1n, 2n ** 63n - 2n, 2n ** 63n - 1n],
  toSql: same,
};
export const KINDS: readonly Kind[] = [
  INT,
  BIGINT,
  {
    type: 'real',
    values: [-Number.MAX_VALUE, -1.5, -Number.MIN_VALUE, -0, 0, Number.MIN_VALUE, 0.1, 2 ** 53, Number.MAX_VALUE],
    toSql: (value: number) => value + 0,
  },
  {
    type: 'decimal(12,2)',
    values: ['-9999999999.99', '-1.00', '-0.01', '-0.00', '0', '0.01', '1.5', '1.50', '1000000000', '9999999999.99'],
    toSql: (value: string) => BigInt(Math.round(Number(value) * 100)),
  },
  {
    type: 'text',
    values: ['', ' ', 'a', 'a ', 'A', 'a%', 'abcdefgh', 'abcdefghi', 'é', '\u{10ffff}', '\u{10ffff}\u{10ffff}'],
    toSql: same,
  },
  {
    type: 'text collate utf8mb4_general_ci',
    values: ['', 'a', 'A', 'ab', 'aB', 'b', 'C', 'abcdefgh', 'z', 'ZZ'],
    toSql: same,
    sqlCollation: 'NOCASE',
  },
  {
    type: 'bytes',
    values: [[], [0], [0, 0], [1], [1, 255], [2], [255], Array(8).fill(0), Array(8).fill(255), Array(9).fill(255)].map(
      (bytes) => Uint8Array.from(bytes),
    ),
    toSql: (value: Uint8Array) => toHex(value),
  },
  { type: 'boolean', values: [false, true], toSql: BigInt },
  { type: 'date', values: ['0001-01-01', '0099-12-31', '1969-12-31', '2000-02-29', '9999-12-31'], toSql: same },
  {
    type: 'datetime',
    values: [-62_135_596_800_000, -1, 0, 1, 999, 1000, 253_402_300_799_999].map((ms) => new Date(ms)),
    toSql: (value: Date) => BigInt(value.getTime()),
  },
  { type: 'duration', values: [-DURATION_MAX, -1000, -1, 0, 1, 999, DURATION_MAX], toSql: BigInt },
];

/** The column that updates increment. Its values are small, so that it cannot overflow. */
export const COUNTER = 'n';
export const SMALL_INT: Kind = { type: 'int', values: [-1, 0, 1, 127], toSql: BigInt };
/** The TTL column. Its times are far from the simulated clock, so a row has either always or never expired. */
export const EXPIRY: Kind = {
  type: 'datetime',
  values: [0, 7e12, 7e12 + 1, 8e12].map((ms) => new Date(ms)),
  toSql: (value: Date) => BigInt(value.getTime()),
};

/** The last version adds a unique index, whose build fails while the table contains duplicates. */
export const LAST_VERSION = 3;
/** Clients corrupt this index on purpose, and query its column only after the final repair. */
export const CORRUPTED = { index: 'byW', id: 1, column: 'w' } as const;

export class Schema {
  readonly kinds: ReadonlyMap<string, Kind>;
  readonly primaryKey: readonly [string, ...string[]];
  /** The primary keys that clients use. */
  readonly keys: readonly (readonly unknown[])[];
  /** One of the keys, whose row is rarely inserted, so that a long transaction can do so. */
  readonly rareKey: readonly unknown[];

  constructor(prng: Prng) {
    const any = (): Kind => prng.pick(KINDS);
    const shape = prng.pick(['integer', 'integer', 'other', 'composite'] as const);
    const id = shape === 'integer' ? prng.pick([INT, BIGINT, BIGINT]) : any();
    const primary = shape === 'composite' ? { id, part: any() } : { id };
    const ttl = prng.chance(0.4) ? { expiry: EXPIRY } : {};
    this.kinds = new Map(
      Object.entries({
        ...primary,
        a: any(),
        b: any(),
        u: any(),
        v: any(),
        w: INT,
        [COUNTER]: SMALL_INT,
        ...ttl,
        c: any(),
      }),
    );
    this.primaryKey = shape === 'composite' ? ['id', 'part'] : ['id'];
    this.keys =
      shape === 'composite'
        ? Array.from({ length: 12 }, () => this.primaryKey.map((name) => prng.pick(this.kind(name).values)))
        : id.values.map((value) => [value]);
    this.rareKey = prng.pick(this.keys);
  }

  kind(column: string): Kind {
    return this.kinds.get(column) as Kind;
  }

  isNullable(column: string): boolean {
    return column !== 'a' && !this.primaryKey.includes(column);
  }

  /** Version 1 adds the column `c`. */
  columns(version: number): string[] {
    return [...this.kinds.keys()].filter((name) => name !== 'c' || version >= 1);
  }

  definition(version: number): TableDefinition {
    const types = this.columns(version).map((name) => [
      name,
      this.kind(name).type + (this.isNullable(name) ? '?' : ''),
    ]);
    return {
      name: 'things',
      columns: Object.fromEntries(types) as Columns,
      primaryKey: this.primaryKey,
      indexes: {
        [CORRUPTED.index]: [CORRUPTED.column],
        byA: ['a'],
        ...(version >= 1 && { byB: ['b', 'a'] }),
        ...(version >= 2 && { byC: ['c'] }),
      },
      ...(this.kinds.has('expiry') && { ttl: { column: 'expiry' } }),
      uniqueIndexes: { byU: ['u'], ...(version >= LAST_VERSION && { byV: ['v'] }) },
    };
  }

  toSql(column: string, value: unknown): SqlValue {
    return value === null || value === undefined ? null : this.kind(column).toSql(value as never);
  }
}

/** Copies an argument, so that the copy can be passed to the client and then overwritten. */
export function lend<T>(value: T): T {
  return structuredClone(value);
}

/** Overwrites an argument in place, as a caller does that reuses its objects before it awaits the call. */
export function overwrite(value: unknown): void {
  if (value instanceof Uint8Array) value.fill(0x55);
  else if (value instanceof Date) value.setTime(0x55);
  else if (typeof value === 'object' && value !== null) {
    for (const [name, member] of Object.entries(value)) {
      overwrite(member);
      (value as Record<string, unknown>)[name] = 'overwritten';
    }
  }
}
