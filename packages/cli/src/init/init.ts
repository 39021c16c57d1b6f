/** `tessera init`: writes everything that a secure cluster needs, and maintains those files later. */

import { plural } from '@tessera/base';
import { Argument, Command, Option } from 'commander';
import { UsageError } from '../common/failure.ts';
import { commandLine } from '../common/hint.ts';
import { parseCount, parseThreads } from '../common/options.ts';
import { print, printWarnings } from '../common/terminal.ts';
import {
  describeGrants,
  type GrantFlags,
  type GrantJson,
  grantsOf,
  isSameGrant,
  withGrantOptions,
} from '../ctl/grants.ts';
import { PdApi } from '../ctl/pd-api.ts';
import type { CtlOptions } from '../ctl/session.ts';
import type { UserJson } from '../ctl/user.ts';
import { ClusterDirectory } from './cluster-directory.ts';
import {
  checkBackupDir,
  checkDistinct,
  type Host,
  type Inventory,
  memberName,
  parseHost,
  pdUrls,
  ROTATION_STEPS,
  type Rotated,
  type RotationStep,
  THREADS_MAX,
  TIDB_USER,
  tidbFolder,
} from './inventory.ts';

interface InitFlags {
  readonly dir: string;
  readonly days: number;
  readonly pds?: number;
  readonly apiVersion?: string;
  readonly backupDir?: readonly string[];
  readonly threads?: number | 'auto';
}

const ADMIN_PROFILE = 'clients/admin/profile.toml';
const HOST_HELP = 'DNS name or IP address, optionally with store labels, as in 10.0.0.1,zone=a';

export function initCommand(): Command {
  const init = new Command('init')
    .description('write the certificates, keys, configuration and systemd units of a secure cluster')
    .argument('<hosts...>', `the hosts, each of which runs a store: ${HOST_HELP}`)
    .option('--dir <directory>', 'directory for the files of the cluster', 'tessera-cluster')
    .option('--days <count>', 'number of days for which new certificates are valid', parseCount(3650), 730)
    .option('--pds <count>', 'number of hosts that also run PD (default: 3, or 1 with fewer hosts)', parseCount(7))
    .addOption(
      new Option('--api-version <n>', 'API version, which cannot be changed later (default: 1)').choices(['1', '2']),
    )
    .option(
      '--backup-dir <directory>',
      'directory on the hosts to which the systemd units allow backups; repeatable (default: /backups)',
      (path: string, before: readonly string[] = []) => [...before, path],
    )
    .option(
      '--threads <count>',
      'number of stores on each host, or auto to let the host derive it from its cores and memory (default for a new host: auto)',
      parseThreads(THREADS_MAX),
    )
    .hook('preAction', (self, action) => {
      const { pds, apiVersion, backupDir, threads } = self.opts<InitFlags>();
      backupDir?.forEach(checkBackupDir);
      if (action === self) return;
      if ((pds ?? apiVersion) !== undefined) {
        throw new UsageError(`--pds and --api-version apply only to a new cluster, not to init ${action.name()}`);
      }
      if (threads !== undefined && !['update', 'add-host'].includes(action.name())) {
        throw new UsageError(
          `--threads applies to a new cluster, init add-host and init update, not to init ${action.name()}`,
        );
      }
      if (backupDir !== undefined && action.name() !== 'update') {
        throw new UsageError(`--backup-dir applies to a new cluster and to init update, not to init ${action.name()}`);
      }
    })
    .configureHelp({ showGlobalOptions: true })
    .action(create);
  init
    .command('add-host')
    .description('write the bundle of a new host, and update the other files')
    .argument('<host>', HOST_HELP)
    .option('--with-pd', 'also run a PD member on the host, which joins the running cluster')
    .action(addHost);
  init
    .command('remove-host')
    .description('remove a host that has left the cluster from the other files; its bundle is kept')
    .argument('<host>', 'name or address of the host')
    .action(removeHost);
  withGrantOptions(init.command('add-client'))
    .description('write the credentials of an application or of TiCDC, and create its user if it does not exist')
    .argument('<name>', 'user name, which is also the common name of the certificate')
    .option('--keyspace <name>', 'keyspace of the grants and of the profile, in API V2')
    .option(
      '--serves <hosts>',
      'comma-separated hosts on which the client also serves TLS; replaces those of an existing client. TiCDC needs this and --admin',
    )
    .action(addClient);
  init
    .command('add-tidb')
    .description('write the bundle of a TiDB server, and create its user in the running cluster')
    .argument('<host>', 'DNS name or IP address, which may also be that of a store')
    .action(addTidb);
  init
    .command('remove-tidb')
    .description('remove a TiDB server from the inventory; its bundle is kept')
    .argument('<host>', 'name or address of the host')
    .action(removeTidb);
  init
    .command('update')
    .description(
      'write all bundles again from cluster.json, after an upgrade or with another --backup-dir or --threads',
    )
    .argument('[hosts...]', 'the hosts to which --threads applies (default: all)')
    .action(update);
  init
    .command('renew')
    .description('issue new certificates for the existing keys of all hosts and clients')
    .action(renew);
  for (const [secret, name] of [
    ['ca', 'the CA and all certificates'],
    ['token', 'the cluster token'],
  ] as const) {
    const steps = 'prepare accepts the new one too, switch uses it, and finish drops the old one';
    init
      .command(`rotate-${secret}`)
      .description(`replace ${name} without downtime, in three steps; install the bundles after each`)
      .addArgument(new Argument('<step>', steps).choices(ROTATION_STEPS))
      .action((step: RotationStep, _: unknown, command: Command) => rotateSecret(secret, step, command));
  }
  return init;
}

