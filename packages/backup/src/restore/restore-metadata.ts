/** Recreates in the target's PD what a backup has recorded: keyspaces, users, placement rules and application keys. */

import type { Client } from '@tessera/client';
import { requestPd } from '@tessera/client/channels';
import type { KeyspaceInfo } from '@tessera/pd-client';
import { KeyspaceState } from '@tessera/proto/keyspacepb';
import { BackupError } from '../common/backup-error.ts';
import { type ClusterMetadata, readClusterMetadata, TOO_MANY_KEYS } from '../common/inventory.ts';
import { listContents, warnOfPdContents } from '../common/omitted-keys.ts';
import { hasRestoredKeys, restoreApplicationKeys } from './restore-application-keys.ts';

/** Returns the ID of the new keyspace. An older PD cannot be asked to keep the ID. A copy passes its `writer`. */
export async function createKeyspace(
  client: Client,
  { id, name, config, state }: KeyspaceInfo,
  keepsId: boolean,
  writer?: string,
): Promise<number> {
  const query = writer === undefined ? '' : `?writer=${encodeURIComponent(writer)}`;
  let response = keepsId
    ? await requestPd(client, 'POST', `/pd/api/v2/keyspaces/id${query}`, { id, name, config })
    : undefined;
  if (response === undefined || response.status === 404 || response.status === 405) {
    response = await requestPd(client, 'POST', '/pd/api/v2/keyspaces', { name, config });
  }
  if (response.status !== 200) {
    const text = `PD did not create keyspace "${name}" (HTTP ${response.status}: ${response.text})`;
    throw new BackupError('Backup:Failed', `${text}. Run the same command again`);
  }
  const created = (JSON.parse(response.text) as { readonly id: number }).id;
  for (const next of ['DISABLED', 'ARCHIVED'] as const) {
    if (KeyspaceState[next] > state) break;
    const { status, text } = await requestPd(client, 'PUT', `/pd/api/v2/keyspaces/${name}/state${query}`, {
      state: next,
    });
    if (status !== 200)
      throw new BackupError('Backup:Failed', `PD did not disable keyspace "${name}" (HTTP ${status}: ${text})`);
  }
  return created;
}

/**
 * Adds the users and placement rules that the target lacks, sets the application keys, and returns warnings. They refer
 * to key prefixes and keyspaces, so they are restored only with `keepsKeys`: if every key has kept its prefix, and the
 * target has no other data there.
 */
export async function restoreMetadata(
  client: Client,
  metadata: ClusterMetadata,
  keepsKeys: boolean,
): Promise<string[]> {
  const list = listContents([], metadata);
  const warnings = warnOfPdContents(metadata);
  if (!keepsKeys) {
    const text = `the ${list} of the backup were not restored, because they may refer to other data in this target`;
    return list === '' ? warnings : [...warnings, text];
  }
  const { keys, omitted } = metadata;
  if (list === '' && !(await hasRestoredKeys(client))) return warnings;
  const existing = await readClusterMetadata(client);
  if (keys !== undefined) {
    const isComplete = omitted?.includes(TOO_MANY_KEYS) !== true;
    warnings.push(...(await restoreApplicationKeys(client, keys, existing.keys ?? {}, isComplete)));
  }
  const send = async (what: string, method: string, path: string, body?: unknown): Promise<string | undefined> => {
    const { status, text } = await requestPd(client, method, `/pd/api/v1/${path}`, body);
    if (status === 200) return text;
    warnings.push(`${what} was not created: PD responded with HTTP ${status}: ${text}`);
    return undefined;
  };
  const added: string[] = [];
  for (const user of metadata.users.filter(({ name }) => !existing.users.some((other) => other.name === name))) {
    const created = await send(`user "${user.name}"`, 'POST', 'users', user);
    if (created === undefined) continue;
    added.push(user.name);
    // PD creates every user with a token, which nobody would know.
    await requestPd(
      client,
      'DELETE',
      `/pd/api/v1/users/${encodeURIComponent(user.name)}/tokens/${JSON.parse(created).id}`,
    );
  }
  if (added.length > 0)
    warnings.push(
      `users are created with no tokens. For those that need one, run "tessera init add-client" or "tessera ctl user": ${added.join(', ')}`,
    );
  for (const { group_id: id, group_index: index, group_override: override, rules } of metadata.placementGroups) {
    const known = existing.placementGroups.find((group) => group.group_id === id);
    const missing = rules.filter((rule) => !known?.rules.some((other) => other.id === rule.id));
    if (missing.length === 0) continue;
    const what = `placement rule group "${id}"`;
    if (known === undefined && id !== 'pd') await send(what, 'POST', 'config/rule_group', { id, index, override });
    await send(what, 'POST', 'config/rules', missing);
  }
  return warnings;
}
