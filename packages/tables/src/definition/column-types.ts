/** The types of columns, and those of their values. */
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
