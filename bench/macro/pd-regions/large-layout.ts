/** The stores and regions of row `large`. Every process that computes them gets the same. */
import { Prng } from '@tessera/base';
import { LargeCluster, ModelRegions, placement } from '@tessera/pd/testing';

export const HOSTS = Number(process.env['BENCH_HOSTS'] ?? 100);
export const REGIONS = Number(process.env['BENCH_REGIONS'] ?? 1_000_000);
export const STORES_PER_HOST = 16;
export const ZONES = 3;

/** The stores of all hosts but the last, which joins later. They have the store groups that PD would assign. */
export const STORES = new LargeCluster({ hosts: HOSTS - 1, storesPerHost: STORES_PER_HOST, zones: ZONES, regions: 0 })
  .stores;

export function placeRegions(): ModelRegions {
  const places = STORES.map(({ id, labels }) => {
    const label = (wanted: string): string => labels.find(({ key }) => key === wanted)?.value ?? '';
    return { id, host: label('zone'), group: process.env['BENCH_SCATTERED'] === '1' ? '' : label('tessera-group') };
  });
  const groups = Map.groupBy(places, ({ group }) => group);
  const prng = new Prng(1);
  const storesOf = placement(
    places,
    ({ group }) => groups.get(group) ?? [],
    (candidates) => prng.pick(candidates),
  );
  return new ModelRegions(REGIONS, storesOf);
}
