/** Table definitions, and the row types that are inferred from them. */
import type { TemporalInstant, TemporalPlainDate } from '@tessera/base';

/** Case-insensitive collations for text columns. Those with `ai` in the name are also accent-insensitive. */
export type Collation = 'utf8mb4_general_ci' | 'utf8mb4_unicode_ci' | 'utf8mb4_0900_ai_ci';

export type JsonValue =
  null | boolean | number | string | readonly JsonValue[] | { readonly [member: string]: JsonValue };

type PlainType =
  | 'int'
  | 'bigint'
  | 'real'
  | `decimal(${number},${number})`
  | 'text'
  | `text collate ${Collation}`
  | 'bytes'
  | 'boolean'
  | 'date'
  | 'datetime'
  | 'duration'
  | 'json';

/**
 * The type of a column. A trailing `?` makes it nullable.
 *
 *   int            number    a safe integer, below 2^53 in magnitude
 *   bigint         bigint    a signed 64-bit integer
 *   real           number
 *   decimal(12,2)  string    '10.50': 12 digits, 2 of them after the decimal point
 *   text           string    `text collate utf8mb4_0900_ai_ci` ignores case and accents
 *   bytes          Uint8Array
 *   boolean        boolean
 *   date           string    '1815-12-10'; calls also take a `Temporal.PlainDate`
 *   datetime       Date      millisecond precision; calls also take a `Temporal.Instant`
 *   duration       number    milliseconds, up to 838 hours
 *   json           any JSON value
 */
export type ColumnType = PlainType | `${PlainType}?`;

export type Columns = Readonly<Record<string, ColumnType>>;

/** The type of a `json` column whose values have the TypeScript type `V`. See {@link jsonColumn}. */
export type JsonColumn<V, T extends 'json' | 'json?' = 'json'> = T & { readonly $value: V };

/**
 * Declares a `json` column with a TypeScript type, as in `tags: jsonColumn<string[]>()`. The type is not checked at run
 * time, and is not stored.
 */
export function jsonColumn<V>(): JsonColumn<V>;
export function jsonColumn<V>(options: { readonly nullable: true }): JsonColumn<V | null, 'json?'>;
export function jsonColumn(options?: { readonly nullable: true }): string {
  return options?.nullable === true ? 'json?' : 'json';
}

/** The type of a `text` column whose values have the TypeScript type `V`. See {@link textColumn}. */
export type TextColumn<V, T extends 'text' | 'text?' = 'text'> = T & { readonly $value: V };

/**
 * Declares a `text` column with a narrower TypeScript type, as in `status: textColumn<'new' | 'paid'>()`. The type is
 * not checked at run time, and is not stored.
 */
export function textColumn<V extends string>(): TextColumn<V>;
export function textColumn<V extends string>(options: { readonly nullable: true }): TextColumn<V | null, 'text?'>;
export function textColumn(options?: { readonly nullable: true }): string {
  return options?.nullable === true ? 'text?' : 'text';
}

type PlainValue<T extends string> = T extends 'int' | 'real' | 'duration'
  ? number
  : T extends 'bigint'
    ? bigint
    : T extends 'bytes'
      ? Uint8Array
      : T extends 'boolean'
        ? boolean
        : T extends 'datetime'
          ? // biome-ignore lint/style/noRestrictedGlobals: a value, not the clock
            Date
          : T extends 'json'
            ? JsonValue
            : string;

/** The value of a column in a row. */
export type ValueOf<T extends string> = T extends { readonly $value: infer V }
  ? V
  : T extends `${infer Plain}?`
    ? PlainValue<Plain> | null
    : PlainValue<T>;

/** The value of a column that a call takes: the one that reads return, or its equivalent in Temporal. */
export type InputOf<T extends string> =
  | ValueOf<T>
  | (T extends 'datetime' | 'datetime?' ? TemporalInstant : T extends 'date' | 'date?' ? TemporalPlainDate : never);

type NullableName<C extends Columns> = { [N in keyof C]: C[N] extends `${string}?` ? N : never }[keyof C];

/** What the types of rows are made from: the type of a definition, or that of its `columns`. */
export type Shape = Columns | { readonly columns: Columns };

/**
 * The columns of a {@link Shape}. Unknown columns may have any key, because TypeScript falls back to them in code that
 * is generic in `C`, where `keyof C` must be able to index `Row<C>`.
 */
export type ColumnsOf<S extends Shape> = S extends { readonly columns: infer C extends Columns }
  ? C
  : string extends keyof S
    ? Readonly<Record<PropertyKey, Extract<S, Columns>[string]>>
    : Extract<S, Columns>;

