/** The operations of `tessera init`. Only they load the certificate library. */
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { encodeUsers, type Grant, hashSecret, newToken, parseToken, tokenText, type User } from '@tessera/access';
import { describeError, fromUtf8, must, silentLogger, utf8 } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { UsageError } from '../common/failure.ts';
import { printWarnings } from '../common/terminal.ts';
import { Authority, newPrivateKey } from './certificates.ts';
import type { ClusterDirectory } from './cluster-directory.ts';
import {
  mysqlOptions,
  pdConfig,
  profile,
  prometheusConfig,
  storeConfig,
  tidbConfig,
  tidbInitialSql,
} from './config-files.ts';
import {
  type Client,
  type Host,
  type Inventory,
  type Rotated,
  type RotationStep,
  TIDB_USER,
  tidbFolder,
} from './inventory.ts';
import { INSTALL_SCRIPT, pdUnit, storeUnit, TIDB_INSTALL_SCRIPT, tidbUnit } from './systemd.ts';

/** No user has this name, because user names contain no dots. */
const SERVER_NAME = 'server.tessera';
const INITIAL_USERS: readonly { name: string; folder: string; grant: Grant }[] = [
  { name: 'admin', folder: 'clients/admin', grant: { role: 'admin', prefix: new Uint8Array() } },
  // Every user may read metrics. A user needs a grant, so this one may read a prefix that has no keys.
  { name: 'prometheus', folder: 'prometheus', grant: { role: 'read', prefix: utf8('tessera-no-keys/') } },
];

const randomKey = (): string => `${randomBytes(32).toString('hex')}\n`;

/** The files that the last step of a rotation renames. */
const SUCCESSORS: Readonly<Record<Rotated, readonly (readonly [next: string, current: string])[]>> = {
  ca: [
    ['ca/next.key', 'ca/ca.key'],
    ['ca/next.pem', 'ca/ca.pem'],
  ],
  token: [['ca/next.token', 'ca/cluster.token']],
};
const ROOT_PASSWORD = 'tidb/root.password';

export class Setup {
  readonly #directory: ClusterDirectory;
  readonly #authority: Authority;
  readonly #days: number;

  private constructor(directory: ClusterDirectory, authority: Authority, days: number) {
    this.#directory = directory;
    this.#authority = authority;
    this.#days = days;
  }

  /** Opens the CA that signs for `inventory`. Certificates are valid for `days`. */
  static async open(directory: ClusterDirectory, inventory: Inventory, days: number): Promise<Setup> {
    checkPublishable(directory, inventory);
    const stem = inventory.rotations?.ca === 'switch' ? 'ca/next' : 'ca/ca';
    return new Setup(directory, await openAuthority(directory, stem, days), days);
  }

