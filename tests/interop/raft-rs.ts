/** Runs mixed groups of Tessera's Raft nodes and raft-rs nodes, which TiKV uses (`raft/group.ts`). */
import { join } from 'node:path';
import { mustRun, works } from './command.ts';
import { runGroup } from './raft/group.ts';
import { BUILD_TIMEOUT_MS, CACHE, type CaseResult, type ScenarioSuite } from './suite.ts';

const TARGET = join(CACHE, 'raft-target');
const GROUPS_MIN = 20;

export const RAFT_RS: ScenarioSuite = {
  name: 'raft-rs',
  missing() {
    if (!works('cargo', '--version')) return 'Rust is not installed';
    return works('protoc', '--version') ? undefined : 'protoc, which builds raft-rs, is not installed';
  },
  async prepare() {
    const cwd = join(import.meta.dirname, 'raft');
    const env = { CARGO_TARGET_DIR: TARGET };
    await mustRun('cargo', ['build', '--locked', '--quiet'], { cwd, env, timeoutMs: BUILD_TIMEOUT_MS });
  },
  async run(minutes) {
    const results: CaseResult[] = [];
    const endMs = performance.now() + minutes * 60_000;
    for (let seed = 1; seed <= GROUPS_MIN || performance.now() < endMs; seed++) {
      const name = `group-${seed}`;
      results.push(
        await runGroup(join(TARGET, 'debug/raft-peer'), seed).then(
          () => ({ name }),
          (error) => ({ name, failure: String(error) }),
        ),
      );
    }
    return results;
  },
};
