/**
 * ImportSST/Apply writes the changes of a log backup to one region, through raft like any other write (`do_apply` in
 * TiKV's `sst_service.rs`). Versions keep their timestamps, so applying a file twice has no further effect.
 */
import { compareBytes, concatBytes, EMPTY_BYTES, isBeforeEnd, type KeyRange } from '@tessera/base';
import {
  dataKey,
  decodeWriteRecord,
  encodeWriteRecord,
  keyspaceIdAt,
  LogEventCursor,
  liveValueLength,
  RAW_KEY_BYTE,
  timestampOfKey,
} from '@tessera/codec';
import { CF, WriteBatch } from '@tessera/engine';
import type { Clock, Disk, Tasks } from '@tessera/env';
import { fetchLogParts, groupLogParts, openStorage } from '@tessera/external-storage';
import type { ApplyRequest, KVMeta, RangeInit, RewriteRule } from '@tessera/proto/import_sstpb';
import type { Context } from '@tessera/proto/kvrpcpb';
import { EMPTY_CONTEXT, type RaftKv, type RegionError } from '@tessera/storage';
import { ArrivingVersions, rangeOfVersions } from '../../core/history/arriving-versions.ts';
import type { IngestionRecorder } from '../../core/history/ingestion-recorder.ts';
import type { BackgroundMetrics } from '../../core/metrics/background-metrics.ts';
import { type RecordRules, recordValidator } from './sst-validation.ts';

/** The size of one write, well below the maximum size of a raft entry. */
const BATCH_BYTES = 1024 * 1024;
/** Marks a change as imported for change feeds (`TXN_SOURCE_LIGHTNING_PHY_IMPORT_MASK`). */
const IMPORTED = 1 << 16;
/** Another replica, whose clock is this much ahead, may already have removed a value as expired. */
const CLOCK_SKEW_SECONDS = 10;

export interface ApplyLogContext {
  /** The disk of `local://` storage, which does not use the store's encryption. */
  readonly outside: Disk;
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly kv: RaftKv;
  readonly rules: RecordRules;
  readonly recorder: IngestionRecorder;
  /** Reports versions that change feeds cannot deliver. */
  readonly arrived: (regionId: number, range: KeyRange) => void;
  readonly throttle: (bytes: number) => Promise<void>;
  readonly background: BackgroundMetrics;
}

/** The write failed with a region error. The client looks the region up again and retries. */
export class RegionRefused extends Error {
  readonly error: RegionError;

  constructor(error: RegionError) {
    super(error.message ?? 'the region rejected the write');
    this.error = error;
  }
}

/** Returns the first and last key that were written, or undefined if there are none. */
export async function applyLog(
  dependencies: ApplyLogContext,
  request: ApplyRequest,
  onlyDeletions: boolean,
): Promise<RangeInit | undefined> {
  const { metas, rewriteRules, meta, rewriteRule, storageBackend, cipherInfo, context } = request;
  const { background, clock } = dependencies;
  const asked = background.storageAsked.bind(background);
  const storage = openStorage({ disk: dependencies.outside, clock, asked }, storageBackend);
  const rules = new Map(metas.map((one, i) => [one, rewriteRules[i]]));
  // Older clients send one file a request.
  if (meta !== undefined) rules.set(meta, rewriteRule);
  const writer = new LogWriter(dependencies, context ?? EMPTY_CONTEXT, onlyDeletions);
  for (const group of groupLogParts(rules.keys())) {
    const beganMs = clock.monotonicMs();
    await dependencies.throttle(group.reduce((sum, file) => sum + (file.rangeLength || file.length), 0));
    const readMs = clock.monotonicMs();
    const eventsOf = await fetchLogParts(storage, group, cipherInfo);
    background.imports.logRead(readMs - beganMs, clock.monotonicMs() - readMs);
    for (const file of group) {
      await writer.add(eventsOf(file), file, rules.get(file));
      await dependencies.tasks.background.yield();
    }
  }
  return await writer.finish();
}

class LogWriter {
  readonly #dependencies: ApplyLogContext;
  readonly #context: Context;
  readonly #onlyDeletions: boolean;
  readonly #batch = new WriteBatch();
  #first: Uint8Array | undefined;
  #last: Uint8Array = EMPTY_BYTES;
  /** The versions in the batch. */
  #versions: ArrivingVersions;

  constructor(dependencies: ApplyLogContext, context: Context, onlyDeletions: boolean) {
    this.#onlyDeletions = onlyDeletions;
    this.#dependencies = dependencies;
    this.#context = context;
    this.#versions = new ArrivingVersions(dependencies.rules.api);
  }

