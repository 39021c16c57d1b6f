/** `ctl user`: manages users, permissions and tokens. Changes take effect on all servers within seconds. */
import { fromHex, toHex } from '@tessera/base';
import { Command, Option } from 'commander';
import { UsageError } from '../failure.ts';
import { json, print } from '../terminal.ts';
import { type KeyForm, readKey, shownKey, withKeyForm } from './key-text.ts';
import { table } from './listing.ts';
import { segment, withPd } from './pd-api.ts';
import { isJson } from './session.ts';

interface GrantJson {
  readonly role: string;
  /** The key prefix in hex. */
  readonly prefix: string;
}

interface UserJson {
  readonly name: string;
  readonly grants: readonly GrantJson[];
  readonly common_names: readonly string[];
  readonly tokens: readonly { readonly id: string; readonly created_ms: number }[];
}

interface Rights extends KeyForm {
  readonly read?: readonly string[];
  readonly write?: readonly string[];
  readonly admin?: boolean;
  readonly commonName?: readonly string[];
}

export function userCommand(): Command {
  return new Command('user')
    .description('manage users, permissions and tokens for authentication and authorization (security.users)')
    .addCommand(listCommand(), { isDefault: true })
    .addCommand(addCommand())
    .addCommand(changeCommand())
    .addCommand(removeCommand())
    .addCommand(tokenCommand());
}

/** Builds a repeatable option that collects key prefixes. Without a value, the option applies to all keys. */
function prefixes(flags: string, about: string): Option {
  return new Option(flags, about)
    .preset('')
    .argParser((prefix: string, before: readonly string[] | undefined) => [...(before ?? []), prefix]);
}

function withRights(command: Command): Command {
  return withKeyForm(
    command
      .addOption(
        prefixes(
          '--read [prefix]',
          'grant read access to the keys with this prefix, or to all keys if it is omitted; repeatable',
        ),
      )
      .addOption(
        prefixes(
          '--write [prefix]',
          'grant read and write access to the keys with this prefix, or to all keys if it is omitted; repeatable',
        ),
      )
      .option('--admin', 'grant the admin role, which allows all operations')
      .option(
        '--common-name <name...>',
        'common names (CN) of client certificates that authenticate as this user without a token',
      ),
    'prefixes',
  );
}

async function grantsOf(rights: Rights): Promise<GrantJson[]> {
  const grants: GrantJson[] = rights.admin === true ? [{ role: 'admin', prefix: '' }] : [];
  for (const role of ['read', 'write'] as const) {
    for (const text of rights[role] ?? []) {
      grants.push({ role, prefix: toHex(await readKey(text, rights)) });
    }
  }
  return grants;
}

function listCommand(): Command {
  return withKeyForm(
    new Command('list').description('list all users with their permissions and token IDs (default subcommand)'),
    'prefixes',
  ).action((form: KeyForm, command: Command) =>
    withPd(command, async (api, options) => {
      const users = await api.get<UserJson[]>('/users');
      if (isJson(options)) return print(json(users));
      if (users.length === 0) return print('there are no users');
      const rows = users.map(({ name, grants, common_names: names, tokens }) => [
        name,
        grants.map((grant) => shownGrant(grant, form)).join(', '),
        names.join(', '),
        tokens
          .map(({ id, created_ms: createdMs }) => `${id} (${new Date(createdMs).toISOString().slice(0, 10)})`)
          .join(', '),
      ]);
      print(table(['NAME', 'MAY', 'COMMON NAMES', 'TOKENS'], rows));
    }),
  );
}

function shownGrant({ role, prefix }: GrantJson, form: KeyForm): string {
  return prefix === '' ? role : `${role} ${shownKey(fromHex(prefix) ?? new Uint8Array(), form)}*`;
}

function addCommand(): Command {
  return withRights(
    new Command('add')
      .description('create a user and print its token, which is shown only once')
      .argument('<name>', 'user name'),
  ).action((name: string, rights: Rights, command: Command) =>
    withPd(command, async (api, options) => {
      const grants = await grantsOf(rights);
      if (grants.length === 0) throw new UsageError("specify the user's permissions with --read, --write or --admin");
      const body = { name, grants, common_names: rights.commonName ?? [] };
      const made = await api.post<{ id: string; token: string }>('/users', body);
      print(isJson(options) ? json(made) : made.token);
    }),
  );
}

function changeCommand(): Command {
  return withRights(
    new Command('change')
      .description('replace the permissions or the certificate common names of a user')
      .argument('<name>', 'user name'),
  ).action((name: string, rights: Rights, command: Command) =>
    withPd(command, async (api) => {
      const grants = await grantsOf(rights);
      if (grants.length === 0 && rights.commonName === undefined) {
        throw new UsageError('specify what to change with --read, --write, --admin or --common-name');
      }
      const body = {
        ...(grants.length > 0 && { grants }),
        ...(rights.commonName !== undefined && { common_names: rights.commonName }),
      };
      api.report(await api.put(`/users/${segment(name)}`, body));
    }),
  );
}

function removeCommand(): Command {
  return new Command('remove')
    .description('delete a user and revoke all its tokens')
    .argument('<name>', 'user name')
    .action((name: string, _, command: Command) =>
      withPd(command, async (api) => api.report(await api.delete(`/users/${segment(name)}`))),
    );
}

function tokenCommand(): Command {
  const add = new Command('add')
    .description('create an additional token, for example for token rotation; it is shown only once')
    .argument('<name>', 'user name')
    .action((name: string, _, command: Command) =>
      withPd(command, async (api, options) => {
        const made = await api.post<{ id: string; token: string }>(`/users/${segment(name)}/tokens`);
        print(isJson(options) ? json(made) : made.token);
      }),
    );
  const remove = new Command('remove')
    .description('revoke a token')
    .argument('<name>', 'user name')
    .argument('<id>', 'token ID: the middle part of the token, which ctl user list shows')
    .action((name: string, id: string, _, command: Command) =>
      withPd(command, async (api) => api.report(await api.delete(`/users/${segment(name)}/tokens/${segment(id)}`))),
    );
  return new Command('token')
    .description('create and revoke the authentication tokens of a user')
    .addCommand(add)
    .addCommand(remove);
}
