/** Looks up keys in the table of `ignored-keys.ts`, and reports the settings that a server does not apply. */
import type { Logger } from '../logger.ts';
import { IGNORED_KEYS, type IgnoredKeyGroup } from './ignored-keys.ts';

export type ServerKind = 'store' | 'pd';

/** A setting that promises security, privacy, durability or a bound on a resource, but has no effect. */
export interface UnkeptPromise {
  readonly key: string;
  /** A complete sentence. */
  readonly reason: string;
}

const groupsByKey: Partial<Record<ServerKind, ReadonlyMap<string, IgnoredKeyGroup>>> = {};

/** Maps the full path of each ignored key to its group, in the order of the table. */
export function ignoredKeysOf(server: ServerKind): ReadonlyMap<string, IgnoredKeyGroup> {
  return (groupsByKey[server] ??= new Map(
    IGNORED_KEYS.flatMap((group) => pathsOf(group[server] ?? '').map((path) => [path, group] as const)),
  ));
}

function pathsOf(list: string): string[] {
  return [...list.matchAll(/\[(.*?)\]([^[]+)/g)].flatMap(([, section, names = '']) =>
    names
      .trim()
      .split(/\s+/)
      .map((name) => (section === '' ? name : `${section}.${name}`)),
  );
}

/** Returns undefined if the table does not list the key. */
export function ignoredKeyGroup(server: ServerKind, path: string): IgnoredKeyGroup | undefined {
  const groups = ignoredKeysOf(server);
  if (server === 'store') {
    const generic = path
      .replace(/^(?:rocksdb|raftdb)\.(?:default|write|lock|raft|ver-default)cf\./, 'rocksdb.*cf.')
      .replace(/^(?:rocksdb|raftdb)\.titan\./, '*.titan.');
    return groups.get(generic);
  }
  const cut = path.lastIndexOf('.');
  return groups.get(path) ?? (cut === -1 ? undefined : ignoredKeyGroup(server, path.slice(0, cut)));
}

/** Returns the promises that these values of ignored keys make. */
export function unkeptPromises(
  server: ServerKind,
  settings: Iterable<readonly [key: string, value: unknown]>,
): UnkeptPromise[] {
  return [...settings].flatMap(([key, value]) => {
    const group = ignoredKeyGroup(server, key);
    if (group?.kind !== 'promise') return [];
    const text = Array.isArray(value) ? (value.length === 0 ? '' : 'list') : String(value);
    const isOff = /^(|false|0+ ?[a-z]*)$/i.test(text);
    const isHarmless = group.harmless?.includes(text) === true || Number(text) >= (group.harmlessFrom ?? Number.NaN);
    return isOff || isHarmless ? [] : [{ key, reason: group.reason }];
  });
}

/** Logs one warning for each unkept promise, and one for all other ignored keys. */
export function warnOfUnapplied(log: Logger, ignored: readonly string[], unkept: readonly UnkeptPromise[]): void {
  for (const { key, reason } of unkept) log.warn?.('SETTING NOT ENFORCED', { setting: key, reason });
  const others = ignored.filter((path) => !unkept.some(({ key }) => key === path));
  if (others.length === 0) return;
  log.warn?.('ignoring TiKV configuration keys that have no effect in Tessera', { settings: others.join(', ') });
}
