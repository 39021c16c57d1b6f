/**
 * Moves a running cluster from stores of one implementation (the sources) to stores of the other (the targets).
 *
 *   preflight -> save and pause PD's balancing and merges -> for each source store:
 *                  compare the regions of which it has the last source replica -> drain it until it is a tombstone
 *             -> restore PD's settings -> delete the record
 *
 * With balancing paused, PD moves only the replicas of the store that is being drained. A region therefore keeps a
 * source replica until that replica has been compared with the targets.
 *
 * Every step is idempotent and derives from the stores that PD lists, so resuming and reversing are the same loop. The
 * record (`record.ts`) is saved before the change that it allows to be undone.
 */

import { BulkCluster, type PdRecord, Retry, readRawApi, SafePoint } from '@tessera/backup/cluster';
import { compareBytes, EMPTY_BYTES, isBeforeEnd, plural, runConcurrently } from '@tessera/base';
import type { Client } from '@tessera/client';
import { sleep } from '@tessera/env';
import { type Peer, PeerRole, type Region } from '@tessera/proto/metapb';
import { type PreflightFinding, requireNoErrors, warning } from '../findings.ts';
import { SwitchoverError } from '../switchover-error.ts';
import { compareReplicas } from './compare-replicas.ts';
import { describeCpuShortage } from './cpu-usage.ts';
import { type IdentifyStore, IMPLEMENTATION_NAMES, type Implementation, PdAdmin, type StoreInfo } from './pd-admin.ts';
import { type IgnorableCheck, preflight, storeText } from './preflight.ts';
import { type SwitchoverRecord, switchoverRecord } from './record.ts';

/**
 * Regions with both kinds of peers reject merges, and the balancers could move a last replica before it is compared.
 */
const PAUSED_LIMITS = ['merge-schedule-limit', 'region-schedule-limit', 'hot-region-schedule-limit'];
const POLL_MS = 1000;
/** Longer than PD's default operator timeout for a step that moves a small region. */
const STALL_MS = 10 * 60_000;
/** Each comparison keeps one core busy on every replica, so few run at a time. */
const CONCURRENT_REGIONS = 4;
const DIFFERENCES_MAX = 10;

export type SwitchoverEvent =
  | { readonly kind: 'step' | 'warning'; readonly message: string }
  | { readonly kind: 'progress'; readonly task: string; readonly done: number; readonly total: number };

export interface SwitchoverOptions {
  readonly identify: IdentifyStore;
  readonly ignore?: readonly IgnorableCheck[] | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly onEvent?: ((event: SwitchoverEvent) => void) | undefined;
}

export interface VerifyResult {
  regions: number;
  keys: number;
  /** Raw keys that were overwritten too often to be compared. */
  busyKeys: number;
}

export interface SwitchoverStatus {
  readonly record: SwitchoverRecord | undefined;
  readonly stores: readonly StoreInfo[];
  /** The number of regions by the implementations of their peers. */
  readonly regions: Readonly<Record<Implementation | 'mixed', number>>;
}

export class StoreSwitchover implements Disposable {
  readonly #cluster: BulkCluster;
  readonly #admin: PdAdmin;
  readonly #records: PdRecord<SwitchoverRecord>;
  readonly #options: SwitchoverOptions;

  constructor(client: Client, options: SwitchoverOptions) {
    this.#cluster = new BulkCluster(client);
    this.#admin = new PdAdmin(this.#cluster, options.identify, options.signal);
    this.#records = switchoverRecord(this.#cluster, options.signal);
    this.#options = options;
  }

  [Symbol.dispose](): void {
    this.#cluster.close();
  }

  async status(): Promise<SwitchoverStatus> {
    const record = await this.#records.load();
    const stores = await this.#admin.stores();
    const implementations = new Map(stores.map(({ id, implementation }) => [id, implementation]));
    const regions = { tikv: 0, tessera: 0, mixed: 0 };
    for (const { peers } of await this.#cluster.regions(EMPTY_BYTES, EMPTY_BYTES)) {
      const [only, other] = new Set(peers.flatMap(({ storeId }) => implementations.get(storeId) ?? []));
      if (only !== undefined) regions[other === undefined ? only : 'mixed']++;
    }
    return { record, stores, regions };
  }

