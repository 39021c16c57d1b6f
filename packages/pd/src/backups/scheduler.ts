/**
 * Runs the backup schedule while this member is the leader. It decides when a run is due and records the outcome. The
 * run itself is in the backup package, which lies above PD, so the command line passes it in.
 */

import { describeError, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { PD_KEYS } from '@tessera/codec';
import type { Env } from '@tessera/env';
import type { BackupSchedule, ScheduleProgress } from '@tessera/pd-client/backup-status';
import type { Scope } from '../common/scope.ts';
import type { PdStorage } from '../state/pd-storage.ts';
import { backupStatus } from './status.ts';

/** Returns the time at which the next run is due. */
export type RunBackupSchedule = (
  env: Env,
  client: Client,
  schedule: BackupSchedule,
  report: (progress: Partial<ScheduleProgress>) => Promise<void>,
  signal: AbortSignal,
) => Promise<number>;

export interface BackupSchedulerParts {
  readonly env: Env;
  readonly storage: PdStorage;
  readonly run: RunBackupSchedule;
  readonly connect: () => Promise<Client>;
}

const TICK_MS = 5000;
const RETRY_MS = 60_000;

export function openBackupScheduler(parts: BackupSchedulerParts, scope: Scope): void {
  const {
    env: { clock, log },
    storage,
  } = parts;
  if (storage.get(PD_KEYS.backupScheduler) === undefined)
    storage.writeThen([{ key: PD_KEYS.backupScheduler, value: '1' }], () => undefined);
  let running: { readonly setMs: number; readonly stop: AbortController } | undefined;
  // The cluster may have been put back from a cold copy, so a new leader does not trust the recorded progress.
  let hasRun = false;
  scope.atEnd(() => running?.stop.abort());
  scope.every(TICK_MS, () => {
    const { schedule, progress, needsRun } = backupStatus({ storage, clock });
    if (running !== undefined && running.setMs !== schedule?.setMs) running.stop.abort();
    if (running !== undefined || schedule === undefined) return;
    const isUrgent = !hasRun || (needsRun && progress?.error === undefined);
    if (!isUrgent && progress?.setMs === schedule.setMs && clock.wallMs() < progress.nextRunMs) return;
    hasRun = true;
    running = { setMs: schedule.setMs, stop: new AbortController() };
    void runOnce(parts, schedule, running.stop.signal)
      .catch((error: unknown) =>
        log.warn?.('failed to record the outcome of a scheduled backup', { error: describeError(error) }),
      )
      .finally(() => {
        running = undefined;
      });
  });
}

async function runOnce(
  { env, storage, run, connect }: BackupSchedulerParts,
  schedule: BackupSchedule,
  signal: AbortSignal,
): Promise<void> {
  const { clock, log } = env;
  const { setMs, everyMs } = schedule;
  const save = async (changes: Partial<ScheduleProgress>): Promise<void> => {
    const current = backupStatus({ storage, clock });
    if (current.schedule?.setMs !== setMs) return;
    await storage.write([
      {
        key: PD_KEYS.backupProgress,
        value: utf8(JSON.stringify({ ...current.progress, setMs, nextRunMs: 0, ...changes })),
      },
    ]);
  };
  try {
    using client = await connect();
    signal.throwIfAborted();
    signal.addEventListener('abort', () => void client.close(), { once: true });
    await save({ nextRunMs: await run(env, client, schedule, save, signal), error: undefined });
  } catch (cause) {
    if (signal.aborted) return;
    const error = describeError(cause);
    log.warn?.('a scheduled backup failed and will be retried', { error });
    await save({ nextRunMs: clock.wallMs() + Math.min(everyMs, RETRY_MS), error });
  }
}
