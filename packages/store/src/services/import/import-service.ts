/**
 * The import_sstpb.ImportSST service, which TiDB Lightning and BR use for bulk loads. The client sends SST files to
 * every replica of a region (Upload, Write, Download) and then requests the leader to ingest them.
 */
import { describeError, type Logger } from '@tessera/base';
import { LsmEngine, runRead } from '@tessera/engine';
import { type Clock, RateLimiter, type Tasks } from '@tessera/env';
import { type GrpcServerApi, PushedStream, type ServerCall, Status } from '@tessera/grpc';
import * as sst from '@tessera/proto/import_sstpb';
import type { Context } from '@tessera/proto/kvrpcpb';
import { EMPTY_CONTEXT } from '@tessera/storage';
import { holdRegion } from '../../core/raft/region-read.ts';
import { ClientStream, type StreamWork } from './client-stream.ts';
import { duplicatesFrom, findDuplicates } from './duplicates.ts';
import { type FetchOptions, registerFetches } from './fetches.ts';
import { errorMessage, ImportError } from './import-error.ts';
import { ImportMode, SpeedLimits, Suspension } from './import-mode.ts';
import { type IngestOptions, type IngestResult, Ingests } from './ingest.ts';
import { type PairTables, RawTables, TxnTables } from './pair-ssts.ts';
import type { SstBufferPool } from './sst-buffer-pool.ts';
import { Upload } from './upload.ts';

const { ImportSST } = sst;

export interface ImportServiceOptions
  extends Omit<IngestOptions, 'level0FilesMax'>,
    Omit<FetchOptions, 'kv' | 'throttle' | 'ended'> {
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly log: Logger;
  readonly buffers: SstBufferPool;
  /** `import.import-mode-timeout` */
  readonly modeTimeoutMs: number;
  /** `storage.flow-control.l0-files-threshold` */
  level0FilesMax(): number;
  /** Called when the store enters or leaves import mode. */
  modeChanged(isImporting: boolean): void;
  /** The calls that a stopping store does not wait for. */
  readonly streams: { add(call: ServerCall): void; delete(call: ServerCall): void };
}

export class ImportService {
  readonly mode: ImportMode;
  readonly suspension: Suspension;
  readonly speedLimits: SpeedLimits;
  readonly #options: ImportServiceOptions;
  readonly #ingests: Ingests;
  /** All downloads share it. */
  readonly #limiter: RateLimiter;

  constructor(options: ImportServiceOptions) {
    const { clock, modeTimeoutMs, modeChanged } = options;
    this.#options = options;
    this.#limiter = new RateLimiter(options.clock, 0);
    this.mode = new ImportMode(clock, modeTimeoutMs, modeChanged);
    this.suspension = new Suspension(clock);
    this.speedLimits = new SpeedLimits(clock);
    const level0FilesMax = (): number => (this.mode.isImporting ? Number.POSITIVE_INFINITY : options.level0FilesMax());
    this.#ingests = new Ingests({ ...options, level0FilesMax });
  }