  /** `to` defaults to the direction of the migration in progress, and otherwise to Tessera. */
  async check(to?: Implementation): Promise<PreflightFinding[]> {
    const direction = to ?? (await this.#records.load())?.to ?? 'tessera';
    const findings = await this.#preflight(direction, true);
    if (direction === 'tikv') return findings;
    const shortages = await describeCpuShortage(this.#admin, this.#cluster.clock, await this.#admin.stores());
    return [...findings, ...shortages.map((text) => warning('cpu', text))];
  }

  /** Pauses PD's balancing, so that new stores can be started without receiving replicas. */
  async prepare(to?: Implementation): Promise<void> {
    const previous = await this.#records.load();
    const direction = directionOf(previous, to);
    await this.#requirePreflight(direction, false);
    await this.#pauseScheduling(previous ?? (await this.#newRecord(direction)));
  }

  /** Starts or resumes a migration, and resolves when no source store is left. */
  async run(to?: Implementation): Promise<void> {
    const previous = await this.#records.load();
    const direction = directionOf(previous, to);
    if (previous === undefined && (await this.#sources(direction)).length === 0) {
      this.#step(`all stores already run ${IMPLEMENTATION_NAMES[direction]}`);
      return;
    }
    await this.#requirePreflight(direction, true);
    let record: SwitchoverRecord = { ...(previous ?? (await this.#newRecord(direction))), phase: 'started' };
    await this.#pauseScheduling(record);
    for (;;) {
      const sources = await this.#sources(direction);
      // A store that PD is already draining comes first, because it is losing its replicas now.
      const next = sources.find(({ state }) => state === 'Offline') ?? sources[0];
      if (next === undefined) break;
      record = await this.#repelReplicas(record, sources);
      if (record.draining !== next.id || next.state !== 'Offline') {
        await this.#verifyLastReplicas(next, sources);
        record = { ...record, draining: next.id };
        await this.#records.save(record);
      }
      await this.#drain(next);
    }
    await this.#finish(record);
    this.#step(`the migration is complete: all stores run ${IMPLEMENTATION_NAMES[direction]}`);
  }

  /** Returns the store that is being drained to service. PD's balancing stays paused. */
  async stop(): Promise<void> {
    await this.#halt(await this.#requireRecord());
  }

  /** Stops the migration, and runs it in the opposite direction. */
  async reverse(): Promise<void> {
    const stopped = await this.#halt(await this.#requireRecord());
    const to = stopped.to === 'tikv' ? 'tessera' : 'tikv';
    // If the checks fail, the direction stays as it was, so the same command can be repeated.
    await this.#requirePreflight(to, true, () => {});
    await this.#restoreWeights(stopped);
    await this.#records.save({ ...stopped, to, weights: {} });
    await this.run();
  }

  /** Stops the migration and restores PD's settings. The cluster keeps the stores that it has. */
  async abort(): Promise<void> {
    await this.#finish(await this.#halt(await this.#requireRecord()));
  }

  /** Compares the replicas of all regions that have peers of both implementations. */
  async verify(): Promise<VerifyResult> {
    const tikv = new Set((await this.#sources('tessera')).map(({ id }) => id));
    return await this.#compare('comparing replicas', (voters) => {
      const reference = voters.find(({ storeId }) => tikv.has(storeId));
      return voters.some(({ storeId }) => !tikv.has(storeId)) ? reference : undefined;
    });
  }

  #emit(event: SwitchoverEvent): void {
    this.#options.onEvent?.(event);
  }

  #step(message: string): void {
    this.#emit({ kind: 'step', message });
  }

  #warn(message: string): void {
    this.#emit({ kind: 'warning', message });
  }

  async #sources(to: Implementation): Promise<StoreInfo[]> {
    return (await this.#admin.stores()).filter(({ implementation }) => implementation !== to);
  }

  #preflight(to: Implementation, needsTargets: boolean): Promise<PreflightFinding[]> {
    return preflight(this.#cluster, this.#admin, { to, needsTargets, ignore: this.#options.ignore ?? [] });
  }

  async #requirePreflight(to: Implementation, needsTargets: boolean, warn = this.#warn.bind(this)): Promise<void> {
    const text = `the cluster is not ready to migrate to ${IMPLEMENTATION_NAMES[to]}`;
    requireNoErrors(
      await this.#preflight(to, needsTargets),
      ({ check, message }) => warn(`[${check}] ${message}`),
      (errors) => new SwitchoverError('Migration:Refused', `${text}:\n${errors}`),
    );
  }

  async #requireRecord(): Promise<SwitchoverRecord> {
    const record = await this.#records.load();
    if (record !== undefined) return record;
    throw new SwitchoverError('Migration:Refused', 'no migration is in progress: start one with "migrate run --to"');
  }

  async #newRecord(to: Implementation): Promise<SwitchoverRecord> {
    const settings = await this.#admin.settings();
    const limits = Object.fromEntries(PAUSED_LIMITS.map((key) => [key, Number(settings.get(`schedule.${key}`))]));
    return { to, phase: 'prepared', limits, weights: {} };
  }

