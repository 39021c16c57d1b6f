/**
 * Offline `ctl` commands that inspect the files of a stopped store: SST files, blob files, the manifest, the Raft log
 * and the encryption keys. All reads verify checksums. On corruption the command fails and reports the file and offset.
 */
import { fromLatin1, latin1, plural, silentLogger, TesseraError, toHex } from '@tessera/base';
import {
  EncryptedDisk,
  EncryptionError,
  type ExportedKeys,
  FILE_HEADER_BYTES,
  inspectFileHeader,
  KeyRing,
  type MasterKeyConfig,
  readKeyDictionary,
} from '@tessera/encryption';
import { type InspectedEntry, inspectBlobs, inspectManifest, inspectTable } from '@tessera/engine';
import type { Disk } from '@tessera/env';
import { createNodeEnv } from '@tessera/env/node';
import { type InspectedRaftLog, inspectRaftLog } from '@tessera/raft-log';
import { Command } from 'commander';
import { UsageError } from '../common/failure.ts';
import { json, print } from '../common/terminal.ts';
import { escapeBytes } from './key-text.ts';
import { JsonArrayPrinter } from './listing.ts';
import { type CtlOptions, isJson } from './session.ts';

interface KeyOptions {
  readonly dataDir?: string;
  readonly masterKey?: string;
}

/** Listings use hex by default, like RocksDB's tools. `escaped` selects the human-readable form. */
interface DumpOptions extends KeyOptions {
  readonly escaped?: boolean;
}

function dumpCommand(about: string): Command {
  return command('dump', about).option(
    '--escaped',
    'print keys and values in the escaped form of ctl raw scan instead of hex',
  );
}

function keyText(key: Uint8Array, { escaped }: DumpOptions): string {
  return escaped === true ? escapeBytes(key) : toHex(key);
}

/** Listings truncate longer values. JSON output contains whole values. */
const SHOWN_BYTES = 64;

function shown(bytes: Uint8Array, options: DumpOptions = {}): string {
  const text = keyText(bytes.subarray(0, SHOWN_BYTES), options);
  return bytes.length > SHOWN_BYTES ? `${text}... (${bytes.length} bytes)` : text;
}

function wantsJson(self: Command): boolean {
  return isJson(self.optsWithGlobals<CtlOptions>());
}

/** Parses `--master-key`: a file, `aws-kms:///KEY-ID?region=REGION&endpoint=URL`, or `plaintext:`. */
function parseMasterKey(text: string): MasterKeyConfig {
  if (text === 'plaintext:') return { type: 'plaintext', path: '' };
  if (!text.startsWith('aws-kms:')) return { type: 'file', path: text };
  const [, keyId, query] = /^aws-kms:\/\/\/([^?]+)\??(.*)$/.exec(text) ?? [];
  const { region = '', endpoint = '', ...unknown } = Object.fromEntries(new URLSearchParams(query));
  if (keyId === undefined || Object.keys(unknown).length > 0) {
    throw new UsageError('--master-key must have the form aws-kms:///KEY-ID?region=REGION&endpoint=URL for a KMS key');
  }
  return { type: 'kms', keyId, region, endpoint };
}

/** Returns the disk for reading the store's files. It decrypts them if a master key is given. */
async function diskOf({ dataDir, masterKey }: KeyOptions): Promise<Disk> {
  const { disk, random } = createNodeEnv({ log: silentLogger });
  if (masterKey === undefined) return new EncryptedDisk(disk, new KeyRing(), random, silentLogger);
  if (dataDir === undefined)
    throw new UsageError('--master-key needs --data-dir, the directory that contains key.dict');
  return new EncryptedDisk(disk, KeyRing.from(await readKeys(dataDir, masterKey)), random, silentLogger);
}

