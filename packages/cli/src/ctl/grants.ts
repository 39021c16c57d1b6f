/** The grants of a user on the command line. PD stores only key prefixes, so names are translated in both directions. */

import { concatBytes, EMPTY_BYTES, equalBytes, fromHex, fromUtf8, startsWith, toHex, visible } from '@tessera/base';
import {
  ALL_TABLES_PREFIX,
  DEFINITION_PREFIX,
  definitionsPrefix,
  KEYSPACE_PREFIX_BYTES,
  keyspaceModeOf,
  namespaceOfKey,
  tableBlockOf,
  tableBlockPrefix,
} from '@tessera/codec';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { keysOf } from '../common/options.ts';
import { terminal } from '../common/terminal.ts';
import { type KeyForm, readKey, shownKey, withKeyForm } from './key-text.ts';
import { namespaceKeys, namespaceTableKeys, tableKeys, withoutTables } from './named-keys.ts';
import type { PdApi } from './pd-api.ts';
import { checkApiVersion, keyspacePrefixOf } from './region-key.ts';

export interface GrantJson {
  readonly role: string;
  /** The key prefix in hex. */
  readonly prefix: string;
  /** The grant is for the tables of a namespace. PD does not store this. */
  readonly isImplied?: true;
}

type Role = 'read' | 'write';

export type GrantFlags = KeyForm & { readonly admin?: boolean } & {
  readonly [Flag in `${Role}${'' | 'Namespace' | 'Table'}`]?: readonly string[];
};

/** PD rejects a user with more grants. */
const GRANTS_MAX = 100;
const TABLE_PREFIX_BYTES = 9;

export function withGrantOptions<C extends Command>(command: C): C {
  const add = (flags: string, about: string): void => {
    const option = new Option(flags, `grant ${about}; repeatable`);
    if (option.optional) option.preset(true);
    const parse = (value: string | true, before: readonly string[] = []): string[] => {
      // An unset variable of the shell must not grant everything.
      if (value === '' && option.optional) throw new InvalidArgumentError('Omit the value to grant all of the data.');
      return [...before, value === true ? '' : value];
    };
    command.addOption(option.argParser(parse));
  };
  for (const role of ['read', 'write']) {
    const access = role === 'read' ? 'read access' : 'read and write access';
    add(`--${role} [prefix]`, `${access} to the keys with this prefix, or to all keys if it is omitted`);
    add(
      `--${role}-namespace <name>`,
      `${access} to the entries, locks, queues, tables and migrations of open({ app: name })`,
    );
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
    const one = { role, prefix: toHex(concatBytes(...parts)) };
    if (!grants.some((other) => isSameGrant(one, other))) grants.push(one);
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
      grant(role, prefix, table?.data ?? ALL_TABLES_PREFIX);
      if (table !== undefined) grant('read', prefix, table.definition);
    }
  }
  const implied = await tableGrantsOf(api, flags, txn);
  const all = [...grants, ...implied.filter((one) => !grants.some((other) => isSameGrant(one, other)))];
  if (implied.length === 0 || all.length <= GRANTS_MAX) return all;
  terminal.err(
    `warning: the grants cover no tables of namespaces, because a user has at most ${GRANTS_MAX} prefixes\n`,
  );
  return grants;
}

export function isSameGrant(a: GrantJson, b: GrantJson): boolean {
  return a.role === b.role && a.prefix.toLowerCase() === b.prefix.toLowerCase();
}

