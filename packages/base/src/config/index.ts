/** Table-driven configuration. `store` and `pd` each define their own table of keys and validation rules. */
export { ConfigTable, type ConfigTableOptions } from './config-table.ts';
export { IGNORED_KEYS, type IgnoredKeyGroup } from './ignored-keys.ts';
export * from './item.ts';
export type { TikvDomain } from './tikv-domain.ts';
export { readToml, TomlFault, type TomlTable } from './toml.ts';
export * from './unapplied.ts';
