/** KvScan in steps. Each batch of rows is written directly into the encoded response. */
import type { EngineSnapshot } from '@tessera/engine';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { PairWriter } from '../common/pair-writer.ts';
import { keyErrorOf, MvccRows, readViewOf } from '../mvcc/index.ts';
import { RowBlock } from '../mvcc/row-block.ts';

/** The budget of one step: about fifty microseconds. A row on the slow path costs as much as several batched rows. */
const STEP_WORK = 256; // DRAWN: 2, 16
const SINGLE_ROW_WORK = 8;
const STEP_BYTES = 64 * 1024; // DRAWN: 200

/** Each block is written to its response before anything else runs, so all scans share one. */
const block = new RowBlock();

// HOT
export class KvScan {
  readonly rows: MvccRows;
  /** A request-level error. If absent, the response consists of the pairs. */
  error: kvrpcpb.KeyErrorInit | undefined;
  readonly #request: kvrpcpb.ScanRequest;
  readonly #out: PairWriter;
  #seen = 0;

  /** `lower` and `upper` are data keys within the region. A reverse scan starts at `upper`. */
  constructor(
    request: kvrpcpb.ScanRequest,
    { lower, upper }: { readonly lower: Uint8Array | undefined; readonly upper: Uint8Array | undefined },
    data: EngineSnapshot,
    out: PairWriter,
  ) {
    const { context, version, keyOnly, reverse, limit } = request;
    this.#request = request;
    this.#out = out;
    this.rows = new MvccRows(data, readViewOf(context, version), {
      keyOnly,
      onBlockedRow: 'report',
      expectedRows: limit,
      block,
    });
    this.rows.seekData(lower, upper, reverse);
  }

  /**
   * Reads with a budget of `work` and returns true when the scan is complete. After a BlockMiss, the next step resumes
   * after the last row found.
   */
  step(work = STEP_WORK): boolean {
    const { limit } = this.#request;
    const out = this.#out;
    const bytesAtMost = out.sizeBytes + STEP_BYTES;
    for (let left = work; left > 0 && out.sizeBytes < bytesAtMost;) {
      if (out.count >= limit) return true;
      if (this.rows.nextRows(Math.min(left, limit - out.count), true) === undefined) return true;
      left -= block.count === 1 ? SINGLE_ROW_WORK : block.count;
      const { failure } = this.rows;
      if (failure === undefined) this.#add(block);
      else {
        const error = keyErrorOf(failure);
        if (error.locked === undefined) this.error = error;
        else out.addError(error);
      }
      block.clear();
      if (out.full) this.error = { abort: out.fullText };
      if (this.error !== undefined || out.isClosed) return true;
    }
    return false;
  }

  #add({ keyBytes, valueSources, places, count }: RowBlock): void {
    const { sampleStep } = this.#request;
    for (let i = 0; i < count; i++) {
      if (sampleStep > 1 && this.#seen++ % sampleStep !== 0) continue;
      const key = places[4 * i] as number;
      const value = places[4 * i + 2] as number;
      const keyLength = (places[4 * i + 1] as number) - key;
      this.#out.addPlaces(
        keyBytes,
        key,
        keyLength,
        valueSources[i] as Uint8Array,
        value,
        (places[4 * i + 3] as number) - value,
      );
    }
  }
}
