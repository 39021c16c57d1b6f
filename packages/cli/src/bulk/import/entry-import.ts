/** `tessera import --app` sets the entries of files that `tessera export --app` has written, in ordinary transactions. */
import { crc32 } from 'node:zlib';
import { describeError, offHeap, plural } from '@tessera/base';
import type { Client } from '@tessera/client';
import { sharedServicesOf } from '@tessera/client/extension';
import { JsonParser, shown, TextFile, Warnings } from '@tessera/file-formats';
import { type FileEntry, formatEntry, parseEntry } from '@tessera/file-formats/entry-lines';
import { encodeValue, Layout, toReadableJson } from '@tessera/kv-format';
import { json, print, printWarning, terminal } from '../../common/terminal.ts';
import { type DatabaseOptions, withDatabase } from '../database.ts';
import { progressBar } from '../progress.ts';
import { DuplicateKeys, reportDuplicate } from './duplicate-keys.ts';
import { checkOptions, type SourceOptions, sizeOf } from './import-source.ts';

/** A transaction ends at either limit, far below the client's limit on its size. */
const BATCH_ENTRIES = 500;
const BATCH_BYTES = 4 * 1024 * 1024;

interface EntryImportOptions extends DatabaseOptions, SourceOptions {
  readonly dryRun?: boolean;
  readonly json?: boolean;
}

interface EncodedEntry extends FileEntry {
  readonly storedKey: Uint8Array;
  readonly record: Uint8Array;
}

export async function importEntries(
  namespace: string,
  paths: readonly string[],
  options: EntryImportOptions,
): Promise<void> {
  checkOptions(paths, { ...options, format: 'jsonl' });
  for (const path of paths) if (path !== '-') sizeOf(path);
  const layout = new Layout(namespace);
  const batches = readBatches(layout, paths, options);
  if (options.dryRun === true) {
    for await (const batch of batches) for (const entry of batch) print(formatEntry(entry).trimEnd());
    return;
  }
  await withDatabase(
    // In API V2, entries are always in a keyspace, as raw keys are.
    { ...options, createIfMissing: true, detectFor: 'raw' },
    async (client, signal) => {
      const bar = progressBar('import');
      let [entries, expired, bytes] = [0, 0, 0];
      try {
        for await (const batch of batches) {
          const written = await writeBatch(client, layout, batch, signal);
          entries += written;
          expired += batch.length - written;
          for (const { record } of batch) bytes += record.length;
          bar.update({ done: entries, total: entries, bytes });
        }
      } catch (error) {
        terminal.err(`The import is incomplete: ${plural(entries, 'entry was', 'entries were')} written.\n`);
        throw error;
      } finally {
        bar.stop();
      }
      const skipped = expired === 0 ? '' : ` (${expired} more had expired)`;
      print(options.json === true ? json({ entries, expired }) : `${plural(entries, 'entry', 'entries')}${skipped}`);
    },
    'some of the entries may have been imported; run the command again to import all of them',
  );
}

async function* readBatches(
  layout: Layout,
  paths: readonly string[],
  options: SourceOptions,
): AsyncGenerator<EncodedEntry[]> {
  const { encoding, maxRecordSize, skipLines = [] } = options;
  const warnings = new Warnings(options.strict === true, printWarning);
  const isSkipped = (line: number): boolean => skipLines.some(([first, last]) => first <= line && line <= last);
  const batch: EncodedEntry[] = [];
  let bytes = 0;
  using keys =
    options.allowDuplicates === true
      ? undefined
      : new DuplicateKeys((key, earlier, later) => {
          const what = `key ${shown(JSON.stringify(toReadableJson(layout.data.parts(key))))}`;
          reportDuplicate(paths, warnings, { earlier, later, what, remedy: 'Remove one of them' });
        });
  for (const [index, path] of paths.entries()) {
    const file = new TextFile(path, { encoding, recordLengthMax: maxRecordSize });
    let isEmpty = true;
    for await (const records of file.records(new JsonParser(file, isSkipped))) {
      for (const { json: text = '', line } of records) {
        let entry: EncodedEntry;
        try {
          const parsed = parseEntry(text, options.allowRounding === true);
          entry = { ...parsed, storedKey: layout.data.key(parsed.key), record: encodeValue(parsed.value) };
        } catch (error) {
          throw file.error(line, describeError(error));
        }
        const { storedKey, record, expiresAtMs } = entry;
        keys?.add(storedKey, {
          file: index,
          line,
          sizeBytes: record.length,
          checksum: crc32(`${expiresAtMs}`, crc32(offHeap(record))),
        });
        batch.push(entry);
        isEmpty = false;
        bytes += text.length;
        if (batch.length < BATCH_ENTRIES && bytes < BATCH_BYTES) continue;
        yield batch.splice(0);
        bytes = 0;
      }
    }
    if (isEmpty) warnings.add(`${file.name} has no entries`);
  }
  await keys?.finish();
  warnings.finish();
  if (batch.length > 0) yield batch;
}

/** Returns the number of entries that had not expired. The sweeper removes the index key of a replaced entry. */
function writeBatch(
  client: Client,
  layout: Layout,
  batch: readonly EncodedEntry[],
  signal: AbortSignal,
): Promise<number> {
  const { clock } = sharedServicesOf(client);
  return client.transaction(
    async (txn) => {
      const calendarLeadMs = clock.toCalendarMs(0);
      const nowMs = clock.calendarMs(txn.startTs);
      const live = batch.filter(({ expiresAtMs = Infinity }) => expiresAtMs > nowMs);
      for (const { storedKey, record, expiresAtMs } of live) {
        if (expiresAtMs === undefined) await txn.put(storedKey, record);
        else await txn.batchPut(layout.expiringPairs(storedKey, record, expiresAtMs - calendarLeadMs));
      }
      return live.length;
    },
    { signal },
  );
}
