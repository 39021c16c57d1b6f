/** Lists the keyspaces that PD has registered. */
import { nameHint, prefixEnd, utf8 } from '@tessera/base';
import { Keyspace, KeyspaceMeta } from '@tessera/proto/keyspacepb';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { ErrorType } from '@tessera/proto/pdpb';
import { ifUnimplemented, PdError } from './errors.ts';
import type { PdClient } from './pd-client.ts';

/** A keyspace, in a form that can be stored as JSON. */
export interface KeyspaceInfo {
  readonly id: number;
  readonly name: string;
  /** A `keyspacepb.KeyspaceState`. */
  readonly state: number;
  readonly config: Readonly<Record<string, string>>;
}

/** Returns the keyspaces in every state, ordered by ID. */
export async function listKeyspaces(pd: PdClient): Promise<KeyspaceInfo[]> {
  const listed = await pd.call(Keyspace.GetAllKeyspaces, {}).catch(ifUnimplemented);
  return (listed?.keyspaces ?? (await readRecords(pd))).map(({ keyspace, name, state, config }) => ({
    id: keyspace?.kind === 'id' ? keyspace.value : (keyspace?.value.keyspaceId ?? 0),
    name,
    state,
    config: Object.fromEntries(config),
  }));
}

/** Loads a keyspace that a user has named. If it does not exist, the error names the valid ones. */
export async function existingKeyspace(pd: PdClient, name: string): Promise<KeyspaceMeta> {
  try {
    return await pd.loadKeyspace(name);
  } catch (error) {
    if (!(error instanceof PdError) || error.type !== ErrorType.ENTRY_NOT_FOUND) throw error;
    const names = (await listKeyspaces(pd).catch(() => undefined))?.map((keyspace) => keyspace.name);
    if (names === undefined) throw error;
    throw new PdError(error.kind, `${error.message}; ${nameHint(name, names, 'keyspaces')}`, { type: error.type });
  }
}

/** Reads the records from which a newer PD responds to GetAllKeyspaces. */
async function readRecords(pd: PdClient): Promise<KeyspaceMeta[]> {
  const key = utf8(`/pd/${pd.clusterId}/keyspaces/meta/`);
  const { kvs } = await pd.call(MetaStorage.Get, { key, rangeEnd: prefixEnd(key) });
  return kvs.map(({ value }) => KeyspaceMeta.decode(value));
}