async function create(names: readonly string[], flags: InitFlags, command: Command): Promise<void> {
  const given = names.map((name): Host => ({ ...parseHost(name), threads: flags.threads ?? 'auto' }));
  const mistyped = command.commands.find((each) => names[0]?.replaceAll('-', '') === each.name().replaceAll('-', ''));
  if (mistyped !== undefined) throw new UsageError(`"${names[0]}" is not a command, did you mean ${mistyped.name()}?`);
  checkDistinct(given);
  const { pds = given.length < 3 ? 1 : 3 } = flags;
  if (pds > given.length) throw new UsageError(`--pds ${pds} needs ${pds} hosts, but ${given.length} are specified`);
  const directory = new ClusterDirectory(flags.dir);
  directory.checkUnused();
  const inventory: Inventory = {
    version: 1,
    apiVersion: flags.apiVersion === '2' ? 2 : 1,
    founders: given.slice(0, pds).map(({ name }) => name),
    hosts: given.map((host, at) => (at < pds ? { ...host, pd: 'founder' } : host)),
    clients: [{ name: 'admin' }],
    ...(flags.backupDir && { backupDirs: flags.backupDir }),
  };
  const { Setup } = await import('./setup.ts');
  await Setup.create(directory, inventory, flags.days);
  if (given.length < 3 || pds < 3)
    printWarnings(['a cluster needs three stores and three PD members to survive the loss of a host']);
  print(`Wrote ${flags.dir}. It holds the CA's key and the master keys, so keep it private and back it up.`);
  printInstallation(directory, inventory.hosts);
  print(`Then check the cluster:\n  ${ctlLine(directory, 'doctor')}`);
}

async function addHost(text: string, { withPd }: { readonly withPd?: boolean }, command: Command): Promise<void> {
  const { directory, inventory, days, threads = 'auto' } = await load(command);
  const host: Host = { ...parseHost(text), threads, ...(withPd === true && { pd: 'joiner' }) };
  const hosts = [...inventory.hosts, host];
  checkDistinct(hosts);
  const { Setup, publish } = await import('./setup.ts');
  await (await Setup.open(directory, inventory, days)).addHost(host);
  publish(directory, { ...inventory, hosts });
  printInstallation(directory, [host]);
  if (withPd === true) print(ENDPOINTS_CHANGED);
}