  static async create(directory: ClusterDirectory, inventory: Inventory, days: number): Promise<void> {
    directory.secret('ca/ca.key', newPrivateKey);
    directory.write('.gitignore', '*\n');
    directory.secret('ca/cluster.token', randomKey);
    const setup = await Setup.open(directory, inventory, days);
    const users = fromUtf8(encodeUsers(await setup.#createUsers()));
    for (const host of inventory.hosts) {
      await setup.addHost(host);
      if (host.pd !== undefined) directory.secret(`hosts/${host.name}/initial-users.json`, () => `${users}\n`);
    }
    publish(directory, inventory);
  }

  async addHost({ name }: Host): Promise<void> {
    this.#directory.secret(`hosts/${name}/master.key`, randomKey);
    this.#directory.secret(`hosts/${name}/server.key`, newPrivateKey);
    await this.#certifyServer('hosts', name);
  }

  async addTidb(name: string): Promise<void> {
    this.#directory.secret(ROOT_PASSWORD, () => `${randomBytes(16).toString('hex')}\n`);
    this.#directory.secret(`${tidbFolder(name)}/server.key`, newPrivateKey);
    await this.#certifyServer('tidb', name);
  }

  async addClient({ name, serves }: Client, folder = `clients/${name}`): Promise<void> {
    this.#directory.secret(`${folder}/client.key`, newPrivateKey);
    await this.#certify(`${folder}/client`, name, serves);
  }

  /** Issues a new certificate for every key, and returns their number. The keys stay, so each pair always matches. */
  async renew({ hosts, clients, tidbHosts = [] }: Inventory): Promise<number> {
    const issued = await Promise.all([
      ...hosts.map(({ name }) => this.#certifyServer('hosts', name)),
      ...tidbHosts.map((name) => this.#certifyServer('tidb', name)),
      ...clients.map(({ name, serves }) => this.#certify(`clients/${name}/client`, name, serves)),
      this.#certify('prometheus/client', 'prometheus'),
    ]);
    return issued.filter(Boolean).length;
  }

  async #createUsers(): Promise<User[]> {
    const { random } = createNodeEnv({ log: silentLogger });
    const users: User[] = [];
    for (const { name, folder, grant } of INITIAL_USERS) {
      await this.addClient({ name }, folder);
      const text = this.#directory.secret(`${folder}/client.token`, () => `${tokenText(newToken(random, name))}\n`);
      const { id, secret } = must(parseToken(text.trim()), 'init wrote the token');
      const tokens = [{ id, hash: await hashSecret(random, secret), createdMs: Date.now() }];
      users.push({ name, grants: [grant], commonNames: [name], tokens });
    }
    return users;
  }

  /** TiDB servers also call each other and themselves, so their certificates are valid in both directions too. */
  #certifyServer(kind: 'hosts' | 'tidb', name: string): Promise<boolean> {
    const [folder, commonName] = kind === 'tidb' ? [tidbFolder(name), TIDB_USER] : [`hosts/${name}`, SERVER_NAME];
    // A command on the host itself, or through an SSH tunnel, connects to a loopback address.
    return this.#certify(`${folder}/server`, commonName, [...new Set([name, 'localhost', '127.0.0.1'])]);
  }

  /** Writes `STEM.pem` for `STEM.key`. */
  async #certify(stem: string, commonName: string, hosts?: readonly string[]): Promise<boolean> {
    const directory = this.#directory;
    if (!directory.has(`${stem}.key`)) {
      printWarnings([`skipped ${directory.path(stem)}.pem, because its key is missing: copy the key back to renew it`]);
      return false;
    }
    const subject = { commonName, key: directory.read(`${stem}.key`), ...(hosts && { hosts }) };
    directory.write(`${stem}.pem`, await this.#authority.issue(subject, this.#days));

    return true;
  }
}

async function openAuthority(directory: ClusterDirectory, stem: string, days: number): Promise<Authority> {
  const existing = directory.has(`${stem}.pem`) ? directory.read(`${stem}.pem`) : undefined;
  const authority = await Authority.open(directory.read(`${stem}.key`), existing, days).catch((error: unknown) => {
    const files = `${directory.path(stem)}.key and ${directory.path(stem)}.pem`;
    throw new UsageError(`cannot use the CA in ${files}, which must have a P-256 key: ${describeError(error)}`);
  });
  directory.write(`${stem}.pem`, authority.pem);
  return authority;
}

/**
 * Performs one step of a rotation. After each step, a server with the new files and one with the previous files accept
 * each other, so the files can be installed one host at a time.
 *
 *   step      used      accepted
 *   prepare   current   current and next
 *   switch    next      current and next
 *   finish    next      next, which becomes the current one
 */
export async function rotate(
  directory: ClusterDirectory,
  inventory: Inventory,
  { secret, step, days }: { readonly secret: Rotated; readonly step: RotationStep; readonly days: number },
): Promise<void> {
  const rotations = { ...inventory.rotations, [secret]: step === 'finish' ? undefined : step };
  const changed = { ...inventory, rotations };
  if (step === 'finish') {
    for (const [next, current] of SUCCESSORS[secret]) directory.rename(next, current);
  } else if (step === 'prepare' && inventory.rotations?.[secret] === undefined) {
    checkPublishable(directory, inventory);
    if (secret === 'token') directory.secret('ca/next.token', randomKey);
    else {
      directory.secret('ca/next.key', newPrivateKey);
      await openAuthority(directory, 'ca/next', days);
    }
  } else if (step === 'switch' && secret === 'ca') {
    // The servers would reject a certificate of the old CA after the last step.
    const keyless = certifiedStems(inventory).find((stem) => !directory.has(`${stem}.key`));
    if (keyless !== undefined) {
      throw new UsageError(
        `${directory.path(keyless)}.key is missing: copy it back so that the new CA can certify it, or remove its owner from cluster.json`,
      );
    }
    await (await Setup.open(directory, changed, days)).renew(changed);
  }
  publish(directory, changed);
}

function certifiedStems({ hosts, clients, tidbHosts = [] }: Inventory): string[] {
  return [
    ...hosts.map(({ name }) => `hosts/${name}/server`),
    ...tidbHosts.map((name) => `${tidbFolder(name)}/server`),
    ...clients.map(({ name }) => `clients/${name}/client`),
    'prometheus/client',
  ];
}

/** Returns the files that are accepted in this step of a rotation, beginning with the one in use, as one text. */
function accepted(directory: ClusterDirectory, step: RotationStep | undefined, current: string, next: string): string {
  const names = step === undefined ? [current] : step === 'prepare' ? [current, next] : [next, current];
  return names.map((name) => `${directory.read(name).trim()}\n`).join('');
}

/** Fails if a bundle has a token that was put there manually, which {@link publish} would overwrite. */
export function checkBundleTokens(directory: ClusterDirectory, { hosts }: Inventory): void {
  const tokensIn = (name: string): string[] => (directory.has(name) ? directory.read(name).trim().split(/\s+/) : []);
  const known = ['ca/cluster.token', 'ca/next.token'].flatMap(tokensIn);
  const edited = hosts
    .map(({ name }) => `hosts/${name}/cluster.token`)
    .find((name) => directory.isEdited(name) && tokensIn(name).some((token) => !known.includes(token)));
  if (edited === undefined) return;
  throw new UsageError(
    `${directory.path(edited)} has a token that ${directory.path('ca/cluster.token')} lacks: ` +
      'put the token that the servers use into the second file, and delete the first',
  );
}

/** Fails if the last step of a rotation was interrupted, because a key may then not match its certificate. */
function checkPublishable(directory: ClusterDirectory, inventory: Inventory): void {
  for (const secret of ['ca', 'token'] as const) {
    const missing = SUCCESSORS[secret].find(([next]) => !directory.has(next));
    if (inventory.rotations?.[secret] === 'switch' && missing !== undefined) {
      throw new UsageError(
        `${directory.path(missing[0])} is missing: if init rotate-${secret} finish was interrupted, run it again`,
      );
    }
  }
}

/** Brings the files that derive from the inventory up to date, and saves the inventory. */
export function publish(directory: ClusterDirectory, inventory: Inventory): void {
  checkPublishable(directory, inventory);
  const generate = (folder: string, files: Readonly<Record<string, string | undefined>>): void => {
    for (const [name, text] of Object.entries(files)) {
      if (text === undefined) directory.retire(`${folder}/${name}`);
      else directory.generate(`${folder}/${name}`, text);
    }
  };
  const ca = accepted(directory, inventory.rotations?.ca, 'ca/ca.pem', 'ca/next.pem');
  const tokens = accepted(directory, inventory.rotations?.token, 'ca/cluster.token', 'ca/next.token');
  for (const host of inventory.hosts) {
    directory.generateSecret(`hosts/${host.name}/cluster.token`, tokens);
    if (host.pd !== 'founder') directory.remove(`hosts/${host.name}/initial-users.json`);
    generate(`hosts/${host.name}`, {
      'ca.pem': ca,
      'install.sh': INSTALL_SCRIPT,
      'store.toml': storeConfig(inventory, host),
      'tessera-store.service': storeUnit(inventory, host.threads, host.shrinks),
      'pd.toml': host.pd && pdConfig(inventory, host),
      'tessera-pd.service': host.pd && pdUnit(inventory),
    });
  }
  for (const name of inventory.tidbHosts ?? []) {
    const password = directory.read(ROOT_PASSWORD).trim();
    directory.generateSecret('tidb/root.cnf', mysqlOptions(password));
    directory.generate('tidb/ca.pem', ca);
    directory.generateSecret(`${tidbFolder(name)}/initialize.sql`, tidbInitialSql(password));
    generate(tidbFolder(name), {
      'ca.pem': ca,
      'install.sh': TIDB_INSTALL_SCRIPT,
      'tidb.toml': tidbConfig(inventory, name),
      'tidb.service': tidbUnit(inventory),
    });
  }
  for (const { name, keyspace } of inventory.clients) {
    generate(`clients/${name}`, { 'ca.pem': ca, 'profile.toml': profile(inventory, keyspace) });
  }
  directory.generate('prometheus/ca.pem', ca);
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
