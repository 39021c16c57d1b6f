/** Which tier each test file belongs to, and which files share a process. */
import { filesMatching, readText } from './house.ts';

/** Tests that start real processes or many stores, run the simulator, or inject crashes. */
const WHOLE_SYSTEMS = [
  '{tests,sim,examples,tools}/**/*.test.ts',
  'packages/{cli,embedded,kv,store}/**/*.test.ts',
  'packages/switchover/src/stores/*.test.ts',
];
/** The fast tier has these nevertheless, so that it covers every package and the examples of the README and the manual. */
const SAMPLES = [
  'examples/examples.test.ts',
  'packages/cli/src/ctl/{ctl,listing}.test.ts',
  'packages/embedded/src/atomic.test.ts',
  'packages/kv/src/database.test.ts',
  'packages/store/src/{config,core/{common,metrics,pd},services/status}/*.test.ts',
  'packages/store/src/core/rpc/service.test.ts',
];
/** The long randomized tests of the other packages. */
const LONG = [
  'coprocessor/**/{interleaving,lsm-rows,plans,typed-paths}',
  'engine/**/{blobs,damage,estimates,fuzz,gaps,helper-threads,large-values,level-sizes,lsm-rows,small-flushes}',
  'pd/**/{amnesia,coordinator,forecast-leader,journal-repair,large-cluster,rules}',
  'profiling/**/pprof',
  'raft/src/cluster',
  'raftstore/**/{fortification,hibernation,log-gc}',
  'storage/**/{deleted-key-run,driver-history,end-of-transaction,following-rows,history,latches}',
  'storage/**/{lsm-rows,mvcc-gc,mvcc-rows,raw-modes,space-bound}',
  'switchover/**/pd-switchover',
  'tables/**/{planner,application,migrate,migrate-faults}',
].map((pattern) => `packages/${pattern}.test.ts`);

/** These files change or measure global state, or take minutes, so each has its own process. */
const ALONE = new Set(
  filesMatching(
    '{tests,examples,tools,sim/{balance,copy,pd,runner,scenarios}}/**/*.test.ts',
    'packages/{cli,embedded,kv}/**/*.test.ts',
    'packages/store/src/*.test.ts',
    'packages/store/**/{feed-quota,large-input,limits,overload}.test.ts',
  ),
);
/** These files share processes nevertheless, unless they have a setup that would also affect other files. */
const SHARED = filesMatching(
  'tests/{backup,cluster,contract,crash,engine,migrations}/*.test.ts',
  'packages/{cli,kv}/**/*.test.ts',
);
const GLOBAL_SETUP = /^(before|beforeEach|afterEach)\(|^(const .* = )?await |registerHooks/m;
for (const path of SHARED) if (!GLOBAL_SETUP.test(readText(path))) ALONE.delete(path);
const FILES_PER_PROCESS = 40;

const samples = filesMatching(...SAMPLES);
const all = filesMatching('{sim,tests,examples,packages,tools}/**/*.test.ts').filter(
  (path) => !path.startsWith('tests/interop/'),
);
const slow = new Set(filesMatching(...WHOLE_SYSTEMS, ...LONG).filter((path) => !samples.includes(path)));

export const SLOW_TIER: readonly string[] = all.filter((path) => slow.has(path));
export const FAST_TIER: readonly string[] = all.filter((path) => !slow.has(path));

/**
 * Returns the files of each process, in the order in which the processes should start. The files of a package share
 * processes, because loading and compiling it again for each file costs as much as the tests.
 */
export function processesOf(paths: readonly string[]): string[][] {
  const processes: string[][] = [];
  for (const group of Map.groupBy(paths, (path) => (ALONE.has(path) ? path : path.split('/', 2).join())).values()) {
    // The files in `tests` take several times longer.
    const size = group[0]?.startsWith('tests/') ? FILES_PER_PROCESS / 4 : FILES_PER_PROCESS;
    while (group.length > 0) processes.push(group.splice(0, size));
  }
  // Long processes come first, so that the run does not end with one of them.
  const lengthOf = (files: string[]): number => (files[0]?.startsWith('sim/') ? FILES_PER_PROCESS : files.length);
  processes.sort((a, b) => lengthOf(b) - lengthOf(a));
  // Tests of real servers wait much of the time, so they alternate with those that compute.
  const { waiting = [], computing = [] } = Object.groupBy(processes, ([path = '']) =>
    /^(tests\/(integration|sharing)|examples)\//.test(path) ? 'waiting' : 'computing',
  );
  return [...waiting.flatMap((files) => [files, ...computing.splice(0, 2)]), ...computing];
}