/** Returns the grants for the tables of the namespaces in `flags`. `txn` returns the prefix of the keyspace. */
async function tableGrantsOf(api: PdApi, flags: GrantFlags, txn: () => Promise<Uint8Array>): Promise<GrantJson[]> {
  const named = (['read', 'write'] as const).flatMap((role) =>
    [...new Set(flags[`${role}Namespace`])].map((name) => ({ role, name })),
  );
  if (named.length === 0) return [];
  const keyspace = await txn();
  const users = await api.get<{ grants: readonly GrantJson[] }[]>('/users');
  const taken = users.flatMap(({ grants }) =>
    grants.flatMap(({ prefix }) => {
      const key = fromHex(prefix) ?? EMPTY_BYTES;
      const isDefinitions = startsWith(key, concatBytes(keyspace, DEFINITION_PREFIX));
      return (isDefinitions && namespaceOfKey(key.subarray(keyspace.length))) || [];
    }),
  );
  const grants: GrantJson[] = [];
  for (const { role, name } of named) {
    const owner = taken.find((other) => other !== name && tableBlockOf(other) === tableBlockOf(name));
    const keys = owner === undefined ? await namespaceTableKeys(api, name) : withoutTables(name, owner);
    if (keys.length > 0) taken.push(name);
    for (const key of keys) grants.push({ role, prefix: toHex(concatBytes(keyspace, key)), isImplied: true });
  }
  return grants;
}

/** Returns the mode of a key that begins with the prefix of a keyspace. */
function modeOf(key: Uint8Array): 'raw' | 'txn' | undefined {
  return key.length < KEYSPACE_PREFIX_BYTES ? undefined : keyspaceModeOf(key);
}

/** Describes grants with the names that they were given by. With `--hex`, it shows the stored prefixes. */
export async function describeGrants(api: PdApi, grants: readonly GrantJson[], form: KeyForm): Promise<string[]> {
  const { namespaceOfPrefix } = await import('@tessera/kv-format');
  const describe = (key: Uint8Array, hasTables: boolean): string => {
    const namespace = namespaceOfPrefix(key);
    if (namespace !== undefined) return `namespace ${visible(namespace)}${hasTables ? '' : ' without its tables'}`;
    if (equalBytes(key, ALL_TABLES_PREFIX)) return 'all tables';
    if (startsWith(key, DEFINITION_PREFIX))
      return `definition of ${visible(fromUtf8(key.subarray(DEFINITION_PREFIX.length)))}`;
    if (key.length !== TABLE_PREFIX_BYTES || !startsWith(key, ALL_TABLES_PREFIX)) return `${shownKey(key, form)}*`;
    return `table ${Buffer.from(key).readBigUInt64BE(1) - 2n ** 63n}`;
  };
  // The three prefixes of a namespace are shown as one grant.
  const folded = new Set<GrantJson>();
  const withTables = new Set<GrantJson>();
  for (const grant of form.hex === true ? [] : grants) {
    const key = fromHex(grant.prefix) ?? EMPTY_BYTES;
    const keyspace = key.subarray(0, modeOf(key) === undefined ? 0 : KEYSPACE_PREFIX_BYTES);
    const name = namespaceOfPrefix(key.subarray(keyspace.length));
    const parts = (name === undefined ? [] : [definitionsPrefix(name), tableBlockPrefix(name)]).flatMap((part) =>
      grants.filter((one) => isSameGrant(one, { role: grant.role, prefix: toHex(concatBytes(keyspace, part)) })),
    );
    if (parts.length < 2) continue;
    withTables.add(grant);
    for (const part of parts) folded.add(part);
  }
  const lines: string[] = [];
  for (const grant of grants.filter((one) => !folded.has(one))) {
    const { role, prefix } = grant;
    const key = fromHex(prefix) ?? EMPTY_BYTES;
    const mode = modeOf(key);
    if (key.length === 0) lines.push(role);
    else if (form.hex === true) lines.push(`${role} ${prefix}*`);
    else if (mode === undefined) lines.push(`${role} ${describe(key, withTables.has(grant))}`);
    else {
      const id = Buffer.from(key).readUIntBE(1, 3);
      const { name } = await api
        .get<{ name: string }>(`/pd/api/v2/keyspaces/id/${id}`)
        .catch(() => ({ name: String(id) }));
      const keys = describe(key.subarray(KEYSPACE_PREFIX_BYTES), withTables.has(grant));
      lines.push(`${role} ${mode === 'raw' ? 'raw ' : ''}${keys} in ${visible(name)}`);
    }
  }
  return lines;
}