async function readKeys(dataDir: string, masterKey: string): Promise<ExportedKeys> {
  const keys = await readKeyDictionary(createNodeEnv({ log: silentLogger }), dataDir, parseMasterKey(masterKey));
  if (keys !== undefined) return keys;
  throw new UsageError(`${dataDir} contains no key.dict: check --data-dir and that the store is encrypted`);
}

/** Runs `work` on the files. If a file is encrypted and no key was given, the error names the missing options. */
async function reading<T>(options: KeyOptions, work: (disk: Disk) => Promise<T>): Promise<T> {
  try {
    return await work(await diskOf(options));
  } catch (error) {
    if (!(error instanceof EncryptionError) || options.masterKey !== undefined) throw error;
    throw new TesseraError(error.code, `${error.message}: add --data-dir and --master-key`, { cause: error });
  }
}

const NUMBER_PROPERTIES =
  /^rocksdb\.(?:column\.family\.id|data\.size|deleted\.keys|filter\.size|fixed\.key\.length|format\.version|index\.(?:size|key|value).*|merge\.operands|num\..*|raw\..*)$/;
const TEXT_PROPERTIES =
  /^rocksdb\.(?:column\.family\.name|comparator|compression|compression_options|filter\.policy|merge\.operator|prefix\.extractor\.name|property\.collectors)$/;

/** Formats an SST property. Known numbers and strings are decoded, and all other values are shown in hex. */
function propertyText(name: string, value: Uint8Array): string {
  if (TEXT_PROPERTIES.test(name)) return latin1(value);
  if (!NUMBER_PROPERTIES.test(name)) return shown(value);
  return String(value.reduceRight((high, byte) => high * 128 + (byte & 0x7f), 0));
}

function command(name: string, about: string): Command {
  return new Command(name)
    .description(about)
    .option('--data-dir <directory>', 'data directory of an encrypted store, which contains key.dict')
    .option(
      '--master-key <file>',
      'master key file of an encrypted store, aws-kms:///KEY-ID?region=REGION, or plaintext:',
    );
}

/** Prints an SST file as a JSON array with keys and values in hex: entries, range deletions, then the properties. */
async function tableJson(file: string, options: DumpOptions & { properties?: boolean }): Promise<void> {
  const list = new JsonArrayPrinter();
  const table = await reading(options, (disk) =>
    inspectTable(disk, file, ({ key, sequence, kind, blob, value }) => {
      if (options.properties === true) return;
      const content = blob === undefined ? { value: toHex(value) } : { blob };
      list.add({ key: toHex(key), sequence, kind, ...(kind === 'delete' ? {} : content) });
    }),
  );
  for (const { start, end, sequence } of table.rangeDeletions) {
    list.add({ start: toHex(start), end: toHex(end), sequence, kind: 'delete range' });
  }
  list.add({
    properties: Object.fromEntries([...table.properties].map(([name, value]) => [name, propertyText(name, value)])),
  });
  list.end();
}

export function sstCommand(): Command {
  const dump = dumpCommand('print the entries and properties of an SST file')
    .argument('<file>', 'path of an SST file (NNNNNN.sst)')
    .option('--properties', 'print only the properties')
    .action(async (file: string, options: DumpOptions & { properties?: boolean }, self: Command) => {
      if (wantsJson(self)) return await tableJson(file, options);
      const show = ({ key, sequence, kind, blob, value }: InspectedEntry): void => {
        if (options.properties === true) return;
        const where =
          blob === undefined ? shown(value, options) : `${blob.number}.blob at ${blob.offset}, ${blob.size} bytes`;
        print(`${keyText(key, options)} @${sequence} ${kind}${kind === 'delete' ? '' : ` ${where}`}`);
      };
      const table = await reading(options, (disk) => inspectTable(disk, file, show));
      for (const { start, end, sequence } of table.rangeDeletions) {
        const range = `[${keyText(fromLatin1(start), options)}, ${keyText(fromLatin1(end), options)})`;
        print(`${range} @${sequence} delete range`);
      }
      for (const [name, value] of table.properties) print(`# ${name} ${propertyText(name, value)}`);
    });
  const verify = command('verify', 'verify the checksums and key order of an SST file')
    .argument('<file>', 'path of an SST file (NNNNNN.sst)')
    .action(async (file: string, options: KeyOptions) => {
      const { entries, rangeDeletions, sizeBytes } = await reading(options, (disk) =>
        inspectTable(disk, file, () => {}),
      );
      print(
        `${file}: ok, ${plural(entries, 'entry', 'entries')}, ${plural(rangeDeletions.length, 'range deletion')}, ${sizeBytes} bytes`,
      );
    });
  return new Command('sst')
    .description('inspect the SST files of the storage engine')
    .addCommand(dump)
    .addCommand(verify);
}

