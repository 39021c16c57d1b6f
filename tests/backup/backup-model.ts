/**
 * Model-based check of backup and restore: a restore equals the source, or it fails with the reason.
 *
 * Two source clusters go through a random history and take backups. Then random chains of those backups are restored.
 * The model alone decides whether a chain is valid. A valid chain must restore the model's contents, and an invalid
 * one must fail with the expected reason and leave the target unchanged.
 *
 *   npm run suite -- backups [SEED] [--minutes N] [--trace]
 *
 * Without a seed, the run starts from a fresh one. With `--minutes`, it continues with the following seeds.
 */
import assert from 'node:assert/strict';
import { cipherOfKey, flashback, type Place, restoreChain, verifyChain } from '@tessera/backup';
import type { Prng } from '@tessera/base';
import { runSeeds } from '../support/seeds.ts';
import {
  type Api,
  type ClusterSettings,
  drawSettings,
  KEYSPACES,
  MISSING_METHODS,
  ModelCluster,
  type PdRelease,
  Simulation,
  V1_CLIENT,
  withoutMethods,
} from './backup-model-cluster.ts';
import { DamageModel } from './backup-model-damage.ts';
import {
  type Contents,
  describeBackup,
  type ModelBackup,
  type ModelLog,
  ModelSource,
  type Point,
  type Scope,
  type WholeBackup,
} from './backup-model-source.ts';

const STEPS = 40;
const CHAINS = 8;
const WHOLE_CHAINS = 2;
/** TTLs are rounded to seconds, so a key this close to its expiry may be present or absent. */
const EXPIRY_SLACK_MS = 2000;

interface Chain {
  readonly backups: readonly ModelBackup[];
  readonly log?: { readonly log: ModelLog; readonly point: Point } | undefined;
}

/** The seed selects the API version and the kinds of keys, so that six consecutive seeds cover all of them. */
function layoutOf(seed: number): { readonly api: Api; readonly scopes: readonly Scope[] } {
  const scopes = (isRaw: boolean): Scope[] => KEYSPACES.map((_, keyspace) => ({ keyspace, isRaw }));
  const v1Keys = { keyspace: V1_CLIENT, isRaw: false };
  const layouts = [
    { api: 'V1', scopes: scopes(false).slice(0, 1) },
    { api: 'V2', scopes: [...scopes(false), v1Keys] },
    { api: 'V2', scopes: [...scopes(true), ...scopes(false), v1Keys] },
    { api: 'V1', scopes: scopes(false).slice(0, 1) },
    { api: 'V2', scopes: [...scopes(false), ...scopes(true), v1Keys] },
    { api: seed % 12 < 6 ? 'V1ttl' : 'V1', scopes: scopes(true).slice(0, 1) },
  ] as const;
  return layouts[seed % layouts.length] as (typeof layouts)[number];
}

/** The periods 5 and 7 share no factor with that of the layouts, so every combination occurs. */
function serversOf(seed: number): { readonly pd: PdRelease; readonly stores: number } {
  const releases = ['6.5', '7.5', 'current', '8.5', 'current'] as const;
  return { pd: releases[seed % releases.length] as PdRelease, stores: [0, 1, 0, 3, 0, 0, 1][seed % 7] ?? 0 };
}

/** The reasons for which a restore must reject the chain. It may name any of them. */
function faultsOf({ backups, log }: Chain): string[] {
  const faults: string[] = [];
  const [first] = backups as [ModelBackup];
  if (first.since !== 0n) faults.push('base backup');
  for (const [i, backup] of backups.entries()) {
    const previous = backups[i - 1];
    if (previous === undefined) continue;
    if (backup.since === 0n) faults.push('is a full backup');
    if (backup.source !== previous.source) faults.push('different cluster');
    // Raw and transactional keys are separate data sets, so an increment of one may be reported as lacking its base.
    if (backup.scope.isRaw !== previous.scope.isRaw) faults.push('different key range|base backup');
    else if (backup.scope !== previous.scope) faults.push('different key range');
    if (backup.since > previous.ts) faults.push('gap');
    if (backup.ts < previous.ts) faults.push('out of order');
    if (!previous.source.continues(previous, backup)) faults.push('another timeline');
  }
  if (log === undefined) return faults;
  const last = backups.at(-1) as ModelBackup;
  if (log.log.source !== last.source) faults.push('different cluster');
  if ((log.log.keyspace ?? last.scope.keyspace) !== last.scope.keyspace) faults.push('does not cover');
  if (log.log.startTs > last.ts) faults.push('starts at');
  if (log.point.ts < last.ts) faults.push('is before');
  if (!last.source.continues(last, log.point)) faults.push('another timeline');
  return faults;
}

