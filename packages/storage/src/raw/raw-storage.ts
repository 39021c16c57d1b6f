/**
 * The entry point for raw key-value commands. Each responds exactly once, synchronously if the data is in memory and
 * leadership is confirmed. The commands are defined in `point-reads`, `long-reads`, `writes` and `compare-and-swap`,
 * and the two drivers execute them.
 */
import { assert } from '@tessera/base';
import type * as tesserapb from '@tessera/proto/tesserapb';
import type { StorageApi } from '../common/api-check.ts';
import type { kvrpcpb } from '../common/messages.ts';
import type { Reply } from '../common/reply.ts';
import type { DriverOptions } from '../read-pool/driver.ts';
import { PlainLayout, type RawLayout } from './layout.ts';
import { rawBatchGet, rawBatchScan, rawChecksum, rawScan } from './long-reads.ts';
import { rawGet, rawGetKeyTtl } from './point-reads.ts';
import type { RawEnv } from './raw-command.ts';
import { ReadDriver } from './read-driver.ts';
import { hidesTxnRows } from './txn-rows.ts';
import { VersionedLayout } from './versioned-layout.ts';
import { type RawVersions, WriteDriver } from './write-driver.ts';
import { type TxnWriteMark, WriteScreen } from './write-screen.ts';
import {
  type RawWrite,
  type RawWriteRequest,
  rawBatchDelete,
  rawBatchPut,
  rawDelete,
  rawDeleteRange,
  rawPut,
  type WriteOutcome,
} from './writes.ts';

export interface RawStorageOptions extends DriverOptions {
  readonly api: StorageApi;
  readonly maxKeySizeBytes: number;
  /** Required for API V2 and unused otherwise. */
  readonly versions?: RawVersions;
  /** Absent if the regions have no transactions. */
  readonly txnWriteMark?: TxnWriteMark;
}

export class RawStorage implements RawEnv {
  readonly api: StorageApi;
  readonly layout: RawLayout;
  maxKeySizeBytes: number;
  readonly #options: RawStorageOptions;
  readonly #reads: ReadDriver;
  readonly #writes: WriteDriver;
  readonly #screen: WriteScreen;

  constructor(options: RawStorageOptions) {
    this.#options = options;
    this.api = options.api;
    this.maxKeySizeBytes = options.maxKeySizeBytes;
    this.layout = options.api === 'V2' ? new VersionedLayout() : new PlainLayout(options.api);
    assert(options.api !== 'V2' || options.versions !== undefined, 'API V2 requires a source of causal timestamps');
    this.#reads = new ReadDriver(this, options);
    this.#writes = new WriteDriver(this, options, options.api === 'V2' ? options.versions : undefined);
    this.#screen = new WriteScreen(this.#reads, this.#writes, options.txnWriteMark ?? (() => 0));
  }

  nowSeconds(): number {
    return Math.floor(this.#options.clock.wallMs() / 1000);
  }

  get(request: kvrpcpb.RawGetRequest, reply: Reply<kvrpcpb.RawGetResponseInit>): void {
    this.#reads.point(rawGet, request, reply);
  }

  getKeyTtl(request: kvrpcpb.RawGetKeyTTLRequest, reply: Reply<kvrpcpb.RawGetKeyTTLResponseInit>): void {
    this.#reads.point(rawGetKeyTtl, request, reply);
  }

  batchGet(request: kvrpcpb.RawBatchGetRequest, reply: Reply<kvrpcpb.RawBatchGetResponseInit>): void {
    this.#reads.long(rawBatchGet, request, reply);
  }

  scan(request: kvrpcpb.RawScanRequest, reply: Reply<kvrpcpb.RawScanResponseInit>): void {
    this.#reads.long(rawScan, request, reply);
  }

  batchScan(request: kvrpcpb.RawBatchScanRequest, reply: Reply<kvrpcpb.RawBatchScanResponseInit>): void {
    this.#reads.long(rawBatchScan, request, reply);
  }

  checksum(request: kvrpcpb.RawChecksumRequest, reply: Reply<kvrpcpb.RawChecksumResponseInit>): void {
    this.#reads.long(rawChecksum, request, reply);
  }

  put(request: kvrpcpb.RawPutRequest, reply: Reply<WriteOutcome>): void {
    this.#write(rawPut, request, reply);
  }

  batchPut(request: kvrpcpb.RawBatchPutRequest, reply: Reply<WriteOutcome>): void {
    this.#write(rawBatchPut, request, reply);
  }

  delete(request: kvrpcpb.RawDeleteRequest, reply: Reply<WriteOutcome>): void {
    this.#write(rawDelete, request, reply);
  }

  batchDelete(request: kvrpcpb.RawBatchDeleteRequest, reply: Reply<WriteOutcome>): void {
    this.#write(rawBatchDelete, request, reply);
  }

  deleteRange(request: kvrpcpb.RawDeleteRangeRequest, reply: Reply<WriteOutcome>): void {
    this.#write(rawDeleteRange, request, reply);
  }

  compareAndSwap(request: kvrpcpb.RawCASRequest, reply: Reply<kvrpcpb.RawCASResponseInit>): void {
    this.#writes.compareAndSwap(request, reply);
  }

  atomic(request: tesserapb.RawAtomicRequest, reply: Reply<tesserapb.RawAtomicResponseInit>): void {
    this.#writes.atomic(request, reply);
  }

  #write<Q extends RawWriteRequest>(command: RawWrite<Q>, request: Q, reply: Reply<WriteOutcome>): void {
    if (hidesTxnRows(request.context, this.api)) this.#screen.write(command, request, reply);
    else this.#writes.write(command, request, reply);
  }
}
