/** Parses a point in time of a log backup. A duration counts back from the present of the cluster that wrote the log. */
import type { Place } from '@tessera/backup';
import { isDuration, leadOf, onClusterClock, parsePointInTime, SKEW_MS_MAX } from '../../common/point-in-time.ts';
import { printWarnings } from '../../common/terminal.ts';
import { type DatabaseOptions, withDatabase } from '../database.ts';

/** `log` is a log or the storage of a schedule. `target` is a cluster that the command connects to anyway. */
export async function parseLogTime(name: string, text: string, log: Place, target?: DatabaseOptions): Promise<bigint> {
  const ts = parsePointInTime(name, text, Date.now());
  if (!isDuration(text)) return ts;
  const source = await (await import('@tessera/backup')).readSourceClock(log);
  let [leadMs, isSource] = [0, false];
  if (target !== undefined) {
    const { keyspace: _, apiVersion: __, ...cluster } = target;
    await withDatabase(cluster, async (client) => {
      [leadMs, isSource] = [await leadOf(client.pd), client.clusterId === source?.clusterId];
    });
  }
  // Another cluster has a better clock than this machine, but it does not know that the source has skipped ahead.
  if (source !== undefined && !isSource) {
    leadMs = Math.max(leadMs, source.reachedMs - Date.now(), ...(source.leadMs > SKEW_MS_MAX ? [source.leadMs] : []));
  }
  const corrected = onClusterClock(text, ts, leadMs).ts;
  if (corrected !== ts && !isSource) {
    const lead = `${Math.round(Math.abs(leadMs) / 1000)} s ${leadMs > 0 ? 'ahead of' : 'behind'}`;
    printWarnings([
      `${name} ${text} counts from the cluster's clock, which seems to be ${lead} this machine's. A timestamp is exact`,
    ]);
  }
  return corrected;
}
