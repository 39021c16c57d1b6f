/**
 * Connection profiles. A profile is a TOML file with the addresses of a cluster and the credentials of one client:
 *
 *   pd = ["https://10.0.0.1:2379", "https://10.0.0.2:2379"]
 *   ca-path = "ca.pem"
 *   cert-path = "client.pem"
 *   key-path = "client.key"
 *   token-file = "client.token"
 *
 * Its keys are named after the flags of the commands, and its paths are relative to the file.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { dirname, resolve } from 'node:path';
import { decodePemFile, decodeTextFile, describeError, nearestKey } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { APP_NAME, checkScope, given, NAME, type Rule, rule } from '@tessera/client-core/option-check';
import type { TlsOptions } from '@tessera/env';
import { nodeVariables, readSmallFile } from '@tessera/env/node';

/** The contents of a profile, with absolute paths. */
export interface Profile {
  readonly pd: readonly string[];
  readonly caPath?: string;
  readonly certPath?: string;
  readonly keyPath?: string;
  readonly tokenFile?: string;
  readonly apiVersion?: 1 | 2;
  readonly keyspace?: string;
  /** The option `app` of `open`. `connect` rejects it, because its client reaches the keys of all apps. */
  readonly app?: string;
}

/** The options of {@link connect} that a profile supplies. */
export interface ProfileOptions {
  readonly pdEndpoints: readonly string[];
  readonly tls?: TlsOptions;
  readonly token?: () => string;
  readonly apiVersion?: 1 | 2;
  readonly keyspace?: string;
}

const isAddress = (value: unknown): boolean =>
  typeof value === 'string' && /^(https?:\/\/)?[^\s,/@]+:\d+\/?$/.test(value);

const KEYS: ReadonlyMap<string, Rule> = new Map([
  ['pd', rule((pd) => Array.isArray(pd) && pd.length > 0 && pd.every(isAddress), 'a list such as ["10.0.0.1:2379"]')],
  ['ca-path', NAME],
  ['cert-path', NAME],
  ['key-path', NAME],
  ['token-file', NAME],
  ['api-version', rule((version) => version === 1 || version === 2, '1 or 2')],
  ['keyspace', NAME],
  ['app', APP_NAME],
]);

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file',
  EACCES: 'permission denied',
  EISDIR: 'it is a directory',
};

/** Returns the path in the environment variable `TESSERA_PROFILE`, or undefined if it is unset or empty. */
export function defaultProfilePath(): string | undefined {
  return nodeVariables['TESSERA_PROFILE'] || undefined;
}

/** Parses and validates a profile, without reading the files that it names. */
export async function readProfile(path: string): Promise<Profile> {
  // Loaded here, so that a client without a profile needs no TOML parser.
  const { readToml, TomlFault } = await import('@tessera/base/toml');
  const invalid = (problem: string): Error => new InvalidArgumentError(`invalid profile ${path}: ${problem}`);
  const text = read('profile', path, decodeTextFile);
  let document: Readonly<Record<string, unknown>>;
  try {
    document = readToml(text);
  } catch (error) {
    throw error instanceof TomlFault ? invalid(`line ${error.line}: ${error.message}`) : error;
  }
  for (const [key, value] of Object.entries(document)) {
    const check = KEYS.get(key);
    if (check === undefined) {
      const near = nearestKey(key, [...KEYS.keys()]);
      const hint = near === undefined ? `the keys are ${[...KEYS.keys()].join(', ')}` : `did you mean "${near}"?`;
      throw invalid(`unknown key "${key}"; ${hint}`);
    }
    const expected = check(value);
    if (expected !== undefined) throw invalid(`${key} must be ${expected}`);
  }
  const { pd, keyspace, app, 'api-version': apiVersion = keyspace === undefined ? undefined : 2 } = document;
  if (pd === undefined) throw invalid('the key pd is missing, as in pd = ["10.0.0.1:2379"]');
  if ('cert-path' in document !== 'key-path' in document) throw invalid('set both cert-path and key-path, or neither');
  if (keyspace !== undefined && apiVersion === 1) throw invalid('keyspace needs api-version = 2');
  const file = (key: string): string | undefined =>
    key in document ? resolve(dirname(path), document[key] as string) : undefined;
  const files = {
    caPath: file('ca-path'),
    certPath: file('cert-path'),
    keyPath: file('key-path'),
    tokenFile: file('token-file'),
  };
  return given({ pd, ...files, apiVersion, keyspace, app }) as unknown as Profile;
}