export class BackupModel {
  readonly trace: string[] = [];
  /** How often each kind of event took place. */
  readonly counts: Map<string, number>;
  readonly #simulation: Simulation;
  readonly #prng: Prng;
  readonly #layout: ReturnType<typeof layoutOf>;
  readonly #servers: ReturnType<typeof serversOf>;
  readonly #sources: ModelSource[] = [];
  readonly #clusters = new Set<ModelCluster>();
  readonly #triedFaults = new Set<string>();
  /** A rejected chain leaves its target empty, so the next chain uses that target again. */
  #emptyTarget: ModelCluster | undefined;

  constructor(seed: number, counts = new Map<string, number>()) {
    this.#simulation = new Simulation(seed);
    this.#prng = this.#simulation.prng;
    this.#layout = layoutOf(seed);
    this.#servers = serversOf(seed);
    this.counts = counts;
  }

  async run(): Promise<void> {
    using _ = withoutMethods(MISSING_METHODS[this.#servers.pd]);
    this.#record(`PD ${this.#servers.pd}`);
    this.#record(this.#servers.stores > 0 ? 'several stores' : 'embedded');
    try {
      await this.#makeHistory();
      for (let i = 0; i < WHOLE_CHAINS; i++) await this.#simulation.run(this.#checkWholeChain());
      for (let i = 0; i < CHAINS; i++) await this.#simulation.run(this.#checkChain(i % 2 === 0));
      // Only Tessera's PD runs a schedule.
      if (this.#servers.pd === 'current')
        await new DamageModel(this.#simulation, this.#servers.stores, this.#record.bind(this)).run();
    } finally {
      for (const cluster of this.#clusters) await this.#simulation.run(cluster.close());
    }
  }

  #record(event: string, detail = ''): void {
    this.counts.set(event, (this.counts.get(event) ?? 0) + 1);
    this.trace.push(`${event} ${detail}`);
  }

  async #openCluster(stores = 0, settings: ClusterSettings = {}): Promise<ModelCluster> {
    const cluster = new ModelCluster(this.#simulation, this.#layout.api, stores, settings);
    this.#clusters.add(cluster);
    await cluster.open();
    return cluster;
  }

  async #makeHistory(): Promise<void> {
    const simulation = this.#simulation;
    const { scopes } = this.#layout;
    const [scope] = scopes as [Scope];
    const cipher = this.#prng.chance(0.3) ? cipherOfKey(this.#prng.fill(new Uint8Array(32))) : undefined;
    const clusters: ModelCluster[] = [];
    for (const name of ['A', 'B']) {
      const settings = drawSettings(this.#prng);
      this.#record('settings', `[${name}] ${JSON.stringify(settings)}`);
      const cluster = await simulation.run(this.#openCluster(name === 'A' ? this.#servers.stores : 0, settings));
      const record = (event: string, detail = ''): void => this.#record(event, `[${name}] ${detail}`);
      const source = new ModelSource({ simulation, cluster, scopes, cipher, record });
      clusters.push(cluster);
      this.#sources.push(source);
      await simulation.run(source.write(scope));
      await simulation.run(source.toggleLog());
      await simulation.run(source.backup(scope));
    }
    // The second cluster only supplies backups and a log whose timestamps would fit into the chains of the first.
    const [main, other] = this.#sources as [ModelSource, ModelSource];
    await simulation.run(main.wholeBackup());
    for (let i = 0; i < STEPS; i++) await simulation.run(main.step());
    await simulation.run(other.write(scope));
    await simulation.run(other.incrementalBackup(scope));
    for (const [i, cluster] of clusters.entries()) {
      const check = (one: Scope, contents: Contents) => this.#compare(cluster, one, contents, 'the source');
      await simulation.run((this.#sources[i] as ModelSource).finish(check));
      await simulation.run(cluster.close());
    }
    // A restore refuses a backup that is far ahead of the target's clock.
    simulation.clock.advance(Math.max(main.aheadMs, other.aheadMs));
  }

  // ---- chains

  #validChain(): Chain {
    const { backups: all, logs } = this.#sources[0] as ModelSource;
    const full = all.filter(({ since }) => since === 0n);
    const bases = full.filter(({ scope, ts }) => all.some((other) => other.scope === scope && other.since === ts));
    const backups = [this.#prng.pick(bases.length > 0 && this.#prng.chance(0.6) ? bases : full)];
    const isValid = (chain: Chain): boolean => faultsOf(chain).length === 0;
    while (this.#prng.chance(0.8)) {
      const next = all.filter((backup) => !backups.includes(backup) && isValid({ backups: [...backups, backup] }));
      if (next.length === 0) break;
      backups.push(this.#prng.pick(next));
    }
    const ends = logs.flatMap((log) => log.points.map((point) => ({ log, point })));
    const reachable = ends.filter((log) => isValid({ backups, log }));
    return { backups, log: reachable.length > 0 && this.#prng.chance(0.7) ? this.#prng.pick(reachable) : undefined };
  }

  /** Prefers a chain with exactly one fault, so that no other check can hide a missing one. */
  #invalidChain(): Chain | undefined {
    const { backups, log } = this.#validChain();
    const candidates: Chain[] = [];
    for (const other of this.#sources.flatMap((source) => source.backups)) {
      candidates.push({ backups: [other] }, { backups: [...backups, other] }, { backups: [other], log });
    }
    for (const other of this.#sources.flatMap((source) => source.logs)) {
      for (const point of other.points) candidates.push({ backups, log: { log: other, point } });
    }
    const byFault = Map.groupBy(candidates, (chain) => `${chain.log ? 'log' : 'backup'}: ${faultsOf(chain).join()}`);
    const groups = [...byFault.values()].filter(([chain]) => faultsOf(chain as Chain).length === 1);
    // Some faults are possible in every history. None is tried twice in a run, which favors the rare ones.
    const untried = groups.filter(([chain]) => !this.#triedFaults.has(faultsOf(chain as Chain).join()));
    if (untried.length === 0) return undefined;
    const chain = this.#prng.pick(this.#prng.pick(untried));
    this.#triedFaults.add(faultsOf(chain).join());
    return chain;
  }

  async #checkChain(isValid: boolean): Promise<void> {
    const invalid = isValid || this.#prng.chance(0.25) ? undefined : this.#invalidChain();
    const chain = invalid ?? this.#validChain();
    const target = this.#emptyTarget ?? (await this.#openCluster());
    this.#emptyTarget = undefined;
    const last = chain.backups.at(-1) as ModelBackup;
    const keyspace = this.#layout.api === 'V2' ? this.#prng.int(0, KEYSPACES.length) : 0;
    const logText = chain.log && `${chain.log.log.location.storage.url} to ${chain.log.point.ts}`;
    this.#record('chain', `${chain.backups.map(describeBackup).join(' + ')} + ${logText} into keyspace ${keyspace}`);

    // The chain is restored by one command, or by two. In the second case the target has to remember the first part.
    const { backups } = chain;
    const cut = backups.length > 1 && this.#prng.chance(0.5) ? this.#prng.int(1, backups.length) : 0;
    const isSplit = cut > 0 && faultsOf({ backups: backups.slice(0, cut) }).length === 0 && last.since !== 0n;
    if (isSplit) await this.#restore(target, keyspace, { backups: backups.slice(0, cut) });
    const rest = { backups: backups.slice(isSplit ? cut : 0), log: chain.log };

    if (isValid) {
      assert.deepEqual((await verifyChain(locationsOf(chain))).flaws, []);
      await this.#restore(target, keyspace, rest);
      const contents = chain.log?.point.contents.get(last.scope) ?? last.contents;
      await this.#compare(target, { keyspace, isRaw: last.scope.isRaw }, contents, 'the restored cluster');
      if (!last.scope.isRaw) await this.#checkPast(target, keyspace, chain);
      this.#record(backups.length > 1 ? 'restored increments' : 'restored full backup');
      if (chain.log !== undefined) this.#record('restored log');
    } else {
      const undo = invalid === undefined ? await this.#corrupt(this.#prng.pick(rest.backups).location) : undefined;
      const reason = invalid === undefined ? 'corrupt' : (faultsOf(chain)[0] as string);
      await assert.rejects(restoreChain(target.client(keyspace), locationsOf(rest)), new RegExp(reason));
      // An incremental backup without its base is intact, so only a restore rejects it.
      if (reason !== 'base backup') {
        const verified = verifyChain(locationsOf(chain)).then(({ flaws }) => flaws.length === 0);
        assert.equal(await verified.catch(() => false), false, `verify accepted a chain that is invalid: ${reason}`);
      }
      await undo?.();
      const base = isSplit ? (backups[cut - 1] as ModelBackup) : { scope: last.scope, contents: new Map() };
      await this.#compare(target, { keyspace, isRaw: base.scope.isRaw }, base.contents, 'the target after a rejection');
      this.#record(`rejected: ${reason}`);
    }
    if (!isValid && !isSplit) this.#emptyTarget = target;
    else await target.close();
  }

  /** A read of the target at the time of an earlier backup or point is refused, or gives the contents of that time. */
  async #checkPast(target: ModelCluster, keyspace: number, { backups, log }: Chain): Promise<void> {
    const { source, scope, ts: backupTs } = backups.at(-1) as ModelBackup;
    const earlier = source.backups.filter((one) => one.scope === scope && one.ts < backupTs);
    const points = log?.log.points.filter((one) => one.ts < log.point.ts && source.continues(one, log.point)) ?? [];
    const states = [...earlier, ...points.map(({ ts, contents }) => ({ ts, contents: contents.get(scope) }))];
    if (states.length === 0) return;
    const { ts, contents } = this.#prng.pick(states);
    const client = target.client(keyspace);
    const failure = await flashback(client, { version: ts }).then(() => undefined, String);
    assert.match(failure ?? '', /without its history|an import or a restore has since|range deletion|^$/);
    if (failure === undefined)
      await this.#compare(target, { keyspace, isRaw: false }, contents ?? new Map(), 'the flashback');
    if (ts < backupTs) await assert.rejects((await client.snapshot(ts)).get('my-00'), /restored or copied/);
    this.#record(ts < backupTs ? 'missing history' : 'flashback into a restored log');
  }

  /** Restores backups of the whole cluster, sometimes after GC has run in the target, and compares every scope. */
  async #checkWholeChain(): Promise<void> {
    const source = this.#sources[0] as ModelSource;
    const { wholeBackups: all, logs } = source;
    const end = this.#prng.int(0, all.length);
    const backups = all.slice(
      all.findLastIndex(({ since }, i) => i <= end && since === 0n),
      end + 1,
    );
    const last = backups.at(-1) as WholeBackup;
    const ends = logs
      .filter(({ keyspace, startTs }) => keyspace === undefined && startTs <= last.ts)
      .flatMap((log) =>
        log.points.filter((one) => one.ts > last.ts && source.continues(last, one)).map((point) => ({ log, point })),
      );
    const log = ends.length > 0 && this.#prng.chance(0.7) ? this.#prng.pick(ends) : undefined;
    const target = await this.#openCluster(this.#servers.stores);
    if (target.api !== 'V1ttl' && this.#prng.chance(0.5)) {
      await target.client().gc({ keepMs: 0 });
      await target.compact();
      this.#record('gc in the target');
    }
    const client = target.api === 'V2' ? V1_CLIENT : 0;
    const cut = this.#prng.int(0, backups.length);
    this.#record(
      'whole chain',
      `${backups.map(({ location }) => location.storage.url)} cut at ${cut} to ${log?.point.ts}`,
    );
    if (cut > 0) await this.#restore(target, client, { backups: backups.slice(0, cut) });
    await this.#restore(target, client, { backups: backups.slice(cut), log });
    for (const [scope, contents] of (log?.point ?? last).contents)
      await this.#compare(target, scope, contents, 'the restored cluster');
    this.#record(log === undefined ? 'restored whole cluster' : 'restored whole cluster and log');
    await target.close();
  }

  /** Some restores are interrupted first, with or without a crash of the target. */
  async #restore(target: ModelCluster, keyspace: number, chain: Locations): Promise<void> {
    const stop = new AbortController();
    let callsLeft = this.#prng.chance(0.4) ? this.#prng.int(1, 8 * chain.backups.length) : Number.POSITIVE_INFINITY;
    const progress = (): void => {
      if (--callsLeft === 0) stop.abort(new Error('interrupted'));
    };
    try {
      await restoreChain(target.client(keyspace), { ...locationsOf(chain), signal: stop.signal, progress });
    } catch (error) {
      if (error !== stop.signal.reason) throw error;
      this.#record('interrupted restore');
      if (this.#prng.chance(0.5)) await target.crash();
      await restoreChain(target.client(keyspace), locationsOf(chain));
    }
  }

  /** Corrupts, truncates or removes one file of a backup. Returns a function that repairs it. */
  async #corrupt({ storage }: Place): Promise<() => Promise<void>> {
    const files = (await storage.list('')).filter(({ name }) => name.endsWith('.sst') || name === 'backupmeta');
    const { name } = this.#prng.pick(files);
    const bytes = await storage.read(name);
    const at = this.#prng.int(bytes.length >> 1, bytes.length);
    const how = this.#prng.pick(name === 'backupmeta' ? ['flip', 'truncate'] : ['flip', 'truncate', 'remove']);
    this.#record('corruption', `${how} ${name} at ${at}`);
    if (how === 'remove') await storage.remove(name);
    else await storage.write(name, how === 'flip' ? bytes.with(at, (bytes[at] ?? 0) ^ 1) : bytes.subarray(0, at));
    return () => storage.write(name, bytes);
  }

  async #compare(cluster: ModelCluster, scope: Scope, contents: Contents, subject: string): Promise<void> {
    const fromMs = this.#simulation.clock.wallMs() - EXPIRY_SLACK_MS;
    const found = await cluster.scan(scope.keyspace, scope.isRaw);
    const untilMs = this.#simulation.clock.wallMs() + EXPIRY_SLACK_MS;
    const expected = [...contents].filter(
      ([key, { expiresMs }]) => expiresMs > untilMs || (expiresMs >= fromMs && found.has(key)),
    );
    if (expected.length < contents.size) this.#record('expired keys');
    const line = (key: string, value: string): string => `${key}=${value.replace(/\.+$/, '')} (${value.length} bytes)`;
    const actualLines = [...found].map(([key, value]) => line(key, value));
    const expectedLines = expected.map(([key, { value }]) => line(key, value)).sort();
    const difference = [
      ...actualLines.filter((one) => !expectedLines.includes(one)).map((one) => `unexpected ${one}`),
      ...expectedLines.filter((one) => !actualLines.includes(one)).map((one) => `missing ${one}`),
    ];
    assert.ok(difference.length === 0, `${subject} differs from the model: ${difference.join(', ')}`);
  }
}

type Locations = Pick<Chain, 'log'> & { readonly backups: readonly { readonly location: Place }[] };

function locationsOf({ backups, log }: Locations) {
  return { backups: backups.map(({ location }) => location), log: log?.log.location, to: log?.point.ts };
}

if (import.meta.main) await runSeeds('backups', (seed, counts) => new BackupModel(seed, counts));
