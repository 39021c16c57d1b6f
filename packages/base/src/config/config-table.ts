/**
 * Derives everything from a table of {@link ConfigItem}s: reading values from parsed TOML or JSON, checking bounds,
 * formatting values, and generating the sample file. It does no I/O. The owner parses the file, checks rules that span
 * several keys, and supplies the error class through `fault`.
 */
import type { ConfigItem, ConfigItems, ConfigKind, ConfigOf } from './item.ts';
import { closestSupported, type TikvDomain } from './tikv-domain.ts';
import { lineWhere } from './toml.ts';
import type { UnkeptPromise } from './unapplied.ts';
import { convert, EXPECTED, isTable, outOfBounds, shown, tomlText } from './value.ts';

export interface ChangeableKey {
  readonly key: string;
  readonly about: string;
  readonly value: string;
  readonly initial: string;
  readonly kind: ConfigKind;
  readonly choices?: readonly string[];
}

export interface ConfigTableOptions {
  /** Creates the error for the value at `path`. `problem` is a phrase such as "must be a whole number, got true". */
  readonly fault: (path: string, problem: string) => Error;
  /** Maps an alternative spelling to the canonical name. By default, names are unchanged. */
  readonly normalize?: (name: string) => string;
  /**
   * Accept a plain number as a duration in milliseconds. By default it is rejected, because the unit may be missing by
   * mistake.
   */
  readonly bareDurations?: boolean;
  /** Older names of keys. Where a file has both, the current name wins. */
  readonly aliases?: Readonly<Record<string, string>>;
  /** The keys for which TiKV accepts more values than their items do. */
  readonly tikvDomains?: Readonly<Record<string, TikvDomain>>;
}

export class ConfigTable<Items extends ConfigItems> {
  readonly keys: readonly (keyof Items & string)[];
  readonly #items: Items;
  readonly #options: ConfigTableOptions;

  constructor(items: Items, options: ConfigTableOptions) {
    this.keys = Object.keys(items);
    this.#items = items;
    this.#options = options;
  }

