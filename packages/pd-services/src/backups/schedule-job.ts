/**
 * Performs one run of the backup schedule or one round of its comparison. It is a job for a helper thread, so that reading
 * and decoding backups never delays the timestamps of the PD leader. The job is an ordinary client of the cluster, and
 * returns its progress through `ask`.
 */
import type { BackupSchedule, ScheduleProgress } from '@tessera/backup/status';
import { must } from '@tessera/base';
import type { Job, TlsTexts } from '@tessera/env';

export interface ScheduleWork {
  readonly kind: 'run' | 'verification';
  readonly schedule: BackupSchedule;
  readonly pdEndpoints: string[];
  /** The credentials of the member when the job began. If they stop working, the job fails and the next one resumes it. */
  readonly tls: TlsTexts | undefined;
  readonly token: string | undefined;
  /** The metadata that earlier jobs have fetched, as the last one has returned it through `ask`. */
  readonly cache: SharedArrayBuffer | undefined;
}

/** A run results in the time at which the next one is due, and a comparison in the time to rest. */
export const job: Job<ScheduleWork, number> = {
  module: import.meta.url,
  async run({ kind, schedule, pdEndpoints, tls, token, cache: saved }, { service, ask }) {
    const { env, signal } = must(service, 'the schedule runs as a service');
    // The leader imports this module too, and must not load the backup code on its event loop.
    const [{ MetadataCache, runSchedule, verifySchedule }, { connect }] = await Promise.all([
      import('@tessera/backup'),
      import('@tessera/client'),
    ]);
    using client = await connect({
      env,
      pdEndpoints,
      name: 'backup',
      ...(tls && { tls: { material: () => tls } }),
      ...(token !== undefined && { token }),
    });
    signal.throwIfAborted();
    signal.addEventListener('abort', () => void client.close(), { once: true });
    const report = async (changes: Partial<ScheduleProgress>): Promise<void> => void (await ask(changes));
    const cache = new MetadataCache(saved);
    try {
      return await (kind === 'run' ? runSchedule : verifySchedule)(env, client, schedule, report, { signal, cache });
    } finally {
      await ask(cache.save());
    }
  },
};
