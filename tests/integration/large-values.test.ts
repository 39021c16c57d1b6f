/**
 * Transfers values of up to 64 MiB in unary calls of an official client. The store has just started, so it reads them
 * from disk while the client is idle, and responds through 64 KiB flow-control windows.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import * as grpc from '@grpc/grpc-js';
import { connect } from '@tessera/client';
import type { Method } from '@tessera/proto';
import type { ContextInit } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { Cluster } from '../support/cluster.ts';
import { killAll } from './program.ts';

after(killAll);

const MIB = 1024 * 1024;
const SIZES = [1, 65_000, 66_000, 300_000, 4 * MIB, 64 * MIB];
const ANY_SIZE = { 'grpc.max_receive_message_length': -1, 'grpc.max_send_message_length': -1 };

/** Makes a call with the official client. It fails with DEADLINE_EXCEEDED if the response is never sent. */
function call<Q, QI, R, RI>(client: grpc.Client, method: Method<Q, QI, R, RI>, request: QI): Promise<R> {
  const { path } = method;
  const encode = (init: QI): Buffer => Buffer.from(method.request.encode(init));
  const options = { deadline: new Date(Date.now() + 40_000) };
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(
      path,
      encode,
      (bytes) => method.response.decode(bytes),
      request,
      options,
      (error, answer) => (error === null && answer !== undefined ? resolve(answer) : reject(error)),
    );
  });
}

const bodyOf = (size: number): Buffer => Buffer.alloc(size, `value of ${size} bytes;`);
const keyOf = (size: number): Buffer => Buffer.from(`key ${size}`);

test('large values: an official client writes and reads 1 B to 64 MiB, also from a cold store and after an idle period', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-test-'));
  const storeConfig = '[raftstore]\nraft-entry-max-size = "65MB"\n';
  const cluster = await Cluster.start({ directory, stores: 1, storeConfig });
  const [store] = cluster.stores;
  assert.ok(store !== undefined);
  const client = await connect({ pdEndpoints: [cluster.pd.address] });
  await client.raw.put('k', 'v');
  const context = async (): Promise<ContextInit> => {
    const found = await client.pd.getRegion(Buffer.from('k'));
    assert.ok(found !== undefined);
    return { regionId: found.region.id, regionEpoch: found.region.regionEpoch, peer: found.leader };
  };
  const official = (): grpc.Client => new grpc.Client(store.address, grpc.credentials.createInsecure(), ANY_SIZE);

  const writer = official();
  for (const size of SIZES) {
    const request = { context: await context(), key: keyOf(size), value: bodyOf(size) };
    const { error, regionError } = await call(writer, Tikv.RawPut, request);
    assert.deepEqual([error, regionError], ['', undefined]);
  }
  const tooLarge = { context: await context(), key: keyOf(0), value: bodyOf(66 * MIB) };
  assert.ok((await call(writer, Tikv.RawPut, tooLarge)).regionError?.raftEntryTooLarge !== undefined);
  writer.close();

  await store.stop();
  await store.start();
  await client.raw.get('k');
  const reader = official();
  const read = async (size: number): Promise<void> => {
    const { value } = await call(reader, Tikv.RawGet, { context: await context(), key: keyOf(size) });
    assert.equal(Buffer.compare(value, bodyOf(size)), 0, `${size} bytes`);
  };
  for (const size of SIZES) await read(size);
  await sleep(2000);
  await read(300_000);
  reader.close();
  await client.close();
  await cluster.stop();
  rmSync(directory, { recursive: true });
});
