/** Table definitions, and the row types that are inferred from them. */
import type { Schema } from '@tessera/client-core/schema';
import type { Columns, ColumnsOf, InputOf, Shape, ValueOf } from './column-types.ts';
import type { Check } from './filter.ts';

export * from './column-types.ts';

type NullableName<C extends Columns> = { [N in keyof C]: C[N] extends `${string}?` ? N : never }[keyof C];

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

/** What happens to the rows that reference a deleted row: they prevent the deletion, are deleted too, or get null. */
export type OnDelete = 'restrict' | 'cascade' | 'set null';

/** A foreign key. A row in which one of the columns is null references nothing. */
export interface TableReference<N extends string = string> {
  /** The columns that hold the primary key of the referenced row, in its order and with its types. */
  readonly columns: readonly N[];
  /** The name of the referenced table, which must exist in the same app. It may be this table. */
  readonly table: string;
  /** Default: `restrict`. With `set null`, those of the columns that are nullable become null. */
  readonly onDelete?: OnDelete;
}

/** An exclusion constraint: the ranges of rows with equal values must not overlap. */
export interface TableExclusion<C extends Columns = Columns> {
  /** The columns that identify the resource, such as a room. A row in which one of them is null is exempt. */
  readonly equal: readonly ColumnName<C>[];
  /** Two columns of one type. The range includes its start and excludes its end, and a null bound is unlimited. */
  readonly range: readonly [start: ColumnName<C>, end: ColumnName<C>];
  /** Limits the constraint to the rows that match this filter. Default: all rows. */
  readonly where?: Check<C>;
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
  /** The check constraints by name. A write fails if a filter is false for a row. As in SQL, a comparison with null passes. */
  readonly checks?: Readonly<Record<string, NoInfer<Check<C>>>>;
  /** The foreign keys by name. No row may reference a missing one. */
  readonly references?: Readonly<Record<string, NoInfer<TableReference<ColumnName<C>>>>>;
  /** The exclusion constraints by name, such as for bookings that must not overlap. */
  readonly exclusions?: Readonly<Record<string, NoInfer<TableExclusion<C>>>>;
  /** A Standard Schema that validates each whole row that this table object writes. Unlike constraints, it is not stored. */
  readonly schema?: Schema<unknown, unknown>;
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