export function blobCommand(): Command {
  const dump = dumpCommand('print the records of a blob file')
    .argument('<file>', 'path of a blob file (NNNNNN.blob)')
    .action(async (file: string, options: DumpOptions, self: Command) => {
      const list = wantsJson(self) ? new JsonArrayPrinter() : undefined;
      await reading(options, (disk) =>
        inspectBlobs(disk, file, ({ offset, key, value }) => {
          if (list !== undefined) list.add({ offset, key: toHex(key), value: toHex(value) });
          else print(`${offset} ${keyText(key, options)} ${shown(value, options)}`);
        }),
      );
      list?.end();
    });
  const verify = command('verify', 'verify the checksums and totals of a blob file')
    .argument('<file>', 'path of a blob file (NNNNNN.blob)')
    .action(async (file: string, options: KeyOptions) => {
      const { entries, sizeBytes, valueBytes } = await reading(options, (disk) => inspectBlobs(disk, file, () => {}));
      print(`${file}: ok, ${plural(entries, 'record')}, ${valueBytes} bytes of values, ${sizeBytes} bytes`);
    });
  return new Command('blob')
    .description('inspect the blob files of the storage engine')
    .addCommand(dump)
    .addCommand(verify);
}

export function manifestCommand(): Command {
  const dump = dumpCommand('list the live SST files and blob files')
    .argument('<directory>', 'storage engine directory (db in the data directory)')
    .action(async (directory: string, options: DumpOptions, self: Command) => {
      const manifest = await reading(options, (disk) => inspectManifest(disk, directory, false));
      const { lastSequence, flushedSequence, tables, blobs } = manifest;
      if (wantsJson(self)) {
        const shownTables = tables.map((each) => ({
          ...each,
          smallest: toHex(each.smallest),
          largest: toHex(each.largest),
        }));
        return print(json({ ...manifest, tables: shownTables }));
      }
      print(`last sequence ${lastSequence}, flushed ${flushedSequence}`);
      for (const table of tables) {
        const bounds = [table.smallest, table.largest].map((key) => keyText(fromLatin1(key), options)).join('..');
        const refers = table.blobs.length === 0 ? '' : `, blobs ${table.blobs.join(' ')}`;
        print(
          `${table.family} level ${table.level} ${table.number}.sst ${table.sizeBytes} bytes, ${plural(table.entries, 'entry', 'entries')} ${bounds}${refers}`,
        );
      }
      for (const blob of blobs) {
        print(
          `${blob.number}.blob ${blob.sizeBytes} bytes, ${plural(blob.entries, 'record')}, ${blob.liveBytes} bytes live`,
        );
      }
    });
  const verify = command('verify', 'verify the checksums, key order and key bounds of every file in the manifest')
    .argument('<directory>', 'storage engine directory (db in the data directory)')
    .action(async (directory: string, options: KeyOptions) => {
      const { tables, blobs } = await reading(options, (disk) => inspectManifest(disk, directory, true));
      print(`${directory}: ok, ${plural(tables.length, 'SST file')}, ${plural(blobs.length, 'blob file')}`);
    });
  return new Command('manifest')
    .description('inspect the manifest, which lists the files of the storage engine')
    .addCommand(dump)
    .addCommand(verify);
}

