/**
 * Restores tables into a database that has tables of its own. Every database numbers its tables from the same ID, so
 * the restored tables get new IDs, and their definitions are added to the target's catalog after their rows.
 */

import { clip, concatBytes, copyBytes, fromUtf8, gapsOf, overlapOf, prefixEnd, startsWith } from '@tessera/base';
import type { Client } from '@tessera/client';
import { keyLayoutOf } from '@tessera/client/extension';
import {
  DEFINITION_PREFIX,
  decodeBytes,
  decodeWriteRecord,
  LogEventCursor,
  tablePrefix,
  timestampOfKey,
} from '@tessera/codec';
import {
  allocateTableId,
  decodeStored,
  hasCatalog,
  ownershipAmong,
  replaceStored,
  type StoredTable,
  storedTables,
  TABLE_KEYS,
} from '@tessera/tables/catalog';
import { BackupError } from '../common/backup-error.ts';
import type { Chain } from '../format/chain.ts';
import { readSst } from '../format/read-sst.ts';
import { partsWithin, readEvents } from '../log/log-span.ts';
import { PrefixMove, type Slice } from './prefix-move.ts';

type TableIds = Readonly<Record<number, number>>;
/** The last definition of each table that a chain has changed, or undefined for a table that was dropped. */
type Definitions = ReadonlyMap<string, StoredTable | undefined>;

export class TableMerge {
  readonly #client: Client;
  readonly #source: Slice;
  readonly #definitions: Definitions;
  readonly #ids: Record<number, number>;

  private constructor(client: Client, source: Slice, definitions: Definitions, ids: TableIds) {
    this.#client = client;
    this.#source = source;
    this.#definitions = definitions;
    this.#ids = { ...ids };
  }

  /**
   * Returns undefined if the tables can keep their IDs, and rejects if they cannot be kept apart. It writes nothing.
   * `ids` is the mapping of an earlier restore from this source. `isRelated` means that the target's tables may be
   * earlier versions of the source's.
   */
  static async plan(
    client: Client,
    chain: Chain,
    source: Slice,
    ids: TableIds | undefined,
    isRelated: boolean,
  ): Promise<TableMerge | undefined> {
    const prefix = source.move?.from ?? keyLayoutOf(client).prefix(false);
    if (!overlapOf(source, tableKeysAfter(prefix)) || !(await hasCatalog(await client.snapshot()))) return undefined;
    const definitions = await readDefinitions(chain, concatBytes(prefix, DEFINITION_PREFIX));
    const existing = await storedTables(client, {});
    const advice = 'restore into another keyspace or cluster';
    if (isRelated && ids === undefined) {
      for (const table of definitions.values()) {
        const other = existing.find(({ id, name }) => id === table?.id && name !== table.name);
        if (other === undefined) continue;
        const text = `table "${table?.name}" of the backup has the same ID as table "${other.name}" of the target`;
        throw new BackupError('Backup:Refused', `${text}, so their rows would be mixed: ${advice}`);
      }
      return undefined;
    }
    const restoredIds = Object.values(ids ?? {});
    const restored = Object.entries(ids ?? {}).flatMap(([sourceId, targetId]) =>
      existing.flatMap(({ id, name }) =>
        id === targetId && !definitions.has(name) ? { name, id: Number(sourceId) } : [],
      ),
    );
    const claims = [...restored, ...[...definitions.values()].filter((table) => table !== undefined)];
    for (const [name, table] of definitions) {
      const ownership = table === undefined ? 'own' : ownershipAmong(table, claims);
      // A definition with a foreign ID has no rows of its own, and must not receive those of another table.
      if (ownership === 'foreign') definitions.set(name, undefined);
      if (ownership !== 'disputed') continue;
      const text = `table "${name}" of the backup has the same ID as a table of another namespace`;
      throw new BackupError('Backup:Refused', `${text}, so their rows would be mixed: ${advice}`);
    }
    const taken = existing.filter(({ id, name }) => definitions.get(name) !== undefined && !restoredIds.includes(id));
    if (taken.length === 0) return new TableMerge(client, source, definitions, ids ?? {});
    const text = `the target already has tables with the names of the backup: ${taken.map(({ name }) => `"${name}"`).join(', ')}`;
    throw new BackupError('Backup:Refused', `${text}. Drop them first, or ${advice}`);
  }

  get #tables(): StoredTable[] {
    return [...this.#definitions.values()].filter((table) => table !== undefined);
  }

