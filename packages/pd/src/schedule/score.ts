/** The load scores by which schedulers compare stores. The formulas are those of TiKV PD's `pkg/core/store.go`. */
import type { StoreLoad } from '../cluster/store-index.ts';
import type { StoreView } from '../cluster/store-view.ts';
import type { PdConfig } from '../config/items.ts';
import type { StoreInfluence } from './influence.ts';

const MIB = 2 ** 20;
const GIB = 2 ** 30;
/** A weight of zero means "as little as possible"; this keeps the score finite. */
const MIN_WEIGHT = 1e-6;

export interface Load {
  readonly store: StoreView;
  readonly load: StoreLoad;
  readonly influence: Readonly<StoreInfluence>;
}

/** Returns the leader count or size, including running operators and `delta`, divided by the store's weight. */
export function leaderScore({ store, load, influence }: Load, policy: string, delta = 0): number {
  const amount = policy === 'size' ? load.leaderSizeMib + influence.leaderSizeMib : load.leaders + influence.leaders;
  return (amount + delta) / Math.max(store.leaderWeight, MIN_WEIGHT);
}

/**
 * Returns the total region size, scaled up as free space shrinks. `deltaMib` is the size of a region to add or remove.
 */
export function regionScore(
  { store, load, influence }: Load,
  config: PdConfig,
  deltaMib = 0,
  availableBytes = store.availableBytes,
): number {
  const sizeMib = Math.max(0, load.regionSizeMib + influence.regionSizeMib + deltaMib);
  const capacityGib = store.capacityBytes / GIB;
  const availableGib = Math.min(Math.max(0, availableBytes) / GIB, capacityGib);
  const score =
    config['schedule.region-score-formula-version'] === 'v1'
      ? scoreV1(sizeMib, capacityGib, availableGib, config)
      : scoreV2(sizeMib, capacityGib, availableGib, config['schedule.low-space-ratio']);
  return score / Math.max(store.regionWeight, MIN_WEIGHT);
}

/** Free space differs by about this share of the capacity between equally loaded stores, because of logs and caches. */
const NOISE_RATIO = 0.01;
const NOISE_BYTES_MAX = 512 * MIB;
/** Moves for free space need a larger difference than moves for size may leave, so that neither undoes the other. */
const HYSTERESIS = 3;

/**
 * Whether moving `deltaMib` from `source` to `target` leaves the target no more loaded than the source. When space is
 * scarce, a few MiB of free space outweigh any region size in the score. So free space justifies a move only if the
 * difference has lasted for minutes, exceeds the noise, and remains after this move and those in progress. Stores
 * whose free space is about equal are compared by size.
 */
export function isWorthMoving(source: Load, target: Load, config: PdConfig, deltaMib: number): boolean {
  const capacityBytes = Math.min(source.store.capacityBytes, target.store.capacityBytes);
  const noiseBytes = Math.min(NOISE_RATIO * capacityBytes, NOISE_BYTES_MAX);
  const freedBytes = (deltaMib - source.influence.regionSizeMib) * MIB;
  const takenBytes = (deltaMib + target.influence.regionSizeMib) * MIB;
  const isTargetLower = (sourceBytes: number, targetBytes: number): boolean =>
    regionScore(target, config, deltaMib, targetBytes) <= regionScore(source, config, -deltaMib, sourceBytes);
  const sourceAtBest = (source.store.availableRange?.maxBytes ?? source.store.availableBytes) + freedBytes;
  const targetAtWorst = (target.store.availableRange?.minBytes ?? target.store.availableBytes) - takenBytes;
  if (isTargetLower(sourceAtBest, targetAtWorst - HYSTERESIS * noiseBytes)) return true;
  const targetBytes = target.store.availableBytes - takenBytes;
  const sourceBytes = source.store.availableBytes + freedBytes;
  const commonBytes = Math.min(sourceBytes, targetBytes);
  return targetBytes >= sourceBytes - noiseBytes && isTargetLower(commonBytes, commonBytes);
}

/** Below this much free space, a store fills up faster than it can be drained, regardless of its capacity. */
const SCARCE_GIB = 50;
const STEEPNESS = 256;
const FULL_PENALTY = 1e10;

function scoreV2(sizeMib: number, capacityGib: number, availableGib: number, lowSpaceRatio: number): number {
  if (availableGib >= capacityGib || capacityGib < 1) return sizeMib;
  const scarceGib = Math.max(SCARCE_GIB, capacityGib * (1 - lowSpaceRatio));
  if (availableGib > scarceGib) {
    const usedUp = Math.log(capacityGib) - Math.log(availableGib - scarceGib + 1);
    return (1 + (STEEPNESS * usedUp) / (capacityGib - availableGib + scarceGib - 1)) * sizeMib;
  }
  const steepest = 1 + (STEEPNESS * Math.log(capacityGib)) / capacityGib;
  return steepest * sizeMib + (FULL_PENALTY * (scarceGib - availableGib)) / scarceGib;
}

/** Scores by region size while space is plentiful and by free space when it is scarce, and interpolates in between. */
function scoreV1(sizeMib: number, capacityGib: number, availableGib: number, config: PdConfig): number {
  if (capacityGib <= 0) return sizeMib;
  const highGib = (1 - config['schedule.high-space-ratio']) * capacityGib;
  const lowGib = (1 - config['schedule.low-space-ratio']) * capacityGib;
  const full = FULL_PENALTY - availableGib * 1024;
  if (availableGib > highGib) return sizeMib;
  if (availableGib <= lowGib || highGib <= lowGib) return full;
  const part = (highGib - availableGib) / (highGib - lowGib);
  return sizeMib + part * (FULL_PENALTY - lowGib * 1024 - sizeMib);
}
