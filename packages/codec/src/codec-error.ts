/** The only error of this package: bytes from a socket or a file are not valid in the expected encoding. */
import { TesseraError } from '@tessera/base';

/** `code` is `KV:Codec:<Name>`, as in TiKV's `etc/error_code.toml`. */
export class CodecError extends TesseraError {
  override name = 'CodecError';

  constructor(kind: 'BadPadding' | 'KeyLength' | 'ValueLength' | 'ValueMeta', message: string) {
    super(`KV:Codec:${kind}`, message);
  }
}
