/** The operations of `tessera init`. Only they load the certificate library. */
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { encodeUsers, type Grant, hashSecret, newToken, parseToken, tokenText, type User } from '@tessera/access';
import { fromUtf8, must, silentLogger, utf8 } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { UsageError } from '../common/failure.ts';
import { printWarnings } from '../common/terminal.ts';
import { Authority, newPrivateKey } from './certificates.ts';
import type { ClusterDirectory } from './cluster-directory.ts';
import { pdConfig, profile, prometheusConfig, storeConfig } from './config-files.ts';
import type { Host, Inventory } from './inventory.ts';
import { INSTALL_SCRIPT, PD_UNIT, STORE_UNIT } from './systemd.ts';

/** No user has this name, because user names contain no dots. */
const SERVER_NAME = 'server.tessera';
const INITIAL_USERS: readonly { name: string; folder: string; grant: Grant }[] = [
  { name: 'admin', folder: 'clients/admin', grant: { role: 'admin', prefix: new Uint8Array() } },
  // Every user may read metrics. A user needs a grant, so this one may read a prefix that has no keys.
  { name: 'prometheus', folder: 'prometheus', grant: { role: 'read', prefix: utf8('tessera-no-keys/') } },
];

const randomKey = (): string => `${randomBytes(32).toString('hex')}\n`;

export class Setup {
  readonly #directory: ClusterDirectory;
  readonly #authority: Authority;
  readonly #days: number;

  private constructor(directory: ClusterDirectory, authority: Authority, days: number) {
    this.#directory = directory;
    this.#authority = authority;
    this.#days = days;
  }

  /** Opens the CA of the directory. Certificates are valid for `days`. */
  static async open(directory: ClusterDirectory, days: number): Promise<Setup> {
    const existing = directory.has('ca/ca.pem') ? directory.read('ca/ca.pem') : undefined;
    const authority = await Authority.open(directory.read('ca/ca.key'), existing, days).catch((error: unknown) => {
      if (error instanceof UsageError) throw error;
      throw new UsageError(`cannot use the CA in ${directory.path('ca')}, which must have a P-256 key: ${error}`);
    });
    directory.write('ca/ca.pem', authority.pem);
    return new Setup(directory, authority, days);
  }

  static async create(directory: ClusterDirectory, inventory: Inventory, days: number): Promise<void> {
    directory.secret('ca/ca.key', newPrivateKey);
    directory.write('.gitignore', '*\n');
    directory.secret('ca/cluster.token', randomKey);
    const setup = await Setup.open(directory, days);
    const users = fromUtf8(encodeUsers(await setup.#createUsers()));
    for (const host of inventory.hosts) {
      await setup.addHost(host);
      if (host.pd !== undefined) directory.secret(`hosts/${host.name}/initial-users.json`, () => `${users}\n`);
    }
    publish(directory, inventory);
  }

  async addHost({ name }: Host): Promise<void> {
    const token = this.#directory.read('ca/cluster.token');
    this.#directory.secret(`hosts/${name}/cluster.token`, () => token);
    this.#directory.secret(`hosts/${name}/master.key`, randomKey);
    this.#directory.secret(`hosts/${name}/server.key`, newPrivateKey);
    await this.#certifyHost(name);
  }

  async addClient(name: string, folder = `clients/${name}`): Promise<void> {
    this.#directory.secret(`${folder}/client.key`, newPrivateKey);
    await this.#certify(`${folder}/client`, name);
  }

  /** Issues a new certificate for every key, and returns their number. The keys stay, so each pair always matches. */
  async renew({ hosts, clients }: Inventory): Promise<number> {
    const issued = await Promise.all([
      ...hosts.map(({ name }) => this.#certifyHost(name)),
      ...clients.map(({ name }) => this.#certify(`clients/${name}/client`, name)),
      this.#certify('prometheus/client', 'prometheus'),
    ]);
    return issued.filter(Boolean).length;
  }

  async #createUsers(): Promise<User[]> {
    const { random } = createNodeEnv({ log: silentLogger });
    const users: User[] = [];
    for (const { name, folder, grant } of INITIAL_USERS) {
      await this.addClient(name, folder);
      const text = this.#directory.secret(`${folder}/client.token`, () => `${tokenText(newToken(random, name))}\n`);
      const { id, secret } = must(parseToken(text.trim()), 'init wrote the token');
      const tokens = [{ id, hash: await hashSecret(random, secret), createdMs: Date.now() }];
      users.push({ name, grants: [grant], commonNames: [name], tokens });
    }
    return users;
  }

  #certifyHost(name: string): Promise<boolean> {
    // A command on the host itself, or through an SSH tunnel, connects to a loopback address.
    return this.#certify(`hosts/${name}/server`, SERVER_NAME, [...new Set([name, 'localhost', '127.0.0.1'])]);
  }

  /** Writes `STEM.pem` for `STEM.key`, and the CA certificate in the same folder. */
  async #certify(stem: string, commonName: string, hosts?: readonly string[]): Promise<boolean> {
    const directory = this.#directory;
    if (!directory.has(`${stem}.key`)) {
      printWarnings([`skipped ${directory.path(stem)}.pem, because its key is missing: copy the key back to renew it`]);
      return false;
    }
    const subject = { commonName, key: directory.read(`${stem}.key`), ...(hosts && { hosts }) };
    directory.write(`${stem}.pem`, await this.#authority.issue(subject, this.#days));
    directory.generate(stem.replace(/\w+$/, 'ca.pem'), this.#authority.pem);
    return true;
  }
}

/** Brings the files that derive from the inventory up to date, and saves the inventory. */
export function publish(directory: ClusterDirectory, inventory: Inventory): void {
  for (const host of inventory.hosts) {
    const files = {
      'install.sh': INSTALL_SCRIPT,
      'store.toml': storeConfig(inventory, host),
      'tessera-store.service': STORE_UNIT,
      ...(host.pd !== undefined && { 'pd.toml': pdConfig(inventory, host), 'tessera-pd.service': PD_UNIT }),
    };
    for (const [name, text] of Object.entries(files)) directory.generate(`hosts/${host.name}/${name}`, text);
  }
  for (const { name, keyspace } of inventory.clients) {
    directory.generate(`clients/${name}/profile.toml`, profile(inventory, keyspace));
  }
  const alerts = alertRules();
  if (alerts !== undefined) directory.generate('prometheus/alerts.yml', alerts);
  directory.generate('prometheus/prometheus.yml', prometheusConfig(inventory, directory.has('prometheus/alerts.yml')));
  directory.save(inventory);
}

/** Reads the alert rules from the package or the checkout. The single executable has none. */
function alertRules(): string | undefined {
  const root = import.meta.url.endsWith('.ts') ? '../../../..' : '..';
  const file = new URL(`${root}/etc/monitoring/alerts.yml`, import.meta.url);
  return existsSync(file) ? readFileSync(file, 'utf8') : undefined;
}
