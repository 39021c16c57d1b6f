/** Sets up the detection of slow and stalled disks for a store, and exports its result as metrics. */
import type { Logger } from '@tessera/base';
import { type Disk, DiskHealth, type Env, MonitoredDisk } from '@tessera/env';
import { family } from '@tessera/profiling/metrics';
import { raftEngineDirectory } from '../../config/effective-config.ts';
import type { StoreConfig } from '../../config/items.ts';

export interface DiskMonitor {
  readonly diskHealth: DiskHealth;
  /** The disk for the store's own files. Backups do not use it, so a hung backup volume does not count as a stall. */
  readonly dataDisk: Disk;
}

/** An embedded database has no other store to move its leaders to, so it monitors only the syncs of its raft log. */
export function monitorDisk({ clock, disk }: Env, config: StoreConfig, log: Logger, isEmbedded: boolean): DiskMonitor {
  const checkMs = config['raftstore.raft-base-tick-interval'];
  const health = new DiskHealth({ clock, log, logDirectory: raftEngineDirectory(config), checkMs });
  const inlineReads = config['storage.inline-reads'];
  if (isEmbedded && inlineReads) return { diskHealth: health, dataDisk: disk };
  const helperDirectory = `${config['storage.data-dir']}/db`;
  return { diskHealth: health, dataDisk: new MonitoredDisk(disk, { clock, health, helperDirectory, inlineReads }) };
}

export function diskHealthMetrics({ condition, directory }: DiskHealth): string {
  return family(
    'tessera_disk_condition',
    'gauge',
    '1 while the disk of the directory is slow or stalled',
    ['slow', 'stalled'].map((name) => [
      `condition="${name}",directory=${JSON.stringify(directory)}`,
      Number(name === condition),
    ]),
  );
}
