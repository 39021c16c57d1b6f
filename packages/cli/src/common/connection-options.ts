/**
 * The options with which a command reaches a cluster. A connection profile supplies defaults for them, so a command
 * reads only the options. The order of precedence is flags, `--profile`, `$TESSERA_TOKEN` and `$TESSERA_PROFILE`.
 */
import { describeError } from '@tessera/base';
import type { Profile } from '@tessera/client/profile';
import type { Command } from 'commander';
import { UsageError } from './failure.ts';
import { parseEndpoints } from './options.ts';

export interface CredentialFlags {
  readonly profile?: string;
  readonly caPath?: string;
  readonly certPath?: string;
  readonly keyPath?: string;
  readonly tokenFile?: string;
  /** The names of the options whose values come from a profile. */
  readonly fromProfile?: readonly string[];
}

export function addCredentialOptions(command: Command): Command {
  return command
    .option('--profile <file>', 'connection profile with PD endpoints and credentials (default: $TESSERA_PROFILE)')
    .option('--ca-path <file>', 'CA certificate of the cluster (PEM); enables TLS')
    .option('--cert-path <file>', 'client certificate for mutual TLS (PEM)')
    .option('--key-path <file>', 'private key of the client certificate (PEM)')
    .option(
      '--token-file <file>',
      'file with the authentication token, for clusters with security.users enabled (default: $TESSERA_TOKEN)',
    );
}

/** Adds `--pd` and the credentials. `usesCluster` is false for subcommands that must work without a valid profile. */
export function addConnectionOptions(command: Command, usesCluster = (_: Command): boolean => true): Command {
  command.option(
    '--pd <endpoints>',
    'comma-separated placement driver (PD) endpoints, or a tessera:// URL',
    '127.0.0.1:2379',
  );
  return addCredentialOptions(command).hook('preAction', async (_, action) => {
    if (!usesCluster(action)) return;
    await applyUrl(action);
    type Flags = { pd: string; embedded?: string; profile?: string; storeConfig?: string };
    const { pd, embedded, profile, storeConfig } = action.optsWithGlobals<Flags>();
    if (embedded === undefined && storeConfig !== undefined) throw new UsageError('--store-config requires --embedded');
    if (embedded === undefined) await applyProfile(action, isGiven(action, 'pd') ? parseEndpoints(pd) : undefined);
    else if (profile !== undefined) {
      throw new UsageError('--profile applies to a cluster and cannot be used with --embedded');
    }
  });
}

/** Replaces a URL in `--pd` by its endpoints, and sets the options that its parameters name. */
async function applyUrl(command: Command): Promise<void> {
  const options = command.optsWithGlobals<Record<string, string>>();
  const { pd = '' } = options;
  if (!/^(tessera|tikv):\/\/|^https?:\/\/.*\?/.test(pd)) return;
  const location = (await import('@tessera/kv/location')).parseLocation(pd, '--pd');
  if (location.kind !== 'cluster') return;
  const { kind: _, endpoints = [], ...parameters } = location;
  for (const [name, value] of Object.entries({ ...parameters, pd: endpoints.join(',') })) {
    const owner = lineage(command).find((each) => each.options.some((option) => option.attributeName() === name));
    if (owner === undefined) throw new UsageError(`this command has no --${name}, so remove ${name}= from the URL`);
    if (name !== 'pd' && isGiven(command, name) && options[name] !== value) {
      throw new UsageError(`the URL has ${name} "${value}", but --${name} is "${options[name]}"; remove one`);
    }
    owner.setOptionValueWithSource(name, value, 'cli');
  }
}

/**
 * Sets the options of `command` that the command line omits from the profile, if there is one. `endpoints` are those
 * that the command line names. The variable's credentials are sent only to endpoints that its profile lists.
 */
export async function applyProfile(command: Command, endpoints?: readonly string[]): Promise<void> {
  const { profile: named, apiVersion } = command.optsWithGlobals<{ profile?: string; apiVersion?: string }>();
  const path = named ?? (process.env['TESSERA_PROFILE'] || undefined);
  if (path === undefined) return;
  const profile = await read(path, named === undefined);
  const listed = profile.pd.map(hostAndPort);
  if (named === undefined && endpoints?.some((endpoint) => !listed.includes(hostAndPort(endpoint)))) return;
  const values = {
    ...profile,
    pd: profile.pd.join(','),
    apiVersion: profile.apiVersion?.toString(),
    ...(named === undefined && process.env['TESSERA_TOKEN'] && { tokenFile: undefined }),
    ...(isGiven(command, 'apiVersion') && apiVersion === '1' && { keyspace: undefined }),
  };
  const defaults = Object.entries(values).filter(([name, value]) => value !== undefined && !isGiven(command, name));
  // A parent's options override those of its subcommand, even if they are defaults.
  for (const each of lineage(command)) {
    for (const [name, value] of defaults) each.setOptionValueWithSource(name, value, 'config');
    each.setOptionValueWithSource('fromProfile', Object.keys(Object.fromEntries(defaults)), 'config');
  }
}

async function read(path: string, isFromVariable: boolean): Promise<Profile> {
  const { readProfile } = await import('@tessera/client/profile');
  return await readProfile(path).catch((error: unknown) => {
    throw new UsageError(`${describeError(error)}${isFromVariable ? ' (TESSERA_PROFILE names this file)' : ''}`);
  });
}

const hostAndPort = (endpoint: string): string => endpoint.replace(/^\w+:\/\/|\/$/g, '');

function isGiven(command: Command, name: string): boolean {
  return lineage(command).some((each) => each.getOptionValueSource(name) === 'cli');
}

function lineage(command: Command): Command[] {
  return command.parent === null ? [command] : [command, ...lineage(command.parent)];
}
