/**
 * Writes what `application-keys.ts` of pd-client has read to the target's PD. Resource groups and label rules go through
 * their APIs, because PD serves them from memory.
 */

import { describeError, fromLatin1, fromUtf8, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { requestPd } from '@tessera/client/channels';
import { PD_KEYS } from '@tessera/codec';
import { listKeyspaces, PdError } from '@tessera/pd-client';
import { type ApplicationKeys, LABEL_RULES } from '@tessera/pd-client/application-keys';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { ResourceGroup, ResourceManager } from '@tessera/proto/resource_manager';
import { isOtherKey } from '../common/other-keys.ts';

/** Lists the keys that were written here. A later increment or copy removes those that its source no longer has. */
const RECORD = utf8(PD_KEYS.restoredApplicationKeys);
const NULL_KEYSPACE = 0xffff_ffff;

export async function hasRestoredKeys({ pd }: Client): Promise<boolean> {
  return (await pd.call(MetaStorage.Get, { key: RECORD })).kvs.length > 0;
}

/** `existing` are the keys of the target. Without `isComplete`, `wanted` lacks the keys of clients. Returns warnings. */
export async function restoreApplicationKeys(
  client: Client,
  wanted: ApplicationKeys,
  existing: ApplicationKeys,
  isComplete: boolean,
): Promise<string[]> {
  const [record] = (await client.pd.call(MetaStorage.Get, { key: RECORD })).kvs;
  const before = record === undefined ? [] : (JSON.parse(fromUtf8(record.value)) as string[]);
  const gone = before.filter((key) => !Object.hasOwn(wanted, key) && Object.hasOwn(existing, key));
  const names = JSON.stringify([...Object.keys(wanted), ...gone]);
  if (names !== JSON.stringify(before)) await client.pd.call(MetaStorage.Put, { key: RECORD, value: utf8(names) });
  const changed = Object.keys(wanted).filter((key) => wanted[key] !== existing[key]);
  const warnings: string[] = [];
  for (const key of [...changed, ...gone.filter((one) => isComplete || !isOtherKey(one))]) {
    const value = Buffer.from((gone.includes(key) ? existing[key] : wanted[key]) ?? '', 'base64');
    const failure = await write(client, key, value, gone.includes(key)).catch((error: unknown) => {
      if (!(error instanceof PdError) || ['unavailable', 'deadline', 'aborted'].includes(error.kind)) throw error;
      return describeError(error);
    });
    if (failure !== undefined) warnings.push(`PD's key "${key}" was not restored: ${failure}`);
  }
  return warnings;
}

/** Returns the reason if PD rejects the change. */
async function write(client: Client, key: string, value: Buffer, removes: boolean): Promise<string | undefined> {
  const { pd } = client;
  const send = async (method: string, path: string, body: unknown): Promise<string | undefined> => {
    const { status, text } = await requestPd(client, method, path, body);
    return status === 200 ? undefined : `PD responded with HTTP ${status}: ${text}`;
  };
  if (key.startsWith(LABEL_RULES)) {
    const rule = JSON.parse(value.toString()) as { readonly id: string };
    const patch = removes ? { sets: [], deletes: [rule.id] } : { sets: [rule], deletes: [] };
    return await send('PATCH', '/pd/api/v1/config/region-label/rules', patch);
  }
  const [, kind, digits] =
    /^resource_group\/(?:keyspace\/)?(settings|service_limits)\/(?:(?<=keyspace\/\w+\/)(\d+))?/.exec(key) ?? [];
  const id = Number(digits ?? NULL_KEYSPACE);
  if (kind === 'service_limits') {
    const name = id === NULL_KEYSPACE ? '' : `/${(await listKeyspaces(pd)).find((one) => one.id === id)?.name}`;
    const limit = { service_limit: removes ? 0 : Number(value.toString()) };
    return await send('POST', `/resource-manager/api/v1/config/keyspace/service-limit${name}`, limit);
  }
  if (kind === 'settings') {
    const keyspaceId = id === NULL_KEYSPACE ? undefined : ({ keyspace: { kind: 'value', value: id } } as const);
    const group = ResourceGroup.decode(value);
    const addition = { group: { ...group, keyspaceId: keyspaceId ?? group.keyspaceId } };
    const removal = { resourceGroupName: group.name, keyspaceId };
    const { error } = await (removes
      ? pd.callWithoutHeader(ResourceManager.DeleteResourceGroup, removal)
      : pd.callWithoutHeader(ResourceManager.AddResourceGroup, addition));
    return error?.message;
  }
  if (!isOtherKey(key)) return 'the key belongs to the servers of a cluster';
  if (removes) await pd.call(MetaStorage.Delete, { key: fromLatin1(key) });
  else await pd.call(MetaStorage.Put, { key: fromLatin1(key), value });
  return undefined;
}
