/**
 * `npm run bench -- failover [ROW...]`: measures how long a region is unavailable for writes after its leader's store
 * fails. Rows: `kill` (SIGKILL), `stop` (SIGSTOP) and `partition` (network namespaces isolate the store from the other
 * stores and PD). Row `pd` kills the leader of three PD members and measures the time until another member issues a
 * timestamp. The peer is the budget of 3 seconds.
 * p50 and p99 are the median and the worst of ten failures. The CPU and throughput columns are meaningless here.
 */
import { join } from 'node:path';
import { namespacesMissing } from '../../tests/interop/chaos/network.ts';
import { mustRun } from '../../tests/interop/command.ts';
import { type Figures, median, type Row, round } from '../harness/row.ts';

const TIMES = 10;
const BUDGET_MS = 3000;
const RUN_MS_MAX = 8 * 60_000;
const PROCESS = join(import.meta.dirname, 'failover/process.ts');
const PD_PROCESS = join(import.meta.dirname, 'failover/pd-process.ts');

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const rows: Row[] = [];
  for (const way of ['kill', 'stop', 'partition', 'pd']) {
    if (wanted.length > 0 && !wanted.includes(way)) continue;
    const missing = way === 'partition' ? namespacesMissing() : undefined;
    if (missing !== undefined) {
      console.log(`partition: skipped, ${missing}`);
      continue;
    }
    const within = way === 'partition' ? ['unshare', '-n'] : [];
    const script = way === 'pd' ? [PD_PROCESS] : [PROCESS, way];
    const [program = '', ...args] = [...within, process.execPath, ...script, String(TIMES)];
    const output = await mustRun(program, args, { timeoutMs: RUN_MS_MAX });
    const times: number[] = JSON.parse(output.trim().split('\n').at(-1) ?? '[]');
    console.log(`${way}: ${times.map((ms) => ms.toFixed(0)).join(', ')} ms`);
    const ours = figures(median(times), Math.max(...times));
    const peer = { name: 'the budget', ...figures(BUDGET_MS, BUDGET_MS) };
    rows.push({ name: way, ours, peer, ratio: round(BUDGET_MS / ours.p50Ms, 2) });
  }
  return rows;
}

function figures(p50Ms: number, p99Ms: number): Figures {
  return { cpuUsPerOp: 0, opsPerSec: 0, p50Ms, p99Ms };
}
