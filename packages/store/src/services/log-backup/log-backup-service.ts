/**
 * The `logbackup.LogBackup` service, which reports the checkpoints of the regions that this store leads. Its callers
 * are other stores, BR, and TiDB's checkpoint advancer.
 */
import type { GrpcServerApi, ServerCall } from '@tessera/grpc';
import {
  FlushNowResponse,
  GetLastFlushTSOfRegionRequest,
  GetLastFlushTSOfRegionResponse,
  LogBackup as Rpc,
  SubscribeFlushEventResponse,
} from '@tessera/proto/logbackup';
import { regionNotFound } from '@tessera/storage';
import type { FlushedRegion, LogBackup } from './log-backup.ts';

export class LogBackupService {
  readonly #backup: LogBackup;
  /** The streams that a stopping store does not wait for. */
  readonly #streams: { add(call: ServerCall): void; delete(call: ServerCall): void };
  readonly #subscribers = new Set<ServerCall>();

  constructor(backup: LogBackup, streams: { add(call: ServerCall): void; delete(call: ServerCall): void }) {
    this.#backup = backup;
    this.#streams = streams;
  }

  register(server: GrpcServerApi): void {
    server.unary(Rpc.GetLastFlushTSOfRegion, (call, bytes) => {
      const { regions } = GetLastFlushTSOfRegionRequest.decode(bytes);
      const checkpoints = regions.map(({ id, epochVersion }) => {
        const region = { id, epochVersion };
        const checkpoint = this.#backup.checkpointOf(id, epochVersion) ?? 0n;
        return checkpoint === 0n ? { region, err: regionNotFound(id) } : { region, checkpoint };
      });
      call.reply(GetLastFlushTSOfRegionResponse, { checkpoints });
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

  flushed(regions: readonly FlushedRegion[]): void {
    if (regions.length === 0) return;
    const events = regions.map(({ region: { startKey, endKey }, checkpoint }) => ({ startKey, endKey, checkpoint }));
    for (const call of this.#subscribers) call.send(SubscribeFlushEventResponse, { events });
  }
}
