/** Hashing a token takes real time on another thread, during which a manual clock would run ahead without limit. */
import crypto, { type BinaryLike, type ScryptOptions } from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';

type Done = (error: null, hash: Buffer) => void;

/** Makes this process compute the hashes on its event loop from now on. */
export function useInstantScrypt(): void {
  const scrypt = (secret: BinaryLike, salt: BinaryLike, bytes: number, options: ScryptOptions, done: Done): void =>
    done(null, crypto.scryptSync(secret, salt, bytes, options));
  Object.assign(crypto, { scrypt });
  syncBuiltinESMExports();
}
