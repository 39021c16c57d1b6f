/** Runs the non-interference check with consecutive seeds: `node sim/rights/main.ts [SEED] [--minutes N]`. */
// biome-ignore lint/style/noRestrictedImports: this is a command-line program, not a part of a store
import process from 'node:process';
import { parseArgs } from 'node:util';
import { checkNamespaceIsolation } from './namespace-isolation.ts';
import { checkNonInterference } from './non-interference.ts';

const print = (text: string): void => void process.stdout.write(`${text}\n`);

const { values, positionals } = parseArgs({ allowPositionals: true, options: { minutes: { type: 'string' } } });
let seed = Number(positionals[0] ?? 1);
do {
  const { intrusions, transfers, scripted, ...report } = await checkNonInterference({ seed, durationMs: 8000 });
  const violations = [...report.violations, ...(await checkNamespaceIsolation(seed, 2000))];
  print(`seed ${seed}: ${intrusions} intrusions, ${transfers} transfers, ${scripted} scripted transactions`);
  if (violations.length > 0) {
    print(`${violations.join('\n')}\nFAILED. To replay: node sim/rights/main.ts ${seed}`);
    process.exitCode = 1;
    break;
  }
  seed++;
} while (process.uptime() < Number(values.minutes ?? 0) * 60);
