/** The single steps of a transaction, for tests in which its client is slow or crashes. */

import assert from 'node:assert/strict';
import { utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { keyLayoutOf } from '@tessera/client/extension';
import { encodeBytes } from '@tessera/codec';
import { sleep } from '@tessera/env';
import { GrpcClient } from '@tessera/grpc';
import { type ContextInit, Op } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';

const ATTEMPTS_MAX = 200;

async function atLeader<R extends { readonly regionError: unknown }>(
  { pd, context: clientContext }: Client,
  userKey: string,
  send: (store: GrpcClient, context: ContextInit, key: Uint8Array) => Promise<R>,
): Promise<R> {
  const key = clientContext.withPrefix(utf8(userKey), false);
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const { region, leader } = (await pd.getRegion(encodeBytes(key))) ?? {};
    if (leader !== undefined) {
      const port = Number((await pd.getStore(leader.storeId)).store.address.split(':')[1]);
      const store = new GrpcClient({ ...clientContext.env, host: '127.0.0.1', port });
      const context = {
        regionId: region?.id,
        regionEpoch: region?.regionEpoch,
        peer: leader,
        apiVersion: clientContext.apiVersion,
      };
      const response = await send(store, context, key).finally(() => store.close());
      if (response.regionError === undefined) return response;
    }
    await sleep(clientContext.env.clock, 100);
  }
  assert.fail(`the region of ${userKey} is unavailable`);
}

/** Returns whether the key was locked. */
export async function prewrite(
  client: Client,
  startVersion: bigint,
  primary: string,
  userKey: string,
  value: string,
  lockTtl: number,
): Promise<boolean> {
  const primaryLock = keyLayoutOf(client).withPrefix(utf8(primary), false);
  const { errors } = await atLeader(client, userKey, (store, context, key) =>
    store.unary(Tikv.KvPrewrite, {
      context,
      mutations: [{ op: Op.Put, key, value: utf8(value) }],
      primaryLock,
      startVersion,
      lockTtl,
    }),
  );
  return errors.length === 0;
}

export async function commit(client: Client, startVersion: bigint, userKey: string): Promise<void> {
  const { error } = await atLeader(client, userKey, async (store, context, key) =>
    store.unary(Tikv.KvCommit, { context, keys: [key], startVersion, commitVersion: await client.pd.getTimestamp() }),
  );
  assert.equal(error, undefined);
}

/** Rolls a transaction back as a lock resolver does, which leaves a record even if the key was never locked. */
export async function rollBack(client: Client, lockTs: bigint, userKey: string): Promise<void> {
  const { error } = await atLeader(client, userKey, (store, context, primaryKey) =>
    store.unary(Tikv.KvCheckTxnStatus, { context, primaryKey, lockTs, currentTs: lockTs, rollbackIfNotExist: true }),
  );
  assert.equal(error, undefined);
}
