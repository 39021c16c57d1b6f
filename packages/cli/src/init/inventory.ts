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
}

export interface Inventory {
  readonly version: 1;
  readonly apiVersion: 1 | 2;
  /** The hosts of the first PD members. The list never changes, because it identifies the cluster at bootstrap. */
  readonly founders: readonly string[];
  readonly hosts: readonly Host[];
  readonly clients: readonly { readonly name: string; readonly keyspace?: string }[];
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

export function memberName(host: string): string {
  return `pd-${host.replaceAll(':', '-')}`;
}
