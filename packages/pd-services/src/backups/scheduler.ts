/**
 * Runs the backup schedule while this member is the leader. It decides when a run is due and records the outcome. The
 * code of the run (`run-schedule.ts` in the backup package) is loaded when the first one is due.
 */
import type { BackupSchedule, ScheduleProgress } from '@tessera/backup/status';
import { describeError, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import type { PdServiceHost } from '@tessera/pd/service-host';
import { connectToOwnCluster } from '../own-client.ts';
import { backupStatus } from './status.ts';

const TICK_MS = 5000;
const RETRY_MS = 60_000;

export function backupScheduler(host: PdServiceHost): void {
  const { env, clock, storage } = host;
  if (storage.get(PD_KEYS.backupScheduler) === undefined)
    storage.writeThen([{ key: PD_KEYS.backupScheduler, value: '1' }], () => undefined);
  let running: { readonly setMs: number; readonly stop: AbortController } | undefined;
  // The cluster may have been put back from a cold copy, so a new leader does not trust the recorded progress.
  let hasRun = false;
  host.closing.addEventListener('abort', () => running?.stop.abort());
  host.every(TICK_MS, () => {
    const { schedule, progress, needsRun } = backupStatus(host);
    if (running !== undefined && running.setMs !== schedule?.setMs) running.stop.abort();
    if (running !== undefined || schedule === undefined) return;
    const isUrgent = !hasRun || (needsRun && progress?.error === undefined);
    if (!isUrgent && progress?.setMs === schedule.setMs && clock.wallMs() < progress.nextRunMs) return;
    hasRun = true;
    running = { setMs: schedule.setMs, stop: new AbortController() };
    void runOnce(host, schedule, running.stop.signal)
      .catch((error: unknown) =>
        env.log.warn?.('failed to record the outcome of a scheduled backup', { error: describeError(error) }),
      )
      .finally(() => {
        running = undefined;
      });
  });
}

async function runOnce(host: PdServiceHost, schedule: BackupSchedule, signal: AbortSignal): Promise<void> {
  const { env, clock, storage } = host;
  const { setMs, everyMs } = schedule;
  const save = async (changes: Partial<ScheduleProgress>): Promise<void> => {
    const current = backupStatus(host);
    if (current.schedule?.setMs !== setMs) return;
    await storage.write([
      {
        key: PD_KEYS.backupProgress,
        value: utf8(JSON.stringify({ ...current.progress, setMs, nextRunMs: 0, ...changes })),
      },
    ]);
  };
  try {
    const { runSchedule } = await import('@tessera/backup');
    using client = await connectToOwnCluster(host, 'backup');
    signal.throwIfAborted();
    signal.addEventListener('abort', () => void client.close(), { once: true });
    await save({ nextRunMs: await runSchedule(env, client, schedule, save, signal), error: undefined });
  } catch (cause) {
    if (signal.aborted) return;
    const error = describeError(cause);

    env.log.warn?.('a scheduled backup failed and will be retried', { error });
    await save({ nextRunMs: clock.wallMs() + Math.min(everyMs, RETRY_MS), error });
  }
}
