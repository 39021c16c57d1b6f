/** The services that move data into and out of a store: change feeds, backups, log backups, imports and recovery. */
import type { ServiceHost } from './core/service-host.ts';
import { openBackup } from './services/backup/open-backup.ts';
import type { ChangeFeed } from './services/feed/change-feed.ts';
import { openChangeFeed } from './services/feed/open-change-feed.ts';
import type { ImportFiles } from './services/import/import-files.ts';
import { openImport } from './services/import/open-import.ts';
import { openLogBackup } from './services/log-backup/open-log-backup.ts';
import { openRecovery } from './services/recovery/recover-data.ts';
import { openSurvey } from './services/recovery/survey.ts';
import type { ResolvedTs } from './services/resolved-ts/resolved-ts.ts';

export interface DataServiceParts {
  readonly resolvedTs: ResolvedTs;
  readonly imports: ImportFiles;
  readonly isRecovering: boolean;
}

export interface DataServices {
  readonly feed: ChangeFeed;
  readonly flushLog: (() => Promise<boolean>) | undefined;
}

/** These services start together, because the change feed and the log backup must see every ingestion. */
export function openDataServices(
  host: ServiceHost,
  { resolvedTs, imports, isRecovering }: DataServiceParts,
): DataServices {
  const feed = openChangeFeed(host, resolvedTs);
  if (isRecovering) openRecovery(host);
  openSurvey(host);
  const flushLog = openLogBackup(host, resolvedTs);
  openImport(host, imports, feed);
  openBackup(host);
  return { feed, flushLog };
}