/** Reports a torn batch at the end of the log. It is not corruption: a store discards it on startup. */
function reportTornBatch({ torn }: InspectedRaftLog): void {
  if (torn !== undefined) print(`${torn.file}: a torn batch at offset ${torn.offset}, or one that is being written`);
}

function failIfCorrupt({ damages }: InspectedRaftLog): void {
  if (damages.length > 0) throw new TesseraError('KV:RaftLog:Corruption', damages.join('\n'));
}

export function raftLogCommand(): Command {
  const list = command('dump', 'list the Raft log segments and the entries of each region')
    .argument('<directory>', 'Raft log directory (raft-engine in the data directory)')
    .action(async (directory: string, options: KeyOptions, self: Command) => {
      const log = await reading(options, (disk) => inspectRaftLog(disk, directory));
      if (wantsJson(self)) {
        print(json(log));
        return failIfCorrupt(log);
      }
      for (const { id, usedBytes, sizeBytes } of log.segments)
        print(`segment ${id}: ${usedBytes} of ${sizeBytes} bytes`);
      for (const { region, firstIndex, lastIndex, lastTerm, entryBytes, stateBytes } of log.regions) {
        const entries =
          firstIndex === undefined ? 'no entries' : `entries ${firstIndex}..${lastIndex}, last term ${lastTerm}`;
        print(`region ${region}: ${entries}, ${entryBytes} bytes, state ${stateBytes} bytes`);
      }
      reportTornBatch(log);
      failIfCorrupt(log);
    });
  const verify = command('verify', 'verify every Raft log segment, as a store does on startup')
    .argument('<directory>', 'Raft log directory (raft-engine in the data directory)')
    .action(async (directory: string, options: KeyOptions) => {
      const log = await reading(options, (disk) => inspectRaftLog(disk, directory));
      const { segments, regions, nextSequence } = log;
      reportTornBatch(log);
      failIfCorrupt(log);
      print(
        `${directory}: ok, ${plural(segments.length, 'segment')}, ${plural(regions.length, 'region')}, ${plural(nextSequence - 1, 'batch', 'batches')}`,
      );
    });
  return new Command('raft-log').description('inspect the Raft log of a store').addCommand(list).addCommand(verify);
}

export function encryptionMetaCommand(): Command {
  const keys = command('dump-key', 'list the metadata of the data encryption keys, without the key material').action(
    async (options: KeyOptions) => {
      if (options.masterKey === undefined || options.dataDir === undefined) {
        throw new UsageError('dump-key needs --data-dir and --master-key');
      }
      const found = await readKeys(options.dataDir, options.masterKey);
      for (const { id, method, createdMs, exposed } of found.keys) {
        const current = id === found.currentId ? ', current' : '';
        print(`key ${id}: ${method}, made ${new Date(createdMs).toISOString()}${exposed ? ', exposed' : ''}${current}`);
      }
    },
  );
  const file = new Command('dump-file')
    .description('show the encryption method, key ID and IV of files')
    .argument('<file...>', 'paths of the files to inspect')
    .action(async (paths: string[]) => {
      const { disk } = createNodeEnv({ log: silentLogger });
      for (const path of paths) {
        const handle = await disk.open(path, 'read');
        const header = new Uint8Array(FILE_HEADER_BYTES);
        await handle.read(header, 0).finally(() => handle.close());
        const found = inspectFileHeader(header);
        print(
          `${path}: ${found === undefined ? 'plaintext' : `${found.method ?? 'unknown'}, key ${found.keyId}, iv ${toHex(found.iv)}`}`,
        );
      }
    });
  return new Command('encryption-meta')
    .description('inspect the metadata of encryption at rest')
    .addCommand(keys)
    .addCommand(file);
}
