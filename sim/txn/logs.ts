/**
 * Runs a log backup during transactions, region splits, moves and merges, and store crashes. At the end the backup must
 * contain exactly the versions that were committed up to its checkpoint, so that any point in time can be restored.
 */
import { flushLog, logTasks, pauseLog, readEvents, readLog, resumeLog, startLog } from '@tessera/backup';
import { fromUtf8, type Prng, TesseraError } from '@tessera/base';
import type { Client } from '@tessera/client';
import { decodeBytes, decodeWriteRecord, LogEventCursor, TIMESTAMP_BYTES, timestampOfKey } from '@tessera/codec';
import { type ExternalStorage, openStorage, storageOf } from '@tessera/external-storage';
import { CheckFailure } from '../checks/check-failure.ts';
import type { SharedPlace } from '../world/shared-place.ts';
import type { MvccDump } from './mvcc-dump.ts';
import { versionsOf } from './mvcc-dump.ts';
import { TxnAborted } from './region-calls.ts';
import { drawStyle } from './styles.ts';
import { AUDITOR, type LoadOptions, TxnLoad } from './txn-load.ts';

const KEYS = ['la', 'lb', 'lc', 'ld', 'le', 'lf', 'lg', 'lh'];
const VALUE_BYTES = [5, 300] as const;
const NAME = 'all';

interface Logged {
  readonly startTs: bigint;
  readonly checkpoint: bigint;
  /** By key and commit timestamp. */
  readonly versions: ReadonlyMap<string, string | undefined>;
}

export class Logs extends TxnLoad {
  override readonly keys = KEYS;
  readonly #place: SharedPlace;
  #attempts = 0;
  #values = 0;
  #runs = false;
  #logged: Logged | undefined;

  constructor(options: LoadOptions, place: SharedPlace) {
    super(options);
    this.#place = place;
  }

  protected override async work(prng: Prng, client: number): Promise<void> {
    if (!this.#runs) {
      await this.#steer(client, (own) => this.#start(own));
      return;
    }
    if (prng.chance(0.03)) {
      await this.#steer(client, (own) => (prng.chance(0.5) ? pauseLog(own, NAME) : resumeLog(own, NAME)));
      return;
    }
    await this.transact(prng, client, drawStyle(prng, 0.3), async (txn) => {
      for (const key of KEYS.filter(() => prng.chance(0.3))) {
        const value = `${++this.#values}`.padEnd(prng.pick(VALUE_BYTES), '.');
        await txn.getForUpdate(key);
        await txn.put(key, prng.chance(0.2) ? undefined : value);
      }
    });
  }

  async #steer(client: number, work: (own: Client) => Promise<unknown>): Promise<void> {
    try {
      await this.fleet.as(client, ({ client: own }) => work(own));
    } catch (error) {
      if (error instanceof TesseraError) throw new TxnAborted(error.message);
      throw error;
    }
  }

  #storage(path: string): ExternalStorage {
    const clock = { wallMs: () => this.fleet.nowMs } as Parameters<typeof openStorage>[0]['clock'];
    return openStorage({ disk: this.#place.disk, clock }, storageOf(path));
  }

  async #start(client: Client): Promise<void> {
    const [running] = await logTasks(client);
    if (running === undefined) {
      // Use a new path, because an interrupted attempt leaves files behind.
      const path = this.#place.pathOf(`log-${this.#attempts++}`);
      await startLog(client, { name: NAME, place: storageOf(path), storage: this.#storage(path) });
    }
    this.#runs = true;
  }

  override lastCalls(prng: Prng): (() => Promise<boolean>)[] {
    const read = async (): Promise<boolean> => {
      try {
        await this.#steer(AUDITOR, async (client) => {
          await this.#start(client);
          await resumeLog(client, NAME);
          const { startTs, checkpoint, place } = await flushLog(client, NAME);
          const path = place?.backend?.kind === 'local' ? place.backend.value.path : '';
          this.#logged = { startTs, checkpoint, versions: await readVersions(this.#storage(path)) };
        });
        return true;
      } catch (error) {
        if (error instanceof TxnAborted) return false;
        throw error;
      }
    };
    return [...super.lastCalls(prng), read];
  }

  override inspect(dump: MvccDump): void {
    super.inspect(dump);
    const flaw = this.#logged === undefined ? 'it was not read' : flawOf(this.#logged, dump);
    if (flaw !== undefined) throw new CheckFailure('log backup', flaw);
  }
}

async function readVersions(storage: ExternalStorage): Promise<ReadonlyMap<string, string | undefined>> {
  const { flushes, flaws } = await readLog(storage);
  const [flaw] = flaws;
  if (flaw !== undefined) throw new CheckFailure('log backup', `${flaw.name} ${flaw.flaw}`);
  const values = new Map<string, string>();
  const writes: { readonly key: string; readonly ts: bigint; readonly record: ReturnType<typeof decodeWriteRecord> }[] =
    [];
  for await (const [part, events] of readEvents(storage, { flushes, has: () => true }, undefined)) {
    const cursor = new LogEventCursor(events);
    while (cursor.next()) {
      const ts = timestampOfKey(cursor.key);
      const key = fromUtf8(decodeBytes(cursor.key.subarray(0, -TIMESTAMP_BYTES)));
      if (part.info.cf === 'write') writes.push({ key, ts, record: decodeWriteRecord(cursor.value.slice()) });
      else values.set(`${key}@${ts}`, fromUtf8(cursor.value));
    }
  }
  const versions = new Map<string, string | undefined>();
  for (const { key, ts, record } of writes) {
    const { kind, shortValue, startTs } = record;
    const long = values.get(`${key}@${startTs}`);
    const value = shortValue === undefined ? long : fromUtf8(shortValue);
    versions.set(`${key}@${ts}`, kind === 'put' ? (value ?? 'a value that is not there') : undefined);
  }
  return versions;
}

function flawOf({ startTs, checkpoint, versions }: Logged, dump: MvccDump): string | undefined {
  const left = new Map(versions);
  for (const [key, all] of versionsOf(dump)) {
    for (const { kind, commitTs, value } of all) {
      if (kind === 'lock') continue;
      const id = `${key}@${commitTs}`;
      const isThere = left.has(id);
      if (isThere && left.get(id) !== value) return `${id} is ${value ?? 'deleted'}, and was logged as ${left.get(id)}`;
      if (!isThere && commitTs > startTs && commitTs <= checkpoint) return `${id} is missing up to ${checkpoint}`;
      left.delete(id);
    }
  }
  const [stranger] = left.keys();
  return stranger === undefined ? undefined : `${stranger} was logged and never committed`;
}
