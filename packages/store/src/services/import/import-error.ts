/**
 * Errors of the import service. Clients match on some messages, which therefore follow TiKV's
 * `components/sst_importer/src/errors.rs`.
 */

import { describeError, TesseraError } from '@tessera/base';
import { NO_DISK_SPACE } from '@tessera/codec/error-texts';
import { isNoSpace } from '@tessera/env';
import type { ErrorInit } from '@tessera/proto/import_sstpb';

export class ImportError extends TesseraError {
  override name = 'ImportError';
  /** If set, the store is busy and the client should retry after this many milliseconds. */
  readonly backoffMs: number | undefined;

  constructor(message: string, backoffMs?: number) {
    super('KV:SstImporter:Invalid', message);
    this.backoffMs = backoffMs;
  }
}

/** The disk is full or almost full, so the store accepts no imported data. */
export class DiskSpaceNotEnough extends ImportError {
  constructor() {
    super('TiKV disk space is not enough.');
  }
}

/** Whether the import was rejected for lack of space, or a write to the disk failed for that reason. */
export function isDiskFull(error: unknown): boolean {
  return error instanceof DiskSpaceNotEnough || isNoSpace(error);
}

/** The message of a gRPC status. TiKV puts the name of the error there, and its text into response fields. */
export function statusMessage(error: unknown): string {
  return isDiskFull(error) ? `${NO_DISK_SPACE.text}: ${new DiskSpaceNotEnough().message}` : describeError(error);
}

/** The `error` field of a response. */
export function errorMessage(error: unknown): ErrorInit {
  const message = describeError(isDiskFull(error) ? new DiskSpaceNotEnough() : error);
  if (!(error instanceof ImportError) || error.backoffMs === undefined) return { message };
  return { message, storeError: { message, serverIsBusy: { reason: message, backoffMs: error.backoffMs } } };
}
