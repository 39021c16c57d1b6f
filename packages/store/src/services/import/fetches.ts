/** The ImportSST methods that read from external storage: Download, BatchDownload and Apply. */
import type { MemoryShare } from '@tessera/env';
import type { Encoder, GrpcServerApi, ServerCall } from '@tessera/grpc';
import * as sst from '@tessera/proto/import_sstpb';
import { LogRestore } from '@tessera/proto/tesseraimport';
import type { WriteFence } from '../../core/common/write-fence.ts';
import { type ApplyLogContext, applyLog, RegionRefused } from './apply-log.ts';
import { batchDownload } from './batch-download.ts';
import { type DownloadContext, download } from './download.ts';
import { DownloadAttempts } from './download-attempts.ts';
import { errorMessage, ImportError } from './import-error.ts';

const { ImportSST } = sst;

/** A piece of a file as it is read and decrypted, and the blocks that are validated or rewritten. */
const FETCH_BYTES = 16 * 1024 * 1024;

type FetchContext = ApplyLogContext & DownloadContext;

export interface FetchOptions extends Omit<FetchContext, 'throttle'> {
  readonly fence: WriteFence;
  /** The share from which each request reserves its buffers. */
  readonly jobs: MemoryShare;
  /** Returns a throttle for the speed limit that is in effect when a request arrives. */
  readonly throttle: () => FetchContext['throttle'];
  /** Removes the files of a download that the client has repeated. */
  readonly removeReplaced: (files: readonly sst.SSTMeta[]) => Promise<void>;
  /** Called when a request has completed, for metrics. */
  readonly ended: (call: ServerCall, isOk: boolean) => void;
}

export function registerFetches(server: GrpcServerApi, options: FetchOptions): void {
  const done = <I>(call: ServerCall, type: Encoder<I>, response: I, isOk = true): void => {
    call.reply(type, response);
    options.ended(call, isOk);
  };
  const attempts = new DownloadAttempts(options.removeReplaced);
  const begin = async <T>(call: ServerCall, work: (dependencies: FetchContext) => Promise<T>): Promise<T> => {
    options.background.imports.began(call.path);
    options.checkSpace();
    using _ = await options.jobs.reserve(FETCH_BYTES);
    if (call.closed) throw new ImportError('the client cancelled the call');
    return await work({ ...options, throttle: options.throttle() });
  };
  server.unary(ImportSST.Download, (call, bytes) => {
    const request = sst.DownloadRequest.decode(bytes.slice());
    const stored = request.sst === undefined ? [] : [request.sst];
    begin(call, (dependencies) =>
      attempts.run(
        request,
        () => download(dependencies, request),
        () => stored,
      ),
    ).then(
      (range) => done(call, sst.DownloadResponse, range === undefined ? { isEmpty: true } : { range }),
      (error) => done(call, sst.DownloadResponse, { error: errorMessage(error) }, false),
    );
  });
  for (const [method, latest] of [
    [ImportSST.BatchDownload, false],
    [ImportSST.BatchDownloadLatestMVCC, true],
  ] as const) {
    server.unary(method, (call, bytes) => {
      const request = sst.DownloadRequest.decode(bytes.slice());
      begin(call, (dependencies) =>
        attempts.run(
          request,
          () => batchDownload(dependencies, request, latest),
          (found) => found?.ssts ?? [],
        ),
      ).then(
        (found) => {
          const ssts = latest ? found?.ssts : undefined;
          done(call, sst.DownloadResponse, found === undefined ? { isEmpty: true } : { range: found.range, ssts });
        },
        (error) => done(call, sst.DownloadResponse, { error: errorMessage(error) }, false),
      );
    });
  }
  const apply = (call: ServerCall, bytes: Uint8Array, onlyDeletions: boolean): void => {
    const request = sst.ApplyRequest.decode(bytes.slice());
    begin(call, async (dependencies) => {
      const reject = (reason: string): never => {
        throw new ImportError(reason);
      };
      return await options.fence.run(
        request.context?.requestSource,
        () => applyLog(dependencies, request, onlyDeletions),
        reject,
      );
    }).then(
      (range) => done(call, sst.ApplyResponse, { range }),
      (error) => {
        const storeError = error instanceof RegionRefused ? error.error : undefined;
        const problem = { ...errorMessage(error), ...(storeError && { storeError }) };
        done(call, sst.ApplyResponse, { error: problem }, false);
      },
    );
  };
  server.unary(ImportSST.Apply, (call, bytes) => apply(call, bytes, false));
  server.unary(LogRestore.ApplyDeletions, (call, bytes) => apply(call, bytes, true));
  // TiKV caches the files that Apply reads. This store does not, so there is nothing to clear.
  server.unary(ImportSST.ClearFiles, (call) => call.reply(sst.ClearResponse, {}));
}
