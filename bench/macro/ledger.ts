/**
 * `npm run bench -- ledger [ROW...]`: a small payment service on an embedded database and on a cluster of one store, beside
 * PostgreSQL for its tables and BullMQ on Redis for its jobs. Every write is synced. A figure is the CPU time of the application and
 * its servers for one operation. Writes have 16 callers, and transactions are serializable unless the row names `snapshot`.
 *
 * It needs `initdb`, `postgres` and `redis-server` in the PATH, and the packages `pg`, `bullmq` and `ioredis` in `BENCH_PEERS`. Under
 * root, PostgreSQL runs as the user `postgres`.
 */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { Prng } from '@tessera/base';
import { startPlayground } from '../harness/playground-process.ts';
import type { Row } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';
import { onPeers } from './ledger/on-peers.ts';
import { onTessera } from './ledger/on-tessera.ts';
import { ACCOUNTS, CALLERS, type Service, TRANSFERS } from './ledger/service.ts';

const [WARM_UP_MS, WINDOW_MS] = [scaled(4000), scaled(3000)];
const ROOMS = 200;

type Figures = Map<string, number>;

export async function run(wanted: readonly string[]): Promise<Row[]> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'tessera-bench-ledger-'));
  const answers: unknown[] = [];
  const measure = async (opened: Promise<Service>): Promise<Figures> => {
    await using service = await opened;
    answers.push([await service.statement(7), await service.byIds([3, 1, 2]), await service.topPayers()]);
    assert.deepEqual(answers.at(-1), answers[0]);
    return await measureAll(service, wanted);
  };
  const peers = await measure(onPeers(directory.path));
  const embedded = await measure(onTessera(join(directory.path, 'embedded'), () => 0));
  const playground = await startPlayground(['--stores', '1']);
  const cluster = await measure(onTessera(`tessera://${playground.pd}`, playground.cpuUs)).finally(() =>
    playground.stop(),
  );
  const table = Array.from(peers, ([name, peerUs]) => {
    const ratioOf = (side: Figures): number => Number(((side.get(name) ?? Number.NaN) / peerUs).toPrecision(2));
    return [
      name,
      { 'peer µs': Math.round(peerUs), 'embedded / peer': ratioOf(embedded), 'cluster / peer': ratioOf(cluster) },
    ];
  });
  console.table(Object.fromEntries(table));
  return [];
}

async function measureAll(service: Service, wanted: readonly string[]): Promise<Figures> {
  const prng = new Prng(1);
  let [lastId, enqueued, handled] = [TRANSFERS, 0, 0];
  const account = (): number => prng.int(0, ACCOUNTS);
  const cpuUs = (): number => service.serverCpuUs() + process.cpuUsage().user + process.cpuUsage().system;
  const steps: Record<string, readonly [callers: number, step: () => Promise<unknown>]> = {
    statement: [1, () => service.statement(account())],
    'by-ids': [1, () => service.byIds(Array.from({ length: 2000 }, () => prng.int(0, TRANSFERS)))],
    'top-payers': [1, () => service.topPayers()],
    'transfer-snapshot': [CALLERS, () => service.transfer(++lastId, account(), account(), 'snapshot')],
    transfer: [CALLERS, () => service.transfer(++lastId, account(), account(), 'serializable')],
    'booking-snapshot': [CALLERS, () => service.book(++lastId, prng.int(0, ROOMS), 'snapshot')],
    booking: [CALLERS, () => service.book(++lastId, prng.int(0, ROOMS), 'serializable')],
    'booking-one-room': [CALLERS, () => service.book(++lastId, 0, 'serializable')],
    jobs: [CALLERS, () => service.enqueue(enqueued++)],
  };
  const figures: Figures = new Map();
  for (const [name, [callers, step]] of Object.entries(steps)) {
    if (wanted.length > 0 && !wanted.includes(name)) continue;
    for (const ms of [WARM_UP_MS, WINDOW_MS]) {
      const [beforeUs, endMs] = [cpuUs(), performance.now() + ms];
      let count = 0;
      const caller = async (): Promise<void> => {
        for (; performance.now() < endMs; count++) await step();
      };
      await Promise.all(Array.from({ length: callers }, caller));
      figures.set(name === 'jobs' ? 'jobs: enqueue' : name, (cpuUs() - beforeUs) / count);
    }
  }
  if (enqueued === 0) return figures;
  service.consume(() => void handled++);
  while (handled < enqueued / 4) await setTimeout(5);
  const [beforeUs, warmedUp] = [cpuUs(), handled];
  while (handled < enqueued) await setTimeout(5);
  return figures.set('jobs: run', (cpuUs() - beforeUs) / (handled - warmedUp));
}