  async #pauseScheduling(record: SwitchoverRecord): Promise<void> {
    await this.#records.save(record);
    await this.#admin.changeSchedule(Object.fromEntries(PAUSED_LIMITS.map((key) => [key, 0])));
    this.#step(`paused region merges and balancing in PD (previously ${limitsText(record.limits)})`);
  }

  /** Makes PD prefer the targets for new replicas. A replica that it put on another source would be moved twice. */
  async #repelReplicas(previous: SwitchoverRecord, sources: readonly StoreInfo[]): Promise<SwitchoverRecord> {
    const weighted = sources.filter(({ weights }) => weights.region !== 0);
    if (weighted.length === 0) return previous;
    const current = Object.fromEntries(weighted.map(({ id, weights }) => [id, weights]));
    const record = { ...previous, weights: { ...current, ...previous.weights } };
    await this.#records.save(record);
    for (const { id, weights } of weighted) await this.#admin.setWeights(id, { ...weights, region: 0 });
    return record;
  }

  async #restoreWeights(record: SwitchoverRecord): Promise<void> {
    for (const { id, weights } of await this.#admin.stores()) {
      const region = record.weights[id]?.region;
      if (region !== undefined && weights.region === 0) await this.#admin.setWeights(id, { ...weights, region });
    }
  }

  async #halt(record: SwitchoverRecord): Promise<SwitchoverRecord> {
    // `draining` is cleared only after PD has returned the store to service, so that a repeated command completes this.
    await this.#records.save({ ...record, phase: 'stopped' });
    const store = (await this.#admin.stores()).find(({ id, state }) => id === record.draining && state === 'Offline');
    if (store !== undefined) {
      await this.#admin.cancelDraining(store.id);
      this.#step(`stopped draining ${storeText(store)}`);
    }
    const stopped = { ...record, phase: 'stopped', draining: undefined } as const;
    await this.#records.save(stopped);
    return stopped;
  }

  async #finish(record: SwitchoverRecord): Promise<void> {
    await this.#records.checkUnchanged();
    await this.#restoreWeights(record);
    const settings = await this.#admin.settings();
    // A limit that an operator has changed during the migration keeps its new value.
    const limits = Object.entries(record.limits).filter(([key]) => settings.get(`schedule.${key}`) === 0);
    await this.#admin.changeSchedule(Object.fromEntries(limits));
    await this.#records.save(undefined);
    this.#step(`restored PD's settings (${limitsText(Object.fromEntries(limits)) || 'all had been changed manually'})`);
  }

  async #drain(store: StoreInfo): Promise<void> {
    const { clock } = this.#cluster;
    const task = `draining ${storeText(store)}`;
    await this.#admin.startDraining(store.id);
    let total = store.regions;
    let best = { regions: total, atMs: clock.monotonicMs() };
    for (;;) {
      await this.#records.checkUnchanged().catch((error: unknown) => this.#withdraw(store, error));
      const now = (await this.#admin.stores()).find(({ id }) => id === store.id);
      if (now === undefined) break;
      if (now.state !== 'Offline') {
        await this.#records.checkUnchanged();
        const text = `${storeText(store)} was returned to service while it was being drained`;
        throw new SwitchoverError('Migration:Superseded', `${text}: continue with "migrate run"`);
      }
      total = Math.max(total, now.regions);
      this.#emit({ kind: 'progress', task, done: total - now.regions, total });
      const nowMs = clock.monotonicMs();
      if (now.regions < best.regions) best = { regions: now.regions, atMs: nowMs };
      else if (nowMs - best.atMs >= STALL_MS) {
        const advice = 'check that the new stores are up, have free disk space, and satisfy the placement rules';
        this.#warn(
          `${storeText(store)} has had ${plural(now.regions, 'replica')} for ${STALL_MS / 60_000} minutes: ${advice}`,
        );
        best = { regions: now.regions, atMs: nowMs };
      }
      await sleep(clock, POLL_MS, this.#options.signal);
    }
    this.#step(`${storeText(store)} is a tombstone: you can shut it down`);
  }

  /** A concurrent `stop` may have looked at the store just before this command began to drain it. */
  async #withdraw(store: StoreInfo, error: unknown): Promise<never> {
    if (error instanceof SwitchoverError && (await this.#records.load())?.draining !== store.id) {
      await this.#admin.cancelDraining(store.id);
    }
    throw error;
  }

  async #verifyLastReplicas(store: StoreInfo, sources: readonly StoreInfo[]): Promise<void> {
    const sourceIds = new Set(sources.map(({ id }) => id));
    const lastReplica = (voters: readonly Peer[]): Peer | undefined => {
      const [only, other] = voters.filter(({ storeId }) => sourceIds.has(storeId));
      return only?.storeId === store.id && other === undefined ? only : undefined;
    };
    const { regions, keys } = await this.#compare(`comparing the last replicas on ${storeText(store)}`, lastReplica);
    if (regions > 0)
      this.#step(
        `${plural(regions, 'region')} with ${plural(keys, 'key')} ${regions === 1 ? 'is' : 'are'} equal on ${storeText(store)} and the new stores`,
      );
  }

  /** Compares the regions for whose voters `referenceOf` returns one. Rejects if replicas differ. */
  async #compare(task: string, referenceOf: (voters: readonly Peer[]) => Peer | undefined): Promise<VerifyResult> {
    const cluster = this.#cluster;
    const { signal, ignore = [] } = this.#options;
    const result: VerifyResult = { regions: 0, keys: 0, busyKeys: 0 };
    const listed = await cluster.retrying('failed to list the regions', () => this.#allRegions(), signal);
    const selected = listed.filter((region) => referenceOf(votersOf(region)) !== undefined);
    if (selected.length === 0) return result;
    const api = await readRawApi(cluster);
    const differences: string[] = [];

    /** Compares the region that contains `key` now, and returns its end key. */
    const compareAt = async (key: Uint8Array): Promise<Uint8Array> => {
      const region = (await cluster.regionAt(key))?.region;
      if (region === undefined) throw new Retry('PD knows no leader of the region');
      const voters = votersOf(region);
      const reference = referenceOf(voters);
      if (reference === undefined) return region.endKey;
      const others = voters.filter((peer) => peer !== reference);
      if (others.length === 0) {
        differences.push(`  region ${region.id} has no second voter to compare store ${reference.storeId} with`);
        return region.endKey;
      }
      const { keys, busyKeys, difference } = await compareReplicas(cluster, api, region, reference, others);
      if (difference !== undefined) differences.push(`  region ${region.id}, ${difference}`);
      result.regions++;
      result.keys += keys;
      result.busyKeys += busyKeys;
      return region.endKey;
    };

    const ts = await cluster.client.pd.getTimestamp();
    await using _ = await SafePoint.hold(cluster.client, ts, { id: `migration-${ts}` });
    let done = 0;
    await runConcurrently(selected, CONCURRENT_REGIONS, async ({ id, startKey, endKey }) => {
      // The region may have split since it was listed.
      for (let key = startKey; differences.length < DIFFERENCES_MAX;) {
        const from = key;
        key = await cluster.retrying(`failed to compare the replicas of region ${id}`, () => compareAt(from), signal);
        if (key.length === 0 || !isBeforeEnd(key, endKey)) break;
      }
      this.#emit({ kind: 'progress', task, done: ++done, total: selected.length });
    });
    if (result.busyKeys > 0)
      this.#warn(`${plural(result.busyKeys, 'raw key was', 'raw keys were')} overwritten too often to be compared`);
    if (differences.length === 0) return result;
    const text = `the replicas could not be confirmed to be equal:\n${differences.slice(0, DIFFERENCES_MAX).join('\n')}`;
    if (!ignore.includes('checksum')) {
      const advice = 'These replicas were not removed. "Replicas differ" in the migration guide describes what to do';
      throw new SwitchoverError('Migration:Mismatch', `${text}\n${advice}`);
    }
    this.#warn(text);
    return result;
  }

  /** PD's list has a gap while only one half of a split has reported, and a region in the gap would be skipped. */
  async #allRegions(): Promise<Region[]> {
    const regions = await this.#cluster.regions(EMPTY_BYTES, EMPTY_BYTES);
    const starts = [...regions.map(({ startKey }) => startKey), EMPTY_BYTES];
    const hasGap = starts.some((start, i) => compareBytes(start, regions[i - 1]?.endKey ?? EMPTY_BYTES) !== 0);
    if (regions.length === 0 || hasGap) throw new Retry("PD's regions do not cover all keys");
    return regions;
  }
}

function votersOf({ peers }: Region): Peer[] {
  return peers.filter(({ role }) => role !== PeerRole.Learner);
}

function directionOf(record: SwitchoverRecord | undefined, wanted: Implementation | undefined): Implementation {
  if (record === undefined) return wanted ?? 'tessera';
  if (wanted === undefined || wanted === record.to) return record.to;
  const text = `a migration to ${IMPLEMENTATION_NAMES[record.to]} is in progress`;
  throw new SwitchoverError('Migration:Refused', `${text}: change its direction with "migrate reverse"`);
}

function limitsText(limits: Readonly<Record<string, number>>): string {
  return Object.entries(limits)
    .map(([key, value]) => `${key} = ${value}`)
    .join(', ');
}