  register(server: GrpcServerApi): void {
    this.#registerSwitches(server);
    this.#registerTables(server);
    server.unary(ImportSST.Ingest, (call, bytes) => {
      const { context, sst: meta } = sst.IngestRequest.decode(bytes.slice());
      this.#ingest(call, context, meta === undefined ? [] : [meta]);
    });
    server.unary(ImportSST.MultiIngest, (call, bytes) => {
      const { context, ssts } = sst.MultiIngestRequest.decode(bytes.slice());
      this.#ingest(call, context, ssts);
    });
    registerFetches(server, {
      ...this.#options,
      throttle: () => this.#throttle(),
      ended: (call, isOk) => this.#ended(call, isOk),
    });
    server.unary(ImportSST.Compact, (call, bytes) => {
      const { range } = sst.CompactRequest.decode(bytes.slice());
      this.#answer(call, async () => {
        const { engine } = this.#options;
        if (engine instanceof LsmEngine) {
          for (const cf of [0, 1, 2] as const) await engine.compactRange(cf, ...boundsOf(range));
        }
        call.reply(sst.CompactResponse, {});
      });
    });
    server.stream(ImportSST.DuplicateDetect, (call) => {
      return new PushedStream(call, (bytes, stream) =>
        this.#detect(call, stream, sst.DuplicateDetectRequest.decode(bytes)),
      );
    });
  }

  #throttle(): (bytes: number) => Promise<void> {
    this.#limiter.set(this.speedLimits.bytesPerSec);
    return (size) => this.#limiter.take(size);
  }

  #registerSwitches(server: GrpcServerApi): void {
    server.unary(ImportSST.SwitchMode, (call, bytes) => {
      const { mode } = sst.SwitchModeRequest.decode(bytes);
      if (mode === sst.SwitchMode.Import) this.mode.begin();
      else this.mode.end();
      call.reply(sst.SwitchModeResponse, {});
    });
    server.unary(ImportSST.GetMode, (call) => {
      const mode = this.mode.isImporting ? sst.SwitchMode.Import : sst.SwitchMode.Normal;
      call.reply(sst.GetModeResponse, { mode });
    });
    server.unary(ImportSST.SuspendImportRPC, (call, bytes) => {
      const { shouldSuspendImports, durationInSecs, caller } = sst.SuspendImportRPCRequest.decode(bytes);
      this.#answer(call, async () => {
        this.#options.log.info?.('received a request to suspend or resume imports', {
          shouldSuspendImports,
          durationInSecs,
          caller,
        });
        const alreadySuspended = shouldSuspendImports
          ? this.suspension.suspend(durationInSecs)
          : this.suspension.resume();
        call.reply(sst.SuspendImportRPCResponse, { alreadySuspended });
      });
    });
    server.unary(ImportSST.SetDownloadSpeedLimit, (call, bytes) => {
      this.#answer(call, async () => {
        this.speedLimits.set(sst.SetDownloadSpeedLimitRequest.decode(bytes));
        call.reply(sst.SetDownloadSpeedLimitResponse, {});
      });
    });
    // These are hints about where compactions should split their output. The engine does not need them.
    server.unary(ImportSST.AddForcePartitionRange, (call) => call.reply(sst.AddPartitionRangeResponse, {}));
    server.unary(ImportSST.RemoveForcePartitionRange, (call) => call.reply(sst.RemovePartitionRangeResponse, {}));
  }

  #registerTables(server: GrpcServerApi): void {
    const { disk, files, clock, tasks, api, validator, buffers } = this.#options;
    const pairs = { disk, files, validator, api, work: tasks.background, wallMs: () => clock.wallMs() };
    const upload = { disk, files, validator, buffers };
    server.stream(ImportSST.Upload, (call) => this.#stream(call, new Upload(call, upload)));
    server.stream(ImportSST.Write, (call) => {
      const open = async (bytes: Uint8Array): Promise<PairTables<sst.WriteBatch>> => {
        const { chunk, context } = sst.WriteRequest.decode(bytes);
        if (chunk?.kind !== 'meta') throw new ImportError('invalid chunk');
        this.#checkRegion(chunk.value);
        return await TxnTables.open(pairs, chunk.value, context?.txnSource ?? 0);
      };
      const read = (bytes: Uint8Array): sst.WriteBatch | undefined => {
        const { chunk } = sst.WriteRequest.decode(bytes);
        return chunk?.kind === 'batch' ? chunk.value : undefined;
      };
      return this.#stream(
        call,
        new PairStream(open, read, (metas) => {
          this.#wrote('txn', metas);
          call.reply(sst.WriteResponse, { metas });
        }),
      );
    });
    server.stream(ImportSST.RawWrite, (call) => {
      const open = async (bytes: Uint8Array): Promise<PairTables<sst.RawWriteBatch>> => {
        const { chunk } = sst.RawWriteRequest.decode(bytes);
        if (chunk?.kind !== 'meta') throw new ImportError('invalid chunk');
        this.#checkRegion(chunk.value);
        return await RawTables.open(pairs, chunk.value);
      };
      const read = (bytes: Uint8Array): sst.RawWriteBatch | undefined => {
        const { chunk } = sst.RawWriteRequest.decode(bytes);
        return chunk?.kind === 'batch' ? chunk.value : undefined;
      };
      return this.#stream(
        call,
        new PairStream(open, read, (metas) => {
          this.#wrote('raw', metas);
          call.reply(sst.RawWriteResponse, { metas });
        }),
      );
    });
  }

  #stream(call: ServerCall, work: StreamWork): ClientStream {
    const { streams, checkSpace } = this.#options;
    streams.add(call);
    this.#options.background.imports.began(call.path);
    const guarded: StreamWork = {
      message: (bytes) => {
        checkSpace();
        return work.message(bytes);
      },
      finish: () => work.finish(),
      abandon: () => work.abandon(),
    };
    return new ClientStream(call, guarded, (isOk) => {
      streams.delete(call);
      this.#ended(call, isOk);
    });
  }

  #wrote(type: 'txn' | 'raw', metas: readonly sst.SSTMeta[]): void {
    for (const { totalKvs, totalBytes } of metas) this.#options.background.imports.written(type, totalKvs, totalBytes);
  }

  /**
   * The client retries if this replica lags behind its epoch, and looks the region up again if the replica is ahead.
   */
  #checkRegion({ regionId, regionEpoch: asked }: sst.SSTMeta): void {
    const own = this.#options.regionOf(regionId)?.regionEpoch;
    const retry = { new: 'please retry write later', old: 'please rescan region later' };
    if (own === undefined) throw new ImportError(`region ${regionId} is not found, ${retry.old}`);
    const { version = 0, confVer = 0 } = asked ?? {};
    const epochs = `local epoch ${own.confVer}.${own.version}, request epoch ${confVer}.${version}`;
    if (own.version < version || own.confVer < confVer) {
      throw new ImportError(`request region ${regionId} is ahead of local region, ${epochs}, ${retry.new}`);
    }
    if (own.version > version || own.confVer > confVer) {
      throw new ImportError(`request region ${regionId} is staler than local region, ${epochs}, ${retry.old}`);
    }
  }

  #ingest(call: ServerCall, context: Context | undefined, metas: readonly sst.SSTMeta[]): void {
    this.#answer(call, async () => {
      try {
        this.suspension.check();
      } catch (error) {
        call.reply(sst.IngestResponse, { error: errorMessage(error).storeError });
        return;
      }
      const ingest = (): Promise<IngestResult> => this.#ingests.ingest(context ?? EMPTY_CONTEXT, metas);
      const reject = (message: string): IngestResult => ({ error: { message } });
      const result = await this.#options.fence.run(context?.requestSource, ingest, reject);
      if (result.error !== undefined) {
        call.reply(sst.IngestResponse, result);
        return;
      }
      const { background, clock } = this.#options;
      const sizes = metas.map(({ length }) => length);
      background.imports.ingested(sizes, clock.monotonicMs() - call.receivedMs);
      call.reply(sst.IngestResponse, {});
    });
  }

  /** Reports a failure as a gRPC status, as TiKV does when the response has no field for it. */
  #answer(call: ServerCall, work: () => Promise<void>): void {
    this.#options.background.imports.began(call.path);
    work().then(
      () => this.#ended(call, true),
      (error) => {
        this.#options.log.warn?.('an import call failed', { call: call.path, error: describeError(error) });
        call.finish(Status.UNKNOWN, describeError(error));
        this.#ended(call, false);
      },
    );
  }

  #ended({ path, receivedMs }: ServerCall, isOk: boolean): void {
    const { background, clock } = this.#options;
    background.imports.ended(path, isOk, clock.monotonicMs() - receivedMs);
  }

  async #detect(call: ServerCall, stream: PushedStream, request: sst.DuplicateDetectRequest): Promise<void> {
    const { kv, engine, tasks } = this.#options;
    const region = await holdRegion(kv, request.context ?? EMPTY_CONTEXT);
    if (region.kind === 'refused') {
      call.reply(sst.DuplicateDetectResponse, { regionError: region.error });
      return;
    }
    try {
      for (let from: Uint8Array | undefined = duplicatesFrom(request); from !== undefined && (await stream.ready());) {
        const start: Uint8Array = from;
        const page = await runRead(engine, region.data, () => findDuplicates(region.data, request, start));
        if (page.pairs.length > 0) call.send(sst.DuplicateDetectResponse, { pairs: page.pairs });
        from = page.next;
        await tasks.background.yield();
      }
    } catch (error) {
      call.send(sst.DuplicateDetectResponse, { keyError: errorMessage(error) });
    } finally {
      region.release();
    }
    call.finish();
  }
}

