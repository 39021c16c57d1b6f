/**
 * The store's certificates: the three PEM files in [security], reloaded when the certificate file changes. If the new
 * files cannot be read, the old certificates remain in use. The allow-list of common names is checked once per gRPC
 * connection and for each HTTP request.
 */
import { decodePemFile, describeError, type Logger } from '@tessera/base';
import type { Clock, Disk, Timer, TlsMaterial } from '@tessera/env';
import type { StoreConfig } from './config/items.ts';

/** Frequent enough for an operator who is waiting for the reload, and rare enough to cost nothing. */
const POLL_MS = 1000;

export class Certificates {
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #config: StoreConfig;
  #material: TlsMaterial;
  #modifiedMs: number;
  #timer: Timer | undefined;
  #closed = false;
  readonly material = (): TlsMaterial => this.#material;

  private constructor(
    env: { readonly disk: Disk; readonly clock: Clock; readonly log: Logger },
    config: StoreConfig,
    material: TlsMaterial,
    modifiedMs: number,
  ) {
    this.#disk = env.disk;
    this.#clock = env.clock;
    this.#log = env.log;
    this.#config = config;
    this.#material = material;
    this.#modifiedMs = modifiedMs;
    this.#pollLater();
  }

  /** Returns undefined if no certificate is configured. Rejects if a file cannot be read. */
  static async load(
    env: { readonly disk: Disk; readonly clock: Clock; readonly log: Logger },
    config: StoreConfig,
  ): Promise<Certificates | undefined> {
    if (config['security.cert-path'] === '') return undefined;
    const modifiedMs = await modifiedAt(env.disk, config);
    return new Certificates(env, config, await readMaterial(env.disk, config), modifiedMs);
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
  }

  #pollLater(): void {
    if (!this.#closed) this.#timer = this.#clock.setTimer(POLL_MS, () => void this.#poll());
  }

  async #poll(): Promise<void> {
    try {
      const modifiedMs = await modifiedAt(this.#disk, this.#config);
      if (modifiedMs !== this.#modifiedMs) {
        this.#modifiedMs = modifiedMs;
        this.#material = await readMaterial(this.#disk, this.#config);
        this.#log.info?.('certificates reloaded');
      }
    } catch (error) {
      this.#log.error?.('failed to reload the certificates; the previous ones remain in use', {
        error: describeError(error),
      });
    }
    this.#pollLater();
  }
}

async function modifiedAt(disk: Disk, config: StoreConfig): Promise<number> {
  return (await disk.stat(config['security.cert-path']))?.modifiedMs ?? 0;
}

async function readMaterial(disk: Disk, config: StoreConfig): Promise<TlsMaterial> {
  const read = async (key: 'ca-path' | 'cert-path' | 'key-path'): Promise<Uint8Array> => {
    const path = config[`security.${key}`];
    return decodePemFile(await disk.readFile(path), path, key === 'key-path' ? 'PRIVATE KEY' : 'CERTIFICATE');
  };
  return { ca: await read('ca-path'), cert: await read('cert-path'), key: await read('key-path') };
}

/** Returns the reason why a client with this common name is denied, or undefined if it is allowed. */
export function rejectCommonName(allowed: readonly string[], name: string | undefined): string | undefined {
  if (allowed.length === 0 || (name !== undefined && allowed.some((part) => name.includes(part)))) return undefined;
  const reason = name === undefined ? 'no certificate' : `common name "${name}" is not allowed`;
  return `Common name check fail, reason: ${reason}, cert_allowed_cn: ${allowed.join(', ')}`;
}
