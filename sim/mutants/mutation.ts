/** Mutation testing of the simulator. Every mutant must be detected within a few seeds. */
import { describeError } from '@tessera/base';
import { failureKind, replayLine, runOnce, secondsOf } from '../runner/run.ts';
import type { Mutant } from './mutant.ts';
import { MUTANTS } from './mutants.ts';

/** The replay lines of the runs that have passed without a mutant. */
const passed = new Set<string>();

/** Returns the number of seeds until the mutant was detected, or undefined if it survived. */
async function seedsUntilCaught(
  mutant: Mutant,
  seedsMax: number,
  given: number | undefined,
): Promise<{ readonly seeds: number; readonly failure: unknown } | undefined> {
  for (let seed = 1; seed <= seedsMax; seed++) {
    const seconds = given ?? secondsOf(mutant.scenario, seed);
    const { failure } = await runOnce({ seed, scenario: mutant.scenario, seconds, mutant });
    if (failure === undefined) continue;
    const control = { seed, scenario: mutant.scenario, seconds };
    const cause = passed.has(replayLine(control)) ? undefined : (await runOnce(control)).failure;
    if (cause !== undefined) throw new Error(`this fails without the mutant: ${replayLine(control)}`, { cause });
    passed.add(replayLine(control));
    return { seeds: seed, failure };
  }
  return undefined;
}

/** Returns false if any mutant survives. */
export async function runMutants(
  names: readonly string[] | undefined,
  seedsMax: number,
  seconds: number | undefined,
  print: (text: string) => void,
): Promise<boolean> {
  let alive = 0;
  for (const mutant of MUTANTS.filter(({ name }) => names?.includes(name) ?? true)) {
    const caught = await seedsUntilCaught(mutant, seedsMax, seconds);
    if (caught === undefined) alive++;
    const outcome =
      caught === undefined
        ? `ALIVE after ${seedsMax} seeds`
        : `${caught.seeds} seeds: ${failureKind(caught.failure)}; ${describeError(caught.failure).slice(0, 100)}`;
    print(`${mutant.name.padEnd(24)} ${mutant.scenario.padEnd(12)} ${outcome}`);
  }
  return alive === 0;
}
