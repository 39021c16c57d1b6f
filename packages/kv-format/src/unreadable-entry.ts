/** The error of all decoders in this directory. */
import { ClientError } from '@tessera/client-core/errors';

/** A stored key or value is not in the format of this API. */
export class UnreadableEntryError extends ClientError {
  override name = 'UnreadableEntryError';
  constructor(storedKey: Uint8Array, cause?: unknown) {
    const key = Buffer.from(storedKey).toString('hex');
    const reason = 'a newer version of tessera-kv or another program wrote it; upgrade, or overwrite the entry';
    super('Client:UnreadableEntry', `cannot decode the entry with the stored key ${key} (hex): ${reason}`, { cause });
  }
}
