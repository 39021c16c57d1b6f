/**
 * Runs the backup schedule while this member is the leader. It decides when a run is due and records the outcome. Between
 * runs it compares the backups with the cluster. A run interrupts that comparison, so retention never removes the files
 * that it is reading. Both run on a helper thread (`schedule-job.ts`).
 */
import type { BackupSchedule, ScheduleProgress } from '@tessera/backup/status';
import { describeError, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { Cancellation } from '@tessera/env';
import type { PdServiceHost } from '@tessera/pd/service-host';
import { job, type ScheduleWork } from './schedule-job.ts';
import { backupStatus } from './status.ts';

const TICK_MS = 5000;
const RETRY_MS = 60_000;

export function backupScheduler(host: PdServiceHost): void {
  const { env, clock, storage } = host;
  if (storage.get(PD_KEYS.backupScheduler) === undefined)
    storage.writeThen([{ key: PD_KEYS.backupScheduler, value: '1' }], () => undefined);
  let running:
    | { readonly kind: ScheduleWork['kind']; readonly setMs: number; readonly stop: AbortController }
    | undefined;
  // The cluster may have been put back from a cold copy, so a new leader does not trust the recorded progress.
  let hasRun = false;
  /** The monotonic time at which the comparison continues, unless the schedule is set again. */
  let rest = { setMs: 0, untilMs: 0 };
  let cache: Work['cache'] = { setMs: 0 };
  host.closing.addEventListener('abort', () => running?.stop.abort());
  const tick = (): void => {
    const { schedule, progress, needsRun } = backupStatus(host);
    if (running !== undefined && running.setMs !== schedule?.setMs) running.stop.abort();
    if (schedule === undefined) return;
    const { setMs } = schedule;
    const isUrgent = !hasRun || (needsRun && progress?.error === undefined);
    const isDue = isUrgent || progress?.setMs !== setMs || clock.wallMs() >= progress.nextRunMs;
    if (isDue && running?.kind === 'verification') running.stop.abort();
    if (running !== undefined || (!isDue && rest.setMs === setMs && clock.monotonicMs() < rest.untilMs)) return;
    hasRun = true;
    running = { kind: isDue ? 'run' : 'verification', setMs, stop: new AbortController() };
    if (cache.setMs !== setMs) cache = { setMs };
    const work = { host, schedule, cache, signal: running.stop.signal };
    const verify = async (): Promise<void> => {
      const restMs = await verifyOnce(work);
      rest = { setMs, untilMs: clock.monotonicMs() + restMs };
    };
    void (isDue ? runOnce(work) : verify())
      .catch((error: unknown) =>
        env.log.warn?.('failed to record the outcome of a scheduled backup', { error: describeError(error) }),
      )
      .finally(() => {
        running = undefined;
      });
  };
  host.every(TICK_MS, tick, () => running !== undefined || backupStatus(host).schedule !== undefined);
}

interface Work {
  readonly host: PdServiceHost;
  readonly schedule: BackupSchedule;
  readonly signal: AbortSignal;
  /** What the jobs have fetched since the schedule was set. */
  readonly cache: { readonly setMs: number; saved?: SharedArrayBuffer | undefined };
}

async function save({ host, schedule: { setMs } }: Work, changes: Partial<ScheduleProgress>): Promise<void> {
  const current = backupStatus(host);
  if (current.schedule?.setMs !== setMs) return;
  const value = utf8(JSON.stringify({ ...current.progress, setMs, ...changes }));
  await host.storage.write([{ key: PD_KEYS.backupProgress, value }]);
}

function runJob(
  kind: ScheduleWork['kind'],
  { host, schedule, signal, cache }: Work,
  report: (changes: Partial<ScheduleProgress>) => Promise<void>,
): Promise<number> {
  const { env, pdEndpoints, tls, token } = host.clientOptions();
  const { saved } = cache;
  // A run changes the storage, so the cache is outdated unless the job returns it.
  if (kind === 'run') cache.saved = undefined;
  return env.helpers.run(
    job,
    { kind, schedule, pdEndpoints, tls: tls?.material(), token: token?.(), cache: saved },
    {
      disk: env.disk,
      cancellation: new Cancellation(),
      service: { env, signal },
      async answer(message) {
        if (message instanceof SharedArrayBuffer) cache.saved = message;
        else await report(message as Partial<ScheduleProgress>);
      },
    },
  );
}

async function runOnce(work: Work): Promise<void> {
  const { host, schedule, signal } = work;
  const { env, clock } = host;
  try {
    const report = (changes: Partial<ScheduleProgress>): Promise<void> => save(work, { nextRunMs: 0, ...changes });
    await save(work, { nextRunMs: await runJob('run', work, report), error: undefined });
  } catch (cause) {
    if (signal.aborted) return;
    const error = describeError(cause);
    env.log.warn?.('a scheduled backup failed and will be retried', { error });
    await save(work, { nextRunMs: clock.wallMs() + Math.min(schedule.everyMs, RETRY_MS), error });
  }
}

/** Returns the time to rest. */
async function verifyOnce(work: Work): Promise<number> {
  const { host, signal } = work;
  const { env } = host;
  try {
    const report = (changes: Partial<ScheduleProgress>): Promise<void> => {
      if (changes.difference !== undefined)
        env.log.error?.('the scheduled backups differ from the cluster', { difference: changes.difference.message });
      if (changes.corruption !== undefined)
        env.log.error?.('the scheduled backups are damaged', { damage: changes.corruption });
      return save(work, changes);
    };
    return await runJob('verification', work, report);
  } catch (cause) {
    if (signal.aborted) return 0;
    const error = describeError(cause);
    env.log.warn?.('the comparison of the scheduled backups with the cluster failed and will be retried', { error });
    await save(work, { verificationError: error });
    return RETRY_MS;
  }
}
