/** `ctl user`: manages users, permissions and tokens. Changes take effect on all servers within seconds. */
import { Command } from 'commander';
import { UsageError } from '../common/failure.ts';
import { json, print } from '../common/terminal.ts';
import { describeGrants, type GrantFlags, type GrantJson, grantsOf, withGrantOptions } from './grants.ts';
import { type KeyForm, withKeyForm } from './key-text.ts';
import { table } from './listing.ts';
import { ApiCommand, segment } from './pd-api.ts';
import { isJson } from './session.ts';

export interface UserJson {
  readonly name: string;
  readonly grants: readonly GrantJson[];
  readonly common_names: readonly string[];
  readonly tokens: readonly { readonly id: string; readonly created_ms: number }[];
}

type Rights = GrantFlags & {
  readonly commonName?: readonly string[];
};

export function userCommand(): Command {
  return new Command('user')
    .description('manage users, permissions and tokens for authentication and authorization (security.users)')
    .addCommand(listCommand(), { isDefault: true })
    .addCommand(addCommand())
    .addCommand(changeCommand())
    .addCommand(removeCommand())
    .addCommand(tokenCommand());
}

function withRights<C extends Command>(command: C): C {
  return withGrantOptions(command).option(
    '--common-name <name...>',
    'common names (CN) of client certificates that authenticate as this user without a token',
  );
}

function listCommand(): Command {
  return withKeyForm(
    new ApiCommand('list').description('list all users with their permissions and token IDs (default subcommand)'),
    'prefixes',
  ).apiAction(async (api, form: KeyForm) => {
    const users = await api.get<UserJson[]>('/users');
    if (isJson(api.options)) return print(json(users));
    if (users.length === 0) return print('there are no users');
    const rights: string[] = [];
    for (const { grants } of users) rights.push((await describeGrants(api, grants, form)).join(', '));
    const rows = users.map(({ name, common_names: names, tokens }, at) => [
      name,
      rights[at] ?? '',
      names.join(', '),
      tokens
        .map(({ id, created_ms: createdMs }) => `${id} (${new Date(createdMs).toISOString().slice(0, 10)})`)
        .join(', '),
    ]);
    print(table(['NAME', 'MAY', 'COMMON NAMES', 'TOKENS'], rows));
  });
}

function addCommand(): Command {
  return withRights(
    new ApiCommand('add')
      .description('create a user and print its token, which is shown only once')
      .argument('<name>', 'user name'),
  ).apiAction(async (api, name: string, rights: Rights) => {
    const grants = await grantsOf(api, rights);
    if (grants.length === 0) throw new UsageError("specify the user's permissions with --read, --write or --admin");
    const body = { name, grants, common_names: rights.commonName ?? [] };
    const made = await api.post<{ id: string; token: string }>('/users', body);
    print(isJson(api.options) ? json(made) : made.token);
  });
}

function changeCommand(): Command {
  return withRights(
    new ApiCommand('change')
      .description('replace the permissions or the certificate common names of a user')
      .argument('<name>', 'user name'),
  ).apiAction(async (api, name: string, rights: Rights) => {
    const grants = await grantsOf(api, rights);
    if (grants.length === 0 && rights.commonName === undefined) {
      throw new UsageError('specify what to change with --read, --write, --admin or --common-name');
    }
    const body = {
      ...(grants.length > 0 && { grants }),
      ...(rights.commonName !== undefined && { common_names: rights.commonName }),
    };
    api.report(await api.put(`/users/${segment(name)}`, body));
  });
}

function removeCommand(): Command {
  return new ApiCommand('remove')
    .description('delete a user and revoke all its tokens')
    .argument('<name>', 'user name')
    .apiAction(async (api, name: string) => api.report(await api.delete(`/users/${segment(name)}`)));
}

function tokenCommand(): Command {
  const add = new ApiCommand('add')
    .description('create an additional token, for example for token rotation; it is shown only once')
    .argument('<name>', 'user name')
    .apiAction(async (api, name: string) => {
      const made = await api.post<{ id: string; token: string }>(`/users/${segment(name)}/tokens`);
      print(isJson(api.options) ? json(made) : made.token);
    });
  const remove = new ApiCommand('remove')
    .description('revoke a token')
    .argument('<name>', 'user name')
    .argument('<id>', 'token ID: the middle part of the token, which ctl user list shows')
    .apiAction(async (api, name: string, id: string) =>
      api.report(await api.delete(`/users/${segment(name)}/tokens/${segment(id)}`)),
    );
  return new Command('token')
    .description('create and revoke the authentication tokens of a user')
    .addCommand(add)
    .addCommand(remove);
}
