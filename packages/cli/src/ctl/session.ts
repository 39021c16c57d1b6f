/** Shared by all `ctl` commands: the connection and the output format that the global options select. */

import { decodePemFile, fromUtf8, silentLogger } from '@tessera/base';
import type { Client, ClientEnv, ConnectOptions } from '@tessera/client';
import { DEFAULT_KEYSPACE_ID, keyspaceModeOf } from '@tessera/codec';
import type { TlsOptions } from '@tessera/env';
import type { Command } from 'commander';
import { connectDetecting, type KeyKind } from '../common/connect-detecting.ts';
import type { CredentialFlags } from '../common/connection-options.ts';
import { UsageError } from '../common/failure.ts';
import { commandLine } from '../common/hint.ts';
import { readInput } from '../common/input.ts';
import { keysOf, parseEndpoints } from '../common/options.ts';

/** The client for PD's gRPC services. */
export type PdClient = Client['pd'];

export interface CtlOptions extends CredentialFlags {
  readonly pd: string;
  readonly embedded?: string;
  readonly storeConfig?: string;
  readonly format: 'table' | 'json';
  readonly json?: boolean;
  readonly timeout: string;
  readonly apiVersion?: string;
  readonly keyspace?: string;
}

export function isJson({ format, json: wanted }: CtlOptions): boolean {
  return format === 'json' || wanted === true;
}

/** Returns a ready-to-run `ctl` command line for the same cluster. */
export function ctlLine(options: CtlOptions, ...words: readonly string[]): string {
  const own = Object.entries(options).filter(([name]) => !options.fromProfile?.includes(name));
  const flags: Partial<CtlOptions> = Object.fromEntries(own);
  const { pd, embedded, profile, caPath, certPath, keyPath, tokenFile, keyspace } = flags;
  const target =
    embedded === undefined
      ? { '--profile': profile, '--pd': pd }
      : { '--embedded': embedded, '--store-config': flags.storeConfig };
  const apiVersion = flags.apiVersion === '1' && embedded !== undefined ? undefined : flags.apiVersion;
  const keys = { '--api-version': apiVersion, '--keyspace': keyspace };
  const files = { '--ca-path': caPath, '--cert-path': certPath, '--key-path': keyPath, '--token-file': tokenFile };
  const more = Object.entries({ ...target, ...keys, ...files }).flatMap(([flag, path]) =>
    path === undefined ? [] : [flag, path],
  );
  return commandLine(['ctl', ...more, ...words]);
}

/** Returns `--timeout` in milliseconds. */
export function timeoutOf({ timeout }: Pick<CtlOptions, 'timeout'>): number {
  const timeoutMs = Number(timeout) * 1000;
  if (timeoutMs > 0) return timeoutMs;
  throw new UsageError(`--timeout must be a positive number of seconds, got "${timeout}"`);
}

/**
 * Returns the authentication token, or undefined if there is none. It is read from a file or the environment, never
 * from the command line, which every user of the machine can read.
 */
export function tokenOf({ tokenFile }: Pick<CtlOptions, 'tokenFile'>): string | undefined {
  const text = tokenFile === undefined ? process.env['TESSERA_TOKEN'] : fromUtf8(readInput('token', tokenFile));
  return text?.trim() || undefined;
}

export function tlsOptions({
  caPath,
  certPath,
  keyPath,
}: Pick<CtlOptions, 'caPath' | 'certPath' | 'keyPath'>): TlsOptions | undefined {
  if (caPath === undefined && certPath === undefined && keyPath === undefined) return undefined;
  if ((certPath === undefined) !== (keyPath === undefined)) {
    throw new UsageError('--cert-path and --key-path must be used together');
  }
  const read = (path: string | undefined, what: string, kind: 'CERTIFICATE' | 'PRIVATE KEY') =>
    path === undefined ? undefined : decodePemFile(readInput(what, path), path, kind);
  const material = {
    ca: read(caPath, 'CA certificate', 'CERTIFICATE'),
    cert: read(certPath, 'certificate', 'CERTIFICATE'),
    key: read(keyPath, 'key', 'PRIVATE KEY'),
  };
  return { material: () => material };
}

interface ClientSettings {
  readonly pdEndpoints: readonly string[];
  readonly timeoutMs: number;
  readonly name: string;
  readonly tls?: TlsOptions;
  readonly token?: string;
}

function clientSettings(options: CtlOptions): ClientSettings {
  const timeoutMs = timeoutOf(options);
  const tls = tlsOptions(options);
  const token = tokenOf(options);
  const settings = { pdEndpoints: parseEndpoints(options.pd), timeoutMs, name: 'tessera-ctl' };
  return { ...settings, ...(tls && { tls }), ...(token !== undefined && { token }) };
}

/** The database that the global options select. Every connection of a command must use its `env`. */
export interface Target extends AsyncDisposable {
  readonly options: CtlOptions;
  readonly env: ClientEnv;
}

