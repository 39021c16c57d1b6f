/**
 * `npm run bench -- fairness [ROW...]`: three equal processes contend for one counter or one queue. The goal is that each
 * completes at least half of an equal share, without failures. The lines above the table show the shares. The peer is
 * the previous release, and the CPU time is that of the three processes.
 *
 * A row is a place and a workload, such as `shared-increment`.
 * - Places: `shared` is a directory with its owner and two attached processes. `cluster` is a playground whose clients
 *   have round trips that are 0, 1 and 5 ms longer. `alone` is the owner of a directory without rivals, which must not be
 *   slower than the peer.
 * - Workloads: `increment`, `serializable` and `queue`.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hasRelease, PREVIOUS_RELEASE, RELEASES, unpackRelease } from '../../tests/support/release.ts';
import { ROOT } from '../../tools/house.ts';
import { startPlayground } from '../harness/playground-process.ts';
import { BenchUnavailable, type Figures, quantile, type Row, round, row, summary } from '../harness/row.ts';
import type { Order, Report } from './fairness/contender.ts';

const PEER = PREVIOUS_RELEASE;
const WORKLOADS = ['increment', 'serializable', 'queue'] as const;
/** The delay of each process, the length of a window, and the number of windows after one for warming up. */
const PLACES = {
  alone: { delaysMs: [0], windowMs: 1000, windows: 5 },
  shared: { delaysMs: [0, 0, 0], windowMs: 3000, windows: 1 },
  cluster: { delaysMs: [0, 1, 5], windowMs: 5000, windows: 1 },
} as const;
const WARM_UP_MS = 1000;

async function startContenders(
  stack: AsyncDisposableStack,
  root: string,
  location: string,
  delaysMs: readonly number[],
): Promise<ChildProcess[]> {
  const children: ChildProcess[] = [];
  for (const delayMs of delaysMs) {
    const child = fork(join(import.meta.dirname, 'fairness/contender.ts'), [root, location, String(delayMs)]);
    const exited = once(child, 'exit');
    stack.defer(async () => void (child.kill() && (await exited)));
    await Promise.race([once(child, 'message'), exited.then(() => Promise.reject(new Error('a contender exited')))]);
    children.push(child);
  }
  return children;
}

async function measure(children: readonly ChildProcess[], order: Order): Promise<{ figures: Figures; shares: string }> {
  const reports = await Promise.all(
    children.map(async (child): Promise<Report> => {
      child.send(order);
      return (await once(child, 'message'))[0];
    }),
  );
  const latenciesMs = reports.flatMap((report) => report.latenciesMs);
  const sum = (name: 'cpuUs' | 'failures'): number => reports.reduce((total, report) => total + report[name], 0);
  const figures = {
    cpuUsPerOp: round(sum('cpuUs') / latenciesMs.length, 1),
    opsPerSec: Math.round((latenciesMs.length * 1000) / order.windowMs),
    p50Ms: round(quantile(latenciesMs, 0.5), 3),
    p99Ms: round(quantile(latenciesMs, 0.99), 3),
  };
  return {
    figures,
    shares: `${reports.map((one) => one.latenciesMs.length).join(', ')} and ${sum('failures')} failures`,
  };
}

export async function run(wanted: readonly string[]): Promise<Row[]> {
  if (!hasRelease(RELEASES[PEER])) throw new BenchUnavailable(`it needs the commit of ${PEER}; clone the full history`);
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-fairness-'));
  const rows: Row[] = [];
  try {
    unpackRelease(RELEASES[PEER], join(directory, 'peer'));
    for (const [place, { delaysMs, windowMs, windows }] of Object.entries(PLACES)) {
      const workloads = WORKLOADS.filter((one) => wanted.length === 0 || wanted.includes(`${place}-${one}`));
      if (workloads.length === 0) continue;
      await using stack = new AsyncDisposableStack();
      const playground =
        place === 'cluster' ? await startPlayground(['--data-dir', join(directory, place)]) : undefined;
      stack.defer(async () => void (await playground?.stop()));
      const start = (side: string, root: string): Promise<ChildProcess[]> => {
        const location = playground ? `tessera://${playground.pd}?app=${side}` : join(directory, `${place}-${side}`);
        return startContenders(stack, root, location, delaysMs);
      };
      const [ours, peer] = [await start('ours', ROOT), await start('peer', join(directory, 'peer'))];
      for (const workload of workloads) {
        const name = `${place}-${workload}`;
        const results = [];
        for (let i = 0; i <= windows; i++) {
          const order = { workload, name: `${name}-${i}`, windowMs: i === 0 ? WARM_UP_MS : windowMs };
          const result = { ours: await measure(ours, order), peer: await measure(peer, order) };
          if (i > 0) results.push(result);
        }
        if (delaysMs.length > 1)
          console.log(`${name}: ours ${results[0]?.ours.shares}; peer ${results[0]?.peer.shares}`);
        rows.push(
          row(
            name,
            summary(results.map((one) => one.ours.figures)),
            PEER,
            summary(results.map((one) => one.peer.figures)),
          ),
        );
      }
    }
    return rows;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
