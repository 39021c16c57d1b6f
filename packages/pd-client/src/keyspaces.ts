/** Lists the keyspaces that PD has registered. */
import { prefixEnd, utf8 } from '@tessera/base';
import { Keyspace, KeyspaceMeta } from '@tessera/proto/keyspacepb';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { ifUnimplemented } from './errors.ts';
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

/** Reads the records from which a newer PD responds to GetAllKeyspaces. */
async function readRecords(pd: PdClient): Promise<KeyspaceMeta[]> {
  const key = utf8(`/pd/${pd.clusterId}/keyspaces/meta/`);
  const { kvs } = await pd.call(MetaStorage.Get, { key, rangeEnd: prefixEnd(key) });
  return kvs.map(({ value }) => KeyspaceMeta.decode(value));
}
