/** Reads the config file of a command, and prints the result of `--config-check`. */
import { expiriesOf } from '@tessera/access/notices';
import { decodePemFile, decodeTextFile, describeError, isoTime, plural } from '@tessera/base';
import type { CertificateExpiry, Notices } from '@tessera/codec/store-report';
import { inspectTls } from '@tessera/env/node';
import { InvalidArgumentError, Option } from 'commander';
import { UsageError } from '../common/failure.ts';
import { readInput } from '../common/input.ts';
import { print } from '../common/terminal.ts';

/** TiKV's fully commented configuration template is less than a tenth of this. */
const CONFIG_BYTES_MAX = 1024 * 1024;

/** Returns an empty string without a path. Throws a usage error if the file is missing, too large or not text. */
export function readConfigFile(path: string | undefined): string {
  return path === undefined || path === ''
    ? ''
    : decodeTextFile(readInput('config file', path, CONFIG_BYTES_MAX), path);
}

/**
 * Returns the expiry of the certificates. Throws a usage error if a file is unreadable or the key does not belong to the
 * certificate. `config` belongs to a store or to PD.
 */
export function checkCertificates(config: object): CertificateExpiry[] {
  const values = config as Readonly<Record<string, unknown>>;
  if (values['security.cert-path'] === '') return [];
  const read = (key: string, kind: 'CERTIFICATE' | 'PRIVATE KEY'): Uint8Array => {
    const path = String(values[key]);
    return decodePemFile(readInput(`file of ${key},`, path), path, kind);
  };
  const material = {
    ca: read('security.ca-path' in values ? 'security.ca-path' : 'security.cacert-path', 'CERTIFICATE'),
    cert: read('security.cert-path', 'CERTIFICATE'),
    key: read('security.key-path', 'PRIVATE KEY'),
  };
  try {
    return expiriesOf(inspectTls(material));
  } catch (error) {
    const files = `${values['security.cert-path']} with the key ${values['security.key-path']}`;
    throw new UsageError(`cannot use the certificate ${files}: ${describeError(error)}`);
  }
}

/** Prints the result of `--config-check`, including the keys that the file sets but that have no effect. */
export function printConfigCheck(ignored: readonly string[], { expiries, unkept }: Notices): void {
  print('config check successful');
  for (const { key, reason } of unkept) print(`WARNING: ${key} is not enforced. ${reason}`);
  for (const { type, expiresMs, renewMs } of expiries) {
    const subject = type === 'ca' ? 'the CA certificate' : 'the certificate';
    const verb = Date.now() >= expiresMs ? 'expired' : 'expires';
    print(`${Date.now() >= renewMs ? 'WARNING: ' : ''}${subject} ${verb} at ${isoTime(expiresMs)}`);
  }
  const others = ignored.filter((path) => !unkept.some(({ key }) => key === path));
  if (others.length === 0) return;
  print(`without effect here: ${plural(others.length, 'key')}`);
  for (const key of others.toSorted()) print(`  ${key}`);
}

/** Returns the option of TiKV and its PD that names a Prometheus Pushgateway. Only the empty value, for none, is valid. */
export function metricsAddressOption(): Option {
  return new Option('--metrics-addr <address>').hideHelp().argParser((address) => {
    if (address === '') return address;
    throw new InvalidArgumentError('Tessera does not push metrics. Let Prometheus scrape /metrics instead.');
  });
}

/** Returns the entries whose value is not undefined. */
export function given<T extends Record<string, unknown>>(values: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as {
    [K in keyof T]?: Exclude<T[K], undefined>;
  };
}