  has(path: string): path is keyof Items & string {
    return Object.hasOwn(this.#items, path);
  }

  item(key: keyof Items & string): ConfigItem<unknown> {
    return this.#items[key] as ConfigItem<unknown>;
  }

  defaults(): ConfigOf<Items> {
    const config: Record<string, unknown> = {};
    for (const key of this.keys) config[key] = this.item(key).default;
    return config as ConfigOf<Items>;
  }

  /**
   * Flattens nested tables into dotted paths, including unknown ones. A map item is one leaf, and its names are not
   * normalized.
   */
  leaves(table: Readonly<Record<string, unknown>>): [path: string, value: unknown][] {
    const { aliases = {} } = this.#options;
    const leaves = this.#leavesBelow(table, '');
    const isOld = ([path]: [string, unknown]): boolean => Object.hasOwn(aliases, path);
    const renamed = leaves.filter(isOld).map(([path, value]): [string, unknown] => [aliases[path] as string, value]);
    return renamed.length === 0 ? leaves : [...renamed, ...leaves.filter((leaf) => !isOld(leaf))];
  }

  #leavesBelow(table: Readonly<Record<string, unknown>>, prefix: string): [path: string, value: unknown][] {
    return Object.entries(table).flatMap(([name, value]): [string, unknown][] => {
      const path = prefix + (this.#options.normalize?.(name) ?? name);
      const isMap = this.has(path) && this.item(path).kind === 'map';
      return isTable(value) && !isMap ? this.#leavesBelow(value, `${path}.`) : [[path, value]];
    });
  }

  /**
   * Prefixes `message` with the location of the first key that it names, as in "x.toml:7: ...". `toml` is the content
   * of `file`. The message is unchanged if that key comes from `changes`, which override the file.
   */
  placed(message: string, file: string, toml: string, changes: Readonly<Record<string, unknown>>): string {
    for (const [word] of message.matchAll(/[\w-]+(?:\.[\w-]+)*/g)) {
      if (Object.hasOwn(changes, word)) return message;
      const line = lineWhere(toml, (document) =>
        this.leaves(document).some(([path]) => path === word || word.startsWith(`${path}.`)),
      );
      if (line !== undefined) return `${file}:${line}: ${message}`;
    }
    return `${file}: ${message}`;
  }

  /**
   * Converts a value from TOML, JSON or a command line to the configuration's units. `memoryBytes` is the machine's
   * memory, for keys that accept a percentage of it. If the caller passes `replaced`, a value that only TiKV supports
   * becomes the closest supported one, and is reported there. Throws `fault`.
   */
  read(key: keyof Items & string, value: unknown, memoryBytes?: number, replaced?: UnkeptPromise[]): unknown {
    const item = this.item(key);
    const result = convert(item, value, { bareDurations: this.#options.bareDurations ?? false, memoryBytes });
    const expected = item.ofMemory === true ? `${EXPECTED.size} or "45%" of the memory` : EXPECTED[item.kind];
    const problem = result === undefined ? expected : outOfBounds(item, result);
    if (problem === undefined) return result;
    const domain = this.#options.tikvDomains?.[key];
    const closest = domain && closestSupported(item, domain, result);
    if (closest === undefined || replaced === undefined) throw this.#fault(key, problem, value);
    if (result !== 0 || domain?.zero !== 'default') {
      const reason = `Tessera does not support ${JSON.stringify(value)}, and uses ${tomlText(item, closest)} instead.`;
      replaced.push({ key, reason });
    }
    return closest;
  }

  /** Throws `fault` for the first value that is out of its bounds. */
  checkBounds(config: ConfigOf<Items>): void {
    for (const key of this.keys) {
      const problem = outOfBounds(this.item(key), config[key]);
      if (problem !== undefined) throw this.#fault(key, problem, config[key]);
    }
  }

  #fault(key: string, expected: string, value: unknown): Error {
    return this.#options.fault(key, `must be ${expected}, got ${JSON.stringify(value)}`);
  }

  /** Formats a value with its unit, as in config files and the HTTP API. */
  shown(key: keyof Items & string, value: unknown): unknown {
    return shown(this.item(key), value);
  }

  /** A value as TOML text. */
  toml(key: keyof Items & string, value: unknown): string {
    return tomlText(this.item(key), value);
  }

  /** Returns nested JSON for the keys that `wanted` selects, relative to `prefix` (such as `schedule.`). */
  json(
    config: ConfigOf<Items>,
    wanted: (item: ConfigItem<unknown>) => boolean = () => true,
    prefix = '',
  ): Record<string, unknown> {
    const root: Record<string, unknown> = {};
    for (const key of this.keys) {
      if (!key.startsWith(prefix) || !wanted(this.item(key))) continue;
      const names = key.slice(prefix.length).split('.');
      const last = names.pop() as string;
      let table = root;
      for (const name of names) table = (table[name] ??= {}) as Record<string, unknown>;
      table[last] = this.shown(key, config[key]);
    }
    return root;
  }

  /** Lists the keys that can be changed online and have an effect, with values in command-line syntax. */
  changeable(config: ConfigOf<Items>): ChangeableKey[] {
    return this.keys.flatMap((key) => {
      const { kind, about = '', online, inert, oneOf, default: initial } = this.item(key);
      if (online !== true || inert === true) return [];
      const text = (value: unknown): string => String(this.shown(key, value));
      const choices = oneOf === undefined ? {} : { choices: oneOf };
      return [{ key, about, value: text(config[key]), initial: text(initial), kind, ...choices }];
    });
  }

  /** Generates a config file with every key at its default. `comment` returns the comment to print above a key. */
  sample(title: string, comment: (item: ConfigItem<unknown>) => string | undefined): string {
    const lines = [`# ${title}`];
    const tableOf = (key: string): string => key.slice(0, Math.max(0, key.lastIndexOf('.')));
    // TOML allows each table only once, so group the keys by table.
    const byTable = Map.groupBy(this.keys, tableOf);
    let section = '';
    for (const key of [...byTable.values()].flat()) {
      const cut = key.lastIndexOf('.');
      const table = tableOf(key);
      if (table !== section) {
        section = table;
        lines.push('', `[${section}]`);
      }
      const item = this.item(key);
      const text = comment(item);
      if (text !== undefined) lines.push(`# ${text}`);
      lines.push(`${key.slice(cut + 1)} = ${tomlText(item, item.default)}`);
    }
    return `${lines.join('\n')}\n`;
  }
}
