/** Table definitions, and the row types that are inferred from them. */

/** Case-insensitive collations for text columns. Those with `ai` in the name are also accent-insensitive. */
export type Collation = 'utf8mb4_general_ci' | 'utf8mb4_unicode_ci' | 'utf8mb4_0900_ai_ci';

export type JsonValue =
  | null
  | boolean
  | number
  | string
  | readonly JsonValue[]
  | { readonly [member: string]: JsonValue };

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
 *   date           string    '1815-12-10'
 *   datetime       Date      millisecond precision
 *   duration       number    milliseconds, up to 838 hours
 *   json           any JSON value
 */
export type ColumnType = PlainType | `${PlainType}?`;

export type Columns = Readonly<Record<string, ColumnType>>;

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
export type ValueOf<T extends string> = T extends `${infer Plain}?` ? PlainValue<Plain> | null : PlainValue<T>;

type NullableName<C extends Columns> = { [N in keyof C]: C[N] extends `${string}?` ? N : never }[keyof C];

/** A row as it is returned by reads. */
export type Row<C extends Columns> = { -readonly [N in keyof C]: ValueOf<C[N]> };

/** A row for an insert or upsert. Nullable columns may be omitted. */
export type NewRow<C extends Columns> = { readonly [N in Exclude<keyof C, NullableName<C>>]: ValueOf<C[N]> } & {
  readonly [N in NullableName<C>]?: ValueOf<C[N]> | undefined;
};

export type ColumnName<C extends Columns> = keyof C & string;

/** The name of one column, or the ordered columns of a composite key. */
export type PrimaryKey<C extends Columns> = ColumnName<C> | readonly [ColumnName<C>, ...ColumnName<C>[]];

/** The primary key of a row: one value, or an array of values for a composite key. */
export type Key<C extends Columns, P extends PrimaryKey<C>> =
  P extends ColumnName<C>
    ? ValueOf<C[P]>
    : { readonly [I in keyof P]: P[I] extends ColumnName<C> ? ValueOf<C[P[I]]> : never };

export type Indexes<C extends Columns> = Readonly<Record<string, readonly [ColumnName<C>, ...ColumnName<C>[]]>>;

export interface TableDefinition<C extends Columns = Columns, P extends PrimaryKey<C> = PrimaryKey<C>> {
  readonly name: string;
  readonly columns: C;
  /** The primary key columns, which must not be nullable. A single `int` or `bigint` column is the fastest. */
  readonly primaryKey: P;
  /** The secondary indexes by name, each with its columns in order. */
  readonly indexes?: Indexes<C>;
  /** The unique indexes by name. No two rows may have the same values in one, unless one of the values is null. */
  readonly uniqueIndexes?: Indexes<C>;
}
