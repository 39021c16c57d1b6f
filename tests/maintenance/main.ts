/**
 * `npm run suite -- maintenance`: checks the prerequisites, builds the Go application and runs `scenario.ts`.
 *
 * The scenario runs in its own network, mount and PID namespaces. It therefore cannot touch the machine's network, and
 * the kernel removes its processes and devices however it ends.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mustRun, works } from '../interop/command.ts';
import { BUILD_TIMEOUT_MS, CACHE } from '../interop/suite.ts';
import { hasRelease, PREVIOUS_RELEASE, RELEASES } from '../support/release.ts';

const NAMESPACES = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];

function missingPrerequisite(): string | undefined {
  if (!works('ip', '-V')) return 'iproute2 is not installed';
  if (!works('unshare', ...NAMESPACES, 'true')) return 'creating network namespaces needs root and unshare';
  if (!works('go', 'version')) return 'Go is not installed';
  if (!works('openssl', 'version')) return 'OpenSSL is not installed';
  return hasRelease(RELEASES[PREVIOUS_RELEASE]) ? undefined : 'the git history does not contain the previous release';
}

const missing = missingPrerequisite();
if (missing !== undefined) {
  console.error(`nothing has run: ${missing}`);
  process.exitCode = 1;
} else {
  const goProgram = join(CACHE, 'go-maintenance');
  const cwd = join(import.meta.dirname, '../interop/go');
  await mustRun('go', ['build', '-o', goProgram, './maintenance'], { cwd, timeoutMs: BUILD_TIMEOUT_MS });
  const directory = mkdtempSync(join(tmpdir(), 'tessera-maintenance-'));
  const scenario = [process.execPath, join(import.meta.dirname, 'scenario.ts'), goProgram];
  const { status } = spawnSync('unshare', [...NAMESPACES, ...scenario], { cwd: directory, stdio: 'inherit' });
  if (status === 0) rmSync(directory, { recursive: true });
  else console.log(`FAILED. The logs and data of all servers and applications are in ${directory}`);
  process.exitCode = status ?? 1;
}
