/**
 * Preloaded into a server for `bench -- insight`. SIGUSR2 starts or stops the feature that `BENCH_TOGGLE` names, in the
 * same process, so that nothing else changes.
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

/** Profiles are taken this many times as often as usual, so that their cost stands out from the noise. */
export const PROFILES_TIMES = 60;

/**
 * Short enough that a slowdown of the machine affects adjacent intervals alike, and long enough for hundreds of
 * operations.
 */
export const ROUND_MS = 20;
/** An interval is extended until it has this many operations, which matters on a busy machine. */
const ROUND_OPERATIONS_MIN = 100;

/** CPU microseconds per operation in each interval. They are finally written to the file that `BENCH_ROUNDS_FILE` names. */
export interface Rounds {
  readonly with: number[];
  readonly without: number[];
}

interface Measurable {
  details: unknown;
  run: (...parts: unknown[]) => void;
}
type Tables = Readonly<Record<string, Readonly<Record<string, Measurable>>>>;
type End = () => Promise<void>;

/**
 * Switches execution details in responses on and off from inside the store, because no external process could switch
 * this often. It uses the store's own command tables.
 */
async function detailsByRound(): Promise<End> {
  const file = join(ROOT, 'packages/store/src/core/rpc/txn-commands.ts');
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
  const rounds: Rounds = { with: [], without: [] };
  let round = 0;
  let beganUs = exactCpuUsOf(process.pid);
  const timer = setInterval(() => {
    if (operations < ROUND_OPERATIONS_MIN) return;
    const usedUs = exactCpuUsOf(process.pid) - beganUs;
    // The machine may be warmer or colder for the first interval, so the order is: with, without, without, with.
    const wasWith = round % 4 === 0 || round % 4 === 3;
    rounds[wasWith ? 'with' : 'without'].push(usedUs / operations);
    round++;
    const isWith = round % 4 === 0 || round % 4 === 3;
    for (const [i, command] of commands.entries()) command.details = isWith ? usual[i]?.details : undefined;
    operations = 0;
    beganUs = exactCpuUsOf(process.pid);
  }, ROUND_MS);
  return async () => {
    clearInterval(timer);
    for (const [i, command] of commands.entries()) Object.assign(command, usual[i]);
    const path = process.env['BENCH_ROUNDS_FILE'] ?? '';
    writeFileSync(`${path}.new`, JSON.stringify(rounds));
    renameSync(`${path}.new`, path);
  };
}

/** Returns a clock with shorter timers. The duration of work is unchanged. */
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

/** Runs the real profiler at a higher frequency, without its half-hourly heap sample. */
async function withProfiles(): Promise<End> {
  // V8 samples allocations for the first session that requests it.
  const allocations = new Session();
  allocations.connect();
  allocations.post('HeapProfiler.startSampling', { samplingInterval: HEAP_SAMPLE_BYTES / PROFILES_TIMES });
  const env = createNodeEnv({ log: silentLogger, profiles: true });
  const { profiler: usual } = env;
  if (usual === undefined) throw new Error('nothing to measure');
  const profiler: Profiler = {
    heapBytes: 0,
    bufferBytes: 0,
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
  details: detailsByRound,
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
