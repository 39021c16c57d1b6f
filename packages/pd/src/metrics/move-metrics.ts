/**
 * Metrics about moves between stores and the inputs of schedulers, with TiKV PD's names. They are counted when
 * operators start and finish, or computed on each scrape. Used by {@link ScheduleMetrics}.
 */
import type { WorkClass } from '@tessera/env';
import { Counter, Gauge, Histogram, type Registry } from 'prom-client';
import type { Cluster } from '../cluster/cluster.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import type { StoreView } from '../cluster/store-view.ts';
import type { Coordinator } from '../schedule/coordinator.ts';
import type { OperatorFacts } from '../schedule/model.ts';

/** Histogram buckets from 1 MiB to 1 TiB. */
const MIB = Array.from({ length: 21 }, (_, i) => 2 ** i);
/** Matches operator names such as `transfer-hot-read-leader` and `move-hot-write-peer`. */
const HOT_MOVE = /^(transfer|move)-hot-(read|write)-(leader|peer)$/;

export class MoveMetrics {
  readonly #sizes: Histogram;
  readonly #limits: Counter;
  readonly #balance: Counter;
  readonly #hotMoves: Counter;
  readonly #hotChoices: Counter;
  readonly #scattered: Counter;
  readonly #influence: Gauge;
  readonly #tolerance: Gauge;
  readonly #slow: Gauge;

