/** Node's timers, captured when this module loads, so that they keep working when an application's test fakes them. */
import { performance } from 'node:perf_hooks';

/** If the fake timers of Jest, Vitest or Sinon are already installed, their clock has the original of each global. */
function original<Name extends keyof typeof globalThis>(name: Name): (typeof globalThis)[Name] {
  const current = globalThis[name];
  return (current as { clock?: Record<string, typeof current> }).clock?.[`_${name}`] ?? current;
}

export const RealDate: DateConstructor = original('Date');
export const realTimers = {
  setTimeout: original('setTimeout'),
  clearTimeout: original('clearTimeout'),
  setInterval: original('setInterval'),
  clearInterval: original('clearInterval'),
  setImmediate: original('setImmediate'),
};
export const realMonotonicMs: () => number = performance.now.bind(performance);