const ENDPOINTS_CHANGED =
  'The PD endpoints have changed, so also deploy the other bundles, the profiles and prometheus.yml again.';

function findHost({ hosts }: Inventory, name: string): Host {
  const host = hosts.find((each) => each.name === name.toLowerCase());
  if (host !== undefined) return host;
  throw new UsageError(`there is no host ${name}: the hosts are ${hosts.map((each) => each.name).join(', ')}`);
}

async function removeHost(name: string, _: unknown, command: Command): Promise<void> {
  const { directory, inventory } = await load(command);
  const host = findHost(inventory, name);
  const hosts = inventory.hosts.filter((each) => each !== host);
  if (pdUrls({ hosts }).length === 0)
    throw new UsageError(`${name} runs the only PD member: add a host --with-pd first`);
  const { publish } = await import('./setup.ts');
  publish(directory, { ...inventory, hosts });
  print(`Removed ${name} from the files. If its servers are still members of the cluster, remove each of them:`);
  print(`  ${ctlLine(directory, 'store', 'delete', 'ID')}`);
  if (host.pd !== undefined)
    print(`  ${ctlLine(directory, 'member', 'delete', 'name', memberName(host.name))}\n${ENDPOINTS_CHANGED}`);
}

async function addClient(
  name: string,
  flags: GrantFlags & { readonly keyspace?: string; readonly serves?: string },
  command: Command,
): Promise<void> {
  const { directory, inventory, days } = await load(command);
  const existing = inventory.clients.find((client) => client.name === name);
  const { keyspace = existing?.keyspace } = flags;
  const serves = flags.serves?.split(',').map((host) => parseHost(host.trim()).name);
  if (!/^[A-Za-z\d][\w-]{0,63}$/.test(name)) {
    throw new UsageError(
      `invalid user name "${name}": use up to 64 letters, digits, - and _, starting with a letter or digit`,
    );
  }
  if (existing !== undefined && (serves === undefined || keyspace !== existing.keyspace)) {
    throw new UsageError(
      `${directory.path(`clients/${name}`)} already exists: change the user with ctl user change, or its hosts with --serves`,
    );
  }
  if (name === TIDB_USER) {
    throw new UsageError(`the name ${name} is reserved for TiDB servers: use init add-tidb, or choose another name`);
  }
  if (keyspace !== undefined && inventory.apiVersion === 1) {
    throw new UsageError('--keyspace needs a cluster with API version 2, but this one has version 1');
  }
  const { Setup, publish } = await import('./setup.ts');
  // A missing CA must be noticed before the user is created.
  const setup = await Setup.open(directory, inventory, days);
  const api = await adminApi(directory, keyspace);
  const created = await ensureUser(api, name, await grantsOf(api, flags), 'omit the permission options to keep them');
  const tokenFile = `clients/${name}/client.token`;
  // The token of a user that has been deleted is useless.
  if (created !== undefined) directory.remove(tokenFile);
  if (!directory.has(tokenFile)) {
    const { token } = created ?? (await api.post<NewToken>(`/users/${name}/tokens`));
    directory.secret(tokenFile, () => `${token}\n`);
  }
  const client = { name, ...(keyspace !== undefined && { keyspace }), ...(serves && { serves }) };
  await setup.addClient(client);
  publish(directory, { ...inventory, clients: [...inventory.clients.filter((one) => one !== existing), client] });
  print(
    created
      ? `Created the user ${name}.`
      : `The user ${name} already exists, and keeps its permissions and any earlier tokens.`,
  );
  const folder = directory.path(`clients/${name}`);
  if (serves === undefined) print(`Copy ${folder} to the application, and set TESSERA_PROFILE to its profile.toml.`);
  else print(`Copy ${folder} to ${serves.join(', ')}. The server uses ca.pem, client.pem and client.key.`);
}

interface NewToken {
  readonly id: string;
  readonly token: string;
}