  constructor(registry: Registry) {
    const registers = [registry];
    const counter = (name: string, help: string, labelNames: string[]): Counter =>
      new Counter({ name, help, labelNames, registers });
    const gauge = (name: string, help: string, labelNames: string[]): Gauge =>
      new Gauge({ name, help, labelNames, registers });
    this.#sizes = new Histogram({
      name: 'pd_schedule_operator_region_size',
      help: 'Region size in MiB at the start of an operator',
      labelNames: ['type'],
      buckets: MIB,
      registers,
    });
    this.#limits = counter('pd_schedule_operator_limit', 'Scheduler runs and operators deferred by a schedule limit', [
      'type',
      'name',
    ]);
    this.#balance = counter(
      'pd_scheduler_balance_direction',
      'Leaders and peers moved into or out of a store for balancing',
      ['type', 'store', 'direction'],
    );
    this.#hotMoves = counter(
      'pd_scheduler_hot_region_direction',
      'Hot leaders and peers moved into or out of a store',
      ['type', 'rw', 'store', 'direction'],
    );
    this.#hotChoices = counter(
      'pd_scheduler_hot_region',
      'Times that a store was selected as the source or target of a hot-region move',
      ['type', 'store'],
    );
    this.#scattered = counter(
      'pd_schedule_scatter_distribution',
      'Peers and leaders assigned to a store by region scattering',
      ['store', 'is_leader', 'engine'],
    );
    this.#influence = gauge(
      'pd_scheduler_op_influence',
      'MiB that running operators will add to or remove from a store',
      ['scheduler', 'store', 'type'],
    );
    this.#tolerance = gauge('pd_scheduler_tolerant_resource', 'Imbalance in MiB that the scheduler tolerates', [
      'scheduler',
    ]);
    this.#slow = gauge(
      'pd_scheduler_evicted_slow_store_status',
      '1 if leaders are evicted from the store because it is slow',
      ['store', 'slow_type'],
    );
  }

  started(operator: OperatorFacts): void {
    this.#sizes.observe({ type: operator.desc }, operator.sizeMib);
    const [, , rw, what] = HOT_MOVE.exec(operator.desc) ?? [];
    if (rw === undefined) return;
    const { from, to } = directionOf(operator);
    this.#hotChoices.inc({ type: `src-store-succ-${rw}-${what}`, store: from });
    this.#hotChoices.inc({ type: `dst-store-succ-${rw}-${what}`, store: to });
  }

  succeeded(operator: OperatorFacts): void {
    const { desc } = operator;
    const [, verb, rw, what] = HOT_MOVE.exec(desc) ?? [];
    const { from, to } = directionOf(operator);
    for (const [store, direction] of [[from, 'out'] as const, [to, 'in'] as const]) {
      if (rw !== undefined) this.#hotMoves.inc({ type: `${verb}-${what}`, rw, store, direction });
      else if (desc.startsWith('balance-')) this.#balance.inc({ type: `${desc}-scheduler`, store, direction });
    }
  }

  limited(type: string, name: string): void {
    this.#limits.inc({ type, name });
  }

  reset(): void {
    for (const metric of [this.#scattered, this.#influence, this.#tolerance, this.#slow]) metric.reset();
  }

  async refresh(
    { scheduling, cluster }: { readonly scheduling: Coordinator; readonly cluster: Cluster },
    work: WorkClass,
  ): Promise<void> {
    // An embedded database starts without the schedulers.
    const { BALANCE_REGION, tolerance } = await import('../schedule/schedulers/balance-region.ts');
    const { EVICT_SLOW_STORE } = await import('../schedule/schedulers/slow-store.ts');
    this.reset();
    const { peers, leaders } = scheduling.scatterer.given;
    for (const [store, count] of peers) this.#scattered.inc({ store, is_leader: 'false', engine: 'tikv' }, count);
    for (const [store, count] of leaders) this.#scattered.inc({ store, is_leader: 'true', engine: 'tikv' }, count);
    const view = scheduling.view(true);
    const influence = scheduling.operators.influence();
    let fullest: StoreView | undefined;
    for (const store of view.stores) {
      const mib = influence.on(store.id).regionSizeMib;
      this.#influence.set({ scheduler: BALANCE_REGION, store: store.id, type: mib < 0 ? 'source' : 'target' }, mib);
      const isFuller =
        cluster.regions.tree.byStore.loadOf(store.id).regions > 0 &&
        (fullest === undefined || view.regionScore(store) > view.regionScore(fullest));
      if (isFuller) fullest = store;
      await work.yield();
    }
    this.#tolerance.set({ scheduler: BALANCE_REGION }, fullest === undefined ? 0 : tolerance(view, fullest));
    const slow = scheduling.schedulers.shown(EVICT_SLOW_STORE) as { 'evict-stores'?: readonly number[] } | undefined;
    for (const store of slow?.['evict-stores'] ?? []) this.#slow.set({ store, slow_type: 'disk' }, 1);
  }
}

/** Returns the source and target stores of a peer move or, if the operator adds no peer, of its leader transfer. */
function directionOf({ steps }: OperatorFacts): { readonly from: number; readonly to: number } {
  let from = 0;
  let to = 0;
  for (const { kind, storeId = 0 } of steps) {
    if (kind === 'add-learner') to = storeId;
    else if (kind === 'remove-learner') from = storeId;
  }
  const handover = steps.find(({ kind }) => kind === 'transfer-leader');
  return to === 0 && handover !== undefined
    ? { from: handover.fromStore ?? 0, to: handover.toStore ?? 0 }
    : { from, to };
}

/** Returns the first location label that isolates all replicas of a region, or `none` if no label does. */
export function isolationOf(
  region: RegionInfo,
  labels: readonly string[],
  labelOf: (storeId: number, label: string) => string,
): string {
  // HOT: the first label isolates the replicas of almost all regions.
  const [first = 'none'] = labels;
  const places = region.meta.peers.map(({ storeId }) => labelOf(storeId, first));
  if (places.every((place, i) => place !== '' && places.indexOf(place) === i)) return first;
  let groups: readonly (readonly number[])[] = [region.meta.peers.map(({ storeId }) => storeId)];
  for (const label of labels) {
    groups = groups.flatMap((stores) => {
      const byValue = Map.groupBy(stores, (store) => labelOf(store, label));
      // A store without the label could be in any location.
      const unknown = byValue.get('') ?? [];
      byValue.delete('');
      const places = byValue.size === 0 ? [unknown] : [...byValue.values()].map((place) => [...place, ...unknown]);
      return places.filter(({ length }) => length > 1);
    });
    if (groups.length === 0) return label;
  }
  return 'none';
}
