/**
 * The TLS identity of a store or PD member: its three PEM files, and the names that it accepts in the certificates of
 * its peers. This is a separate entry point because servers load it even when users are disabled.
 *
 * Connections need the material synchronously, so the owner calls {@link ServerTls.refresh} every
 * {@link TLS_REFRESH_MS}. The three files are replaced one after another, so they are adopted only when they are usable
 * together. Until then, the previous set remains in use for incoming and outgoing connections.
 */
import { decodePemFile, describeError, equalBytes, isoTime, TesseraError } from '@tessera/base';
import type { CertificateValidity, Env, PeerNames, TlsMaterial, TlsOptions } from '@tessera/env';

/** Frequent enough for an operator who is waiting for the reload, and rare enough to cost nothing. */
export const TLS_REFRESH_MS = 1000;

export interface TlsPaths {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** The settings that stores and PD have in common. */
export interface AllowedNamesConfig {
  readonly 'security.cert-allowed-cn': readonly string[];
  readonly 'security.cert-allowed-san': readonly string[];
  readonly 'security.cert-allowed-match': string;
}

/** A certificate is accepted if it matches either list, or if both lists are empty. */
export class AllowedNames {
  readonly #config: AllowedNamesConfig;

  constructor(config: AllowedNamesConfig) {
    this.#config = config;
  }

  get isRestricted(): boolean {
    return this.#config['security.cert-allowed-cn'].length + this.#config['security.cert-allowed-san'].length > 0;
  }

  /** Returns the reason why a peer is denied, or undefined if it is accepted. */
  reject({ peerCommonName: name, peerAltNames = [] }: PeerNames): string | undefined {
    if (!this.isRestricted) return undefined;
    const { 'security.cert-allowed-cn': names, 'security.cert-allowed-san': altNames } = this.#config;
    if (peerAltNames.some((altName) => altNames.includes(altName))) return undefined;
    if (name !== undefined && (names.includes(name) || this.#matchesSubstring(name))) return undefined;
    if (name === undefined && peerAltNames.length === 0) return 'no certificate';
    if (altNames.length === 0) return `common name ${name ?? ''} is not allowed`;
    return `common name ${name ?? ''} with subject alternative names [${peerAltNames.join(', ')}] is not allowed`;
  }

  #matchesSubstring(name: string): boolean {
    const { 'security.cert-allowed-match': match, 'security.cert-allowed-cn': names } = this.#config;
    return match === 'substring' && names.some((part) => name.includes(part));
  }
}

type TlsEnv = Pick<Env, 'disk' | 'clock' | 'log' | 'inspectTls'>;
type Pems = Readonly<Record<keyof TlsPaths, Uint8Array>>;

export class ServerTls {
  readonly allowedNames: AllowedNames;
  readonly #env: TlsEnv;
  readonly #paths: TlsPaths;
  #material: Pems;
  #validity: CertificateValidity | undefined;
  /** The reason why the files were last rejected. Each reason is logged once. */
  #rejection: string | undefined;
  #isRefreshing = false;

  private constructor(env: TlsEnv, paths: TlsPaths, config: AllowedNamesConfig, material: Pems) {
    this.allowedNames = new AllowedNames(config);
    this.#env = env;
    this.#paths = paths;
    this.#material = material;
    this.#validity = inspect(env, paths, material);
  }

  /** Returns undefined if no certificate is configured. Rejects if the files cannot be read or do not fit together. */
  static async open(env: TlsEnv, paths: TlsPaths, config: AllowedNamesConfig): Promise<ServerTls | undefined> {
    return paths.cert === '' ? undefined : new ServerTls(env, paths, config, await readPems(env, paths));
  }

  readonly material = (): TlsMaterial => this.#material;

  /** The options for outgoing connections. */
  readonly clientOptions: TlsOptions = { material: this.material };

  /** The validity of the certificates in use. Undefined if the environment cannot parse certificates. */
  get validity(): CertificateValidity | undefined {
    return this.#validity;
  }

  /** Adopts the files if they have changed and are usable. Never rejects. */
  async refresh(): Promise<void> {
    if (this.#isRefreshing) return;
    this.#isRefreshing = true;
    try {
      this.#adopt(await readPems(this.#env, this.#paths));
      this.#rejection = undefined;
    } catch (thrown) {
      const error = describeError(thrown);
      if (error !== this.#rejection) {
        this.#env.log.error?.('failed to reload the certificates; the previous ones remain in use', { error });
      }
      this.#rejection = error;
    } finally {
      this.#isRefreshing = false;
    }
  }

  #adopt(next: Pems): void {
    const { ca, cert, key } = this.#material;
    if (equalBytes(next.ca, ca) && equalBytes(next.cert, cert) && equalBytes(next.key, key)) return;
    const validity = inspect(this.#env, this.#paths, next);
    const nowMs = this.#env.clock.wallMs();
    if (validity !== undefined && !equalBytes(next.cert, cert)) {
      const { notBeforeMs, notAfterMs } = validity;
      if (nowMs < notBeforeMs) throw unusable(`${this.#paths.cert} is not valid before ${isoTime(notBeforeMs)}`);
      if (nowMs > notAfterMs) throw unusable(`${this.#paths.cert} expired at ${isoTime(notAfterMs)}`);
    }
    this.#material = next;
    this.#validity = validity;
    this.#env.log.info?.('certificates reloaded', validity && { expires: isoTime(validity.notAfterMs) });
  }
}

function inspect(env: TlsEnv, paths: TlsPaths, material: Pems): CertificateValidity | undefined {
  try {
    return env.inspectTls?.(material);
  } catch (cause) {
    throw unusable(`cannot use the certificate ${paths.cert} with the key ${paths.key} and the CA ${paths.ca}`, cause);
  }
}

async function readPems({ disk }: TlsEnv, paths: TlsPaths): Promise<Pems> {
  const read = async (path: string, kind: 'CERTIFICATE' | 'PRIVATE KEY'): Promise<Uint8Array> =>
    decodePemFile(await disk.readFile(path), path, kind);
  return {
    ca: await read(paths.ca, 'CERTIFICATE'),
    cert: await read(paths.cert, 'CERTIFICATE'),
    key: await read(paths.key, 'PRIVATE KEY'),
  };
}

function unusable(message: string, cause?: unknown): TesseraError {
  return new TesseraError('Access:Certificate', message, { cause });
}
