/** Assembles the log backup of a store. */

import { PD_KEYS } from '@tessera/codec';
import { isolate } from '../../core/common/isolation.ts';
import type { ServiceHost } from '../../core/service-host.ts';
import type { ResolvedTs } from '../resolved-ts/resolved-ts.ts';
import { Checkpoints } from './checkpoints.ts';
import { LogBackup, type LogBackupConfig } from './log-backup.ts';
import { LogBackupMetrics } from './log-backup-metrics.ts';
import { LogBackupService } from './log-backup-service.ts';
import { readTask, tasksOf } from './log-task.ts';

/**
 * Does nothing if `log-backup.enable` is off. The log backup is closed with the store's parts. The result flushes the log
 * and advances its checkpoint. It resolves with whether a region, for example one with a lock, has held the checkpoint back.
 */
export function openLogBackup(host: ServiceHost, resolvedTs: ResolvedTs): (() => Promise<boolean>) | undefined {
  const { env, online, log: parent, pd, observers, parts, background, server, peerStreams, storages } = host;
  const { store, kv, clientOf } = host.replication;
  if (!online.current['log-backup.enable']) return undefined;
  const config: LogBackupConfig = {
    enable: true,
    flushIntervalMs: 0,
    checkpointIntervalMs: 0,
    bufferBytes: 0,
    scanBytesPerSecond: 1,
  };
  online.subscribe((changed) => {
    config.flushIntervalMs = changed['log-backup.max-flush-interval'];
    config.checkpointIntervalMs = changed['log-backup.min-ts-interval'];
    config.bufferBytes = host.memory.sizeWithin('log-backup.file-size-limit', 1 / 16);
    config.scanBytesPerSecond = changed['log-backup.initial-scan-rate-limit'];
  });
  const { clock, tasks, random, disk } = env;
  const log = parent.child({ name: 'log-backup' });
  const metrics = new LogBackupMetrics();
  const { timestamp, flow, history } = storages;
  const hasVersions = online.current['storage.api-version'] === 2;
  const rawClock = hasVersions ? { timestamp, heldBytes: () => flow.waitingBytes } : undefined;
  const backup = new LogBackup({
    memory: host.memory.changes,
    clock,
    tasks,
    random,
    disk,
    log,
    pd,
    history,
    store,
    kv,
    gcThreshold: storages.txn.gcThreshold,
    resolvedTs,
    config,
    metrics,
    rawClock,
  });
  background.more.push(() => metrics.text(backup.state));
  const checkpoints = new Checkpoints({
    clock,
    log,
    disk,
    pd,
    history,
    store,
    backup,
    config,
    clientOf,
    hasKeyspaces: hasVersions,
  });
  const service = new LogBackupService(backup, pd, peerStreams);
  service.register(server);
  backup.flushed = (task, regions) => {
    void service.flushed(task, regions);
    checkpoints.soon();
  };
  observers.addIsolated(backup);
  storages.ingestions.logBackup.install(backup);
  storages.ranges.logFlush.install((range) => backup.flushRange(range));
  const stop = new AbortController();
  const known = Promise.withResolvers<void>();
  void pd.follow(
    PD_KEYS.logBackup,
    (pairs) => {
      // As with BR, only one task runs at a time.
      const before = backup.task;
      isolate(backup, () => backup.subscribe(tasksOf(pairs)[0]));
      if (before?.id !== backup.task?.id) checkpoints.taskChanged();
      known.resolve();
    },
    stop.signal,
  );
  parts.defer(async () => {
    stop.abort();
    checkpoints.close();
    backup.close();
  });
  return async () => {
    await known.promise;
    if (backup.task === undefined) return false;
    // No finished transaction has committed after this timestamp.
    const ts = await pd.getTimestamp();
    const isFlushed = await backup.flushAll();
    // This also renews the hold on GC, which a short-lived process does at no other time.
    await checkpoints.advanceNow();
    return isFlushed && ((await readTask(pd))?.checkpoint ?? ts) < ts;
  };
}
