/** Aggregates the request keys that all stores have sampled into hot ranges, for the heat map page. */
import type { Busy } from '@tessera/dashboard/api';
import type { Router } from '../port/router.ts';
import { busyRanges, type KeySample } from './busy-ranges.ts';
import { API } from './request.ts';
import { listOf } from './slow-page.ts';
import type { StoreReach } from './store-reach.ts';

interface StoreResponse {
  readonly requestsPerSecond?: number;
  readonly samples?: unknown;
}

export function registerBusyRanges(router: Router, reach: StoreReach): void {
  router.on('GET', `${API}/busy`, async (): Promise<Busy> => {
    const answers = await reach.everyStatus('/busy-keys');
    const samples = answers.flatMap(({ json, source: { storeId } }) => {
      const { requestsPerSecond = 0, samples: sampled } = (json ?? {}) as StoreResponse;
      return listOf<Omit<KeySample, 'rate' | 'storeId'>>(sampled).map((sample) => ({
        ...sample,
        storeId,
        rate: requestsPerSecond,
      }));
    });
    return { ranges: busyRanges(samples), sources: answers.map(({ source }) => source) };
  });
}
