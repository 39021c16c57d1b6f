/** The error type of the storage engines. */
import { TesseraError } from '@tessera/base';

/**
 * A storage engine failure. `code` is `KV:Engine:<Name>`, where the name is Closed, Corruption, Io, SyncFailed, Busy or
 * Invalid. The details of a Corruption error contain the file and offset. The engine stops after SyncFailed, and after
 * Corruption in one of its own files.
 */
export class EngineError extends TesseraError {
  override name = 'EngineError';
}
