/** The console's slow request API, which collects the slow logs of the stores. */
import type { SlowRequest, SlowRequests } from '@tessera/dashboard/api';
import type { PdContext } from '../context.ts';
import type { Router } from '../port/router.ts';
import { API, numberParam } from './request.ts';
import { slowGroups } from './slow-groups.ts';
import type { StoreReach } from './store-reach.ts';

const DAY_MS = 86_400_000;
const REQUESTS_MAX = 1000;
/** Fetch a store's entire slow log: it is returned newest first, and the slowest entry can be anywhere. */
const ASKED_REQUESTS = 2500;

/** Validates a store's response only as far as the console needs: it must be a list of objects. */
export function listOf<T>(json: unknown): readonly T[] {
  return Array.isArray(json) ? json.filter((entry): entry is T => typeof entry === 'object' && entry !== null) : [];
}

export function registerSlowPage(router: Router, pd: PdContext, reach: StoreReach): void {
  router.on('GET', `${API}/slow`, async (request): Promise<SlowRequests> => {
    const sinceMs = numberParam(request, 'since', pd.clock.wallMs() - DAY_MS, Number.MAX_SAFE_INTEGER);
    const limit = numberParam(request, 'limit', 200, REQUESTS_MAX);
    const storeId = numberParam(request, 'store', 0, Number.MAX_SAFE_INTEGER);
    const answers = await reach.everyStatus(`/slow-log?since=${Math.floor(sinceMs)}&limit=${ASKED_REQUESTS}`);
    const wanted = answers.filter(({ source }) => storeId === 0 || source.storeId === storeId);
    const requests = wanted.flatMap(({ source, json }) =>
      listOf<Omit<SlowRequest, 'storeId'>>(json).map((entry) => ({ ...entry, storeId: source.storeId })),
    );
    requests.sort((a, b) => b.durationMs - a.durationMs);
    const sources = answers.map(({ source }) => source);
    return { requests: requests.slice(0, limit), groups: slowGroups(requests), sources };
  });
}
