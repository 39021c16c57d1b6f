/** What `tessera init` knows about a cluster. It is stored as `cluster.json`, and all other files derive from it. */
import { isIP } from 'node:net';
import { UsageError } from '../common/failure.ts';
import { parseLabels } from '../common/options.ts';

export interface Host {
  /** The DNS name or IP address by which clients and other servers reach the host. */
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Whether the host runs a PD member, and how that member enters the cluster. Every host runs a store. */
  readonly pd?: 'founder' | 'joiner';
  /** The number of stores on the host. A host without it runs as many as its data directory has, or one. */
  readonly threads?: number | 'auto';
  /** Set if `threads` was lowered, so that the host removes its extra stores. */
  readonly shrinks?: boolean;
}

export interface Client {
  readonly name: string;
  readonly keyspace?: string;
  /** The hosts for which its certificate is also a server certificate. */
  readonly serves?: readonly string[];
}

export interface Inventory {
  readonly version: 1;
  readonly apiVersion: 1 | 2;
  /** The hosts of the first PD members. The list never changes, because it identifies the cluster at bootstrap. */
  readonly founders: readonly string[];
  readonly hosts: readonly Host[];
  readonly clients: readonly Client[];
  /** The hosts that run a TiDB server. They may also be hosts of stores. */
  readonly tidbHosts?: readonly string[];
  /** The directories to which the units allow backups. The default is {@link DEFAULT_BACKUP_DIRS}. */
  readonly backupDirs?: readonly string[];
  /** The last completed step of each rotation that is in progress. */
  readonly rotations?: { readonly [Secret in Rotated]?: 'prepare' | 'switch' | undefined };
}

/** The CA or the cluster token. */
export type Rotated = 'ca' | 'token';
export const ROTATION_STEPS = ['prepare', 'switch', 'finish'] as const;
export type RotationStep = (typeof ROTATION_STEPS)[number];

/** The ports of further stores would collide with the status ports, which begin at 20180. */
export const THREADS_MAX = 20;
export const DEFAULT_BACKUP_DIRS: readonly string[] = ['/backups'];
/** The user of all TiDB servers, and the common name of their certificates. */
export const TIDB_USER = 'tidb';

/** Rejects a directory that a unit cannot name, or that its other settings would hide. */
export function checkBackupDir(path: string): void {
  if (!/^(\/(?!\.\.?(\/|$))[\w.@+-]+)+\/?$/.test(path)) {
    throw new UsageError(
      `invalid backup directory "${path}": specify an absolute path of letters, digits and the characters _ . @ + -`,
    );
  }
  const hidden = /^\/(home|root|run\/user|tmp|var\/tmp)(?=\/|$)/.exec(path)?.[0];
  if (hidden !== undefined) {
    throw new UsageError(`invalid backup directory "${path}": the systemd units hide ${hidden} from the servers`);
  }
}

const DNS_NAME = /^(?=.{1,253}$)([a-z\d]([a-z\d-]{0,61}[a-z\d])?\.)*[a-z]([a-z\d-]{0,61}[a-z\d])?$/;
const LABEL = /^[A-Za-z\d]([\w.-]*[A-Za-z\d])?$/;

/** Parses `10.0.0.1` or `10.0.0.1,zone=a,rack=r1`. */
export function parseHost(text: string): Host {
  const [given = '', ...pairs] = text.split(',');
  const name = given.toLowerCase();
  if (/^(0\.0\.0\.0|::)$/.test(name) || name.includes('%') || (isIP(name) === 0 && !DNS_NAME.test(name))) {
    throw new UsageError(`invalid host "${given}": specify a reachable DNS name or IP address, without a user or port`);
  }
  if (pairs.some((pair) => !pair.includes('='))) {
    throw new UsageError(`invalid host "${text}": separate hosts with spaces, and write labels as HOST,zone=a`);
  }
  const labels = parseLabels(pairs.join(','));
  const invalid = Object.entries(labels)
    .flat()
    .find((word) => !LABEL.test(word));
  if (invalid !== undefined) {
    throw new UsageError(`invalid label "${invalid}" of host ${name}: use letters, digits, "-", "_" and "."`);
  }
  return { name, labels };
}

export function checkDistinct(hosts: readonly Host[]): void {
  const twice = hosts.find(({ name }, at) => hosts.findIndex((other) => other.name === name) !== at);
  if (twice !== undefined) throw new UsageError(`the cluster already has the host ${twice.name}`);
}

export function addressOf(host: string, port: number): string {
  return `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
}

export function pdUrls({ hosts }: Pick<Inventory, 'hosts'>): string[] {
  return hosts.filter(({ pd }) => pd !== undefined).map(({ name }) => `https://${addressOf(name, 2379)}`);
}

/** Returns the folder of a TiDB bundle. Its name differs from that of a store's bundle, which may be copied to the same host. */
export function tidbFolder(host: string): string {
  return `tidb/tidb-${host}`;
}

export function memberName(host: string): string {
  return `pd-${host.replaceAll(':', '-')}`;
}
