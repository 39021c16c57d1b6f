/**
 * PD's TLS files. The listener needs the certificates synchronously for each connection, but disk reads are
 * asynchronous. The files are therefore reloaded every few seconds, and a rotated certificate takes effect within that
 * time.
 */
import { decodePemFile, describeError, type Logger } from '@tessera/base';
import type { Disk, TlsMaterial, TlsOptions } from '@tessera/env';
import type { PdConfig } from './config/items.ts';

export const TLS_REFRESH_MS = 5000;

export class TlsFiles {
  readonly #disk: Disk;
  readonly #log: Logger;
  readonly #paths: { readonly ca: string; readonly cert: string; readonly key: string };
  #material: TlsMaterial;

  private constructor(
    disk: Disk,
    log: Logger,
    paths: { ca: string; cert: string; key: string },
    material: TlsMaterial,
  ) {
    this.#disk = disk;
    this.#log = log;
    this.#paths = paths;
    this.#material = material;
  }

  /** Returns undefined if no certificates are configured. Rejects if a file cannot be read. */
  static async open(disk: Disk, log: Logger, config: PdConfig): Promise<TlsFiles | undefined> {
    const paths = {
      ca: config['security.cacert-path'],
      cert: config['security.cert-path'],
      key: config['security.key-path'],
    };
    if (paths.cert === '') return undefined;
    return new TlsFiles(disk, log, paths, await readAll(disk, paths));
  }

  get options(): TlsOptions {
    return { material: () => this.#material, requireClientCertificate: true, alpn: ['h2', 'http/1.1'] };
  }

  /** TLS options for outgoing connections. */
  get clientOptions(): TlsOptions {
    return { material: () => this.#material };
  }

  /** Reloads the files. If that fails, the previous certificates remain in use. */
  refresh(): void {
    readAll(this.#disk, this.#paths).then(
      (material) => {
        this.#material = material;
      },
      (error: unknown) => this.#log.warn?.('failed to reload the TLS files', { error: describeError(error) }),
    );
  }
}

async function readAll(disk: Disk, paths: { ca: string; cert: string; key: string }): Promise<TlsMaterial> {
  const read = async (path: string, kind: 'CERTIFICATE' | 'PRIVATE KEY'): Promise<Uint8Array> =>
    decodePemFile(await disk.readFile(path), path, kind);
  const [ca, cert, key] = await Promise.all([
    read(paths.ca, 'CERTIFICATE'),
    read(paths.cert, 'CERTIFICATE'),
    read(paths.key, 'PRIVATE KEY'),
  ]);
  return { ca, cert, key };
}

/** Returns the reason for denying a gRPC or HTTP client with this common name, or undefined if it is allowed. */
export function rejectCommonName(config: PdConfig, name = ''): string | undefined {
  const allowed = config['security.cert-allowed-cn'];
  if (allowed.length === 0 || allowed.some((part) => name.includes(part))) return undefined;
  return `common name ${name} is not allowed`;
}