/** The columns to which a definition gives a default or a generator. */
export type OptionalName<S> = S extends { readonly columns: infer C extends Columns }
  ?
      | ('generated' extends keyof S ? keyof NonNullable<S['generated']> : never)
      | ('defaults' extends keyof S ? keyof NonNullable<S['defaults']> : never) extends infer N
    ? N & keyof C & string
    : never
  : never;

/** A row as it is returned by reads, as in `Row<typeof definition>`. */
export type Row<S extends Shape> = { -readonly [N in keyof ColumnsOf<S>]: ValueOf<ColumnsOf<S>[N]> };

/**
 * A row for an insert or upsert. Nullable columns may be omitted, and so may `O`: those with a default or generator.
 */
export type NewRow<S extends Shape, O extends keyof ColumnsOf<S> = never> = RowWithout<
  ColumnsOf<S>,
  O | (OptionalName<S> & keyof ColumnsOf<S>)
>;

type RowWithout<C extends Columns, O extends keyof C> = {
  readonly [N in Exclude<keyof C, NullableName<C> | O>]: InputOf<C[N]>;
} & {
  readonly [N in NullableName<C> | O]?: InputOf<C[N]> | undefined;
};

export type ColumnName<C extends Columns> = keyof C & string;

/** The name of one column, or the ordered columns of a composite key. */
export type PrimaryKey<C extends Columns> = ColumnName<C> | readonly [ColumnName<C>, ...ColumnName<C>[]];

/** The primary key of a row: one value, or an array of values for a composite key. */
export type Key<C extends Columns, P extends PrimaryKey<C>> =
  P extends ColumnName<C>
    ? InputOf<C[P]>
    : { readonly [I in keyof P]: P[I] extends ColumnName<C> ? InputOf<C[P[I]]> : never };

type Leading<T> = T extends readonly [...infer Rest, unknown] ? Readonly<T> | Leading<Rest> : never;

/** The values of the first columns of a primary key, as an array. */
export type KeyPrefix<C extends Columns, P extends PrimaryKey<C>> = string extends keyof C
  ? readonly unknown[]
  : Leading<P extends ColumnName<C> ? [Key<C, P>] : Key<C, P>>;

export type Indexes<C extends Columns> = Readonly<Record<string, readonly [ColumnName<C>, ...ColumnName<C>[]]>>;

/**
 * `increment` numbers the rows 1, 2, 3 and so on, possibly with gaps. It requires a primary key of one `int` or
 * `bigint` column. `uuid` fills a text column with a UUID of version 7, which sorts by creation time.
 */
export type Generator = 'increment' | 'uuid';

/** The time to live of rows. */
export interface TableTtl<N extends string = string> {
  /** A `datetime` column. A row in which it is null never expires. */
  readonly column: N;
  /** How long after the time in `column` a row expires. Default: 0. */
  readonly seconds?: number;
}

export interface TableDefinition<
  C extends Columns = Columns,
  P extends PrimaryKey<C> = PrimaryKey<C>,
  O extends ColumnName<C> = never,
> {
  readonly name: string;
  readonly columns: C;
  /** The primary key columns, which must not be nullable. A single `int` or `bigint` column is the fastest. */
  readonly primaryKey: P;
  /** The secondary indexes by name, each with its columns in order. */
  readonly indexes?: Indexes<C>;
  /** The unique indexes by name. No two rows may have the same values in one, unless one of the values is null. */
  readonly uniqueIndexes?: Indexes<C>;
  /** The columns whose values are generated if an insert omits them, such as `{ id: 'increment' }`. */
  readonly generated?: { readonly [N in O]?: Generator };
  /** The values of columns that an insert or upsert omits. A function is called once for each row. */
  readonly defaults?: { readonly [N in O]?: InputOf<C[N]> | (() => InputOf<C[N]>) };
  /** Makes rows expire. An expired row is never returned, and is deleted in the background. */
  readonly ttl?: TableTtl<ColumnName<C>>;
}

/**
 * Returns the definition as it is, with the exact types of its columns and keys. A definition in a variable or in its own
 * file needs this, because TypeScript would widen `'int'` to `string`.
 */
export function defineTable<const C extends Columns, const P extends PrimaryKey<C>, O extends ColumnName<C> = never>(
  definition: TableDefinition<C, P, O>,
): TableDefinition<C, P, O> {
  return definition;
}

/** A definition whose columns are not known at compile time. */
export type AnyDefinition = TableDefinition<Columns, PrimaryKey<Columns>, string>;