  async add(events: Uint8Array, file: KVMeta, rule: RewriteRule | undefined): Promise<void> {
    const { startTs, restoreTs, startKey, endKey, isDelete } = file;
    const cf = file.cf === 'write' ? CF.write : CF.default;
    const validate = recordValidator(this.#dependencies.rules, cf);
    const cursor = new LogEventCursor(events);
    while (cursor.next()) {
      const key = moved(cursor.key, rule);
      if (key === undefined) continue;
      const ts = timestampOfKey(key);
      if (ts < startTs || ts > restoreTs || compareBytes(key, startKey) < 0) continue;
      if (!isBeforeEnd(key, endKey)) continue;
      const value = cf === CF.write && !isDelete ? imported(cursor.value) : cursor.value;
      if (value === undefined || (value.length === 0 && !isDelete)) continue;
      const stored = dataKey(key);
      validate(stored, stored.length, !isDelete, value, 0, value.length);
      if (this.#onlyDeletions && (isDelete || !this.#hidesKey(cf === CF.write, key, value))) continue;
      if (isDelete) this.#batch.delete(cf, stored);
      else this.#batch.put(cf, stored, value);
      this.#versions.add(cf, stored, stored.length, !isDelete, value, 0, value.length);
      if (this.#first === undefined || compareBytes(key, this.#first) < 0) this.#first = key.slice();
      if (compareBytes(key, this.#last) > 0) this.#last = key.slice();
      if (this.#batch.sizeBytes >= BATCH_BYTES) await this.#write();
    }
  }

  #hidesKey(isWriteRecord: boolean, key: Uint8Array, value: Uint8Array): boolean {
    if (isWriteRecord) return decodeWriteRecord(value).kind === 'delete';
    const { rules, clock } = this.#dependencies;
    const nowSeconds = Math.ceil(clock.wallMs() / 1000) + CLOCK_SKEW_SECONDS;
    return rules.api === 'V2' && key[0] === RAW_KEY_BYTE && liveValueLength('V2', value, nowSeconds) < 0;
  }

  async finish(): Promise<RangeInit | undefined> {
    await this.#write();
    return this.#first === undefined ? undefined : { start: this.#first, end: this.#last };
  }

  async #write(): Promise<void> {
    const { kv, clock, background, recorder, arrived } = this.#dependencies;
    const { sizeBytes } = this.#batch;
    const beganMs = clock.monotonicMs();
    const write = (): Promise<RegionError | undefined> =>
      new Promise((written) => kv.write(this.#context, this.#batch, { written }));
    let error: RegionError | undefined;
    const { summary } = this.#versions;
    if (this.#first === undefined || summary === undefined) error = await write();
    else {
      const { regionId } = this.#context;
      const range = rangeOfVersions(this.#first, this.#last);
      error = await recorder.run({ ...range, ...summary, context: this.#context }, () =>
        write().finally(() => arrived(regionId, range)),
      );
    }
    this.#batch.clear();
    this.#versions = new ArrivingVersions(this.#dependencies.rules.api);
    background.imports.logWritten(sizeBytes, clock.monotonicMs() - beganMs);
    if (error !== undefined) throw new RegionRefused(error);
  }
}

/**
 * Applies the rewrite rule. In API V2 a file may span several keyspaces and tables, and the result for their keys is
 * undefined. In API V1 a file has the keys of one table.
 */
function moved(key: Uint8Array, rule: RewriteRule | undefined): Uint8Array | undefined {
  const { oldKeyPrefix = EMPTY_BYTES, newKeyPrefix = EMPTY_BYTES } = rule ?? {};
  const hasPrefix = compareBytes(key.subarray(0, oldKeyPrefix.length), oldKeyPrefix) === 0;
  if (!hasPrefix && keyspaceIdAt(oldKeyPrefix, 0) >= 0) return undefined;
  if (!hasPrefix) throw new Error('a key of the log does not have the prefix that is to be rewritten');
  return compareBytes(oldKeyPrefix, newKeyPrefix) === 0
    ? key
    : concatBytes(newKeyPrefix, key.subarray(oldKeyPrefix.length));
}

/** Marks a write record as imported. Returns undefined for lock and rollback records, which could hide a version. */
function imported(value: Uint8Array): Uint8Array | undefined {
  const write = decodeWriteRecord(value);
  if (write.kind !== 'put' && write.kind !== 'delete') return undefined;
  const txnSource = write.txnSource % (2 * IMPORTED) >= IMPORTED ? write.txnSource : write.txnSource + IMPORTED;
  return encodeWriteRecord({ ...write, hasOverlappedRollback: false, gcFence: undefined, txnSource });
}
