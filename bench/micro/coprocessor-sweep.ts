/**
 * Reports the longest time slices of all coprocessor functions with adversarial arguments. The test suite checks the
 * work that functions report; this finds work that they do not report.
 *
 *   node bench/micro/coprocessor-sweep.ts [--bytes 1000000] [--rounds 5] [--only REGEXP]
 */
import { parseArgs } from 'node:util';
import { adversarialArguments, measure, supportedSignatures, sweptCalls } from '@tessera/coprocessor/testing';

const { values: options } = parseArgs({
  options: {
    bytes: { type: 'string', default: '1000000' },
    rounds: { type: 'string', default: '5' },
    only: { type: 'string', default: '' },
  },
});

const cpuMs = (): number => process.cpuUsage().user / 1000;
const samples = adversarialArguments(Number(options.bytes));
const longest: { label: string; ms: number }[] = [];
for (const name of supportedSignatures().filter((one) => new RegExp(options.only).test(one))) {
  const worst = { label: name, ms: 0 };
  for (const { label, values, type } of sweptCalls(name, samples, Number(options.rounds))) {
    const around = <T>(slice: () => T): T => {
      const startMs = cpuMs();
      try {
        return slice();
      } finally {
        const ms = cpuMs() - startMs;
        if (ms > worst.ms) Object.assign(worst, { label, ms });
      }
    };
    try {
      measure(name, values, { type, around, slicesMax: 20 });
    } catch (error) {
      console.log(`FAILED ${label}: ${String(error).slice(0, 200)}`);
      process.exitCode = 1;
    }
  }
  longest.push(worst);
}
for (const { label, ms } of longest.sort((a, b) => b.ms - a.ms).slice(0, 25))
  console.log(`${ms.toFixed(0).padStart(6)} ms  ${label}`);
