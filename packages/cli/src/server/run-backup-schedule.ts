/** Lets PD run backup schedules. The backup code is loaded only when a run is due. */
import type { RunBackupSchedule } from '@tessera/pd';

export const runBackupSchedule: RunBackupSchedule = async (...args) =>
  await (await import('@tessera/backup')).runSchedule(...args);