  /** Reserves IDs in the target, and returns the mapping, which must be saved before any row is written. */
  async allocate(): Promise<TableIds> {
    const unmapped = this.#tables.filter(({ id }) => this.#ids[id] === undefined);
    const allocated = await this.#client.transaction(async (txn) => {
      const ids: Record<number, number> = {};
      for (const { id, name } of unmapped) ids[id] = await allocateTableId(txn, name);
      return ids;
    });
    return Object.assign(this.#ids, allocated);
  }

  /** The keys outside of tables, and the keys of each table. The catalog itself is not among them. */
  get slices(): Slice[] {
    const { move } = this.#source;
    const to = keyLayoutOf(this.#client).prefix(false);
    const from = move?.from ?? to;
    const tables = Object.entries(this.#ids).map(([sourceId, targetId]) => {
      const startKey = concatBytes(from, tablePrefix(Number(sourceId)));
      // A store can rewrite only a bound that has the prefix. In the keys of a table, "_" follows it.
      const endKey = concatBytes(startKey, Uint8Array.of(0xff));
      return { startKey, endKey, move: new PrefixMove(startKey, concatBytes(to, tablePrefix(targetId))) };
    });
    return [...gapsOf(this.#source, [tableKeysAfter(from)]).map((range) => ({ ...range, move })), ...tables];
  }

  /** Makes the restored tables visible. */
  async publish(): Promise<void> {
    const restoredIds = Object.values(this.#ids);
    const tables = this.#tables.map((table) => ({ ...table, id: this.#ids[table.id] as number }));
    await this.#client.transaction(async (txn) => {
      const stored = await txn.outside(() => storedTables(this.#client, {}));
      const affected = stored.filter(({ name }) => this.#definitions.has(name));
      const taken = affected.find(({ id, name }) => !restoredIds.includes(id) && this.#definitions.get(name));
      if (taken !== undefined) {
        const text = `table "${taken.name}" was created in the target during the restore`;
        throw new BackupError('Backup:Refused', `${text}: drop it, and run the same command again`);
      }
      await replaceStored(
        txn,
        affected.filter(({ id }) => restoredIds.includes(id)).map(({ name }) => name),
        tables,
      );
    });
    await this.#client.drain();
  }
}

function tableKeysAfter(prefix: Uint8Array): { readonly startKey: Uint8Array; readonly endKey: Uint8Array } {
  return { startKey: concatBytes(prefix, TABLE_KEYS.start), endKey: concatBytes(prefix, TABLE_KEYS.end) };
}

/** Reads the versions of the catalog from the files of the chain. */
async function readDefinitions(
  { backups, log, ts }: Chain,
  prefix: Uint8Array,
): Promise<Map<string, StoredTable | undefined>> {
  const range = { startKey: prefix, endKey: prefixEnd(prefix) };
  const encodedPrefix = new PrefixMove(prefix, prefix).encoded().from;
  const commits = new Map<
    string,
    { readonly commitTs: bigint; readonly record: ReturnType<typeof decodeWriteRecord> }
  >();
  const longValues = new Map<string, Uint8Array>();
  const visit = (cf: string, key: Uint8Array, value: Uint8Array): void => {
    if (!startsWith(key, encodedPrefix)) return;
    const name = fromUtf8(decodeBytes(key).subarray(prefix.length));
    const version = timestampOfKey(key);
    if (cf !== 'write') longValues.set(`${version}/${name}`, copyBytes(value));
    else if (version <= ts && version > (commits.get(name)?.commitTs ?? 0n)) {
      const record = decodeWriteRecord(copyBytes(value));
      if (record.kind === 'put' || record.kind === 'delete') commits.set(name, { commitTs: version, record });
    }
  };
  for (const backup of backups) {
    for (const file of clip(backup.meta.files, range))
      await readSst(backup, file, (key, value) => visit(file.cf, key, value));
  }
  if (log !== undefined) {
    for await (const [part, events] of readEvents(log.storage, partsWithin(log.span, range), log.cipher)) {
      const cursor = new LogEventCursor(events);
      while (cursor.next()) visit(part.info.cf, cursor.key, cursor.value);
    }
  }
  const definitions = new Map<string, StoredTable | undefined>();
  for (const [name, { record }] of commits) {
    const value = record.shortValue ?? longValues.get(`${record.startTs}/${name}`);
    if (record.kind === 'delete') definitions.set(name, undefined);
    else if (value === undefined)
      throw new BackupError('Backup:Damaged', `the backup lacks the definition of table "${name}"`);
    else definitions.set(name, decodeStored(name, value));
  }
  return definitions;
}
