/**
 * `npm run suite -- cloud [EMULATOR...]` runs `contract.ts` against emulators of S3, KMS, Azure Blob Storage and GCS. It
 * installs them and the optional SDKs in the temporary directory, and reports those that it cannot install as skipped.
 * It fails if none has run. The name `tokens` selects `tokens.ts`, which needs only the SDKs.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { EMULATORS, installSdks, SDK_MODULES, TOOLS } from './emulators.ts';

const names = process.argv.length > 2 ? process.argv.slice(2) : [...Object.keys(EMULATORS), 'tokens'];
/** The developer's own cloud settings and proxies must not take part, and no SDK may ask a metadata service. */
const isForeign = (name: string): boolean => /^(AWS|AZURE|GOOGLE|GCLOUD|STORAGE_EMULATOR)_|_PROXY$/i.test(name);
const env = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !isForeign(name))),
  AWS_EC2_METADATA_DISABLED: 'true',
  AWS_CONFIG_FILE: join(TOOLS, 'absent'),
  AWS_SHARED_CREDENTIALS_FILE: join(TOOLS, 'absent'),
  METADATA_SERVER_DETECTION: 'none',
  NODE_PATH: SDK_MODULES,
};

const report: string[] = [];
let hasRun = false;
for (const name of names) {
  const emulator = name === 'tokens' ? { install: installSdks } : EMULATORS[name];
  if (emulator === undefined) throw new Error(`unknown emulator "${name}": use ${Object.keys(EMULATORS).join(', ')}`);
  try {
    emulator.install();
  } catch (error) {
    report.push(`${name}: skipped, because it cannot be installed: ${(error as Error).message}`);
    continue;
  }
  const file = name === 'tokens' ? 'tokens.ts' : 'contract.ts';
  const { status } = spawnSync(process.execPath, [join(import.meta.dirname, file), name], {
    env,
    stdio: 'inherit',
  });
  hasRun ||= name !== 'tokens' || names.length === 1;
  report.push(`${name}: ${status === 0 ? 'passed' : 'FAILED'}`);
  if (status !== 0) process.exitCode = 1;
}
if (!hasRun) {
  report.push('FAILED: no emulator has run');
  process.exitCode = 1;
}
console.log(report.join('\n'));
