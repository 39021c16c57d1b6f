/** Creates the slow log of a store from its configuration. The threshold can change at runtime. */

import { SlowLog } from '../metrics/slow-log.ts';
import type { StoreContext } from '../store-context.ts';

export function openSlowLog({ env, log, online, options }: StoreContext): SlowLog {
  const slowLog = new SlowLog(env.clock, options.slowLog ?? log.child({ name: 'slow-log' }));
  const setThreshold = (thresholdMs: number): void => {
    slowLog.thresholdMs = thresholdMs === 0 ? Number.POSITIVE_INFINITY : thresholdMs;
  };
  setThreshold(online.current['slow-log-threshold']);
  online.subscribe((changed) => setThreshold(changed['slow-log-threshold']));
  return slowLog;
}