/**
 * Reads a connection profile and the files that it names, and returns the options for {@link connect}. Certificates
 * are read again for each new connection and the token for each new call, so replacing them needs no restart. Rejects with
 * {@link InvalidArgumentError} if a file is missing or invalid, or if the profile has an `app`, which only `open` can apply.
 */
export async function loadProfile(path: string): Promise<ProfileOptions> {
  return optionsOf(await readProfile(path), path, false);
}

function optionsOf(profile: Profile, path: string, appliesApp: boolean): ProfileOptions {
  if (profile.app !== undefined && !appliesApp) {
    throw new InvalidArgumentError(
      `the profile ${path} is only for the app "${profile.app}", but this connection would reach the data of all apps; ` +
        'pass the profile to open(), or use a profile without an app',
    );
  }
  const { pd, caPath, certPath, tokenFile, apiVersion, keyspace } = profile;
  const token = tokenFile === undefined ? undefined : followToken(tokenFile, path);
  const tls = (caPath ?? certPath) === undefined ? undefined : followFiles(profile);
  return { pdEndpoints: pd, ...given({ tls, token, apiVersion, keyspace }) };
}

/**
 * Fills in the options that the caller did not set. The variable applies only if the caller names no cluster. With
 * `appliesApp`, the caller takes care of the profile's `app`.
 */
export async function applyProfile<
  O extends Pick<ProfileOptions, 'apiVersion' | 'keyspace'> & { readonly profile?: string },
>({ profile, ...options }: O, appliesApp = false): Promise<O & ProfileOptions> {
  const path = profile ?? defaultProfilePath();
  if (path === undefined) {
    throw new InvalidArgumentError(
      "connect needs a list of PD endpoints, as in { pdEndpoints: ['127.0.0.1:2379'] }, or a connection profile in " +
        'the option profile or the environment variable TESSERA_PROFILE',
    );
  }
  if (NAME(path) !== undefined) throw new InvalidArgumentError('connect: profile must be the path of a file');
  checkScope('connect', options, 'keyspace');
  const { keyspace, ...loaded } = optionsOf(await readProfile(path), path, appliesApp);
  // A keyspace implies API V2, as it does within a profile.
  const implied = options.keyspace === undefined ? {} : { apiVersion: 2 as const };
  const inherited = options.apiVersion === 1 ? {} : given({ keyspace });
  return { ...loaded, ...inherited, ...implied, ...given(options) } as O & ProfileOptions;
}

/** While the file is being replaced, it may be missing or empty. The last token is used until then. */
function followToken(tokenFile: string, profilePath: string): () => string {
  const load = (): string => read('token', tokenFile, decodeTextFile).trim();
  let current = load();
  if (current === '') {
    throw new InvalidArgumentError(`the token file ${tokenFile} of the profile ${profilePath} is empty`);
  }
  return () => {
    try {
      current = load() || current;
    } catch {
      // The server decides whether the last token is still valid.
    }
    return current;
  };
}

/** While the files are being replaced, they may be missing or may not match. The last valid set is used until then. */
function followFiles({ caPath, certPath, keyPath }: Profile): TlsOptions {
  const pem = (what: string, path: string | undefined, kind: 'CERTIFICATE' | 'PRIVATE KEY'): Uint8Array | undefined =>
    path === undefined ? undefined : read(what, path, (bytes) => decodePemFile(bytes, path, kind));
  const load = (): ReturnType<TlsOptions['material']> => {
    const ca = pem('CA certificate', caPath, 'CERTIFICATE');
    const cert = pem('certificate', certPath, 'CERTIFICATE');
    const key = pem('key', keyPath, 'PRIVATE KEY');
    if (cert !== undefined && key !== undefined && !isPair(cert, key)) {
      throw new InvalidArgumentError(`${keyPath} is not the private key of the certificate ${certPath}`);
    }
    return { ca, cert, key };
  };
  let current = load();
  return {
    material() {
      try {
        current = load();
      } catch (error) {
        // The files are being replaced. The last valid ones stay in use.
        if (!(error instanceof InvalidArgumentError)) throw error;
      }
      return current;
    },
  };
}

function isPair(cert: Uint8Array, key: Uint8Array): boolean {
  try {
    return new X509Certificate(cert).checkPrivateKey(createPrivateKey(Buffer.from(key)));
  } catch {
    // OpenSSL cannot parse the certificate or the key.
    return false;
  }
}

function read<T>(what: string, path: string, decode: (bytes: Uint8Array, path: string) => T): T {
  try {
    return decode(readSmallFile(path), path);
  } catch (error) {
    const reason = REASONS[(error as { code?: string }).code ?? ''] ?? describeError(error);
    throw new InvalidArgumentError(`cannot read the ${what} ${path}: ${reason}`);
  }
}
