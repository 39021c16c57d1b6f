/** Converts the `tls` option of `connect` to the form that the network takes. */

import { isByteArray } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { ANY, checkOptions, NAME, type Rules } from '@tessera/client-core/option-check';
import type { TlsOptions } from '@tessera/env';

/** Fixed TLS certificates. Each is the content of a PEM file, not its path. */
export interface TlsCertificates {
  /** The CA certificates that verify the servers. Default: those that Node.js trusts. */
  readonly ca?: string | Uint8Array | undefined;
  /** The client's certificate, for mutual TLS. */
  readonly cert?: string | Uint8Array | undefined;
  /** The private key of `cert`. */
  readonly key?: string | Uint8Array | undefined;
  /** The name to verify in the servers' certificates. Default: their host names. */
  readonly serverName?: string | undefined;
}

/** The PEM values are checked separately, because a message must not quote a private key. */
const CERTIFICATES: Rules<TlsCertificates> = { ca: ANY, cert: ANY, key: ANY, serverName: NAME };

export function tlsOptionsOf(tls: TlsOptions | TlsCertificates | undefined): TlsOptions | undefined {
  if (tls === undefined) return undefined;
  if (typeof tls !== 'object' || tls === null || isByteArray(tls) || Array.isArray(tls)) {
    throw new InvalidArgumentError('tls must be an object such as { ca, cert, key }; omit it to connect without TLS');
  }
  if ('material' in tls) {
    if (typeof tls.material === 'function') return tls;
    throw new InvalidArgumentError(
      'tls.material must be a function; for fixed certificates, use tls: { ca, cert, key }',
    );
  }
  checkOptions('tls', tls, CERTIFICATES);
  const material = { ca: pemOf('ca', tls.ca), cert: pemOf('cert', tls.cert), key: pemOf('key', tls.key) };
  if ((material.cert === undefined) !== (material.key === undefined)) {
    throw new InvalidArgumentError('tls: pass both cert and key, or neither');
  }
  return { material: () => material, ...(tls.serverName !== undefined && { serverName: tls.serverName }) };
}

function pemOf(name: string, value: unknown): string | undefined {
  const text = isByteArray(value) ? Buffer.from(value).toString() : value;
  if (text === undefined || (typeof text === 'string' && text.includes('-----BEGIN '))) return text;
  throw new InvalidArgumentError(`tls: ${name} must be the content of a PEM file, as readFileSync(path) returns it`);
}
