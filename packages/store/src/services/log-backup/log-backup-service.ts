/**
 * The `logbackup.LogBackup` service, which reports the checkpoints of the regions that this store leads. Its callers
 * are other stores, BR, and TiDB's checkpoint advancer.
 *
 * A checkpoint belongs to one task. Another store names the task that it means. Other callers mean the task that is
 * running now, so this store first confirms with PD that it has not missed a replacement.
 */
import { ignoreFault } from '@tessera/base';
import type { GrpcServerApi, ServerCall } from '@tessera/grpc';
import type { PdClient } from '@tessera/pd-client';
import {
  FlushNowResponse,
  GetLastFlushTSOfRegionRequest,
  GetLastFlushTSOfRegionResponse,
  LogBackup as Rpc,
  SubscribeFlushEventResponse,
} from '@tessera/proto/logbackup';
import { regionNotFound } from '@tessera/storage';
import type { FlushedRegion, LogBackup } from './log-backup.ts';
import { isCurrent, type LogTask } from './log-task.ts';

export class LogBackupService {
  readonly #backup: LogBackup;
  readonly #pd: PdClient;
  /** The streams that a stopping store does not wait for. */
  readonly #streams: { add(call: ServerCall): void; delete(call: ServerCall): void };
  readonly #subscribers = new Set<ServerCall>();

  constructor(
    backup: LogBackup,
    pd: PdClient,
    streams: { add(call: ServerCall): void; delete(call: ServerCall): void },
  ) {
    this.#backup = backup;
    this.#pd = pd;
    this.#streams = streams;
  }

  register(server: GrpcServerApi): void {
    server.unary(Rpc.GetLastFlushTSOfRegion, (call, bytes) => {
      const { regions, taskId } = GetLastFlushTSOfRegionRequest.decode(bytes);
      const { task } = this.#backup;
      const known = regions.map(({ id, epochVersion }) => ({
        region: { id, epochVersion },
        checkpoint: this.#backup.checkpointOf(id, epochVersion) ?? 0n,
      }));
      const respond = (isMeant: boolean): void => {
        const checkpoints = known.map(({ region, checkpoint }) =>
          isMeant && checkpoint > 0n ? { region, checkpoint } : { region, err: regionNotFound(region.id) },
        );
        call.reply(GetLastFlushTSOfRegionResponse, { checkpoints });
      };
      if (task === undefined || taskId !== 0) respond(taskId === task?.id);
      else void this.#confirm(task).then(respond);
    });
    server.unary(Rpc.FlushNow, (call) => {
      const taskName = this.#backup.task?.name;
      if (taskName === undefined) {
        call.reply(FlushNowResponse, {});
        return;
      }
      void this.#backup.flush().then((error) => {
        const result = { taskName, success: error === undefined, errorMessage: error };
        call.reply(FlushNowResponse, { results: [result] });
      });
    });
    server.stream(Rpc.SubscribeFlushEvent, (call) => {
      this.#streams.add(call);
      this.#subscribers.add(call);
      const over = (): void => {
        this.#subscribers.delete(call);
        this.#streams.delete(call);
      };
      return { message: () => {}, halfClosed: () => {}, cancelled: over };
    });
  }

  async flushed(task: LogTask, regions: readonly FlushedRegion[]): Promise<void> {
    if (regions.length === 0 || this.#subscribers.size === 0 || !(await this.#confirm(task))) return;
    const events = regions.map(({ region: { startKey, endKey }, checkpoint }) => ({ startKey, endKey, checkpoint }));
    // The next flush supersedes these checkpoints, so a subscriber that does not read misses them.
    for (const call of this.#subscribers) if (call.writable) call.send(SubscribeFlushEventResponse, { events });
  }

  async #confirm(task: LogTask): Promise<boolean> {
    return (await isCurrent(this.#pd, task).catch(ignoreFault)) === true;
  }
}
