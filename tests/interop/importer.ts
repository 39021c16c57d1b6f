/** Bulk import by SST ingestion with client-go and kvproto, following TiDB Lightning's calls (`go/importer`). */
import { join } from 'node:path';
import { runProgram } from './clients.ts';
import { mustRun, works } from './command.ts';
import { BUILD_TIMEOUT_MS, CACHE, type Suite } from './suite.ts';

const PROGRAM = join(CACHE, 'go-importer');

export const IMPORTER: Suite = {
  name: 'client-go-importer',
  modes: ['v1'],
  missing: () => (works('go', 'version') ? undefined : 'Go is not installed'),
  async prepare() {
    const cwd = join(import.meta.dirname, 'go');
    await mustRun('go', ['build', '-o', PROGRAM, './importer'], { cwd, timeoutMs: BUILD_TIMEOUT_MS });
  },
  run: ({ pd, hurt }) => runProgram(PROGRAM, [pd], hurt),
};