/**
 * Lets a certificate with the common name `name` identify the user `name`. Returns the first token of the user if it
 * had to be created. An existing user must have exactly `grants`, unless that list is empty.
 */
async function ensureUser(
  api: PdApi,
  name: string,
  grants: readonly GrantJson[],
  remedy: string,
): Promise<NewToken | undefined> {
  const user = (await api.get<UserJson[]>('/users')).find((each) => each.name === name);
  if (user === undefined) {
    if (grants.length === 0) throw new UsageError("specify the user's permissions, for example with --read or --write");
    return await api.post<NewToken>('/users', { name, grants, common_names: [name] });
  }
  // A user may have been granted a namespace without its tables.
  const isMissing = grants.some((one) => !one.isImplied && !user.grants.some((other) => isSameGrant(one, other)));
  const isSurplus = user.grants.some((one) => !grants.some((other) => isSameGrant(one, other)));
  if (grants.length > 0 && (isMissing || isSurplus)) {
    const present = (await describeGrants(api, user.grants, {})).join(', ');
    throw new UsageError(`the user ${name} already exists with other permissions (${present}): ${remedy}`);
  }
  if (!user.common_names.includes(name))
    await api.put(`/users/${name}`, { common_names: [...user.common_names, name] });
  return undefined;
}

async function addTidb(text: string, _: unknown, command: Command): Promise<void> {
  const { directory, inventory, days } = await load(command);
  const { name, labels } = parseHost(text);
  const { tidbHosts = [] } = inventory;
  if (Object.keys(labels).length > 0) throw new UsageError(`invalid host "${text}": set TiDB's labels in tidb.toml`);
  if (tidbHosts.includes(name)) throw new UsageError(`the cluster already has a TiDB server on ${name}`);
  const { Setup, publish } = await import('./setup.ts');
  const setup = await Setup.open(directory, inventory, days);
  const api = await adminApi(directory, undefined);
  const remedy = `run ${ctlLine(directory, 'user', 'change', TIDB_USER, '--admin')}`;
  await ensureUser(api, TIDB_USER, await grantsOf(api, { admin: true }), remedy);
  await setup.addTidb(name);
  publish(directory, { ...inventory, tidbHosts: [...tidbHosts, name] });
  print(`Copy ${directory.path(tidbFolder(name))} and tidb-server to the host, and run there as root:`);
  print(`  sh tidb-${name}/install.sh tidb-server`);
  const [options, ca] = [directory.path('tidb/root.cnf'), directory.path('tidb/ca.pem')];
  print(`Then connect:\n  mysql --defaults-extra-file=${options} --ssl-ca=${ca} -h ${name}`);
  print("If the cluster already has TiDB's data, as after a restore, use the root.cnf that belongs to that data.");
}

async function removeTidb(name: string, _: unknown, command: Command): Promise<void> {
  const { directory, inventory } = await load(command);
  const { tidbHosts: before = [] } = inventory;
  const tidbHosts = before.filter((each) => each !== name.toLowerCase());
  if (tidbHosts.length === before.length) {
    throw new UsageError(`there is no TiDB server on ${name}: the hosts of TiDB are ${before.join(', ') || 'none'}`);
  }
  const { publish } = await import('./setup.ts');
  publish(directory, { ...inventory, tidbHosts });
  print(`Removed the TiDB server from the files. On ${name}, run: systemctl disable --now tidb; rm -r /etc/tidb`);
}

async function update(names: readonly string[], _: unknown, command: Command): Promise<void> {
  const { directory, inventory, backupDir, threads } = await load(command);
  if (names.length > 0 && threads === undefined)
    throw new UsageError('hosts can be named only together with --threads');
  const chosen = names.length === 0 ? inventory.hosts : names.map((name) => findHost(inventory, name));
  const hosts = inventory.hosts.map((host) =>
    threads !== undefined && chosen.includes(host) ? withThreads(host, threads) : host,
  );
  const { publish } = await import('./setup.ts');
  publish(directory, { ...inventory, hosts, ...(backupDir && { backupDirs: backupDir }) });
  printInstallation(directory, inventory.hosts, inventory.tidbHosts);
  print('Then restart each server whose unit or configuration has changed, and run "tessera ctl wait" after each.');
}

