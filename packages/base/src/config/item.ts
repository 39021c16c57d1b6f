/**
 * Describes one configuration key: its kind, default, bounds and properties. Each server has one table of these,
 * indexed by dotted path (`section.key`), from which parsing, validation and documentation are derived.
 */

export type ConfigKind = 'text' | 'flag' | 'integer' | 'float' | 'duration' | 'size' | 'list' | 'map';

export interface ConfigItem<T> {
  readonly kind: ConfigKind;
  readonly default: T;
  /** One line for the sample file. */
  readonly about?: string;
  readonly min?: number;
  readonly max?: number;
  /** 0 is valid even though it is below `min`. It disables the limit or the task. */
  readonly orZero?: boolean;
  readonly oneOf?: readonly string[];
  /** A size that is written as a number of bytes, without a unit. */
  readonly bare?: boolean;
  /** Maps lower-case aliases to values of `oneOf`. If it is set, the value is case-insensitive. */
  readonly spellings?: Readonly<Record<string, string>>;
  /** A size that may be a share of the machine's memory, such as "45%". */
  readonly ofMemory?: boolean;
  /** May be changed while running. */
  readonly online?: boolean;
  /** True if the key is accepted for compatibility with TiKV's config files but has no effect. */
  readonly inert?: boolean;
}

export type ConfigItems = Readonly<Record<string, ConfigItem<unknown>>>;
type Extra = Omit<ConfigItem<never>, 'kind' | 'default'>;

function item<T>(kind: ConfigKind, common: Extra = {}) {
  return (value: T, extra: Extra = {}): ConfigItem<T> => ({ kind, default: value, ...common, ...extra });
}

export const text = item<string>('text');
export const flag = item<boolean>('flag');
/** Numbers must not be negative unless `min` allows it. */
export const integer = item<number>('integer', { min: 0 });
export const float = item<number>('float', { min: 0 });
/** Milliseconds. */
export const duration = item<number>('duration', { min: 0 });
/** Bytes. */
export const size = item<number>('size', { min: 0 });
export const list = item<readonly string[]>('list');
/** A map from names to strings. */
export const map = item<Readonly<Record<string, string>>>('map');

/** The settings that a table describes, by dotted path: durations in milliseconds, sizes in bytes. */
export type ConfigOf<Items extends ConfigItems> = { readonly [K in keyof Items]: Items[K]['default'] };
