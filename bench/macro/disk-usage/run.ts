/** One run of the application in the benchmark `disk-usage`. It prints the CPU time of opening, in milliseconds. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

export interface Run {
  readonly module: string;
  readonly directory: string;
  readonly hour: number;
  readonly rounds: number;
  readonly keys: number;
  readonly valueBytes: number;
  /** Writes new keys with a TTL instead of replacing the old ones. */
  readonly expires?: boolean;
  readonly end: 'close' | 'return' | 'exit' | 'stay';
}

const run = JSON.parse(process.argv[2] ?? '') as Run;
const { now } = Date;
let { hour } = run;
Date.now = () => now() + hour * 3_600_000;
const { open } = (await import(pathToFileURL(run.module).href)) as typeof import('@tessera/kv');
const before = process.cpuUsage();
const db = await open(run.directory);
const { user, system } = process.cpuUsage(before);
console.log(Math.round((user + system) / 1000));
for (let round = 0; round < run.rounds; round++) {
  for (let first = 0; first < run.keys; first += 100) {
    await db.transaction(async (tx) => {
      for (let key = first; key < first + 100; key++) {
        const value = randomBytes(run.valueBytes);
        await (run.expires ? tx.set([hour, key], value, { ttlMs: 600_000 }) : tx.set([key], value));
      }
    });
  }
  if (run.end === 'stay') hour++;
}
if (run.end === 'stay') await sleep(150_000);
if (run.end === 'close') await db.close();
else if (run.end !== 'return') process.exit();
