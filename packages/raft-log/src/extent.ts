/**
 * The file `EXTENT` records which part of the log must exist. The segments alone cannot show that their oldest file or
 * their last batches are missing, and an unreadable last batch looks the same after a power loss as after corruption.
 *
 *    0  4  crc32 of bytes 4..20
 *    4  8  id of the oldest segment
 *   12  8  sequence number of a batch that has been synced
 *   20     zeros to 512
 *
 * The file is overwritten in the background, after the batch, so it may lag but never claims too much. It corresponds
 * to the persist records of "Protocol-Aware Recovery for Consensus-Based Storage" (FAST 2018). No write waits for it,
 * and a missing or unreadable file only weakens the check.
 */
import {
  crc32,
  describeError,
  ignoreFault,
  type Logger,
  reportUnexpected,
  SerialQueue,
  TesseraError,
} from '@tessera/base';
import { type Clock, type Disk, DiskError, type DiskFile, type Timer, unlessUnreadable } from '@tessera/env';
import { ALIGNMENT } from './format.ts';

export const EXTENT_FILE = 'EXTENT';
const RECORD_BYTES = 20;
/** The longest time for which a synced batch is not recorded. A busy log pays ten extra syncs per second. */
const DELAY_MS = 100;

export interface Extent {
  readonly firstSegment: number;
  readonly sequence: number;
}

export async function readExtent(disk: Disk, directory: string): Promise<Extent | undefined> {
  const path = `${directory}/${EXTENT_FILE}`;
  const bytes = await disk
    .readFile(path)
    .catch((error: unknown) =>
      error instanceof DiskError && error.errno === 'ENOENT' ? undefined : unlessUnreadable(error),
    );
  if (bytes === undefined || bytes.length < RECORD_BYTES) return undefined;
  const data = new DataView(bytes.buffer, bytes.byteOffset, RECORD_BYTES);
  if (data.getUint32(0, true) !== crc32(bytes.subarray(4, RECORD_BYTES))) return undefined;
  return { firstSegment: Number(data.getBigUint64(4, true)), sequence: Number(data.getBigUint64(12, true)) };
}

interface Ports {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly log: Logger;
}

export class ExtentWriter {
  readonly #ports: Ports;
  readonly #path: string;
  #exists = false;
  /** Kept open between writes, because reopening triples their system calls. */
  #file: DiskFile | undefined;
  #isClosed = false;
  #firstSegment: number;
  #sequence: number;
  #timer: Timer | undefined;
  readonly #writes = new SerialQueue();

  constructor(ports: Ports, directory: string, { firstSegment, sequence }: Extent) {
    this.#ports = ports;
    this.#path = `${directory}/${EXTENT_FILE}`;
    this.#firstSegment = firstSegment;
    this.#sequence = sequence;
  }

  // HOT: called for every batch.
  synced(sequence: number): void {
    this.#sequence = sequence;
    this.#timer ??= this.#ports.clock.setTimer(DELAY_MS, this.#due);
  }

  readonly #due = (): void => void this.write();

  /** Call this before the segments below `firstSegment` are deleted. Never rejects. */
  write(firstSegment = this.#firstSegment): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#firstSegment = firstSegment;
    return this.#writes
      .run(() => this.#overwrite())
      .catch((error: unknown) => {
        reportUnexpected(this.#ports.log, error, TesseraError);
        // The segments are on the same disk and report its faults.
        this.#ports.log.debug?.('raft log: failed to record the extent', { error: describeError(error) });
      });
  }

  async #overwrite(): Promise<void> {
    const block = new Uint8Array(ALIGNMENT);
    const data = new DataView(block.buffer);
    data.setBigUint64(4, BigInt(this.#firstSegment), true);
    data.setBigUint64(12, BigInt(this.#sequence), true);
    data.setUint32(0, crc32(block.subarray(4, RECORD_BYTES)), true);
    const { disk } = this.#ports;
    this.#exists ||= this.#file !== undefined || (await disk.stat(this.#path)) !== undefined;
    // With `reuse`, an encrypting disk takes a new key stream.
    const file = this.#file ?? (await disk.open(this.#path, this.#exists ? 'reuse' : 'create'));
    this.#file = undefined;
    try {
      await file.write(block, 0);
      await file.sync();
      if (file.isEncrypted !== true && !this.#isClosed) this.#file = file;
    } finally {
      if (this.#file === undefined) await file.close();
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await (this.#timer === undefined ? this.#writes.idle() : this.write());
    const file = this.#file;
    this.#file = undefined;
    await file?.close().catch(ignoreFault);
  }
}
