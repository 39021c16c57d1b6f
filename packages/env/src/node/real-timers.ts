/** Node's timers, captured when this module loads, so that they keep working when an application's test fakes them. */
import { performance } from 'node:perf_hooks';

export const realTimers = { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate };
export const realMonotonicMs: () => number = performance.now.bind(performance);
