/** Defined outside of `embedded`, so that an application can catch it without loading that package. */
import { TesseraError } from '@tessera/base';

/** The directory cannot be opened, or can no longer be used. `cause` is the underlying error. */
export class EmbeddedError extends TesseraError {
  override name = 'EmbeddedError';
  /** The code `Embedded:Locked` means that the directory is already open and cannot be shared. */
  constructor(
    code: 'Embedded:Locked' | 'Embedded:Open' | 'Embedded:Incompatible' | 'Embedded:Unresponsive' | 'Embedded:Lost',
    message: string,
    cause: unknown,
  ) {
    super(code, message, { cause });
  }
}
