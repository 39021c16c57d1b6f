/**
 * Preloaded into a server, this appends to `STALLS_FILE` each long CPU time, in milliseconds, that its event loop has used
 * without running a timer. It is finer than the server's own stall detector, and works in every release.
 */
import { appendFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

const PERIOD_MS = 5;
const RECORDED_MS_MIN = 10;

let last = process.threadCpuUsage();
function sample(): void {
  const { user, system } = process.threadCpuUsage(last);
  const usedMs = Math.round((user + system) / 1000);
  if (usedMs >= RECORDED_MS_MIN) appendFileSync(process.env['STALLS_FILE'] ?? '', `${usedMs}\n`);
  last = process.threadCpuUsage();
}
if (isMainThread) setInterval(sample, PERIOD_MS).unref();
