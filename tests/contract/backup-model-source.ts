/**
 * A source cluster of the backup model. Each step changes the cluster and a plain map in the same way, or takes a
 * backup and remembers what a restore of that backup must contain.
 */
import assert from 'node:assert/strict';
import {
  checkLog,
  flashback,
  flushLog,
  PairLoader,
  type Place,
  readLog,
  startLog,
  stopLog,
  backup as takeBackup,
  truncateLog,
} from '@tessera/backup';
import { EMPTY_BYTES, type Prng, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { PD } from '@tessera/proto/pdpb';
import { commit, prewrite } from '../support/manual-transaction.ts';
import { LOG_FLUSH_MS, type ModelCluster, type Simulation, V1_CLIENT } from './backup-model-cluster.ts';

/** What one backup covers: the raw or the transactional keys of one keyspace. */
export interface Scope {
  readonly keyspace: number;
  readonly isRaw: boolean;
}

export type Contents = ReadonlyMap<string, { readonly value: string; readonly expiresMs: number }>;

/** The contents of every scope at one timestamp. */
export interface Point {
  readonly ts: bigint;
  readonly contents: ReadonlyMap<Scope, Contents>;
}

export interface ModelBackup {
  readonly source: ModelSource;
  readonly scope: Scope;
  readonly location: Place;
  /** Zero for a full backup. */
  readonly since: bigint;
  readonly ts: bigint;
  readonly contents: Contents;
}

/** A backup of the whole cluster. */
export interface WholeBackup extends Point {
  readonly location: Place;
  readonly since: bigint;
}

export interface ModelLog {
  readonly source: ModelSource;
  readonly location: Place;
  /** Undefined if the log covers all keyspaces. */
  readonly keyspace: number | undefined;
  /** The log has every change after this timestamp. Truncation raises it. */
  startTs: bigint;
  /** The points that the log has reached. */
  readonly points: Point[];
}

export interface SourceOptions {
  readonly simulation: Simulation;
  readonly cluster: ModelCluster;
  readonly scopes: readonly Scope[];
  readonly cipher: Place['cipher'];
  /** Called for each event that took place, for the trace and the coverage counts. */
  readonly record: (event: string, detail?: string) => void;
}

const KEYS = 24;
/** Longer than a short value, so that it is stored in the default column family. */
const LONG_VALUE_BYTES = 700;
const NEVER = Number.POSITIVE_INFINITY;

export class ModelSource {
  readonly backups: ModelBackup[] = [];
  readonly wholeBackups: WholeBackup[] = [];
  readonly logs: ModelLog[] = [];
  readonly #options: SourceOptions;
  readonly #prng: Prng;
  readonly #contents = new Map<Scope, Map<string, { readonly value: string; readonly expiresMs: number }>>();
  readonly #points: Point[] = [];
  /** A timestamp just before the latest range deletion of each scope. */
  readonly #lastRangeDeletion = new Map<Scope, bigint>();
  #runningLog: ModelLog | undefined;
  #safePoint = 0n;
  #values = 0;

  constructor(options: SourceOptions) {
    this.#options = options;
    this.#prng = options.simulation.prng;
    for (const scope of options.scopes) this.#contents.set(scope, new Map());
  }

  async step(): Promise<void> {
    const steps: readonly (readonly [weight: number, run: () => Promise<unknown>])[] = [
      [10, () => this.write()],
      [2, () => this.#import()],
      [2, () => this.#deleteRange()],
      [1, () => this.#flashback()],
      [1, () => this.#collectGarbage()],
      [2, () => this.#split()],
      [1, () => this.#merge()],
      [1, () => this.#crash()],
      [1, () => this.#options.simulation.sleep(this.#prng.int(100, 8000))],
      [2, () => this.backup(this.#partialScope())],
      [3, () => this.wholeBackup()],
      [1, () => this.#abandonTransaction()],
      [5, () => this.incrementalBackup()],
      [3, () => this.#point()],
      [1, () => (this.#runningLog === undefined || this.#prng.chance(0.3) ? this.toggleLog() : this.#truncateLog())],
      [1, () => this.#slowTransaction()],
    ];
    await this.#prng.pick(steps.flatMap(([weight, run]) => Array.from({ length: weight }, () => run)))();
  }

  /** Stops the log, verifies all logs, and checks that the model describes the source itself. */
  async finish(check: (scope: Scope, contents: Contents) => Promise<void>): Promise<void> {
    if (this.#runningLog !== undefined) await this.toggleLog();
    await this.#verifyLogs();
    for (const [scope, contents] of this.#contents) await check(scope, contents);
  }

  async #verifyLogs(): Promise<void> {
    for (const { storage, cipher } of this.logs.map(({ location }) => location)) {
      assert.deepEqual(await checkLog(storage, await readLog(storage), cipher), []);
    }
  }

  // ---- changes

  /** The first scope is preferred, so that its chains grow long. */
  #scope(): Scope {
    const { scopes } = this.#options;
    return this.#prng.chance(0.5) ? (scopes[0] as Scope) : this.#prng.pick(scopes);
  }

  /** Only a backup or log of the whole cluster covers the API V1 keys of an API V2 cluster. */
  #partialScope(): Scope {
    const scope = this.#scope();
    return scope.keyspace === V1_CLIENT ? this.#partialScope() : scope;
  }

  #client({ keyspace }: Scope): Client {
    return this.#options.cluster.client(keyspace);
  }

  #key(): string {
    return `my-${String(this.#prng.int(0, KEYS)).padStart(2, '0')}`;
  }

  #value(isLong = this.#prng.chance(0.3)): string {
    return `${++this.#values}`.padEnd(isLong ? LONG_VALUE_BYTES : 8, '.');
  }

  #set(scope: Scope, key: string, value: string | undefined, ttlSeconds = 0): void {
    const contents = this.#contents.get(scope);
    const expiresMs = ttlSeconds === 0 ? NEVER : this.#options.simulation.clock.wallMs() + ttlSeconds * 1000;
    if (value === undefined) contents?.delete(key);
    else contents?.set(key, { value, expiresMs });
  }

  async write(scope = this.#scope()): Promise<void> {
    const client = this.#client(scope);
    const changes = new Map<string, string | undefined>();
    for (let n = this.#prng.int(1, 8); n > 0; n--) {
      changes.set(this.#key(), this.#prng.chance(0.3) ? undefined : this.#value());
    }
    const listed = [...changes].map(([key, value]) => `${key}=${value?.replace(/\.+$/, '')}`);
    this.#options.record('write', `${describeScope(scope)} ${listed.join(' ')}`);
    if (!scope.isRaw) {
      await client.transaction(async (txn) => {
        for (const [key, value] of changes) await (value === undefined ? txn.delete(key) : txn.put(key, value));
      });
      for (const [key, value] of changes) this.#set(scope, key, value);
      return;
    }
    for (const [key, value] of changes) {
      const ttlSeconds = this.#options.cluster.api === 'V1' ? 0 : this.#prng.pick([0, 0, 5, 40, 100_000]);
      await (value === undefined ? client.raw.delete(key) : client.raw.put(key, value, { ttlSeconds }));
      this.#set(scope, key, value, ttlSeconds);
    }
  }

  async #deleteRange(): Promise<void> {
    const scope = this.#scope();
    const client = this.#client(scope);
    const [start, last] = [this.#key(), this.#key()].sort() as [string, string];
    const end = `${last}~`;
    this.#options.record('range deletion', `${describeScope(scope)} [${start}, ${end})`);
    this.#lastRangeDeletion.set(scope, await client.pd.getTimestamp());
    await (scope.isRaw ? client.raw : client).deleteRange(start, end);
    for (const key of [...(this.#contents.get(scope)?.keys() ?? [])]) {
      if (key >= start && key < end) this.#set(scope, key, undefined);
    }
  }

  async #import(): Promise<void> {
    const scope = this.#partialScope();
    const pairs = new Map(Array.from({ length: 6 }, () => [this.#key(), this.#value()]));
    this.#options.record('import', `${describeScope(scope)} ${[...pairs.keys()].join(' ')}`);
    const loader = new PairLoader(this.#client(scope), { raw: scope.isRaw });
    await loader.load([...pairs].map(([key, value]) => ({ key: utf8(key), value: utf8(value) })));
    loader.close();
    for (const [key, value] of pairs) this.#set(scope, key, value);
  }

  async #flashback(): Promise<void> {
    const scope = this.#partialScope();
    const points = this.#points.filter(({ ts }) => ts > this.#safePoint);
    if (scope.isRaw || points.length === 0) return;
    const { ts, contents } = this.#prng.pick(points);
    if (ts < (this.#lastRangeDeletion.get(scope) ?? 0n)) {
      await assert.rejects(flashback(this.#client(scope), { version: ts }), /range deletion/);
      return;
    }
    this.#options.record('flashback', `${describeScope(scope)} to ${ts}`);
    await flashback(this.#client(scope), { version: ts });
    this.#contents.set(scope, new Map(contents.get(scope)));
  }

  /**
   * A transaction with a long value that starts before a full backup, prewrites after it, and commits only after the
   * log has been flushed and truncated.
   */
  async #slowTransaction(): Promise<void> {
    const scope = this.#partialScope();
    if (scope.isRaw || this.#runningLog === undefined) return;
    const startVersion = await this.#client(scope).pd.getTimestamp();
    const { ts } = await this.backup(scope);
    await this.#point();
    const [key, value] = [this.#key(), this.#value(true)];
    this.#options.record('slow transaction', `${describeScope(scope)} ${key}`);
    const client = this.#client(scope);
    if (!(await prewrite(client, startVersion, key, key, value, 600_000))) return;
    await this.#options.simulation.sleep(2 * LOG_FLUSH_MS);
    await this.#truncateLog(ts);
    await commit(client, startVersion, key);
    this.#set(scope, key, value);
    // The log is checked at once, because a split or a crash before the next checkpoint would log the value again.
    await this.#point();
    await this.#verifyLogs();
  }

  /** A client commits only its primary key. GC must resolve the other lock before it removes that commit record. */
  async #abandonTransaction(): Promise<void> {
    const scope = this.#prng.pick(this.#options.scopes);
    if (scope.isRaw) return;
    const client = this.#client(scope);
    const value = this.#value();
    const [primary, secondary] = [`mz-${this.#values}-a`, `mz-${this.#values}-b`];
    const startVersion = await client.pd.getTimestamp();
    for (const key of [primary, secondary])
      assert.ok(await prewrite(client, startVersion, primary, key, value, 60_000));
    await commit(client, startVersion, primary);
    await client.transaction((txn) => txn.delete(primary));
    this.#set(scope, secondary, value);
    this.#options.record('abandoned transaction', describeScope(scope));
    await (this.#prng.chance(0.5) ? this.#collectGarbage() : this.wholeBackup());
  }

  // ---- maintenance and faults

  async #collectGarbage(): Promise<void> {
    // GC needs transactions, which stores with TTL in API V1 reject. Their compactions drop expired keys anyway.
    const client = this.#options.cluster.client();
    const hasGc = this.#options.cluster.api !== 'V1ttl';
    const { safePoint } = hasGc ? await client.gc({ safePoint: await client.pd.getTimestamp() }) : { safePoint: 0n };
    this.#safePoint = safePoint;
    this.#options.record('gc', `${safePoint}`);
    await this.#options.cluster.compact();
  }

  async #split(): Promise<void> {
    const scope = this.#scope();
    const { context, pd } = this.#client(scope);
    const key = context.withPrefix(utf8(this.#key()), scope.isRaw);
    const isEncoded = !scope.isRaw || this.#options.cluster.api === 'V2';
    await pd.call(PD.SplitRegions, { splitKeys: [isEncoded ? encodeBytes(key) : key], retryLimit: 1 });
    this.#options.record('split');
  }

  async #merge(): Promise<void> {
    const { cluster, simulation, record } = this.#options;
    const regions = () => cluster.client().pd.scanRegions(EMPTY_BYTES, EMPTY_BYTES, 1000);
    const before = await regions();
    if (before.length < 2) return;
    const at = this.#prng.int(1, before.length);
    const [source, target] = [before[at]?.region.id, before[at - 1]?.region.id];
    const operator = { name: 'merge-region', source_region_id: source, target_region_id: target };
    if (!(await cluster.post('operators', operator))) return;
    await simulation.sleep(3000);
    if ((await regions()).length < before.length) record('merge');
  }

  async #crash(): Promise<void> {
    this.#options.record('crash');
    await this.#options.cluster.crash();
  }

  // ---- backups

  #snapshot(ts: bigint): Point {
    const point = { ts, contents: new Map([...this.#contents].map(([scope, keys]) => [scope, new Map(keys)])) };
    this.#points.push(point);
    return point;
  }

  async #point(): Promise<void> {
    const client = this.#options.cluster.client();
    const log = this.#runningLog;
    const point = this.#snapshot(
      await (log ? flushLog(client).then((task) => task.checkpoint) : client.pd.getTimestamp()),
    );
    log?.points.push(point);
    this.#options.record('point', `${point.ts}`);
  }

  async backup(scope: Scope, since = 0n): Promise<ModelBackup> {
    const { simulation, cipher, record } = this.#options;
    const location = simulation.newLocation(since === 0n ? 'full' : 'incremental', cipher);
    const contents = new Map(this.#contents.get(scope));
    const options = { ...location, raw: scope.isRaw, since };
    if (!scope.isRaw && this.#prng.chance(0.25)) {
      // The backup is interrupted. It must resume at its first timestamp, whatever happens in the meantime.
      const stop = new AbortController();
      const progress = (): void => stop.abort(new Error('interrupted'));
      await assert.rejects(
        takeBackup(this.#client(scope), { ...options, signal: stop.signal, progress }),
        /interrupted/,
      );
      record('interrupted backup');
      await this.write(scope);
      await this.#prng.pick([() => this.#crash(), () => this.#collectGarbage(), () => this.#split()])();
    }
    const { meta } = await takeBackup(this.#client(scope), options);
    const backup = { source: this, scope, location, since, ts: meta.endVersion as bigint, contents };
    this.backups.push(backup);
    record(since === 0n ? 'full backup' : 'incremental backup', describeBackup(backup));
    return backup;
  }

  async wholeBackup(): Promise<void> {
    const { simulation, cluster, cipher, record } = this.#options;
    const previous = this.wholeBackups.at(-1)?.ts ?? 0n;
    const since = previous >= this.#safePoint && this.#prng.chance(0.7) ? previous : 0n;
    const location = simulation.newLocation('whole', cipher);
    const { meta, warnings } = await takeBackup(cluster.plainClient, { ...location, since });
    assert.deepEqual(warnings, []);
    this.wholeBackups.push({ ...this.#snapshot(meta.endVersion as bigint), location, since });
    record('whole backup', `${location.storage.url} (${since}, ${meta.endVersion}]`);
  }

  async incrementalBackup(scope = this.#partialScope()): Promise<void> {
    const earlier = this.backups.filter((backup) => backup.scope === scope);
    if (scope.isRaw || earlier.length === 0) {
      await this.backup(scope);
      return;
    }
    const { ts: since } = this.#prng.chance(0.7) ? (earlier.at(-1) as ModelBackup) : this.#prng.pick(earlier);
    if (since >= this.#safePoint) {
      await this.backup(scope, since);
      return;
    }
    const location = this.#options.simulation.newLocation('rejected', undefined);
    const message = `an incremental backup since ${since} was accepted after GC at ${this.#safePoint}`;
    await assert.rejects(takeBackup(this.#client(scope), { ...location, raw: false, since }), /GC safe point/, message);
    this.#options.record('incremental backup rejected after gc');
    await this.backup(scope);
  }

  async toggleLog(): Promise<void> {
    const { simulation, cluster, cipher, scopes, record } = this.#options;
    if (this.#runningLog !== undefined) {
      const { checkpoint } = await stopLog(cluster.client());
      this.#runningLog.points.push(this.#snapshot(checkpoint));
      this.#runningLog = undefined;
      record('log stop', `${checkpoint}`);
      return;
    }
    // Raw keys have no versions in API V1, so a log cannot cover them.
    if (cluster.api !== 'V2' && scopes[0]?.isRaw === true) return;
    const keyspace = cluster.api === 'V2' && this.#prng.chance(0.5) ? this.#partialScope().keyspace : undefined;
    const location = simulation.newLocation('log', cipher);
    const allKeyspaces = keyspace === undefined;
    const { startTs } = await startLog(cluster.client(keyspace), { ...location, name: 'log', allKeyspaces });
    this.#runningLog = { source: this, location, keyspace, startTs, points: [] };
    this.logs.push(this.#runningLog);
    record('log start', `${location.storage.url} keyspace ${keyspace ?? 'all'} at ${startTs}`);
  }

  async #truncateLog(until?: bigint): Promise<void> {
    const log = this.#runningLog;
    const reached = this.backups.filter(({ ts }) => ts <= (log?.points.at(-1)?.ts ?? 0n));
    if (log === undefined || reached.length === 0) return;
    const ts = until ?? this.#prng.pick(reached).ts;
    const { files } = await truncateLog(log.location.storage, ts);
    if (ts > log.startTs) log.startTs = ts;
    if (files > 0) this.#options.record('log truncate', `${ts}`);
  }
}

function describeScope({ keyspace, isRaw }: Scope): string {
  return `${isRaw ? 'raw' : 'txn'}@${keyspace}`;
}

export function describeBackup({ location, scope, since, ts }: ModelBackup): string {
  return `${location.storage.url} ${describeScope(scope)} (${since}, ${ts}]`;
}
