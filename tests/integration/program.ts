/** Runs the real program as a user does: `node packages/cli/bin/tessera.js ...`. */

import { join } from 'node:path';
import { type Finished, Process, SHORT_RUN_FLAGS } from '../support/process.ts';

export { type Finished, killAll } from '../support/process.ts';

export const MAIN = join(import.meta.dirname, '../../packages/cli/bin/tessera.js');

/** Resolves when the process exits. */
export async function run(args: readonly string[]): Promise<Finished> {
  const program = new Program(args);
  return program.finished;
}

export class Program extends Process {
  /** `within` is a wrapper command such as `ip netns exec NAME`. `main` is the entry point of another release. */
  constructor(args: readonly string[], within: readonly string[] = [], main = MAIN) {
    // `ctl` sets no V8 flags at run time, so it can use the code that tests have cached, and not that of the servers.
    super([...within, process.execPath, ...(args[0] === 'ctl' ? [] : SHORT_RUN_FLAGS), main, ...args]);
  }
}
