/**
 * For `bench -- insight`, loaded before a server: SIGUSR2 begins or ends what `BENCH_TOGGLE` names, in the same process, so that everything else stays as
 * it is.
 */
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { Session } from 'node:inspector';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@tessera/base';
import type { Clock, Profiler } from '@tessera/env';
import { createNodeEnv, HEAP_SAMPLE_BYTES } from '@tessera/env/node';
import { openProfiling } from '@tessera/profiling';
import { ROOT } from '../../../tools/house.ts';
import { exactCpuUsOf } from '../../harness/paired.ts';

export type Measured = 'details' | 'profiles';

/** Profiles are taken so many times as often as usual: what that costs can be told from the noise of a machine. */
export const PROFILES_TIMES = 60;

/** Short enough for whatever slows the machine down to slow down its neighbour too, long enough for hundreds of operations. */
export const TURN_MS = 20;
/** On a busy machine a store may get less done in a turn, which then goes on. */
const TURN_OPERATIONS_MIN = 100;

/** Microseconds of CPU an operation, turn by turn: the file that `BENCH_TURNS` names has them in the end. */
export interface Turns {
  readonly with: number[];
  readonly without: number[];
}

interface Measurable {
  details: unknown;
  run: (...parts: unknown[]) => void;
}
type Tables = Readonly<Record<string, Readonly<Record<string, Measurable>>>>;
type End = () => Promise<void>;

/** Answers tell of their cost or do not, by turns that the store takes by itself: nobody else can switch so often. The tables of commands are its own. */
async function detailsByTurns(): Promise<End> {
  const file = join(ROOT, 'packages/store/src/service/txn-commands.ts');
  const { TXN_COMMANDS = {}, TXN_BATCH_COMMANDS = {} } = (await import(file)) as Tables;
  const commands = [...Object.values(TXN_COMMANDS), ...Object.values(TXN_BATCH_COMMANDS)];
  const usual = commands.map((command) => ({ ...command }));
  let operations = 0;
  for (const command of commands) {
    const { run } = command;
    command.run = (...parts) => {
      operations++;
      run(...parts);
    };
  }
  const turns: Turns = { with: [], without: [] };
  let turn = 0;
  let beganUs = exactCpuUsOf(process.pid);
  const timer = setInterval(() => {
    if (operations < TURN_OPERATIONS_MIN) return;
    const usedUs = exactCpuUsOf(process.pid) - beganUs;
    // What comes first may have a warmer or a colder machine: with, without, without, with.
    const wasWith = turn % 4 === 0 || turn % 4 === 3;
    turns[wasWith ? 'with' : 'without'].push(usedUs / operations);
    turn++;
    const isWith = turn % 4 === 0 || turn % 4 === 3;
    for (const [i, command] of commands.entries()) command.details = isWith ? usual[i]?.details : undefined;
    operations = 0;
    beganUs = exactCpuUsOf(process.pid);
  }, TURN_MS);
  return async () => {
    clearInterval(timer);
    for (const [i, command] of commands.entries()) Object.assign(command, usual[i]);
    const path = process.env['BENCH_TURNS'] ?? '';
    writeFileSync(`${path}.new`, JSON.stringify(turns));
    renameSync(`${path}.new`, path);
  };
}

/** Pauses are shorter; work takes as long as it does. */
function hurried(clock: Clock): Clock {
  let skippedMs = 0;
  return {
    wallMs: () => clock.wallMs() + skippedMs,
    monotonicMs: () => clock.monotonicMs() + skippedMs,
    setTimer: (delayMs, callback) =>
      clock.setTimer(delayMs / PROFILES_TIMES, () => {
        skippedMs += delayMs * (1 - 1 / PROFILES_TIMES);
        callback();
      }),
  };
}

/** The product's own profiler, in a hurry; without the heap sample that it takes every half hour. */
async function withProfiles(): Promise<End> {
  // V8 samples allocations for whoever asks first.
  const allocations = new Session();
  allocations.connect();
  allocations.post('HeapProfiler.startSampling', { samplingInterval: HEAP_SAMPLE_BYTES / PROFILES_TIMES });
  const env = createNodeEnv({ log: silentLogger, profiles: true });
  const { profiler: usual } = env;
  if (usual === undefined) throw new Error('nothing to measure');
  const profiler: Profiler = {
    heapBytes: 0,
    sampleLoop: (perSecond) => usual.sampleLoop(perSecond * PROFILES_TIMES),
    begin: (perSecond, threads) => usual.begin(perSecond * PROFILES_TIMES, threads),
    heap: async () => [],
  };
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-profiles-'));
  const options = { directory, sizeMax: 64 << 20, drawn: false, secondsDefault: 1 };
  const profiling = await openProfiling({ ...env, profiler, clock: hurried(env.clock) }, silentLogger, options);
  return async () => {
    await profiling.close();
    allocations.disconnect();
    rmSync(directory, { recursive: true, force: true });
  };
}

const BEGIN: Readonly<Record<Measured, () => Promise<End>>> = {
  details: detailsByTurns,
  profiles: withProfiles,
};

const begin = BEGIN[process.env['BENCH_TOGGLE'] as Measured];
let running: Promise<End> | undefined;
if (begin !== undefined) {
  process.on('SIGUSR2', async () => {
    const before = running;
    running = before === undefined ? begin() : undefined;
    await (await before)?.();
  });
}
