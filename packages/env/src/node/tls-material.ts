/** Certificates for node:tls: options from PEM, and a server context that follows replaced files. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { ConnectionOptions, SecureContextOptions, Server as TlsServer } from 'node:tls';
import { equalBytes, fromUtf8, isBytes, type Logger } from '@tessera/base';
import type { CertificateValidity, TlsMaterial, TlsOptions, TlsTexts } from '../network.ts';
import { nodeTls } from './lazy-tls.ts';

type Pem = TlsTexts[keyof TlsTexts];

export function contextOptions(material: TlsTexts): SecureContextOptions {
  const pem = (text: Pem): Buffer | string | undefined =>
    isBytes(text) ? Buffer.from(text.buffer, text.byteOffset, text.length) : text;
  return { ca: pem(material.ca), cert: pem(material.cert), key: pem(material.key), minVersion: 'TLSv1.2' };
}

/** See `Env.inspectTls`. */
export function inspectTls(material: TlsMaterial): CertificateValidity {
  const chain = certificatesOf(material.cert);
  const authorities = certificatesOf(material.ca);
  // OpenSSL would accept a key of another algorithm than the certificate's, and fail only in the handshake.
  if (chain[0]?.checkPrivateKey(createPrivateKey(Buffer.from(material.key ?? []))) !== true) {
    throw new Error('the private key does not belong to the certificate');
  }
  nodeTls().createSecureContext(contextOptions(material));
  const issuers = authorities.filter((ca) => chain.some((one) => one.checkIssued(ca) && one.verify(ca.publicKey)));
  const expiryOf = ({ validTo }: X509Certificate): number => Date.parse(validTo);
  return {
    notBeforeMs: Math.max(...chain.map(({ validFrom }) => Date.parse(validFrom))),
    notAfterMs: Math.min(...chain.map(expiryOf)),
    caNotAfterMs: Math.max(...(issuers.length > 0 ? issuers : authorities).map(expiryOf)),
  };
}

/** Throws if a certificate is malformed or incomplete, which OpenSSL would silently skip in a list of CAs. */
function certificatesOf(pem: Uint8Array | undefined): X509Certificate[] {
  const blocks = fromUtf8(pem ?? new Uint8Array()).split(/(?=-----BEGIN )/);
  return blocks.filter((block) => /^-----BEGIN [\w ]*CERTIFICATE/.test(block)).map((one) => new X509Certificate(one));
}

/** What tls.connect and https.request need besides the address. */
export function clientTlsOptions(tls: TlsOptions, host: string): ConnectionOptions {
  return {
    ...contextOptions(tls.material()),
    // SNI carries only host names. An IP address is still verified against the certificate.
    servername: tls.serverName ?? (isIP(host) === 0 ? host : ''),
    ...(tls.alpn === undefined ? {} : { ALPNProtocols: [...tls.alpn] }),
  };
}

const same = (a: Pem, b: Pem): boolean => a === b || (isBytes(a) && isBytes(b) && equalBytes(a, b));

/**
 * Applies changed TLS material to new connections. If the new material is unreadable or invalid, the error is logged
 * once per version and the old material stays in use.
 */
export class MaterialReloader {
  readonly #source: () => TlsTexts;
  readonly #log: Logger;
  #current: TlsTexts;
  #broken = false;

  constructor(source: () => TlsTexts, initial: TlsTexts, log: Logger) {
    this.#source = source;
    this.#current = initial;
    this.#log = log;
  }

  refresh(server: TlsServer): void {
    let next: TlsTexts;
    try {
      next = this.#source();
    } catch (error) {
      if (!this.#broken) this.#log.error?.('cannot read the TLS files; keeping the old certificates', { error });
      this.#broken = true;
      return;
    }
    this.#broken = false;
    const current = this.#current;
    if (same(next.ca, current.ca) && same(next.cert, current.cert) && same(next.key, current.key)) return;
    this.#current = next;
    try {
      const options = contextOptions(next);
      nodeTls().createSecureContext(options); // setSecureContext would change half of its fields before failing
      server.setSecureContext(options);
      this.#log.info?.('TLS material reloaded');
    } catch (error) {
      this.#log.error?.('the new TLS files are invalid; keeping the old certificates', { error });
    }
  }
}
