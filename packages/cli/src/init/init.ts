/** `tessera init`: writes everything that a secure cluster needs, and maintains those files later. */
import { Command, Option } from 'commander';
import { UsageError } from '../common/failure.ts';
import { commandLine } from '../common/hint.ts';
import { parseCount } from '../common/options.ts';
import { print, printWarnings } from '../common/terminal.ts';
import { type GrantFlags, grantsOf, withGrantOptions } from '../ctl/grants.ts';
import { PdApi } from '../ctl/pd-api.ts';
import type { CtlOptions } from '../ctl/session.ts';
import { ClusterDirectory } from './cluster-directory.ts';
import { checkDistinct, type Host, type Inventory, memberName, parseHost, pdUrls } from './inventory.ts';

interface InitFlags {
  readonly dir: string;
  readonly days: number;
  readonly pds?: number;
  readonly apiVersion?: string;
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
    .hook('preAction', (self, action) => {
      const { pds, apiVersion } = self.opts<InitFlags>();
      if (action === self || (pds ?? apiVersion) === undefined) return;
      throw new UsageError(`--pds and --api-version apply only to a new cluster, not to init ${action.name()}`);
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
    .description('create a user in the running cluster, and write its certificate, token and connection profile')
    .argument('<name>', 'user name, which is also the common name of the certificate')
    .option('--keyspace <name>', 'keyspace of the grants and of the profile, in API V2')
    .action(addClient);
  init
    .command('renew')
    .description('issue new certificates for the existing keys of all hosts and clients')
    .action(renew);
  return init;
}

async function create(names: readonly string[], flags: InitFlags, command: Command): Promise<void> {
  const given = names.map(parseHost);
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
  const { directory, inventory, days } = load(command);
  const host: Host = { ...parseHost(text), ...(withPd === true && { pd: 'joiner' }) };
  const hosts = [...inventory.hosts, host];
  checkDistinct(hosts);
  const { Setup, publish } = await import('./setup.ts');
  await (await Setup.open(directory, days)).addHost(host);
  publish(directory, { ...inventory, hosts });
  printInstallation(directory, [host]);
  if (withPd === true) print(ENDPOINTS_CHANGED);
}

const ENDPOINTS_CHANGED =
  'The PD endpoints have changed, so also deploy the other bundles, the profiles and prometheus.yml again.';

async function removeHost(name: string, _: unknown, command: Command): Promise<void> {
  const { directory, inventory } = load(command);
  const host = inventory.hosts.find((each) => each.name === name.toLowerCase());
  if (host === undefined) {
    throw new UsageError(
      `there is no host ${name}: the hosts are ${inventory.hosts.map((each) => each.name).join(', ')}`,
    );
  }
  const hosts = inventory.hosts.filter((each) => each !== host);
  if (pdUrls({ hosts }).length === 0)
    throw new UsageError(`${name} runs the only PD member: add a host --with-pd first`);
  const { publish } = await import('./setup.ts');
  publish(directory, { ...inventory, hosts });
  print(`Removed ${name} from the files. If its servers are still members of the cluster, remove them:`);
  print(`  ${ctlLine(directory, 'store', 'delete', 'ID')}`);
  if (host.pd !== undefined)
    print(`  ${ctlLine(directory, 'member', 'delete', 'name', memberName(host.name))}\n${ENDPOINTS_CHANGED}`);
}

async function addClient(
  name: string,
  flags: GrantFlags & { readonly keyspace?: string },
  command: Command,
): Promise<void> {
  const { directory, inventory, days } = load(command);
  const { keyspace } = flags;
  if (!/^[A-Za-z\d][\w-]{0,63}$/.test(name)) {
    throw new UsageError(
      `invalid user name "${name}": use up to 64 letters, digits, - and _, starting with a letter or digit`,
    );
  }
  if (inventory.clients.some((client) => client.name === name)) {
    throw new UsageError(`${directory.path(`clients/${name}`)} already exists: change the user with ctl user change`);
  }
  if (keyspace !== undefined && inventory.apiVersion === 1) {
    throw new UsageError('--keyspace needs a cluster with API version 2, but this one has version 1');
  }
  const { Setup, publish } = await import('./setup.ts');
  // A missing CA must be noticed before the user is created.
  const setup = await Setup.open(directory, days);
  const tokenFile = `clients/${name}/client.token`;
  if (directory.has(tokenFile))
    printWarnings([`kept ${directory.path(tokenFile)} and its user, and did not change the grants`]);
  else {
    const api = await adminApi(directory, keyspace);
    const grants = await grantsOf(api, flags);
    if (grants.length === 0) throw new UsageError("specify the user's permissions, for example with --read or --write");
    const { token } = await api.post<{ token: string }>('/users', { name, grants, common_names: [name] });
    directory.secret(tokenFile, () => `${token}\n`);
  }
  await setup.addClient(name);
  publish(directory, {
    ...inventory,
    clients: [...inventory.clients, { name, ...(keyspace !== undefined && { keyspace }) }],
  });
  print(
    `Created the user ${name}. Copy ${directory.path(`clients/${name}`)} to the application, and set TESSERA_PROFILE to its profile.toml.`,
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
  const { directory, inventory, days } = load(command);
  const { Setup, publish } = await import('./setup.ts');
  const count = await (await Setup.open(directory, days)).renew(inventory);
  publish(directory, inventory);
  print(`Renewed ${count} certificates for ${days} days. Copy the *.pem files to the clients and to Prometheus.`);
  printInstallation(directory, inventory.hosts);
}

function load(command: Command): { directory: ClusterDirectory; inventory: Inventory; days: number } {
  const { dir, days } = command.optsWithGlobals<InitFlags>();
  const directory = new ClusterDirectory(dir);
  return { directory, inventory: directory.load(), days };
}

function ctlLine(directory: ClusterDirectory, ...words: readonly string[]): string {
  return commandLine(['ctl', '--profile', directory.path(ADMIN_PROFILE), ...words]);
}

function printInstallation(directory: ClusterDirectory, hosts: readonly Host[]): void {
  print('Copy each bundle to its host, and run its install.sh there as root:');
  for (const { name, pd } of hosts)
    print(`  ${directory.path(`hosts/${name}`)}  (${pd === undefined ? '' : 'PD and '}store)`);
}
