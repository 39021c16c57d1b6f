/** `npm run suite -- sharing [--minutes N] [--processes N]` runs the soak test of a shared directory (soak.ts). */
import { parseArgs } from 'node:util';
import { soak } from './soak.ts';

const { values } = parseArgs({
  options: { minutes: { type: 'string', default: '1' }, processes: { type: 'string', default: '8' } },
});
const [minutes, processes] = [Number(values.minutes), Number(values.processes)];
if (!(minutes > 0 && processes >= 3)) throw new Error('--minutes must be positive, and --processes at least 3');
const endMs = performance.now() + minutes * 60_000;
const { transfers, takeoversMs } = await soak({ processes, isDone: () => performance.now() > endMs, log: console.log });
takeoversMs.sort((a, b) => a - b);
console.log(
  `passed: ${transfers} transfers and jobs took effect exactly once across ${takeoversMs.length} takeovers ` +
    `(median ${takeoversMs[takeoversMs.length >> 1]} ms, maximum ${takeoversMs.at(-1)} ms)`,
);
