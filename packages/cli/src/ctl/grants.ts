/** The grants of a user on the command line. PD stores only key prefixes, so names are translated in both directions. */

import { concatBytes, EMPTY_BYTES, equalBytes, fromHex, fromUtf8, startsWith, toHex } from '@tessera/base';
import { KEYSPACE_PREFIX_BYTES, keyspaceModeOf } from '@tessera/codec';
import { type Command, Option } from 'commander';
import { keysOf } from '../common/options.ts';
import { visible } from '../common/terminal.ts';
import { type KeyForm, readKey, shownKey, withKeyForm } from './key-text.ts';
import { namespaceKeys, tableKeys } from './named-keys.ts';
import type { PdApi } from './pd-api.ts';
import { checkApiVersion, keyspacePrefixOf } from './region-key.ts';

export interface GrantJson {
  readonly role: string;
  /** The key prefix in hex. */
  readonly prefix: string;
}

type Role = 'read' | 'write';

export type GrantFlags = KeyForm & { readonly admin?: boolean } & {
  readonly [Flag in `${Role}${'' | 'Namespace' | 'Table'}`]?: readonly string[];
};

/** The catalog and all tables have IDs from 2^40 to 2^41, which share this prefix. */
const ALL_TABLES = Uint8Array.of(0x74, 0x80, 0, 1);
const TABLE_PREFIX_BYTES = 9;

export function withGrantOptions<C extends Command>(command: C): C {
  const add = (flags: string, about: string): void => {
    const option = new Option(flags, `grant ${about}; repeatable`);
    if (option.optional) option.preset('');
    command.addOption(option.argParser((value: string, before: readonly string[] = []) => [...before, value]));
  };
  for (const role of ['read', 'write']) {
    const access = role === 'read' ? 'read access' : 'read and write access';
    add(`--${role} [prefix]`, `${access} to the keys with this prefix, or to all keys if it is omitted`);
    add(`--${role}-namespace <name>`, `${access} to the entries, locks and queues of a namespace of open()`);
    add(`--${role}-table [name]`, `${access} to an existing table, or to all tables if the name is omitted`);
  }
  return withKeyForm(command.option('--admin', 'grant the admin role, which allows all operations'), 'prefixes');
}

/** Returns the grants that `flags` describe, within the keyspace of the command. */
export async function grantsOf(api: PdApi, flags: GrantFlags): Promise<GrantJson[]> {
  const { options } = api.target;
  const { apiVersion, keyspace } = keysOf(options);
  const grants: GrantJson[] = flags.admin === true ? [{ role: 'admin', prefix: '' }] : [];
  let keyspacePrefixes: Promise<Uint8Array[]> | undefined;
  const prefixes = (): Promise<Uint8Array[]> =>
    (keyspacePrefixes ??= checkApiVersion(api, options).then(() =>
      Promise.all([true, false].map((isTxn) => keyspacePrefixOf(api, options, isTxn))),
    ));
  const grant = (role: Role, ...parts: Uint8Array[]): void => {
    const prefix = toHex(concatBytes(...parts));
    if (!grants.some((other) => other.role === role && other.prefix === prefix)) grants.push({ role, prefix });
  };
  const txn = async (): Promise<Uint8Array> => (await prefixes())[0] ?? EMPTY_BYTES;
  for (const role of ['read', 'write'] as const) {
    for (const text of flags[role] ?? []) {
      const key = await readKey(text, flags);
      // Without --keyspace, an empty prefix covers all keyspaces, and a prefix in hex is a complete key.
      const isComplete = key.length === 0 || flags.hex === true || modeOf(key) !== undefined;
      if (keyspace === undefined && (apiVersion === 1 || isComplete)) grant(role, key);
      else for (const prefix of await prefixes()) grant(role, prefix, key);
    }
    for (const name of flags[`${role}Namespace`] ?? []) grant(role, await txn(), await namespaceKeys(name));
    for (const name of flags[`${role}Table`] ?? []) {
      const prefix = await txn();
      const table = name === '' ? undefined : await tableKeys(api, name);
      grant(role, prefix, table?.data ?? ALL_TABLES);
      if (table !== undefined) grant('read', prefix, table.definition);
    }
  }
  return grants;
}

/** Returns the mode of a key that begins with the prefix of a keyspace. */
function modeOf(key: Uint8Array): 'raw' | 'txn' | undefined {
  return key.length < KEYSPACE_PREFIX_BYTES ? undefined : keyspaceModeOf(key);
}

/** Describes grants with the names that they were given by. With `--hex`, it shows the stored prefixes. */
export async function describeGrants(api: PdApi, grants: readonly GrantJson[], form: KeyForm): Promise<string[]> {
  const { DEFINITION_PREFIX } = await import('@tessera/client/catalog');
  const { namespaceOfPrefix } = await import('@tessera/kv-format');
  const describe = (key: Uint8Array): string => {
    const namespace = namespaceOfPrefix(key);
    if (namespace !== undefined) return `namespace ${visible(namespace)}`;
    if (equalBytes(key, ALL_TABLES)) return 'all tables';
    if (startsWith(key, DEFINITION_PREFIX))
      return `definition of ${visible(fromUtf8(key.subarray(DEFINITION_PREFIX.length)))}`;
    if (key.length !== TABLE_PREFIX_BYTES || !startsWith(key, ALL_TABLES)) return `${shownKey(key, form)}*`;
    return `table ${Buffer.from(key).readBigUInt64BE(1) - 2n ** 63n}`;
  };
  const lines: string[] = [];
  for (const { role, prefix } of grants) {
    const key = fromHex(prefix) ?? EMPTY_BYTES;
    const mode = modeOf(key);
    if (key.length === 0) lines.push(role);
    else if (form.hex === true) lines.push(`${role} ${prefix}*`);
    else if (mode === undefined) lines.push(`${role} ${describe(key)}`);
    else {
      const id = Buffer.from(key).readUIntBE(1, 3);
      const { name } = await api
        .get<{ name: string }>(`/pd/api/v2/keyspaces/id/${id}`)
        .catch(() => ({ name: String(id) }));
      const keys = describe(key.subarray(KEYSPACE_PREFIX_BYTES));
      lines.push(`${role} ${mode === 'raw' ? 'raw ' : ''}${keys} in ${visible(name)}`);
    }
  }
  return lines;
}
