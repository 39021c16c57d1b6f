/** The command line of a seeded model: `[SEED] [--seeds N] [--minutes N] [--trace]`. Without a seed, it starts from a fresh one. */
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';

interface Model {
  readonly trace: readonly string[];
  run(): Promise<void>;
}

/** `suite` is the suite that replays a seed. `counts` has how often each kind of event took place. */
export async function runSeeds(
  suite: string,
  modelOf: (seed: number, counts: Map<string, number>) => Model,
  args: string[] = process.argv.slice(2),
): Promise<void> {
  const options = {
    seeds: { type: 'string', default: '1' },
    minutes: { type: 'string', default: '0' },
    trace: { type: 'boolean' },
  } as const;
  const { values, positionals } = parseArgs({ args, options, allowPositionals: true });
  const first = Number(positionals[0] ?? randomInt(2 ** 30));
  const endMs = performance.now() + Number(values.minutes) * 60_000;
  if (!Number.isSafeInteger(first) || Number.isNaN(endMs + Number(values.seeds)))
    throw new Error('the seed, --seeds and --minutes must be numbers');
  const counts = new Map<string, number>();
  let [seed, failures] = [first, 0];
  do {
    const model = modelOf(seed, counts);
    await model.run().catch((error: unknown) => {
      failures++;
      console.log(`FAILED: npm run suite -- ${suite} ${seed} --trace\n  after: ${model.trace.at(-1)}`);
      console.log(values.trace === true ? error : `  ${error}`);
    });
    if (values.trace === true) console.log(model.trace.join('\n'));
    seed++;
  } while (seed - first < Number(values.seeds) || performance.now() < endMs);
  console.log(Object.fromEntries([...counts].sort()));
  console.log(`seeds ${first} to ${seed - 1}: ${failures} failed`);
  process.exitCode = failures === 0 ? 0 : 1;
}
