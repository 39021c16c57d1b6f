/**
 * Runs a drawn program on two source trees, and lists where the newer one is worse. Everything but the CPU time is counted
 * in virtual time, so it does not depend on the machine.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';
import { type Program, type ProgramPhase, sharesRows } from './draw-program.ts';
import type { ActorOutcome, ProgramOutcome } from './run-program.ts';

const FACTOR = 2;
/** Short tasks may differ by a few waits for earlier calls, and by the phase of a poll or a backoff. */
const EXTRA_ROUND_TRIPS = 30;
/** The compiler and the garbage collector work at different times in each run. */
const EXTRA_CPU_MS = 300;
/** A noisy host only adds CPU time, so the least of several runs counts. */
const CPU_RUNS_MAX = 4;

/** A process that runs programs on one source tree. */
export class ProgramRunner implements Disposable {
  readonly #root: string;
  #child: ChildProcess | undefined;

  constructor(root: string) {
    this.#root = root;
  }

  async run(program: Program): Promise<ProgramOutcome> {
    if (this.#child?.connected !== true) {
      // In the previous release, callbacks that write outside their transaction cause a warning.
      const execArgv = ['--no-warnings'];
      this.#child = fork(join(import.meta.dirname, 'program.worker.ts'), [this.#root], { execArgv });
      await replyOf(this.#child);
    }
    this.#child.send(program);
    return (await replyOf(this.#child)) as ProgramOutcome;
  }

  [Symbol.dispose](): void {
    this.#child?.kill();
  }
}

function replyOf(child: ChildProcess): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const onExit = (code: number | null): void => reject(new Error(`the program has crashed with exit code ${code}`));
    child.once('exit', onExit).once('message', (reply) => {
      child.off('exit', onExit);
      resolve(reply);
    });
  });
}

/** Returns a description of each regression. */
export async function regressionsOf(program: Program, older: ProgramRunner, newer: ProgramRunner): Promise<string[]> {
  const [before, now] = await Promise.all([older.run(program), newer.run(program)]);
  const found = now.phases.flatMap((actors, i) => {
    const [phase, earlier] = [program.phases[i] as ProgramPhase, before.phases[i]];
    return earlier === undefined ? [] : compareActors(phase, earlier, actors).map((text) => `phase ${i}, ${text}`);
  });
  let { cpuMs } = now;
  // Failed work costs less than completed work, and a loop can complete more tasks.
  const limitsMs = now.phases.map((actors, i) => {
    const earlier = before.phases[i];
    if (earlier === undefined || earlier.some(hasFailed)) return Number.POSITIVE_INFINITY;
    const work = Math.max(1, ...actors.map(({ tasks }, actor) => tasks / (earlier[actor]?.tasks ?? 1)));
    return FACTOR * work * (before.cpuMs[i] as number) + EXTRA_CPU_MS;
  });
  const slowPhase = (): number => cpuMs.findIndex((ms, i) => ms > (limitsMs[i] as number));
  for (let runs = 1; runs < CPU_RUNS_MAX && found.length === 0 && slowPhase() >= 0; runs++) {
    const again = await newer.run(program);
    cpuMs = cpuMs.map((ms, i) => Math.min(ms, again.cpuMs[i] ?? ms));
  }
  const slow = slowPhase();
  if (found.length > 0 || slow < 0) return found;
  const actors = JSON.stringify(program.phases[slow]?.actors);
  return [`phase ${slow} needs ${cpuMs[slow]} ms of CPU time instead of ${before.cpuMs[slow]}: ${actors}`];
}

function hasFailed({ roundTrips, errors }: ActorOutcome): boolean {
  return roundTrips === undefined || errors.length > 0;
}

function compareActors(
  { actors }: ProgramPhase,
  before: readonly ActorOutcome[],
  now: readonly ActorOutcome[],
): string[] {
  // The actors that share rows may win in any order, so each is compared with the slowest of them.
  const slowest = Math.max(...actors.map((actor, i) => (sharesRows(actor) ? (before[i]?.roundTrips ?? Infinity) : 0)));
  return actors.flatMap((actor, i) => {
    const [earlier, { roundTrips, errors }] = [before[i] as ActorOutcome, now[i] as ActorOutcome];
    const report = (problem: string): string[] => [`actor ${i} ${problem}: ${JSON.stringify(actor)}`];
    if (hasFailed(earlier)) return [];
    if (roundTrips === undefined) return report('does not end');
    if (errors.length > 0) return report(`fails with ${errors.join(', ')}`);
    const limit = FACTOR * (sharesRows(actor) ? slowest : (earlier.roundTrips as number)) + EXTRA_ROUND_TRIPS;
    return roundTrips > limit ? report(`needs ${roundTrips} round trips instead of ${earlier.roundTrips}`) : [];
  });
}