function withThreads({ shrinks, ...host }: Host, threads: number | 'auto'): Host {
  const mayHaveMore =
    threads !== 'auto' && (shrinks === true || typeof host.threads !== 'number' || host.threads > threads);
  return { ...host, threads, ...(mayHaveMore && { shrinks: true }) };
}

async function rotateSecret(secret: Rotated, step: RotationStep, command: Command): Promise<void> {
  const { directory, inventory, days } = await load(command);
  const done = inventory.rotations?.[secret];
  const after = (one: RotationStep | undefined): RotationStep | undefined =>
    ROTATION_STEPS[one === undefined ? 0 : ROTATION_STEPS.indexOf(one) + 1];
  if (step !== done && step !== after(done)) {
    throw new UsageError(`the next step is init rotate-${secret} ${after(done)}, not ${step}`);
  }
  const { rotate } = await import('./setup.ts');
  await rotate(directory, inventory, { secret, step, days });
  printInstallation(directory, inventory.hosts, secret === 'ca' ? inventory.tidbHosts : []);
  if (secret === 'ca') print('Copy the *.pem files to the clients and to Prometheus.');
  if (secret === 'ca' && step !== 'switch')
    print('Restart TiDB and other Go clients, which read the CA only at startup.');
  const next = after(step);
  if (next === undefined) print('That completes the rotation.');
  else
    print(
      `When that is done everywhere, run: ${commandLine(['init', '--dir', directory.path('.'), `rotate-${secret}`, next])}`,
    );
}

async function adminApi(directory: ClusterDirectory, keyspace: string | undefined): Promise<PdApi> {
  const [{ readProfile }, { createNodeEnv }, { silentLogger }] = await Promise.all([
    import('@tessera/client/profile'),
    import('@tessera/env/node'),
    import('@tessera/base'),
  ]);
  const { pd, apiVersion = 1, ...files } = await readProfile(directory.path(ADMIN_PROFILE));
  const keys = { apiVersion: String(apiVersion), ...(keyspace !== undefined && { keyspace }) };
  const options: CtlOptions = { ...files, ...keys, pd: pd.join(','), format: 'table', timeout: '10' };
  return new PdApi({ options, env: createNodeEnv({ log: silentLogger }) });
}

async function renew(_: unknown, command: Command): Promise<void> {
  const { directory, inventory, days } = await load(command);
  const { Setup, publish } = await import('./setup.ts');
  const count = await (await Setup.open(directory, inventory, days)).renew(inventory);
  publish(directory, inventory);
  print(
    `Renewed ${plural(count, 'certificate')} for ${plural(days, 'day')}. Copy the *.pem files to the clients and to Prometheus.`,
  );
  printInstallation(directory, inventory.hosts, inventory.tidbHosts);
}

async function load(command: Command): Promise<InitFlags & { directory: ClusterDirectory; inventory: Inventory }> {
  const flags = command.optsWithGlobals<InitFlags>();
  const directory = new ClusterDirectory(flags.dir);
  const inventory = directory.load();
  (await import('./setup.ts')).checkBundleTokens(directory, inventory);
  return { ...flags, directory, inventory };
}

function ctlLine(directory: ClusterDirectory, ...words: readonly string[]): string {
  return commandLine(['ctl', '--profile', directory.path(ADMIN_PROFILE), ...words]);
}

function printInstallation(
  directory: ClusterDirectory,
  hosts: readonly Host[],
  tidbHosts: readonly string[] = [],
): void {
  print('Copy each bundle to its host, and run its install.sh there as root:');
  for (const { name, pd } of hosts)
    print(`  ${directory.path(`hosts/${name}`)}  (${pd === undefined ? '' : 'PD and '}store)`);
  for (const name of tidbHosts) print(`  ${directory.path(tidbFolder(name))}  (TiDB)`);
}
