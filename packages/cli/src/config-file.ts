/** Reads the config file of a command, and prints the result of `--config-check`. */
import { decodePemFile, decodeTextFile } from '@tessera/base';
import { readInput } from './input.ts';
import { print } from './terminal.ts';

/** TiKV's fully commented configuration template is less than a tenth of this. */
const CONFIG_BYTES_MAX = 1024 * 1024;

/** Returns an empty string without a path. Throws a usage error if the file is missing, too large or not text. */
export function readConfigFile(path: string | undefined): string {
  return path === undefined ? '' : decodeTextFile(readInput('config file', path, CONFIG_BYTES_MAX), path);
}

const PEM_KEYS = ['security.ca-path', 'security.cacert-path', 'security.cert-path', 'security.key-path'];

/** Throws a usage error that names the key of an unreadable certificate. `config` belongs to a store or to PD. */
export function checkCertificates(config: object): void {
  const values = config as Readonly<Record<string, unknown>>;
  for (const key of PEM_KEYS) {
    const path = values[key];
    if (typeof path !== 'string' || path === '') continue;
    decodePemFile(
      readInput(`file of ${key},`, path),
      path,
      key === 'security.key-path' ? 'PRIVATE KEY' : 'CERTIFICATE',
    );
  }
}

/** Prints the result of `--config-check`, including the keys that the file sets but that have no effect. */
export function printConfigCheck(ignored: readonly string[]): void {
  print('config check successful');
  if (ignored.length === 0) return;
  print(`without effect here: ${ignored.length} ${ignored.length === 1 ? 'key' : 'keys'}`);
  for (const key of ignored.toSorted()) print(`  ${key}`);
}

/** Returns the entries whose value is not undefined. */
export function given<T extends Record<string, unknown>>(values: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as {
    [K in keyof T]?: Exclude<T[K], undefined>;
  };
}
