/** Runs the garbage collector while this member is the leader, and reports data that nothing collects. */

import { plural } from '@tessera/base';
import type { Problem } from '@tessera/dashboard/api';
import type { PdService, PdServiceHost } from '@tessera/pd/service-host';
import { connectToOwnCluster } from '../own-client.ts';
import { GarbageCollector } from './garbage-collector.ts';
import { gcProblem, hasTidb, isLeftToTidb, uncollectedKeyspaces } from './gc-status.ts';

/** The interval at which the collector checks whether a run is due. */
const TICK_MS = 10_000;

export const garbageCollection: PdService = (host) => {
  const collector = new GarbageCollector({
    clock: host.clock,
    log: host.env.log.child({ component: 'gc' }),
    config: () => host.settings.current,
    minResolvedTs: () => host.minResolvedTs.cluster,
    hasTidb: () => hasTidb(host),
    isLeftToTidb: () => isLeftToTidb(host),
    problem: () => gcProblem(host),
    connect: () => connectToOwnCluster(host, 'gc'),
  });
  host.every(TICK_MS, () => void collector.tick());
  host.closing.addEventListener('abort', () => collector.stop());
  host.extendConsole({ problems: (isEmbedded) => [...keyspaceProblems(host), ...clusterProblems(host, isEmbedded)] });
};

function keyspaceProblems(host: PdServiceHost): Problem[] {
  const names = uncollectedKeyspaces(host);
  if (names.length === 0) return [];
  const what = `Old MVCC versions accumulate in ${plural(names.length, 'keyspace')} with keyspace-level GC, such as “${names[0]}”.`;
  return [{ level: 'warn', what, todo: 'Call client.gc({ keyspaceId }) for each of them periodically.' }];
}

function clusterProblems(host: PdServiceHost, isEmbedded: boolean): Problem[] {
  const problem = gcProblem(host);
  if (problem === undefined) return [];
  if (!isEmbedded) return [{ level: 'warn', ...problem, link: '#/settings?find=gc.enable' }];
  const todo = 'open() collects them while the application runs. With openEmbedded, set keepVersionsMs.';
  return [{ level: 'info', what: 'Old MVCC versions have not been garbage-collected in the last day.', todo }];
}
