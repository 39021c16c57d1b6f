/** Scans of raw keys, page by page. */

import type { KeySpace } from '../common/key-space.ts';
import type { CallLimits, ContextExtra } from '../routing/call.ts';
import type { KvPair, Page } from '../routing/kv-pair.ts';
import { scanPosition } from '../routing/page-queue.ts';
import type { Router } from '../routing/router.ts';
import { BEYOND_KEYS, type FetchPage, type WalkPlan, walk, withStop } from '../routing/scan.ts';
import type { RawCommands } from './raw-commands.ts';

export interface RawScanPlan extends WalkPlan {
  readonly keyOnly: boolean;
  readonly cf: string;
  readonly extra?: ContextExtra | undefined;
  /** Returns the call limits for each page. */
  readonly limits: () => CallLimits;
}

/** Scans raw keys. Pages are never empty. */
export async function* scanPages(
  router: Router,
  commands: RawCommands,
  keys: KeySpace,
  plan: RawScanPlan,
): AsyncGenerator<readonly KvPair[], void, undefined> {
  const { keyOnly, reverse, cf, extra } = plan;
  const fetchPage: FetchPage = (range, limit, stop, pageBytes) => {
    const { start, end } = range;
    const bounds = reverse
      ? { startKey: end.length === 0 ? BEYOND_KEYS : end, endKey: start }
      : { startKey: start, endKey: end };
    const request = { ...bounds, limit, keyOnly, reverse, cf, pageBytes };
    // Only pinned calls settle with MOVED.
    return router.run(
      commands.scan,
      request,
      { ...scanPosition(keys, reverse, range), extra },
      withStop(plan.limits(), stop),
    ) as Promise<Page>;
  };
  for await (const { pairs } of walk({ router, keys }, plan, fetchPage)) if (pairs.length > 0) yield pairs;
}
