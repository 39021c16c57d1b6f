/** Servers and clients refuse those of a release that is not adjacent. `rolling-upgrade.test.ts` mixes adjacent ones. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposableSync } from 'node:fs';
import { connect as connectHttp2 } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { VERSION } from '@tessera/base/version';
import { connect } from '@tessera/client';
import { Status } from '@tessera/grpc';
import { PD } from '@tessera/proto/pdpb';
import { Cluster, type Member } from '../support/cluster.ts';
import { hasRelease, RELEASES, unpackRelease } from '../support/release.ts';

const ADVICE = /only adjacent releases work together\. Upgrade one release at a time, or stop all/;
const releaseAt = (distance: number): string => `0.${Number(VERSION.split('.')[1]) + distance}.0`;

/** Makes a call as the program `agent`, and returns whether it was refused for its release. */
async function isRefused(
  address: string,
  agent: string,
  path: string,
  message: Uint8Array = new Uint8Array(0),
): Promise<boolean> {
  const session = connectHttp2(`http://${address}`);
  const call = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    'user-agent': agent,
  });
  call.end(Buffer.concat([Uint8Array.of(0, 0, 0, 0, message.length), message]));
  const [headers] = await once(call, 'response');
  session.destroy();
  if (headers['grpc-status'] !== `${Status.PERMISSION_DENIED}`) return false;
  assert.match(decodeURIComponent(headers['grpc-message']), ADVICE);
  return true;
}

test("release gate: servers refuse a distant release, and never TiKV's programs", async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'tessera-gate-'));
  await using cluster = await Cluster.start({ directory: directory.path, stores: 1 });
  const distant = [-2, 2].map((distance) => `tessera/${releaseAt(distance)}`);
  const others = [...[-1, 0, 1].map((distance) => `tessera/${releaseAt(distance)}`), 'grpc-go/1.0.0', 'tessera-app/1'];
  for (const [{ address }, path] of [
    [cluster.pd, PD.GetMembers.path],
    [cluster.stores[0] as Member, '/tikvpb.Tikv/RawGet'],
  ] as const)
    for (const agent of [...distant, ...others])
      assert.equal(await isRefused(address, agent, path), distant.includes(agent), `${agent} at ${path}`);

  await using client = await connect({ pdEndpoints: cluster.pdEndpoints });
  const header = { clusterId: client.pd.clusterId };
  const isStoreRefused = (agent: string, gitHash: string): Promise<boolean> => {
    const store = { id: 900, address: '127.0.0.1:1', version: '8.5.0', gitHash };
    return isRefused(cluster.pd.address, agent, PD.PutStore.path, PD.PutStore.request.encode({ header, store }));
  };
  for (const gitHash of ['', 'tessera', 'tessera-0.9.0']) assert.ok(await isStoreRefused('tessera', gitHash), gitHash);
  assert.equal(await isStoreRefused('grpc-rust/0.13.0', ''), false);
});

test('release gate: under a PD of 0.10.0, a client and a store refuse a cluster that has a store of 0.9.0', {
  skip: !hasRelease(RELEASES['0.10.0']) && 'the checkout has no history',
}, async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'tessera-gate-'));
  const main = unpackRelease(RELEASES['0.10.0'], join(directory.path, 'release'));
  await using cluster = await Cluster.start({ directory: directory.path, stores: 1, mainOf: () => main });
  await using client = await connect({ pdEndpoints: cluster.pdEndpoints });
  const store = { id: 900, address: '127.0.0.1:1', version: '8.5.4', gitHash: 'tessera-0.9.0' };
  const request = PD.PutStore.request.encode({ header: { clusterId: client.pd.clusterId }, store });
  await isRefused(cluster.pd.address, 'tessera', PD.PutStore.path, request);

  await assert.rejects(connect({ pdEndpoints: cluster.pdEndpoints }), /store 900 runs Tessera 0\.9\.0.*adjacent/);
  const upgraded = cluster.stores[0] as Member;
  await upgraded.stop('SIGTERM');
  upgraded.main = undefined;
  await assert.rejects(upgraded.start(), ADVICE);
});
