/**
 * A source cluster of the backup model. Each step changes the cluster and a plain map in the same way, or takes a
 * backup and remembers what a restore of that backup must contain.
 */
import assert from 'node:assert/strict';
import {
  checkLog,
  flashback,
  flushLog,
  logTasks,
  PairLoader,
  type Place,
  readLog,
  startLog,
  stopLog,
  backup as takeBackup,
  truncateLog,
} from '@tessera/backup';
import { concatBytes, EMPTY_BYTES, type Prng, utf8 } from '@tessera/base';
import { type Client, WriteConflictError } from '@tessera/client';
import { composeTimestamp, encodeBytes, physicalMsOf, tablePrefix } from '@tessera/codec';
import type { MemoryDisk } from '@tessera/env/memory';
import { PD } from '@tessera/proto/pdpb';
import { destroyRange, importAt } from '../support/irregular-history.ts';
import { commit, prewrite } from '../support/manual-transaction.ts';
import { LOG_FLUSH_MS, type ModelCluster, type Simulation, V1_CLIENT } from './backup-model-cluster.ts';
import { drawRunbook, repairReplica } from './backup-model-runbooks.ts';

/** What one backup covers: the raw or the transactional keys of one keyspace. */
export interface Scope {
  readonly keyspace: number;
  readonly isRaw: boolean;
}

export type Contents = ReadonlyMap<string, { readonly value: string; readonly expiresMs: number }>;

/** Two timelines may issue the same timestamps, so the model also numbers its events. */
interface Moment {
  readonly ts: bigint;
  readonly order: number;
}

/** The contents of every scope at one timestamp. */
export interface Point extends Moment {
  readonly contents: ReadonlyMap<Scope, Contents>;
}

export interface ModelBackup extends Moment {
  readonly source: ModelSource;
  readonly scope: Scope;
  readonly location: Place;
  /** Zero for a full backup. */
  readonly since: bigint;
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
  points: Point[];
}

export interface SourceOptions {
  readonly simulation: Simulation;
  readonly cluster: ModelCluster;
  readonly scopes: readonly Scope[];
  readonly cipher: Place['cipher'];
  /** Called for each event that took place, for the trace and the coverage counts. */
  readonly record: (event: string, detail?: string) => void;
}

/** The events with a number between these two were undone by a cold copy. After a recovery, that is all earlier events. */
interface Fork {
  readonly after: number;
  readonly at: number;
}

/** Something that makes a flashback to an earlier time impossible, or may. */
interface Obstacle {
  readonly scope: Scope;
  readonly ts: bigint;
  /** Whether a flashback to this point must be rejected. If not, it may be. */
  readonly blocks: (point: Point) => boolean;
}

