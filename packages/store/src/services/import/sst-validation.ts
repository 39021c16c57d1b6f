/**
 * Validates imported data before it can reach the raft log. A committed entry cannot be rejected, so anything that the
 * engine or a later read would fail on must be found here.
 *
 * The engine verifies the structure of an SST file: block checksums, entry encoding and key order. This file adds the
 * rules of the store: every key is a data key, and every record decodes in its column family and API version.
 */
import { crc32, describeError, toHex } from '@tessera/base';
import {
  CodecError,
  DATA_PREFIX,
  decodeRawValue,
  decodeWriteRecord,
  encodedBytesEnd,
  plainValueStart,
  RAW_KEY_BYTE,
  TIMESTAMP_BYTES,
} from '@tessera/codec';
import {
  CF,
  type ColumnFamily,
  checkTable,
  checkTableFile,
  EngineError,
  type EntryVisitor,
  type SstSummary,
} from '@tessera/engine';
import type { Disk, Tasks } from '@tessera/env';
import type { StorageApi } from '@tessera/storage';
import { ArrivingVersions, type VersionSummary } from '../../core/history/arriving-versions.ts';
import { ImportError } from './import-error.ts';

const READ_BYTES = 256 * 1024;
const KEY_BYTES_SHOWN = 64;

/** What the store requires of imported records. */
export interface RecordRules {
  readonly api: StorageApi;
  /** The longest data key that the engine can store. */
  readonly keyBytesMax: number;
}

export interface ImportedSst extends SstSummary {
  readonly versions: VersionSummary | undefined;
}

/** The result of a successful validation. */
export interface ValidatedSst {
  readonly summary: ImportedSst;
  /** Set if the file is from a backup, and its versions have kept their timestamps. */
  readonly isRestored?: boolean;
  /** The checksum of the whole file. Comparing it is a cheap way to confirm that the file has not changed since. */
  readonly crc32: number;
}

export class SstValidator {
  readonly #disk: Disk;
  readonly #tasks: Tasks;
  readonly #rules: RecordRules;

  constructor(disk: Disk, tasks: Tasks, rules: RecordRules) {
    this.#disk = disk;
    this.#tasks = tasks;
    this.#rules = rules;
  }

  /** Validates the file at `path`. Rejects with an {@link ImportError} if its content is invalid. */
  async validateFile(path: string, cf: ColumnFamily): Promise<ValidatedSst> {
    // The checksum comes first, so that a change during the validation is detected by the next comparison.
    const checksum = await fileCrc32(this.#disk, path);
    const summary = await this.#check(path, cf, (visit) => checkTableFile(this.#disk, path, this.#tasks, visit));
    return { summary, crc32: checksum };
  }

  /** Validates a file that is still in memory. `path` is used in error messages only. */
  validateBytes(bytes: Uint8Array, path: string, cf: ColumnFamily): Promise<ImportedSst> {
    return this.#check(path, cf, (visit) => checkTable(bytes, path, this.#tasks, visit));
  }

  async #check(
    path: string,
    cf: ColumnFamily,
    check: (visit: EntryVisitor) => Promise<SstSummary>,
  ): Promise<ImportedSst> {
    const validate = recordValidator(this.#rules, cf);
    const versions = new ArrivingVersions(this.#rules.api);
    const visit: EntryVisitor = (key, keyLength, isPut, value, start, end) => {
      validate(key, keyLength, isPut, value, start, end);
      versions.add(cf, key, keyLength, isPut, value, start, end);
    };
    return { ...(await summaryOf(path, check(visit))), versions: versions.summary };
  }
}

async function summaryOf(path: string, check: Promise<SstSummary>): Promise<SstSummary> {
  const summary = await check.catch((error: unknown) => {
    const isInvalid = error instanceof EngineError || error instanceof ImportError;
    throw isInvalid ? corruptFile(path, describeError(error)) : error;
  });
  // A range tombstone could delete the data of other regions.
  if (summary.rangeDeletions > 0) throw corruptFile(path, 'an imported SST file must not contain range deletions');
  return summary;
}

/** The message has TiKV's form, because clients match on it. */
export function corruptFile(path: string, reason: string): ImportError {
  return new ImportError(`File "${path}" corrupted: ${reason}`);
}

/** Returns a function that throws an {@link ImportError} for a record that reads of `cf` could not decode. */
export function recordValidator({ api, keyBytesMax }: RecordRules, cf: ColumnFamily): EntryVisitor {
  const isVersioned = cf === CF.write || api === 'V2';
  // HOT: every imported record passes here.
  return (key, keyLength, isPut, value, start, end) => {
    let problem: string | undefined;
    try {
      if (keyLength === 0 || key[0] !== DATA_PREFIX) problem = 'the key does not start with the data prefix "z"';
      else if (keyLength > keyBytesMax) problem = `the key has ${keyLength} bytes, and the limit is ${keyBytesMax}`;
      else if (isVersioned && encodedBytesEnd(key, 1) + TIMESTAMP_BYTES !== keyLength) {
        problem = 'the key is not a memcomparable key followed by a timestamp';
      } else if (isPut && cf === CF.write) {
        if (plainValueStart(value, start, end) === -1 || !hasShortTimestamp(value, start)) {
          decodeWriteRecord(value.subarray(start, end));
        }
      } else if (isPut && (api === 'V1ttl' || (api === 'V2' && key[1] === RAW_KEY_BYTE))) {
        decodeRawValue(api, value.subarray(start, end));
      }
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
      problem = error.message;
    }
    if (problem === undefined) return;
    const shown = toHex(key.subarray(0, Math.min(keyLength, KEY_BYTES_SHOWN)));
    const where = cf === CF.write ? 'the write CF' : `the default CF in api version ${api}`;
    throw new ImportError(`the record with key ${shown} is invalid for ${where}: ${problem}`);
  };
}

/** Whether the start timestamp of the write record at `start` has at most nine bytes, and so cannot overflow. */
function hasShortTimestamp(value: Uint8Array, start: number): boolean {
  for (let at = start + 1; at <= start + 9; at++) if ((value[at] as number) < 0x80) return true;
  return false;
}

export async function fileCrc32(disk: Disk, path: string): Promise<number> {
  const file = await disk.open(path, 'read');
  try {
    const chunk = new Uint8Array(READ_BYTES);
    let checksum = 0;
    for (let position = 0; ;) {
      const read = await file.read(chunk, position);
      if (read === 0) return checksum;
      checksum = crc32(chunk.subarray(0, read), checksum);
      position += read;
    }
  } finally {
    await file.close();
  }
}