/** An embedded database is a cluster on a private network, on which its PD has the default address of `--pd`. */
export async function openTarget(command: Command): Promise<Target> {
  const options = command.optsWithGlobals<CtlOptions>();
  const timeoutMs = timeoutOf(options);
  if (options.embedded === undefined) {
    const { createNodeEnv } = await import('@tessera/env/node');
    return { options, env: createNodeEnv({ log: silentLogger }), [Symbol.asyncDispose]: async () => {} };
  }
  const { openDirectory } = await import('../common/open-directory.ts');
  const isSpecified = command.getOptionValueSourceWithGlobals('apiVersion') === 'cli' || options.keyspace !== undefined;
  const advice = 'check the path given to --embedded';
  const client = await openDirectory(options.embedded, {
    ...(isSpecified && keysOf(options)),
    timeoutMs,
    advice,
    storeConfigFile: options.storeConfig,
  });
  const { keyLayoutOf, portsOf } = await extension();
  const apiVersion = keyLayoutOf(client).apiVersion === 2 ? '2' : '1';
  return { options: { ...options, apiVersion }, env: portsOf(client), [Symbol.asyncDispose]: () => client.close() };
}

/** Commands that only call PD's HTTP API load nothing of the client. */
const extension = () => import('@tessera/client/extension');

/** Connects in the API version and keyspace of the options. The caller must close the client. */
export function connectTo({ options, env }: Pick<Target, 'options' | 'env'>): Promise<Client> {
  return connectDetecting({ ...clientSettings(options), ...keysOf(options), env }, undefined);
}

/** Connects, runs `action`, and closes the client even if `action` fails. */
export async function withClient(
  command: Command,
  action: (client: Client, options: CtlOptions) => Promise<void>,
  { detectFor, ...more }: Pick<ConnectOptions, 'onTrace'> & { readonly detectFor?: KeyKind | undefined } = {},
): Promise<void> {
  await using target = await openTarget(command);
  const { options, env } = target;
  const settings = { ...clientSettings(options), ...keysOf(options), ...more, env };
  const isGiven = command.getOptionValueSourceWithGlobals('apiVersion') === 'cli';
  const client = await connectDetecting(settings, isGiven ? undefined : detectFor);
  try {
    await action(client, options);
    // Locks that are left behind would block log backups and watches.
    await client.drain();
  } finally {
    await client.close();
  }
}

/** Returns the `detectFor` of a command on a prefix. An empty prefix and a complete V2 key span the keyspaces. */
export function detectionFor(prefix: Uint8Array, isRaw: boolean): KeyKind | undefined {
  if (prefix.length === 0 || keyspaceModeOf(prefix) !== undefined) return undefined;
  return isRaw ? 'raw' : 'transactional';
}

/**
 * Fails if the command uses API V1 keys on an API V2 cluster. A range operation would silently match nothing there,
 * whereas the point read issued here is rejected. `prefix` may also be a complete V2 key, which is not checked.
 */
export async function checkKeysExist(client: Client, prefix: Uint8Array, isRaw: boolean, ts?: bigint): Promise<void> {
  if ((await extension()).keyLayoutOf(client).apiVersion === 2 || detectionFor(prefix, isRaw) === undefined) return;
  if (isRaw) await client.raw.get(prefix);
  else await (await client.snapshot(ts)).get(prefix);
}

/** Like {@link withClient}, but connects only to PD's gRPC services. */
export async function withPdClient(
  command: Command,
  action: (pd: PdClient, options: CtlOptions) => Promise<void>,
): Promise<void> {
  await using target = await openTarget(command);
  await withPdOf(target, action);
}

export async function withPdOf(
  { options, env }: Pick<Target, 'options' | 'env'>,
  action: (pd: PdClient, options: CtlOptions) => Promise<unknown>,
): Promise<void> {
  const { connectPd } = await import('@tessera/client/pd');
  const pd = await connectPd(env, clientSettings(options));
  try {
    await action(pd, options);
  } finally {
    pd.close();
  }
}

/**
 * Like {@link withClient}, for one request on raw keys. Stores of API V2 reject it in API V1 before it has any effect, so
 * it is then repeated in the default keyspace. This keeps the command independent of all other regions.
 */
export function withRawClient(command: Command, action: Parameters<typeof withClient>[1]): Promise<void> {
  return withClient(command, async (client, options) => {
    try {
      await action(client, options);
    } catch (error) {
      const { isWrongApiVersion } = await import('@tessera/client/api-version');
      const { keyLayoutOf, inKeyspace } = await extension();
      const isGiven =
        command.getOptionValueSourceWithGlobals('apiVersion') === 'cli' || keyLayoutOf(client).apiVersion === 2;
      if (isGiven || !isWrongApiVersion(error)) throw error;
      await action(inKeyspace(client, DEFAULT_KEYSPACE_ID), options);
    }
  });
}
