/**
 * Swarm testing: a seed selects a subset of the faults, operators and workloads, with its own weights. Features so meet in
 * every combination, and one that is left out cannot hide the effect of another.
 */
import type { Draws } from '../runner/draws.ts';
import type { Fault, Order, Weights } from '../runner/plan.ts';
import { APP_PARTS, type AppPart, DEEP_ENGINE, type Scenario } from './scenario.ts';

/** A cluster must survive any combination of these faults. */
const FAULTS: readonly Fault[] = [
  'crash',
  'crash-at',
  'kill',
  'storm',
  'pause',
  'stall',
  'isolate',
  'one-way',
  'partial',
  'slow-link',
  'clock-rate',
  'clock-stall',
  'wall-jump',
  'slow-disk',
  'disk-hang',
  'disk-lag',
  'slow-flush',
  'sync-error',
];
const STORE_FAULTS: readonly Fault[] = [...FAULTS, 'starve', 'disk-full', 'cut-begin'];
const PRODUCT_FAULTS: readonly Fault[] = [
  ...FAULTS,
  'pd-down',
  'pd-stall',
  'pd-cut',
  'disk-fills',
  'no-descriptors',
  'restart',
  'time-jump',
  'stale-names',
  'slow-lookups',
];
const EMBEDDED_FAULTS: readonly Fault[] = [
  'crash',
  'crash-at',
  'kill',
  'pause',
  'sync-error',
  'slow-flush',
  'disk-fills',
  'time-jump',
];
const STORE_ORDERS: readonly Order[] = ['split', 'merge', 'transfer', 'members'];
const PRODUCT_ORDERS: readonly Order[] = ['split', 'transfer', 'scatter', 'resign'];

function drawWeights<T extends string>(draws: Draws, acts: readonly T[], probability: number): Weights<T> {
  const drawn = acts.map((act) => [act, draws.maybe(`weight of ${act}`, probability, [1, 3, 9])]);
  return Object.fromEntries(drawn.filter(([, weight]) => weight !== undefined));
}

/** A shorter run gets as many faults and operators as one of this length. */
const DENSE_BELOW_SECONDS = 6;

export function drawScenario(named: Scenario, draws: Draws, seconds: number): Scenario {
  if (named.isDrawn !== true) return named;
  const scale = Math.min(1, seconds / DENSE_BELOW_SECONDS);
  const given = { ...named, faultEveryMs: scale * named.faultEveryMs, orderEveryMs: scale * named.orderEveryMs };
  const memoryDenials = draws.maybe('memory denials', given.product ? 0.25 : 0, [0.05, 0.2]) ?? 0;
  if (given.isEmbedded === true) return drawEmbedded({ ...given, memoryDenials }, draws);
  const { product } = given;
  // Two kinds of damage together could destroy every copy of a key.
  const damage = draws.maybe<Fault>('damage', 0.25, product ? ['corrupt-file'] : ['bit-rot', 'corrupt-file']);
  const scenario: Scenario = {
    ...given,
    memoryDenials,
    faults: {
      kill: 1,
      ...drawWeights(draws, product ? PRODUCT_FAULTS : STORE_FAULTS, 0.4),
      ...(damage && { [damage]: 20 }),
    },
    faultEveryMs: given.faultEveryMs * draws.pick('interval of faults', [0.5, 1, 1, 4]),
    orders: { split: 1, ...drawWeights(draws, product ? PRODUCT_ORDERS : STORE_ORDERS, 0.7) },
    orderEveryMs: given.orderEveryMs * draws.pick('interval of operators', [0.25, 0.5, 1]),
  };
  if (product) return drawProduct(scenario, draws);
  // No other store has a copy of the engine's own workload, and an upload may be the last copy of a write.
  return damage === undefined ? drawEngineWork(scenario, draws) : scenario;
}

function drawEngineWork(given: Scenario, draws: Draws): Scenario {
  const scenario = { ...given, ingestions: draws.pick('share of ingestions', [0, 0.1, 0.5]) };
  if (!draws.chance('workload of the engine', 0.35)) return scenario;
  return { ...scenario, loadsEngine: true, ...(draws.chance('deep engine', 0.8) && { engine: DEEP_ENGINE }) };
}

/** A store would otherwise use a new safe point only after 25 seconds. */
function gcFiles(load: Scenario['load'], parts: readonly AppPart[]): string[] {
  return load === 'collector' || parts.includes('gc') ? ['gc-worker.ts', 'gc-holds.ts'] : [];
}

function drawEmbedded(scenario: Scenario, draws: Draws): Scenario {
  const apiVersion = draws.pick('API version', [1, 2]);
  const faults = { kill: 1, ...drawWeights(draws, EMBEDDED_FAULTS, 0.5) };
  const parts = drawParts(draws, 'application', apiVersion);
  return { ...scenario, apiVersion, faults, parts, hurried: ['idle-mode.ts', ...gcFiles('application', parts)] };
}

function drawProduct(scenario: Scenario, draws: Draws): Scenario {
  const { load } = scenario;
  const pds = draws.costly('PD members', 1, [1, 3]);
  // The other workloads send requests without a keyspace, or watch raw keys as only API V1 does.
  const apiVersion = load === 'raw' || load === 'application' ? draws.pick('API version', [1, 2]) : 1;
  const parts = drawParts(draws, load, apiVersion);
  const [storesMin] = scenario.stores;
  return {
    ...scenario,
    stores: draws.costly('stores', [storesMin, storesMin], [scenario.stores]),
    pds,
    apiVersion,
    faults: { ...scenario.faults, ...(pds > 1 && drawWeights(draws, ['pd-clock'], 0.5)) },
    merges: draws.chance('merges', 0.5),
    parts,
    hurried: gcFiles(load, parts),
    ...(draws.chance('store groups', 0.02) && { stores: [6, 8], storeGroupSize: 4 }),
  };
}

function drawParts(draws: Draws, load: Scenario['load'], apiVersion: 1 | 2): AppPart[] {
  // These workloads check the changes of all keys.
  if (load === 'caches' || load === 'feeds' || load === 'logs') return [];
  const isRaw = load === 'raw';
  // API V1 cannot mix raw and transactional keys.
  const parts: AppPart[] = [...(!isRaw || apiVersion === 2 ? APP_PARTS : [])];
  if (isRaw || apiVersion === 2) parts.push('raw');
  const share = draws.costly('share of further workloads', 0.2, [1]);
  if (load !== 'application')
    return parts.filter((part) => draws.chance(`workload ${part}`, share * (part === 'raw' ? 0.7 : 0.1)));
  // The other workloads are checked against all their versions, and some have tables.
  parts.push('migrations', 'queries');
  // A flashback needs its history until it has been resumed.
  const history = draws.pick('use of the history', ['gc', 'gc', 'flashbacks']);
  const first = draws.pick('first workload', parts);
  return [history, ...parts.filter((part) => part === first || draws.chance(`workload ${part}`, share / 2))];
}
