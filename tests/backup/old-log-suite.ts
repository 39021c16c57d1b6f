/** Runs `old-log.test.ts` at full size, unless `--small` is given, with the heap limit of the schedule's thread. */
import { spawnSync } from 'node:child_process';

const size = process.argv.includes('--small') ? [] : ['--full-size'];
const flags = ['--max-old-space-size=512', '--test-name-pattern=old log'];
const { status } = spawnSync(process.execPath, [...flags, `${import.meta.dirname}/old-log.test.ts`, ...size], {
  stdio: 'inherit',
});
process.exitCode = status ?? 1;
