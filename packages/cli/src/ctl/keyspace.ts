/** `ctl keyspace`: lists and creates the keyspaces of API V2. */
import { Command } from 'commander';
import { json, print } from '../common/terminal.ts';
import { table } from './listing.ts';
import { ApiCommand } from './pd-api.ts';
import { isJson } from './session.ts';

const KEYSPACES = '/pd/api/v2/keyspaces';

interface Keyspace {
  readonly id: number;
  readonly name: string;
  readonly state: string;
}

export function keyspaceCommand(): Command {
  const list = new ApiCommand('list').description('list all keyspaces (default subcommand)').apiAction(async (api) => {
    const { keyspaces } = await api.get<{ keyspaces: Keyspace[] }>(KEYSPACES);
    const rows = keyspaces.map(({ id, name, state }) => [String(id), name, state]);
    print(isJson(api.options) ? json(keyspaces) : table(['ID', 'NAME', 'STATE'], rows));
  });
  const create = new ApiCommand('create')
    .description('create a keyspace')
    .argument('<name>', 'keyspace name')
    .apiAction(async (api, name: string) => {
      const keyspace = await api.post<Keyspace>(KEYSPACES, { name });
      print(isJson(api.options) ? json(keyspace) : `created keyspace ${keyspace.name} with ID ${keyspace.id}`);
    });
  return new Command('keyspace')
    .description('list and create the keyspaces of API V2')
    .addCommand(list, { isDefault: true })
    .addCommand(create);
}
