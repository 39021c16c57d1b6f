/**
 * DR auto-sync, for a cluster that spans two data centers. Stores acknowledge a write when both data centers have it,
 * and continue with the primary alone while the DR data center is down.
 *
 *             DR down          all primary stores confirm
 *      sync ----------> async_wait ------------------------> async
 *       ^  <----------  (repeats if the store list changes)   |
 *       |     DR up                                           | DR up
 *       +------------------------ sync_recover <--------------+
 *         all regions have caught up          (DR down: async)
 *
 * Each state has an increasing ID. The state is persisted before any store receives it, so two PD leaders never use one
 * ID for different states. The behavior follows TiKV PD's `pkg/replication`.
 */
import { describeError, fromUtf8, isoTime, type Logger, sameItems } from '@tessera/base';
import type { Clock } from '@tessera/env';
import * as pb from '@tessera/proto/replication_modepb';
import type { RegionTree } from '../cluster/region-tree.ts';
import type { StoreView } from '../cluster/store-view.ts';
import type { PdConfig } from '../config/items.ts';
import { labelOf, mismatch, type Rule } from '../placement/rule.ts';
import type { PdStorage } from '../state/pd-storage.ts';

const STATES = ['sync', 'async_wait', 'async', 'sync_recover'] as const;
type State = (typeof STATES)[number];
const DR_MODE = 'dr-auto-sync';
/** After startup, stores have this long to send a heartbeat before they can be considered down. */
const GRACE_MS = 60_000;
const WAIT_SYNC_SECONDS = 60;

/** The persisted state, in TiKV PD's format. */
interface Saved {
  readonly state: State;
  readonly state_id: number;
  readonly async_start?: string;
  /** `async_start` in Unix milliseconds. TiKV PD does not have this field. */
  readonly async_start_ms?: number;
  readonly recover_start?: string;
  readonly available_stores?: readonly number[];
}

export interface ReplicationPorts {
  readonly storage: PdStorage;
  /** The key under which the state is stored. */
  readonly key: string;
  readonly clock: Clock;
  readonly log: Logger;
  config(): PdConfig;
  allocateId(): Promise<number>;
  /** Returns the stores that are not tombstones, sorted by ID. */
  stores(): readonly StoreView[];
  rules(): readonly Rule[];
  readonly regions: Pick<RegionTree, 'size' | 'all'>;
}

export class ReplicationModes {
  readonly #ports: ReplicationPorts;
  readonly #startedMs: number;
  /** The current state. Undefined in majority mode. */
  #saved: Saved | undefined;
  #switching = false;
  /** The number of state checks, for metrics. */
  ticks = 0;
  /** The last status that each store reported. */
  readonly #stores = new Map<number, pb.StoreDRAutoSyncStatusInit>();
  /** The regions whose peers in both data centers have caught up in the current state. */
  readonly #synced = new Set<number>();

  constructor(ports: ReplicationPorts) {
    this.#ports = ports;
    this.#startedMs = ports.clock.monotonicMs();
    const bytes = ports.storage.get(ports.key);
    if (this.#wantsDr && bytes !== undefined) this.#saved = JSON.parse(fromUtf8(bytes)) as Saved;
  }

  get #wantsDr(): boolean {
    const config = this.#ports.config();
    const labels = ['label-key', 'primary', 'dr'] as const;
    return (
      config['replication-mode.replication-mode'] === DR_MODE &&
      labels.every((name) => config[`replication-mode.dr-auto-sync.${name}`] !== '')
    );
  }

  /** The status that is sent to stores. */
  get status(): pb.ReplicationStatusInit {
    const saved = this.#saved;
    if (saved === undefined) return { mode: pb.ReplicationMode.MAJORITY };
    return {
      mode: pb.ReplicationMode.DR_AUTO_SYNC,
      drAutoSync: {
        labelKey: this.#ports.config()['replication-mode.dr-auto-sync.label-key'],
        state: STATES.indexOf(saved.state),
        stateId: saved.state_id,
        waitSyncTimeoutHint: WAIT_SYNC_SECONDS,
        availableStores: [...(saved.available_stores ?? [])],
        pauseRegionSplit: this.pausesSplits,
      },
    };
  }

