/** Opens an encrypted disk in a worker thread, from the underlying disk, a copy of the keys, and a seed for new IVs. */
import { type Cipheriv, createCipheriv } from 'node:crypto';
import { silentLogger } from '@tessera/base';
import { type Disk, openRemoteDisk, type Random } from '@tessera/env';
import { EncryptedDisk, type RemoteSettings } from './encrypted-disk.ts';
import { KeyRing } from './key-ring.ts';

/** Called by `openRemoteDisk`. */
export async function openDisk({ below, keys, seed }: RemoteSettings): Promise<Disk> {
  return new EncryptedDisk(await openRemoteDisk(below), KeyRing.from(keys), new SeededRandom(seed), silentLogger);
}

/** A random generator that outputs the AES-256 key stream of the seed. It is as unpredictable as the seed. */
class SeededRandom implements Random {
  readonly #cipher: Cipheriv;

  constructor(seed: Uint8Array) {
    this.#cipher = createCipheriv('aes-256-ctr', seed, new Uint8Array(16));
  }

  fill(bytes: Uint8Array): Uint8Array {
    bytes.set(this.#cipher.update(new Uint8Array(bytes.length)));
    return bytes;
  }

  u32(): number {
    return new DataView(this.fill(new Uint8Array(4)).buffer).getUint32(0);
  }
}
