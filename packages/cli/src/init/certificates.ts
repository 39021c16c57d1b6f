/** The CA of a cluster that `tessera init` sets up. Keys are ECDSA P-256 in PKCS #8, which all official clients read. */
import 'reflect-metadata';
import { createPrivateKey, createPublicKey, generateKeyPairSync, randomBytes, webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const DAY_MS = 86_400_000;
const CA_DAYS = 3650;
/** A certificate is valid from this long ago, so that a host whose clock is behind accepts it. */
const BACKDATE_MS = DAY_MS;

export function newPrivateKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: ALGORITHM.namedCurve });
  return privateKey.export({ type: 'pkcs8', format: 'pem' }) as string;
}

export interface Subject {
  readonly commonName: string;
  /** The private key in PEM. */
  readonly key: string;
  /** The names and addresses of a server. A certificate without them is valid only for a client. */
  readonly hosts?: readonly string[];
}

export class Authority {
  readonly #certificate: x509.X509Certificate;
  readonly #keys: webcrypto.CryptoKeyPair;

  private constructor(certificate: x509.X509Certificate, keys: webcrypto.CryptoKeyPair) {
    this.#certificate = certificate;
    this.#keys = keys;
  }

  /**
   * Keeps `certificate` if it outlives a certificate of `days`. Otherwise the CA gets a new certificate with the same
   * name and key, which verifies everything that the old one verifies.
   */
  static async open(key: string, certificate: string | undefined, days: number): Promise<Authority> {
    const keys = await importKeys(key);
    const existing = certificate === undefined ? undefined : new x509.X509Certificate(certificate);
    const publicKey = Buffer.from(await webcrypto.subtle.exportKey('spki', keys.publicKey));
    if (existing !== undefined && !publicKey.equals(Buffer.from(existing.publicKey.rawData))) {
      throw new Error('the private key does not belong to the certificate: restore both files from your backup');
    }
    if (existing !== undefined && existing.notAfter >= validity(days).notAfter) return new Authority(existing, keys);
    const created = await x509.X509CertificateGenerator.createSelfSigned({
      name: existing?.subjectName ?? `CN=Tessera CA ${randomBytes(4).toString('hex')}`,
      ...validity(CA_DAYS + days),
      keys,
      signingAlgorithm: ALGORITHM,
      extensions: [
        // One intermediate certificate is allowed, so that this CA can cross-sign its successor.
        new x509.BasicConstraintsExtension(true, 1, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
      ],
    });
    return new Authority(created, keys);
  }

  get pem(): string {
    return `${this.#certificate.toString('pem')}\n`;
  }

  async issue({ commonName, key, hosts }: Subject, days: number): Promise<string> {
    const { clientAuth, serverAuth } = x509.ExtendedKeyUsage;
    const names = hosts?.map((value) => ({ type: isIP(value) === 0 ? ('dns' as const) : ('ip' as const), value }));
    const certificate = await x509.X509CertificateGenerator.create({
      subject: [{ CN: [commonName] }],
      issuer: this.#certificate.subjectName,
      ...validity(days),
      publicKey: (await importKeys(key)).publicKey,
      signingKey: this.#keys.privateKey,
      signingAlgorithm: ALGORITHM,
      extensions: [
        new x509.BasicConstraintsExtension(false, undefined, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
        new x509.ExtendedKeyUsageExtension(names === undefined ? [clientAuth] : [serverAuth, clientAuth]),
        await x509.AuthorityKeyIdentifierExtension.create(this.#keys.publicKey),
        ...(names === undefined ? [] : [new x509.SubjectAlternativeNameExtension(names)]),
      ],
    });
    return `${certificate.toString('pem')}\n`;
  }
}

function validity(days: number): { readonly notBefore: Date; readonly notAfter: Date } {
  return { notBefore: new Date(Date.now() - BACKDATE_MS), notAfter: new Date(Date.now() + days * DAY_MS) };
}

async function importKeys(pem: string): Promise<webcrypto.CryptoKeyPair> {
  const key = createPrivateKey(pem);
  return {
    privateKey: key.toCryptoKey(ALGORITHM, false, ['sign']),
    publicKey: createPublicKey(key).toCryptoKey(ALGORITHM, true, ['verify']),
  };
}