/** A Write or RawWrite stream: the metadata comes first, followed by batches of key-value pairs. */
class PairStream<Batch> implements StreamWork {
  readonly #open: (bytes: Uint8Array) => Promise<PairTables<Batch>>;
  readonly #read: (bytes: Uint8Array) => Batch | undefined;
  readonly #reply: (metas: sst.SSTMeta[]) => void;
  #tables: PairTables<Batch> | undefined;

  constructor(
    open: (bytes: Uint8Array) => Promise<PairTables<Batch>>,
    read: (bytes: Uint8Array) => Batch | undefined,
    reply: (metas: sst.SSTMeta[]) => void,
  ) {
    this.#open = open;
    this.#read = read;
    this.#reply = reply;
  }

  async message(bytes: Uint8Array): Promise<void> {
    if (this.#tables === undefined) {
      this.#tables = await this.#open(bytes);
      return;
    }
    const batch = this.#read(bytes);
    if (batch === undefined) throw new ImportError('invalid chunk');
    await this.#tables.write(batch);
  }

  async finish(): Promise<void> {
    if (this.#tables === undefined) throw new ImportError('invalid chunk');
    this.#reply(await this.#tables.finish());
  }

  async abandon(): Promise<void> {
    await this.#tables?.discard();
  }
}

function boundsOf(range: sst.Range | undefined): [Uint8Array | undefined, Uint8Array | undefined] {
  const bound = (key: Uint8Array | undefined): Uint8Array | undefined => (key?.length ? key : undefined);
  return [bound(range?.start), bound(range?.end)];
}
