/** The error type of the storage engines. */
import { TesseraError } from '@tessera/base';

/**
 * A storage engine failure. `code` is `KV:Engine:<Name>`, where the name is Closed, Corruption, DataLost,
 * MetadataLost, Io, SyncFailed, Internal, Busy or Invalid. The details of a Corruption error contain the file, and the
 * offset or the key range that is lost. DataLost replaces it if the owner cannot repair the range
 * (`EngineDamage.explain`). The engine stops after SyncFailed, MetadataLost and Internal.
 */
export class EngineError extends TesseraError {
  override name = 'EngineError';
}

/** Whether a read failed because its data is corrupt or lost. The engine and its other data remain usable. */
export function isCorruption(error: unknown): error is EngineError {
  return error instanceof EngineError && (error.code === 'KV:Engine:Corruption' || error.code === 'KV:Engine:DataLost');
}
