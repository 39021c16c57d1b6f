/** Node's timers, captured when this module loads, so that they keep working when an application's test fakes them. */
import { performance } from 'node:perf_hooks';

/** If the fake timers of Jest, Vitest or Sinon are already installed, their clock has the original of each global. */
function original<T>(name: string, current: T): T {
  return (current as { clock?: Record<string, T> }).clock?.[`_${name}`] ?? current;
}

export const RealDate: DateConstructor = original('Date', Date);
export const realTimers = {
  setTimeout: original('setTimeout', setTimeout),
  clearTimeout: original('clearTimeout', clearTimeout),
  setInterval: original('setInterval', setInterval),
  clearInterval: original('clearInterval', clearInterval),
  setImmediate: original('setImmediate', setImmediate),
};
export const realMonotonicMs: () => number = performance.now.bind(performance);
