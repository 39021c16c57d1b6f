/** `npm run suite -- real-pd [PART...] [--seed N] [--seeds N] [--record]` tests against TiKV's PD. See README.md. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { must } from '@tessera/base';
import { runCommands } from './commands.ts';
import { compareCalls } from './differential.ts';
import { runGcHolds } from './gc-holds.ts';
import { runMembers } from './members.ts';
import { compareSettings } from './settings.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '5' },
    record: { type: 'boolean', default: false },
  },
});
const seeds = Array.from({ length: Number(values.seeds) }, (_, i) => Number(values.seed) + i);
const PARTS: Readonly<Record<string, (directory: string) => Promise<boolean>>> = {
  calls: (directory) => compareCalls(directory, seeds, values.record),
  commands: runCommands,
  holds: runGcHolds,
  members: runMembers,
  settings: (directory) => compareSettings(directory, seeds),
};

if (process.env['PD_BIN'] === undefined) {
  console.error("set PD_BIN to the path of TiKV's pd-server");
  process.exit(1);
}
const directory = mkdtempSync(join(tmpdir(), 'tessera-real-pd-'));
console.log(`the logs are in ${directory} until all parts have passed`);
let hasPassed = true;
for (const name of positionals.length > 0 ? positionals : Object.keys(PARTS)) {
  const part = must(PARTS[name], `a part is one of ${Object.keys(PARTS).join(', ')}`);
  hasPassed = (await part(join(directory, name))) && hasPassed;
}
if (hasPassed) rmSync(directory, { recursive: true });
process.exit(hasPassed ? 0 : 1);
