/** The execution details of one batched task. Clients use them to account for each task separately. */
import type { ExecDetailsV2Init } from '@tessera/proto/kvrpcpb';
import type { RequestWork, WorkTimes } from '@tessera/storage';

export class TaskWork implements RequestWork {
  totalVersions = 0;
  processedVersions = 0;
  processedBytes = 0;
  blocksUsed = 0;
  blockReads = 0;
  blockReadBytes = 0;
  keysSkipped = 0;
  deletesSkipped = 0;
  keysRequested = 0;
  writtenBytes = 0;
  times: WorkTimes | undefined = undefined;

  details(receivedMs: number, nowMs: number): ExecDetailsV2Init {
    const { times } = this;
    const lastStepMs = times === undefined || times.startedMs < 0 ? 0 : nowMs - times.startedMs;
    const processMs = lastStepMs + (times?.processMs ?? 0);
    const totalMs = Math.max(processMs, nowMs - receivedMs);
    return {
      timeDetailV2: {
        waitWallTimeNs: nanos(totalMs - processMs),
        processWallTimeNs: nanos(processMs),
        totalRpcWallTimeNs: nanos(totalMs),
      },
      scanDetailV2: {
        totalVersions: this.totalVersions,
        processedVersions: this.processedVersions,
        processedVersionsSize: this.processedBytes,
        rocksdbBlockCacheHitCount: Math.max(0, this.blocksUsed - this.blockReads),
        rocksdbBlockReadCount: this.blockReads,
        rocksdbBlockReadByte: this.blockReadBytes,
      },
    };
  }
}

const nanos = (ms: number): number => Math.round(ms * 1e6);