  get pausesSplits(): boolean {
    const pauses = this.#ports.config()['replication-mode.dr-auto-sync.pause-region-split'];
    return pauses && this.#saved !== undefined && this.#saved.state !== 'sync';
  }

  /** {@link status} in Go's protobuf text format. */
  get text(): string {
    const saved = this.#saved;
    if (saved === undefined) return '';
    const labelKey = JSON.stringify(this.#ports.config()['replication-mode.dr-auto-sync.label-key']);
    const state = saved.state === 'sync' ? '' : `state:${saved.state.toUpperCase()} `;
    const stores = (saved.available_stores ?? []).map((id) => `available_stores:${id} `).join('');
    const pauses = this.pausesSplits ? 'pause_region_split:true ' : '';
    const hint = `wait_sync_timeout_hint:${WAIT_SYNC_SECONDS} `;
    return `mode:DR_AUTO_SYNC dr_auto_sync:<label_key:${labelKey} ${state}state_id:${saved.state_id} ${hint}${stores}${pauses}> `;
  }

  /** Returns the response of `GET /replication_mode/status`. */
  json(): Record<string, unknown> {
    const saved = this.#saved;
    // After a change to majority mode, the state remains until the next tick.
    if (saved === undefined || !this.#wantsDr) {
      return { mode: 'majority', [DR_MODE]: { label_key: '', state: '', acid_consistent: false } };
    }
    const isRecovering = saved.state === 'sync_recover';
    const total = this.#ports.regions.size;
    const synced = Math.min(total, this.#synced.size);
    const progress = { total_regions: total, synced_regions: synced, recover_progress: synced / Math.max(1, total) };
    return {
      mode: DR_MODE,
      [DR_MODE]: {
        label_key: this.#ports.config()['replication-mode.dr-auto-sync.label-key'],
        state: saved.state,
        state_id: saved.state_id,
        acid_consistent: !isRecovering,
        ...(isRecovering && progress),
      },
    };
  }

  storeReported(storeId: number, status: pb.StoreDRAutoSyncStatus | undefined): void {
    if (status !== undefined) this.#stores.set(storeId, { state: status.state, stateId: status.stateId });
  }

  regionReported(regionId: number, status: pb.RegionReplicationStatus | undefined): void {
    if (this.#saved === undefined) return;
    const isSynced =
      status?.stateId === this.#saved.state_id && status.state === pb.RegionReplicationState.INTEGRITY_OVER_LABEL;
    if (isSynced) this.#synced.add(regionId);
    else this.#synced.delete(regionId);
  }

  /** Returns the replication status of a region in TiKV PD's format, or undefined in majority mode. */
  regionJson(regionId: number): Record<string, unknown> | undefined {
    if (this.#saved === undefined) return undefined;
    const state = this.#synced.has(regionId) ? 'INTEGRITY_OVER_LABEL' : 'SIMPLE_MAJORITY';
    return { state, state_id: this.#saved.state_id };
  }

  /** The interval at which to call {@link tick}. */
  get intervalMs(): number {
    return this.#wantsDr ? 500 : 2000;
  }

  /** Performs a state transition if one is due. Never rejects. */
  async tick(): Promise<void> {
    if (this.#switching) return;
    if (!this.#wantsDr) {
      this.#saved = undefined;
      return;
    }
    this.ticks++;
    const next = this.#saved === undefined ? this.#first() : this.#next(this.#saved);
    if (next === undefined) return;
    const { storage, key, log } = this.#ports;
    this.#switching = true;
    try {
      const saved: Saved = { ...next, state_id: await this.#ports.allocateId() };
      await storage.write([{ key, value: JSON.stringify(saved) }]);
      this.#saved = saved;
      this.#synced.clear();
      log.info?.('changed the replication state', { ...saved });
    } catch (error) {
      log.warn?.('failed to change the replication state', { wanted: next.state, error: describeError(error) });
    } finally {
      this.#switching = false;
    }
  }

  /** Returns the initial state. A new cluster has no data to catch up on, so it starts in sync. */
  #first(): Omit<Saved, 'state_id'> {
    return this.#ports.regions.size > 1 ? this.#recover() : { state: 'sync' };
  }

  #recover(): Omit<Saved, 'state_id'> {
    return { state: 'sync_recover', recover_start: isoTime(this.#ports.clock.wallMs()) };
  }

  #async(stores: readonly number[], sinceMs = this.#ports.clock.wallMs()): Omit<Saved, 'state_id'> {
    return { state: 'async', available_stores: stores, async_start: isoTime(sinceMs), async_start_ms: sinceMs };
  }

  #next(saved: Saved): Omit<Saved, 'state_id'> | undefined {
    const { clock } = this.#ports;
    if (clock.monotonicMs() - this.#startedMs < GRACE_MS) return undefined;
    const { primary, canSync, hasMajority } = this.#survey();
    const isSame = sameItems(saved.available_stores ?? [], primary);
    switch (saved.state) {
      case 'sync':
        // Without a majority, switching to async would not restore availability.
        return !canSync && hasMajority ? { state: 'async_wait', available_stores: primary } : undefined;
      case 'async_wait':
        if (canSync) return { state: 'sync' };
        if (!isSame) return { state: 'async_wait', available_stores: primary };
        return this.#allConfirmed(saved, primary) ? this.#async(primary) : undefined;
      case 'async': {
        const aloneMs = clock.wallMs() - (saved.async_start_ms ?? 0);
        const waitMs = this.#ports.config()['replication-mode.dr-auto-sync.wait-recover-timeout'];
        if (canSync && aloneMs > waitMs) return this.#recover();
        return !isSame && this.#allConfirmed(saved, primary) ? this.#async(primary, saved.async_start_ms) : undefined;
      }
      default:
        if (!canSync && hasMajority) return this.#async(primary);
        return this.#allSynced() ? { state: 'sync' } : undefined;
    }
  }

  #allConfirmed({ state, state_id: stateId }: Saved, storeIds: readonly number[]): boolean {
    return storeIds.every((id) => {
      const reported = this.#stores.get(id);
      return reported?.stateId === stateId && reported.state === STATES.indexOf(state);
    });
  }

  #allSynced(): boolean {
    const { regions } = this.#ports;
    // The set may still contain regions that have been merged. They are removed below.
    if (regions.size === 0 || this.#synced.size < regions.size) return false;
    const there = new Set(Array.from(regions.all(), ({ meta }) => meta.id));
    for (const id of this.#synced) if (!there.has(id)) this.#synced.delete(id);
    return this.#synced.size === there.size;
  }

  /** Determines which stores are up, and whether they are enough for synchronous replication and for a majority. */
  #survey(): { readonly primary: readonly number[]; readonly canSync: boolean; readonly hasMajority: boolean } {
    const config = this.#ports.config();
    const labelKey = config['replication-mode.dr-auto-sync.label-key'];
    const downMs = config['replication-mode.dr-auto-sync.wait-store-timeout'];
    const storesOf = (value: string): StoreView[] =>
      this.#ports.stores().filter((store) => labelOf(store, labelKey) === value);
    const isUp = ({ silentMs }: StoreView): boolean => silentMs < downMs;
    const primary = storesOf(config['replication-mode.dr-auto-sync.primary']);
    const dr = storesOf(config['replication-mode.dr-auto-sync.dr']);
    let voters = 0;
    let votersUp = 0;
    let primaryHasVoter = false;
    let drHasVoter = false;
    for (const rule of this.#ports.rules()) {
      // Skip learner rules and rules that cover only part of the key space.
      if (rule.startKey !== '' || rule.endKey !== '' || rule.role === 'learner') continue;
      voters += rule.count;
      const inPrimary = minVotersUp(rule, primary, isUp);
      const inDr = minVotersUp(rule, dr, isUp);
      primaryHasVoter ||= inPrimary > 0;
      drHasVoter ||= inDr > 0;
      votersUp += Math.min(rule.count, inPrimary + inDr);
    }
    return {
      primary: primary.filter(isUp).map(({ id }) => id),
      canSync: primaryHasVoter && drHasVoter,
      hasMajority: votersUp * 2 > voters,
    };
  }
}

/** Returns a lower bound on the rule's voters that are up among `stores`, assuming that each down store holds one. */
function minVotersUp(rule: Rule, stores: readonly StoreView[], isUp: (store: StoreView) => boolean): number {
  const fitting = stores.filter((store) => mismatch(store, rule.labelConstraints) === undefined);
  const up = fitting.filter(isUp).length;
  return Math.min(up, Math.max(0, rule.count - (fitting.length - up)));
}
