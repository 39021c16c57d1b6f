/**
 * The recovery procedures of the manual, for a cluster of the backup model. Each one causes the fault and then does what
 * its runbook says. `meanwhile` makes the changes that the recovery may lose.
 */
import assert from 'node:assert/strict';
import { holdRegions, recoverVolumes } from '@tessera/backup';
import { ignoreFault, type Prng } from '@tessera/base';
import { requestPd } from '@tessera/client/channels';
import { type Disk, makeDurableDirectory, replaceFile } from '@tessera/env';
import type { Settings } from '../support/in-process-cluster.ts';
import { KEYSPACES, type ModelCluster, type Simulation } from './backup-model-cluster.ts';

export interface Runbook {
  /** Whether the stores can lose acknowledged writes. If not, only PD loses its records. */
  readonly losesWrites: boolean;
  /** What the errors of later commands say. */
  readonly cause: RegExp;
  /** The numbers of stores for which the procedure exists. An embedded database has 0. */
  readonly stores: readonly number[];
  run(cluster: ModelCluster, simulation: Simulation, meanwhile: () => Promise<unknown>): Promise<void>;
}

const storeDirectory = ({ stores }: ModelCluster): string => (stores === 0 ? '/data/store' : '/store-0');

export const RUNBOOKS = {
  'unsafe recovery': {
    losesWrites: true,
    cause: /an unsafe recovery/,
    stores: [3],
    async run(cluster, simulation, meanwhile) {
      await cluster.untilReplicated();
      const [survivor, ...failed] = cluster.servers.stores;
      await survivor?.close();
      await meanwhile();
      await cluster.putBack(cluster.coldCopy(), { stores: 1 });
      const request = { stores: failed.map(({ id }) => id) };
      while (!(await cluster.post('admin/unsafe/remove-failed-stores', request))) await simulation.sleep(5000);
      while (!/Finished/.test(await cluster.get('admin/unsafe/remove-failed-stores/show')))
        await simulation.sleep(1000);
    },
  },
  'older copy of a sole replica': {
    losesWrites: true,
    cause: /an older copy/,
    stores: [1],
    async run(cluster, simulation, meanwhile) {
      // PD saves regions within a second. If it still listed other voters after the crash, the store would refuse to start.
      await simulation.sleep(2000);
      const older = cluster.coldCopy();
      // PD recognizes the copy by a start that the copy does not record.
      await cluster.crash();
      await meanwhile();
      const disk = cluster.coldCopy();
      await replaceDirectory(disk, '/store-0', older);
      await cluster.putBack(disk);
    },
  },
  'accepted loss of the raft log': {
    losesWrites: true,
    cause: /an incomplete raft log/,
    stores: [0, 1],
    async run(cluster, _, meanwhile) {
      await cluster.compact(0);
      await meanwhile();
      const disk = cluster.coldCopy();
      await replaceDirectory(disk, `${storeDirectory(cluster)}/raft-engine`, undefined);
      await cluster.putBack(disk, { storeConfig: { 'raft-engine.recovery-mode': 'tolerate-any-corruption' } });
    },
  },
  'accepted loss of blocks': {
    losesWrites: true,
    cause: /accepted the loss/,
    stores: [0, 1],
    async run(cluster, simulation, meanwhile) {
      const directory = `${storeDirectory(cluster)}/db`;
      // A range deletion may leave no commit record to corrupt.
      do {
        await meanwhile();
        await cluster.compact(0);
      } while ((await corruptCommitRecords(cluster.coldCopy(), directory)).length === 0);
      await cluster.close();
      const disk = cluster.coldCopy();
      const files = await corruptCommitRecords(disk, directory);
      assert.notDeepEqual(files, [], 'the cluster has transactional keys');
      await cluster.putBack(disk, { storeConfig: { 'storage.accept-loss-of-files': files } });
      // The store finds the corruption when it reads the files.
      const isReadable = (): Promise<boolean | undefined> => cluster.compact(0).then(() => true, ignoreFault);
      do await simulation.sleep(3000);
      while ((await isReadable()) !== true);
      await simulation.sleep(3000);
    },
  },
  'PD from an outdated member': {
    losesWrites: false,
    cause: /PD lost its record/,
    stores: [1, 3],
    async run(cluster, _, meanwhile) {
      const older = cluster.coldCopy();
      await meanwhile();
      const disk = cluster.coldCopy();
      await replaceDirectory(disk, '/pd', older);
      await cluster.putBack(disk, { pdConfig: { 'force-new-cluster': true } });
    },
  },
  'volume snapshots': {
    losesWrites: true,
    cause: /PD lost its record/,
    stores: [1, 3],
    async run(cluster, _, meanwhile) {
      const { servers } = cluster;
      const held = await holdRegions(cluster.plainClient);
      const snapshots = cluster.coldCopy();
      await held.release();
      await meanwhile();
      await servers.close();
      await replaceDirectory(cluster.disk, '/pd', snapshots);
      for (let i = 0; i < cluster.stores; i++) await replaceDirectory(cluster.disk, `/store-${i}`, snapshots);
      await servers.addPd({ 'force-new-cluster': true });
      await requestPd(cluster.plainClient, 'POST', '/pd/api/v1/admin/cluster/markers/snapshot-recovering');
      while (servers.stores.length < cluster.stores) await servers.addStore();
      await recoverVolumes(cluster.plainClient, held.ts);
      await requestPd(cluster.plainClient, 'DELETE', '/pd/api/v1/admin/cluster/markers/snapshot-recovering');
      await cluster.crash();
    },
  },
  'PD rebuilt': {
    losesWrites: false,
    cause: /PD lost its record/,
    stores: [1, 3],
    async run(cluster, simulation, meanwhile) {
      await meanwhile();
      await loseAndRebuildPd(cluster, simulation.prng.chance(0.5), {
        'rebuild-keyspaces': cluster.api === 'V2' ? `${KEYSPACES[0]}=1` : '',
      });
    },
  },
} as const satisfies Record<string, Runbook>;

