/** The state of a store as placement and scheduling see it. */

import type * as pdpb from '@tessera/proto/pdpb';
import type { SplitLimits } from '@tessera/proto/tesseraload';

export type StoreStateName = 'Up' | 'Offline' | 'Tombstone' | 'Disconnected' | 'Down';

/** Two missed heartbeats, as in TiKV PD. */
export const DISCONNECTED_AFTER_MS = 20_000;

/** The label in which PD records a store's group (`placement/store-groups.ts`). */
export const GROUP_LABEL = 'tessera-group';

/** A store's state. The views in a list from `Stores.views` are updated in place. */
export interface StoreView {
  readonly id: number;
  readonly address: string;
  readonly state: StoreStateName;
  readonly labels: readonly { readonly key: string; readonly value: string }[];
  /** The time since the store's last heartbeat, or since PD started. */
  readonly silentMs: number;
  readonly capacityBytes: number;
  readonly availableBytes: number;
  /** The minimum and maximum free space of the last few minutes. Absent if only the current value is known. */
  readonly availableRange?: { readonly minBytes: number; readonly maxBytes: number } | undefined;
  readonly usedBytes: number;
  readonly sendingSnapshots: number;
  /** Includes the snapshots that are being applied. */
  readonly receivingSnapshots: number;
  readonly busy: boolean;
  /** Whether the store has reported that it is shutting down. */
  readonly isStopping?: boolean;
  /** The sizes at which the store splits regions, or undefined if it does not report them. */
  readonly splitLimits?: Readonly<SplitLimits> | undefined;
  /** Ranges from 1 (healthy) to 100. It is 0 if the store has never reported a score. */
  readonly slowScore: number;
  /** The store's latency trend, or undefined if it does not report one. */
  readonly slowTrend?: pdpb.SlowTrend | undefined;
  readonly leaderWeight: number;
  readonly regionWeight: number;
}

export type LimitType = 'add-peer' | 'remove-peer';

export type StoreRates = Readonly<Record<LimitType, number>>;
