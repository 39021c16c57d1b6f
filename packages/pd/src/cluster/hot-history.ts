/**
 * The history of hot peers, for investigating a peak afterwards. A sample is taken every
 * `schedule.hot-regions-write-interval` and kept for `schedule.hot-regions-reserved-days`. It contains only the hottest
 * peers and takes about 10 KiB of PD's replicated state.
 */
import { fromUtf8, toHex } from '@tessera/base';
import type { Clock, Tasks } from '@tessera/env';
import type { PdConfig } from '../config/items.ts';
import type { Keys } from '../state/keys.ts';
import type { PdStorage } from '../state/pd-storage.ts';
import type { Cluster } from './cluster.ts';
import type { HotKind } from './flow.ts';
import { hotPeers } from './hot-peers.ts';

/** Maximum number of peers of each kind (read, write) per sample. */
const MAX_PEERS = 32;
const DAY_MS = 86_400_000;

/** The field names are those of TiKV PD's JSON. Times are in Unix milliseconds. */
export interface HotRecord {
  readonly update_time: number;
  readonly region_id: number;
  readonly peer_id: number;
  readonly store_id: number;
  readonly is_leader: boolean;
  readonly is_learner: boolean;
  readonly hot_region_type: HotKind;
  readonly hot_degree: number;
  readonly flow_bytes: number;
  readonly key_rate: number;
  readonly query_rate: number;
  readonly start_key: string;
  readonly end_key: string;
}

export interface HotHistoryParts {
  readonly storage: PdStorage;
  readonly keys: Keys;
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly cluster: Cluster;
  readonly config: () => PdConfig;
}

export class HotHistory {
  readonly #parts: HotHistoryParts;
  #sampledMs: number;

  constructor(parts: HotHistoryParts) {
    this.#parts = parts;
    this.#sampledMs = parts.clock.monotonicMs();
  }

  /** Takes a sample if one is due, and deletes expired samples. */
  async tick(): Promise<void> {
    const { clock, storage, keys, config } = this.#parts;
    const days = config()['schedule.hot-regions-reserved-days'];
    const nowMs = clock.monotonicMs();
    if (days === 0 || nowMs - this.#sampledMs < config()['schedule.hot-regions-write-interval']) return;
    this.#sampledMs = nowMs;
    const wallMs = Math.floor(clock.wallMs());
    const records = [...(await this.#sample('read', wallMs)), ...(await this.#sample('write', wallMs))];
    const old = storage.list(keys.hotHistoryPrefix).filter(({ key }) => key < keys.hotHistory(wallMs - days * DAY_MS));
    const writes = old.map(({ key }) => ({ key, value: undefined as string | undefined }));
    if (records.length > 0) writes.push({ key: keys.hotHistory(wallMs), value: JSON.stringify(records) });
    if (writes.length > 0) storage.writeThen(writes, () => undefined);
  }

  async #sample(kind: HotKind, wallMs: number): Promise<HotRecord[]> {
    const { regions, stores, heat } = this.#parts.cluster;
    const hottest = await hotPeers(kind, regions.tree, stores.all(), this.#parts.tasks, MAX_PEERS);
    return hottest.map((peer) => {
      const { meta, startKey, endKey } = peer.region;
      return {
        update_time: wallMs,
        region_id: meta.id,
        peer_id: meta.peers.find(({ storeId }) => storeId === peer.storeId)?.id ?? 0,
        store_id: peer.storeId,
        is_leader: peer.isLeader,
        is_learner: peer.isLearner,
        hot_region_type: kind,
        hot_degree: heat.peer(kind, peer.storeId, meta.id)?.degree ?? 0,
        flow_bytes: peer.bytes,
        key_rate: peer.keys,
        query_rate: peer.queries,
        start_key: toHex(startKey),
        end_key: toHex(endKey),
      };
    });
  }

  /** Returns the records between two times, both inclusive, in chronological order. */
  between(fromMs: number, toMs: number): HotRecord[] {
    const { storage, keys } = this.#parts;
    return storage
      .list(keys.hotHistoryPrefix)
      .filter(({ key }) => key >= keys.hotHistory(fromMs) && key <= keys.hotHistory(toMs))
      .flatMap(({ value }) => JSON.parse(fromUtf8(value)) as HotRecord[]);
  }
}
