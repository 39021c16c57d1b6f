/** Recognizes the configuration keys of TiKV, including those that have no effect on this store. */
import { KNOWN_TIKV_KEYS } from './known-tikv-keys.ts';

let known: Set<string> | undefined;

/** The full paths of TiKV's keys. `*cf` and `*.titan` stand for several sections. */
export function knownTikvKeys(): ReadonlySet<string> {
  known ??= new Set(
    Object.entries(KNOWN_TIKV_KEYS).flatMap(([section, names]) => {
      const prefix = section === '' ? '' : `${section}.`;
      return names
        .trim()
        .split(/\s+/)
        .map((name) => prefix + name);
    }),
  );
  return known;
}

/** Whether `path` is a key of TiKV's configuration. */
export function isKnownTikvKey(path: string): boolean {
  const generic = path
    .replace(/^(?:rocksdb|raftdb)\.(?:default|write|lock|raft|ver-default)cf\./, 'rocksdb.*cf.')
    .replace(/^(?:rocksdb|raftdb)\.titan\./, '*.titan.');
  return knownTikvKeys().has(generic);
}
