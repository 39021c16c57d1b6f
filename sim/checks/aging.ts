/** Runs equal bursts of work that are hours to months apart. The live data is bounded, so all resources must level off. */
import { Prng } from '@tessera/base';
import type { Application } from '../app/application.ts';
import type { PlannedRun } from '../runner/planned-run.ts';
import type { SimMachine } from '../world/sim-machine.ts';
import { CheckFailure } from './check-failure.ts';

type Machine = Pick<SimMachine, 'disk' | 'process'>;
type Collection = Map<unknown, unknown> | Set<unknown> | unknown[];

const BURSTS = 12;
/** A run goes on while something seems to grow, because a cycle of compactions can be longer than `BURSTS`. */
const BURSTS_MAX = 48;
const CALLS_PER_BURST = 30;
const CALL_EVERY_MS = 50;
/** The burst in which the collections are found. They have had time to grow, and most of the run remains. */
const SEARCHED_BURST = 3;
const JUDGED_SAMPLES = BURSTS - SEARCHED_BURST;
const COLLECTION_SIZE_MIN = 16;

const sizeOf = (collection: Collection): number => (Array.isArray(collection) ? collection.length : collection.size);

/** Records each large map, set and array to which the product adds something, with the place in its code. */
function findCollections(found: Map<Collection, string | undefined>): Disposable {
  const { set } = Map.prototype;
  const undo = (
    [
      [Map.prototype, 'set'],
      [Set.prototype, 'add'],
      [Array.prototype, 'push'],
    ] as const
  ).map(([prototype, name]) => {
    const original = Reflect.get(prototype, name) as (...items: unknown[]) => unknown;
    Reflect.set(prototype, name, function (this: Collection, ...items: unknown[]) {
      if (sizeOf(this) >= COLLECTION_SIZE_MIN && !found.has(this)) {
        // The shared containers of `base` belong to their callers.
        const caller = new Error().stack
          ?.split('\n')
          .slice(2)
          .find((line) => !line.includes('/packages/base/'));
        set.call(found, this, /packages\/.*\.ts:\d+/.exec(caller ?? '')?.[0]);
      }
      return original.apply(this, items);
    });
    return () => Reflect.set(prototype, name, original);
  });
  return { [Symbol.dispose]: () => void undo.map((restore) => restore()) };
}

/**
 * Whether each third of the first samples is wholly above the one before, the growth is large and does not slow down, and no
 * later sample falls back below the middle third. In a longer run, the last third of all samples must be above the first too.
 */
export function keepsGrowing(samples: readonly number[]): boolean {
  const third = (i: number): number[] => samples.slice((i * JUDGED_SAMPLES) / 3, ((i + 1) * JUDGED_SAMPLES) / 3);
  const low = (i: number): number => Math.min(...third(i));
  const high = (i: number): number => Math.max(...third(i));
  const rises = low(1) > high(0) && low(2) > high(1) && low(2) > 1.5 * low(0);
  const keepsPace = high(2) - high(1) > (high(1) - high(0)) / 2;
  const part = Math.floor(samples.length / 3);
  const levelsOff = Math.min(...samples.slice(-part)) <= Math.max(...samples.slice(0, part));
  return rises && keepsPace && !levelsOff && samples.slice(JUDGED_SAMPLES).every((sample) => sample >= low(1));
}

export async function checkAging(
  run: PlannedRun,
  application: Application,
  machines: () => readonly Machine[],
): Promise<void> {
  const collections = new Map<Collection, string | undefined>();
  const samples: Map<string, number>[] = [];
  const growing = (): (readonly [string, number[]])[] =>
    [...(samples[0]?.keys() ?? [])]
      .map((name) => [name, samples.map((sample) => sample.get(name) ?? 0)] as const)
      .filter(([, values]) => keepsGrowing(values));
  for (let burst = 0; burst < BURSTS || (burst < BURSTS_MAX && growing().length > 0); burst++) {
    run.trace.note(run.jump(run.prng));
    using _ = burst === SEARCHED_BURST ? findCollections(collections) : undefined;
    for (let call = 0; call < CALLS_PER_BURST; call++) {
      application.act(new Prng(run.prng.u32()), call % 2);
      await run.pass(CALL_EVERY_MS);
    }
    await run.serveLastCalls(application);
    const sample = new Map([['timers', application.timers]]);
    const add = (name: string, amount: number): void => void sample.set(name, (sample.get(name) ?? 0) + amount);
    for (const { disk, process } of machines()) {
      add('files', disk.paths().length);
      add('bytes', disk.usedBytes);
      add('timers', process?.timers ?? 0);
    }
    run.trace.note(`after burst ${burst}: ${JSON.stringify([...sample])}`);
    for (const [collection, place] of collections)
      if (place !== undefined) add(`items at ${place}`, sizeOf(collection));
    if (burst >= SEARCHED_BURST) samples.push(sample);
  }
  const leaks = growing().map(([name, values]) => `${name}: ${values}`);
  if (leaks.length > 0) throw new CheckFailure('growth', leaks.join('; '));
}
