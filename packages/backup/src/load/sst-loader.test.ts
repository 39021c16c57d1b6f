import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PARTS } from '@tessera/client/testing/internals';
import { createMemoryEnv, ManualClock } from '@tessera/env/memory';
import type { GrpcClient } from '@tessera/grpc';
import type { Error as RegionError } from '@tessera/proto/errorpb';
import type { Region } from '@tessera/proto/metapb';
import { BulkCluster, type LedRegion, Retry } from '../common/bulk-cluster.ts';
import { SstLoader } from './sst-loader.ts';

const MEMBERS = [1, 2, 3].map((storeId) => ({ id: 10 + storeId, storeId }));

function regionOf(version: number): Region {
  const [startKey, endKey] = [new Uint8Array(0), new Uint8Array(0)];
  return { id: 7, startKey, endKey, regionEpoch: { confVer: 3, version }, peers: MEMBERS } as unknown as Region;
}

/**
 * A region of three members, whose store `leads[i]` leads when the region is looked up for the i-th time, with the
 * epoch `versions[i]`.
 */
function clusterOf(leads: readonly number[], versions: readonly number[]) {
  const calls: string[] = [];
  let lookups = 0;
  let leader = 0;
  const cluster = {
    client: { [PARTS]: { context: { env: createMemoryEnv({ clock: new ManualClock(0) }), timeoutMs: 900_000 } } },
    border: (key: Uint8Array) => key,
    async ledRegionAt(): Promise<LedRegion> {
      leader = leads[lookups] as number;
      const region = regionOf(versions[lookups++] as number);
      return { region, leader: MEMBERS[leader - 1] as LedRegion['leader'] };
    },
    async store(storeId: number): Promise<GrpcClient> {
      const unary = async (
        _: unknown,
        __: unknown,
        options?: { readonly timeoutMs?: number },
      ): Promise<{ error?: Partial<RegionError> }> => {
        assert.equal(options?.timeoutMs, 900_000, 'an ingestion waits as long as its client does');
        calls.push(`ingest ${storeId}`);
        return storeId === leads.at(-1) ? {} : { error: { message: 'not the leader', notLeader: {} as never } };
      };
      return { unary, storeId } as unknown as GrpcClient;
    },
    async visit(...[ranges, , work]: Parameters<BulkCluster['visit']>): Promise<void> {
      assert.deepEqual(await work([{ ...(await this.ledRegionAt()), ranges }]), []);
    },
    call: BulkCluster.prototype.call,
    async retrying<T>(_what: string, work: () => Promise<T>): Promise<T> {
      for (;;) {
        try {
          return await work();
        } catch (error) {
          if (!(error instanceof Retry)) throw error;
        }
      }
    },
  };
  return { calls, cluster: cluster as unknown as BulkCluster };
}

async function callsOf(leads: readonly number[], versions: readonly number[]): Promise<string[]> {
  const { calls, cluster } = clusterOf(leads, versions);
  const bring = async (store: GrpcClient): Promise<readonly object[]> => {
    calls.push(`bring ${(store as unknown as { storeId: number }).storeId}`);
    return [{}];
  };
  const all = { startKey: new Uint8Array(0), endKey: new Uint8Array(0) };
  await new SstLoader(cluster, true).load(all, { prepare: async () => undefined, bring });
  return calls;
}

const BROUGHT = ['bring 1', 'bring 2', 'bring 3'];

test('SST ingestion: a new leader ingests the files that all peers already have', async () => {
  assert.deepEqual(await callsOf([1, 2], [5, 5]), [...BROUGHT, 'ingest 1', 'ingest 2']);
});

test('SST ingestion: a region that splits during the load gets its own SST files', async () => {
  assert.deepEqual(await callsOf([1, 2, 2], [5, 6, 6]), [...BROUGHT, 'ingest 1', ...BROUGHT, 'ingest 2']);
});

/** Loads a region whose store 3 fails with each of `failures` in turn, and returns the calls that were made. */
async function callsWithFailures(failures: string[]): Promise<string> {
  const { calls, cluster } = clusterOf([1, 1, 1], [5, 5, 5]);
  const bring = async (store: GrpcClient): Promise<readonly object[]> => {
    const { storeId } = store as unknown as { storeId: number };
    calls.push(String(storeId));
    if (storeId === 3 && failures.length > 0) throw new Retry(failures.shift());
    return [{}];
  };
  const all = { startKey: new Uint8Array(0), endKey: new Uint8Array(0) };
  await new SstLoader(cluster, true).load(all, { prepare: async () => calls.push('prepare'), bring });
  return calls.join(' ');
}

test('SST ingestion: a retry sends the files only to the replicas that lack them', async () => {
  assert.equal(await callsWithFailures(['unavailable', 'unavailable']), 'prepare 1 2 3 3 3 ingest 1');
  const exists = 'File "x" exists, cannot create SST upload cache';
  assert.equal(await callsWithFailures([exists]), 'prepare 1 2 3 prepare 1 2 3 ingest 1');
});

test('SST ingestion: a full store fails the load without a retry', async () => {
  await assert.rejects(callsWithFailures(['DiskSpaceNotEnough']), /store 3 is out of disk space/);
});