interface ColdCopy {
  readonly disk: MemoryDisk;
  readonly point: Point;
  readonly safePoint: bigint;
  readonly runningLog: ModelLog | undefined;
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
  /** When each value expires. Values are unique. */
  readonly #expiries = new Map<string, number>();
  #points: Point[] = [];
  #obstacles: Obstacle[] = [];
  readonly #forks: Fork[] = [];
  #coldCopy: ColdCopy | undefined;
  #runningLog: ModelLog | undefined;
  #safePoint = 0n;
  #values = 0;
  #events = 0;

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
      [2, () => this.#importLate()],
      [this.#coldCopy === undefined ? 2 : 4, () => this.#copyOrPutBack()],
      [1, () => this.#replaceLog()],
      [2, () => this.#recover()],
      [1, () => this.#unmount()],
      [this.#options.cluster.stores === 3 ? 2 : 0, () => this.#repairReplica()],
    ];
    await this.#prng.pick(steps.flatMap(([weight, run]) => Array.from({ length: weight }, () => run)))();
  }

  /** Whether `later` continues the timeline of `earlier`. It is true if their timestamps are in the wrong order. */
  continues(earlier: Moment, later: Moment): boolean {
    const [first, last] = [Math.min(earlier.order, later.order), Math.max(earlier.order, later.order)];
    return earlier.ts > later.ts || !this.#forks.some(({ after, at }) => after < first && first < at && at < last);
  }

  #isUndone({ order }: Moment): boolean {
    return this.#forks.some(({ after, at }) => after < order && order < at);
  }

  /** Stops the log, verifies all logs, and checks that the model describes the source itself. */
  async finish(check: (scope: Scope, contents: Contents) => Promise<void>): Promise<void> {
    if (this.#runningLog !== undefined) await this.toggleLog();
    await this.#verifyLogs();
    for (const [scope, contents] of this.#contents) await check(scope, contents);
  }

  /** How far the newest backup or point is ahead of the clock. */
  get aheadMs(): number {
    const { simulation } = this.#options;
    const all = [...this.backups, ...this.wholeBackups, ...this.logs.flatMap(({ points }) => points)];
    return Math.max(0, ...all.map(({ ts }) => physicalMsOf(ts) - simulation.clock.wallMs()));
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
    if (value !== undefined) this.#expiries.set(value, expiresMs);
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
    const blocks = ({ contents }: Point): boolean =>
      [...(contents.get(scope)?.keys() ?? [])].some((key) => key >= start && key < end);
    this.#obstacles.push({ scope, ts: await client.pd.getTimestamp(), blocks });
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

  /** New keys arrive with the timestamp of an earlier point or backup, or with one just before it. */
  async #importLate(): Promise<void> {
    const scope = this.#partialScope();
    const earlier = [...this.#points, ...this.backups].filter((one) => !this.#isUndone(one));
    if (scope.isRaw || earlier.length === 0) return;
    const commitTs = this.#prng.pick(earlier).ts - BigInt(this.#prng.int(0, 2));
    // Each key lies between existing ones, which the range of the ingestion then includes.
    const pairs = Array.from({ length: 3 }, () => [`${this.#key()}-late-${this.#values}`, this.#value()] as const);
    this.#options.record('late import', `${describeScope(scope)} at ${commitTs} ${pairs.map(([key]) => key)}`);
    const client = this.#client(scope);
    const ts = await client.pd.getTimestamp();
    await importAt(client, commitTs, pairs);
    this.#obstacles.push({ scope, ts, blocks: (point) => point.ts >= commitTs });
    for (const [key, value] of pairs) this.#set(scope, key, value);
  }

  async #flashback(): Promise<void> {
    const scope = this.#partialScope();
    const points = this.#points.filter(({ ts }) => ts > this.#safePoint);
    if (scope.isRaw || points.length === 0) return;
    const point = this.#prng.pick(points);
    const { ts, contents } = point;
    const obstacles = this.#obstacles.filter((one) => one.scope === scope && ts < one.ts);
    const failure = await flashback(this.#client(scope), { version: ts }).then(() => undefined, String);
    if (failure !== undefined) {
      assert.match(failure, /range deletion|an import or a restore has since/);
      assert.ok(obstacles.length > 0, `a flashback to ${ts} was rejected without a cause: ${failure}`);
      this.#options.record('flashback rejected');
      return;
    }
    assert.ok(!obstacles.some(({ blocks }) => blocks(point)), `a flashback to ${ts} was accepted`);
    this.#options.record('flashback', `${describeScope(scope)} to ${ts}`);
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
    const isLocked = await prewrite(client, startVersion, key, key, value, 600_000).catch((error: unknown) => {
      // The key may have been written while the backup was interrupted.
      if (!(error instanceof WriteConflictError)) throw error;
    });
    if (!isLocked) return;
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

  /** Takes a copy of all directories, or puts the cluster back from that copy. */
  async #copyOrPutBack(): Promise<void> {
    const { cluster, record } = this.#options;
    const copy = this.#coldCopy;
    this.#coldCopy = undefined;
    if (copy === undefined) {
      const point = this.#snapshot(await cluster.client().pd.getTimestamp());
      this.#coldCopy = { disk: cluster.coldCopy(), point, safePoint: this.#safePoint, runningLog: this.#runningLog };
      record('cold copy', `${point.ts}`);
      if (this.#prng.chance(0.5)) return;
      // The clock of this timeline is ahead of that of the next one.
      const tso = composeTimestamp(physicalMsOf(point.ts) + this.#prng.int(3000, 30_000), 0);
      assert.ok(await cluster.post('admin/reset-ts', { tso: `${tso}`, 'force-use-larger': true }));
      return;
    }
    await cluster.putBack(copy.disk);
    const afterTs = copy.point.ts;
    this.#forks.push({ after: copy.point.order, at: ++this.#events });
    const atTs = await cluster.client().pd.getTimestamp();
    if ([...this.#points, ...this.backups].some(({ ts }) => ts > atTs)) record('timelines overlap');
    for (const [scope, contents] of copy.point.contents) this.#contents.set(scope, new Map(contents));
    this.#points = this.#points.filter(({ ts }) => ts <= afterTs);
    this.#obstacles = this.#obstacles.filter(({ ts }) => ts <= afterTs);
    [this.#safePoint, this.#runningLog] = [copy.safePoint, copy.runningLog];
    record('fork', `back to ${afterTs}`);
    const log = this.#runningLog;
    if (log === undefined) return;
    if (!(await flushLog(cluster.client())).hasForked) {
      // The old timeline wrote nothing to the log, so the timestamps that both have now mean the new one.
      log.points = log.points.filter(({ ts }) => ts < atTs);
      return;
    }
    record('forked log');
    await stopLog(cluster.client());
    this.#runningLog = undefined;
  }

  /** Follows a runbook. Nothing from before it may be combined with anything after it. */
  async #recover(): Promise<void> {
    const { cluster, simulation, scopes, record } = this.#options;
    const txnScope = scopes.find(({ isRaw }) => !isRaw);
    const [name, runbook] = drawRunbook(this.#prng, cluster, txnScope !== undefined);
    const scope = txnScope ?? this.#scope();
    const before = this.#snapshot(await cluster.client().pd.getTimestamp());
    record(`runbook: ${name}`);
    await runbook.run(cluster, simulation, async () => {
      await this.write(scope);
      if (this.#prng.chance(0.5)) await this.#deleteRange();
      // The importer of the tests needs every store.
      if (this.#prng.chance(0.5) && name !== 'unsafe recovery') await this.#importLate();
      if (this.#prng.chance(0.5)) await this.#split();
      if (this.#prng.chance(0.5)) await this.#point();
      if (this.#prng.chance(0.5)) await this.backup(this.#partialScope(), 0n, false);
    });
    this.#forks.push({ after: 0, at: ++this.#events });
    [this.#points, this.#obstacles, this.#coldCopy, this.#runningLog] = [[], [], undefined, undefined];
    // Any write may be lost, so the cluster decides what the contents are. Only its backups are checked.
    for (const one of runbook.losesWrites ? scopes : []) {
      const found = [...(await cluster.scan(one.keyspace, one.isRaw))];
      const entryOf = (value: string) => ({ value, expiresMs: this.#expiries.get(value) ?? NEVER });
      this.#contents.set(one, new Map(found.map(([key, value]) => [key, entryOf(value)])));
    }
    if (!scope.isRaw && scope.keyspace !== V1_CLIENT) {
      const location = simulation.newLocation('rejected', undefined);
      await assert.rejects(takeBackup(this.#client(scope), { ...location, since: before.ts }), runbook.cause);
      await assert.rejects(
        flashback(this.#client(scope), { version: before.ts }),
        /another timeline|range deletion|GC/,
      );
    }
    if ((await logTasks(cluster.client())).length > 0) {
      assert.ok((await flushLog(cluster.client())).hasForked, 'the log has continued across the recovery');
      await stopLog(cluster.client());
    }
    await this.toggleLog();
    await this.wholeBackup();
  }

  async #repairReplica(): Promise<void> {
    const { cluster, simulation, record } = this.#options;
    const lost = this.#prng.pick(['raft-engine', 'db'] as const);
    record('repaired replica', lost);
    await repairReplica(cluster, lost);
    await simulation.sleep(20_000);
    await this.write();
    await this.#point();
  }

  /** The log must not count what it writes while its storage is an empty mount point. */
  async #unmount(): Promise<void> {
    const { simulation, record } = this.#options;
    if (this.#runningLog === undefined) return;
    simulation.unmount();
    await this.write();
    await simulation.sleep(this.#prng.int(0, 15_000));
    simulation.mount();
    record('unmounted storage');
    await this.#point();
  }

  /** Replaces the log while one store does not hear of it. Several commands start the new one at once. */
  async #replaceLog(): Promise<void> {
    const { cluster, simulation, record } = this.#options;
    if (this.#runningLog === undefined) return;
    await this.#point();
    const deliver = cluster.delayNotifications();
    await this.toggleLog();
    await this.toggleLog(3);
    const scope = this.#partialScope();
    await this.backup(scope, 0n, false);
    await this.write(scope);
    await simulation.sleep(this.#prng.int(0, 30_000));
    deliver();
    await this.#point();
    record('replaced log');
  }

  /** Destroys a range that had no keys before, and a table of TiDB that was dropped long ago. */
  async #dropTables(scope: Scope): Promise<void> {
    const client = this.#client(scope);
    const blocks = (): boolean => false;
    this.#obstacles.push({ scope, ts: await client.pd.getTimestamp(), blocks });
    await client.transaction((txn) => txn.put('n-temporary', 'value'));
    await client.deleteRange('n-', 'n.');
    await destroyRange(client, tablePrefix(7), concatBytes(tablePrefix(7), utf8('_s')));
    this.#options.record('drop beside a backup');
  }

  // ---- backups

  #snapshot(ts: bigint): Point {
    const contents = new Map([...this.#contents].map(([scope, keys]) => [scope, new Map(keys)]));
    const point = { ts, order: ++this.#events, contents };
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

  async backup(scope: Scope, since = 0n, mayInterrupt = true): Promise<ModelBackup> {
    const { simulation, cipher, record } = this.#options;
    const location = simulation.newLocation(since === 0n ? 'full' : 'incremental', cipher);
    const contents = new Map(this.#contents.get(scope));
    const options = { ...location, raw: scope.isRaw, since };
    if (!scope.isRaw && mayInterrupt && this.#prng.chance(0.3)) {
      // The backup is interrupted. It must resume at its first timestamp, whatever happens in the meantime.
      const stop = new AbortController();
      const progress = (): void => stop.abort(new Error('interrupted'));
      await assert.rejects(
        takeBackup(this.#client(scope), { ...options, signal: stop.signal, progress }),
        /interrupted/,
      );
      record('interrupted backup');
      await this.write(scope);
      await this.#prng.pick([
        () => this.#crash(),
        () => this.#collectGarbage(),
        () => this.#split(),
        () => this.#dropTables(scope),
      ])();
    }
    const { meta } = await takeBackup(this.#client(scope), options);
    const backup = {
      source: this,
      scope,
      location,
      since,
      ts: meta.endVersion as bigint,
      order: ++this.#events,
      contents,
    };
    this.backups.push(backup);
    record(since === 0n ? 'full backup' : 'incremental backup', describeBackup(backup));
    return backup;
  }

  async wholeBackup(): Promise<void> {
    const { simulation, cluster, cipher, record } = this.#options;
    const previous = this.wholeBackups.at(-1);
    const isBase = previous !== undefined && previous.ts >= this.#safePoint && !this.#isUndone(previous);
    const since = isBase && this.#prng.chance(0.7) ? previous.ts : 0n;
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
    const base = this.#prng.chance(0.7) ? (earlier.at(-1) as ModelBackup) : this.#prng.pick(earlier);
    const since = base.ts;
    if (this.#isUndone(base)) {
      const isFuture = since > (await this.#client(scope).pd.getTimestamp());
      // If the other timeline was short, only a restore can tell.
      await this.backup(scope, since, false).catch((error: unknown) => {
        const past = since < this.#safePoint ? /another timeline|GC safe point/ : /another timeline/;
        assert.match(String(error), isFuture ? /is after its backup timestamp/ : past);
        this.#options.record('incremental backup rejected after a fork');
      });
      return;
    }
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

  async toggleLog(starts = 1): Promise<void> {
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
    const allKeyspaces = keyspace === undefined;
    const start = async () => {
      const location = simulation.newLocation('log', cipher);
      return { location, ...(await startLog(cluster.client(keyspace), { ...location, name: 'log', allKeyspaces })) };
    };
    const results = await Promise.allSettled(Array.from({ length: starts }, start));
    const [winner, ...others] = results.filter((result) => result.status === 'fulfilled');
    assert.ok(winner !== undefined && others.length === 0, `${results.map((one) => Object(one).reason ?? 'started')}`);
    const { location, startTs } = winner.value;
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
