/**
 * `npm run bench -- coprocessor-sweep [PATTERN [BYTES [ROUNDS]]]`: the longest time slices of the coprocessor functions with
 * adversarial arguments. The test suite checks the work that functions report; this finds work that they do not report.
 */
import { adversarialArguments, measure, supportedSignatures, sweptCalls } from '@tessera/coprocessor/testing';
import type { Row } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';

const cpuMs = (): number => process.cpuUsage().user / 1000;

export async function run([only = '', bytes = '1000000', rounds = '5']: readonly string[]): Promise<Row[]> {
  const failures: string[] = [];
  const samples = adversarialArguments(scaled(Number(bytes)));
  const longest: { label: string; ms: number }[] = [];
  for (const name of supportedSignatures().filter((one) => new RegExp(only).test(one))) {
    const worst = { label: name, ms: 0 };
    for (const { label, values, type } of sweptCalls(name, samples, scaled(Number(rounds)))) {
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
        failures.push(`${label}: ${String(error).slice(0, 200)}`);
      }
    }
    longest.push(worst);
  }
  for (const { label, ms } of longest.sort((a, b) => b.ms - a.ms).slice(0, 25))
    console.log(`${ms.toFixed(0).padStart(6)} ms  ${label}`);
  if (failures.length > 0) throw new Error(failures.join('\n'));
  return [];
}
