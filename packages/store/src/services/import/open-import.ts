/** Sets up the import service of a starting store. */

import { Cancellation } from '@tessera/env';
import { family } from '@tessera/profiling/metrics';
import { DiskUsage } from '@tessera/proto/disk_usage';
import { engineKeyBytesMax } from '../../config/engine-options.ts';
import { apiOf } from '../../config/storage-api.ts';
import { isolate } from '../../core/common/isolation.ts';
import type { ServiceHost } from '../../core/service-host.ts';
import type { ChangeFeed } from '../feed/change-feed.ts';
import { CleanUp } from './clean-up.ts';
import { DiskSpaceNotEnough } from './import-error.ts';
import type { ImportFiles } from './import-files.ts';
import { ImportService } from './import-service.ts';
import { SstBufferPool } from './sst-buffer-pool.ts';
import { SstValidator } from './sst-validation.ts';

export function openImport(host: ServiceHost, imports: ImportFiles, feed: ChangeFeed): void {
  const { env, encryption, online, log: parent, parts, background, server, peerStreams, storages } = host;
  const { store, kv, engine } = host.replication;
  const { clock, tasks, helpers, memory } = env;
  const cancellation = new Cancellation();
  const log = parent.child({ name: 'import' });
  const { disk } = encryption;
  const replicaOf = (regionId: number) => store.replicas.get(regionId);
  const isDiskFull = (): boolean => store.space.usage !== DiskUsage.Normal;
  const flush = (): Promise<void> => engine.flush({ inBackground: true });
  const buffers = new SstBufferPool(disk, host.memory.jobs);
  const rules = { api: apiOf(online.current), keyBytesMax: engineKeyBytesMax(online.current) };
  const cleanUp = new CleanUp(
    { clock, log, files: imports, buffers, replicaOf, isDiskFull, flush },
    online.current['raftstore.cleanup-import-sst-interval'],
  );
  const service = new ImportService({
    clock,
    tasks,
    log,
    kv,
    engine,
    disk,
    outside: env.disk,
    background,
    helpers,
    memory,
    jobs: host.memory.jobs,
    cancellation,
    fence: host.requests.fence,
    files: imports,
    buffers,
    rules,
    api: rules.api,
    validator: new SstValidator(disk, tasks, rules),
    streams: peerStreams,
    regionOf: (regionId) => replicaOf(regionId)?.region,
    checkSpace: () => {
      if (isDiskFull()) throw new DiskSpaceNotEnough();
    },
    removeReplaced: (files) => cleanUp.removeReplaced(files),
    recorder: storages.ingestions,
    arrived: (regionId, range) => isolate(feed, () => feed.arrived(regionId, range)),
    modeTimeoutMs: online.current['import.import-mode-timeout'],
    level0FilesMax: () => online.current['storage.flow-control.l0-files-threshold'],
    modeChanged: (isImporting) => {
      storages.flow.controller.setImportMode(isImporting);
    },
  });
  service.register(server);
  background.more.push(() => {
    // TiDB Lightning reads the mode from this metric: a limit of 0 means import mode.
    const limit = online.current['storage.flow-control.hard-pending-compaction-bytes-limit'];
    return family('tikv_config_rocksdb', 'gauge', 'Engine settings. The pending compaction limit is 0 in import mode', [
      ['cf="default",name="hard_pending_compaction_bytes_limit"', service.mode.isImporting ? 0 : limit],
    ]);
  });
  parts.defer(async () => {
    cancellation.cancel();
    service.mode.close();
    await cleanUp.close();
  });
}
