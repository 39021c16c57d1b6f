/** The one list of PD's services. The command line, the playground, `tessera-kv/server` and `openEmbedded` all use it. */
import type { Env } from '@tessera/env';
import { type ManagementModule, type Pd, type PdConfig, type PdOptions, startPd } from '@tessera/pd/core';
import type { PdService } from '@tessera/pd/service-host';
import { backupScheduler } from './backups/scheduler.ts';
import { backupReports, copyReports } from './backups/status.ts';
import { garbageCollection } from './garbage/service.ts';

const dataPages: PdService = (host) =>
  host.extendConsole({
    loadPages: async (router, reach) =>
      (await import('./data-pages/register.ts')).registerDataPages(router, host, reach),
  });

export function assemblePd(env: Env, config: PdConfig, options: PdOptions, management: ManagementModule): Promise<Pd> {
  const services = [backupReports, copyReports, garbageCollection, dataPages];
  // An embedded database runs only while its application does, so it cannot keep a schedule and rejects one.
  if (options.isEmbedded !== true) services.push(backupScheduler);
  return startPd(env, config, options, { management, services });
}