/** Returns a procedure that exists for the cluster. Only transactional keys have commit records that can be corrupt. */
export function drawRunbook(prng: Prng, cluster: ModelCluster, hasTransactions: boolean): readonly [string, Runbook] {
  const all: [string, Runbook][] = Object.entries(RUNBOOKS);
  const isPossible = ({ stores }: Runbook): boolean => stores.includes(cluster.stores);
  return prng.pick(all.filter(([name, one]) => isPossible(one) && (hasTransactions || !name.endsWith('blocks'))));
}

/** One of three stores loses its raft log or its engine, and recovers from the others. The timeline must continue. */
export async function repairReplica(cluster: ModelCluster, lost: 'raft-engine' | 'db'): Promise<void> {
  const { servers } = cluster;
  await cluster.untilReplicated();
  await servers.stores.pop()?.close();
  await replaceDirectory(cluster.disk, `${servers.storeDirectory(servers.stores.length)}/${lost}`, undefined);
  await servers.addStore({}, { replace: lost === 'db' });
}

/** With `restartsStores`, the stores start again without PD, and have forgotten what they had only in memory. */
export async function loseAndRebuildPd(
  cluster: ModelCluster,
  restartsStores: boolean,
  config: Settings,
): Promise<void> {
  const { servers } = cluster;
  await servers.pds[0]?.close();
  await replaceDirectory(cluster.disk, '/pd', undefined);
  if (restartsStores) {
    await Promise.all(servers.stores.splice(0).map((store) => store.close()));
    while (servers.stores.length < cluster.stores) await servers.addStore();
  }
  await servers.addPd({ 'rebuild-from': servers.stores[0]?.address, ...config });
  servers.pds.shift();
}

/** Flips a bit in the first block of each SST file of the write CF, and returns the names of those files. */
async function corruptCommitRecords(disk: Disk, directory: string): Promise<string[]> {
  const names: string[] = [];
  for (const name of (await disk.list(directory)).filter((one) => one.endsWith('.sst'))) {
    const bytes = await disk.readFile(`${directory}/${name}`);
    // The properties of an SST file name its column family.
    if (!Buffer.from(bytes).includes('write')) continue;
    await replaceFile(disk, `${directory}/${name}`, bytes.with(10, (bytes[10] ?? 0) ^ 1));
    names.push(name);
  }
  return names;
}

/** Replaces a directory with the one that `source` has at the same path, or removes it. */
async function replaceDirectory(disk: Disk, path: string, source: Disk | undefined): Promise<void> {
  const remove = async (at: string): Promise<void> => {
    if ((await disk.stat(at))?.directory === true)
      for (const name of await disk.list(at)) await remove(`${at}/${name}`);
    await disk.remove(at);
  };
  const copy = async (from: Disk, at: string): Promise<void> => {
    if ((await from.stat(at))?.directory !== true) return await replaceFile(disk, at, await from.readFile(at));
    await makeDurableDirectory(disk, at);
    for (const name of await from.list(at)) await copy(from, `${at}/${name}`);
  };
  await remove(path);
  await disk.syncDirectory(path.slice(0, path.lastIndexOf('/')) || '/');
  if (source !== undefined) await copy(source, path);
}
