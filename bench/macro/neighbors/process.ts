/** The process of a neighbor. A line with an {@link Order} starts it, and the next line stops it. */
import { createInterface } from 'node:readline';
import { must, Prng } from '@tessera/base';
import { connect } from '@tessera/client';
import { NEIGHBORS, type Order, Target } from './kinds.ts';

const targets = new Map<string, Target>();

/** Resolves, once the neighbor runs, with a function that stops it and describes its work. */
async function start({ pd, kind, seed, directory }: Order): Promise<() => Promise<string>> {
  const target = targets.get(pd) ?? new Target(await connect({ pdEndpoints: [pd], timeoutMs: 120_000 }), pd, directory);
  targets.set(pd, target);
  const { callers = 1, size, operate } = await must(NEIGHBORS[kind], 'the kind exists')(target, new Prng(seed));
  let [isStopped, operations] = [false, 0];
  const running = Array.from({ length: callers }, async () => {
    while (!isStopped) await operate(operations++);
  });
  return async () => {
    isStopped = true;
    await Promise.all(running);
    return `${operations} operations${size === undefined ? '' : ` of size ${size}`} by ${callers} callers`;
  };
}

let stop: (() => Promise<string>) | undefined;
console.log('ready');
for await (const line of createInterface({ input: process.stdin })) {
  if (line !== 'stop') stop = await start(JSON.parse(line));
  console.log(line === 'stop' ? await stop?.() : 'started');
}
process.exit();
