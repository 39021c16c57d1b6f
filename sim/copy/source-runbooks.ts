/** The recovery procedures of the manual, applied to the source of a copy. Each causes the fault, and follows its runbook. */
import { compactStore, holdRegions, recoverVolumes } from '@tessera/backup';
import { ignoreFault, must } from '@tessera/base';
import type { Client } from '@tessera/client';
import { requestPd } from '@tessera/client/channels';
import { sleep } from '@tessera/env';
import { ProductPd, ProductStore, STORE_PORT } from '../clusters/product-nodes.ts';
import { SimDisk } from '../world/sim-disk.ts';
import { hostOf } from '../world/sim-socket.ts';
import type { TwoClusters } from './two-clusters.ts';

export interface SourceRunbook {
  /** The error with which the standby must stop. Without one, no write is lost, and the standby must continue. */
  readonly cause?: RegExp;
  /** The number of stores that the procedure needs. The default is any. */
  readonly stores?: number;
  run(clusters: TwoClusters, source: Client): Promise<void>;
}

/** The keyspace that a run creates while the copy follows. */
export const LATE_KEYSPACE_ID = 7;
const RECOVERING = '/pd/api/v1/admin/cluster/markers/snapshot-recovering';
const UNSAFE = '/pd/api/v1/admin/unsafe/remove-failed-stores';

function machinesOf({ source: { machines } }: TwoClusters): {
  pd: ProductPd;
  first: ProductStore;
  stores: ProductStore[];
} {
  const stores = machines.filter((one) => one instanceof ProductStore);
  const pd = machines.find((one) => one instanceof ProductPd);
  return { pd: must(pd, 'a side has a PD'), first: must(stores[0], 'a side has a store'), stores };
}

/** Repeats a step until it resolves with true. */
function until(clusters: TwoClusters, what: string, step: () => Promise<boolean>): Promise<void> {
  const repeat = async (): Promise<void> => {
    while ((await step().catch(ignoreFault)) !== true) await sleep(clusters.env.clock, 2000);
  };
  return clusters.wait(what, repeat());
}

async function compact(source: Client): Promise<boolean> {
  for (const { id } of await source.pd.getAllStores()) await compactStore(source, id, 'write');
  return true;
}

export const SOURCE_RUNBOOKS = {
  'unsafe recovery': {
    cause: /an unsafe recovery/,
    stores: 3,
    async run(clusters, source) {
      const { first, stores } = machinesOf(clusters);
      const all = await clusters.wait('the stores', source.pd.getAllStores());
      const failed = all.filter(({ address }) => address !== `${hostOf(first.id)}:${STORE_PORT}`).map(({ id }) => id);
      first.crash();
      await clusters.pass(clusters.prng.int(0, 8000));
      for (const store of stores.slice(1)) clusters.lose(store);
      await clusters.restart(first);
      await until(
        clusters,
        'the start',
        async () => (await requestPd(source, 'POST', UNSAFE, { stores: failed })).status === 200,
      );
      await until(clusters, 'the recovery', async () =>
        /Finished/.test((await requestPd(source, 'GET', `${UNSAFE}/show`)).text),
      );
    },
  },
  'older copy of a sole replica': {
    cause: /an older copy/,
    stores: 1,
    async run(clusters) {
      const { first } = machinesOf(clusters);
      const older = first.disk.copy();
      // PD recognizes the copy by a heartbeat with a later position of the raft log.
      await clusters.pass(clusters.prng.int(5000, 10_000));
      first.putBack(older);
      await clusters.restart(first);
    },
  },
  'accepted loss of the raft log': {
    cause: /an incomplete raft log/,
    stores: 1,
    async run(clusters, source) {
      const { first } = machinesOf(clusters);
      await until(clusters, 'the flush', () => compact(source));
      await clusters.pass(clusters.prng.int(0, 5000));
      first.crash();
      for (const path of first.disk.paths()) if (path.includes('/raft-engine/')) first.disk.corrupt(path, undefined);
      await clusters.restart(first, { 'raft-engine.recovery-mode': 'tolerate-any-corruption' });
    },
  },
  'accepted loss of blocks': {
    cause: /accepted the loss/,
    stores: 1,
    async run(clusters, source) {
      const { first } = machinesOf(clusters);
      await until(clusters, 'the flush', () => compact(source));
      first.crash();
      // The properties of an SST file name its column family.
      const hasCommits = (path: string): boolean => Buffer.from(first.disk.contents(path)).includes('write');
      const files = first.disk.paths().filter((path) => /\/db\/\d+\.sst$/.test(path) && hasCommits(path));
      for (const path of files) first.disk.flipBit(path, 10);
      await clusters.restart(first, { 'storage.accept-loss-of-files': files.map((path) => path.replace(/.*\//, '')) });
    },
  },
  'volume snapshots': {
    cause: /was put back/,
    async run(clusters, source) {
      const { pd, stores } = machinesOf(clusters);
      const held = await clusters.wait('the hold', holdRegions(source));
      const snapshots = [...stores, pd].map((machine) => [machine, machine.disk.copy()] as const);
      await clusters.wait('the release', held.release());
      await clusters.pass(clusters.prng.int(5000, 10_000));
      for (const [machine, snapshot] of snapshots) machine.putBack(snapshot);
      await clusters.wait('the start', pd.start({ 'force-new-cluster': true }));
      await clusters.wait('the mark', requestPd(source, 'POST', RECOVERING));
      for (const store of stores) await clusters.restart(store);
      await clusters.wait('the recovery', recoverVolumes(source, held.ts));
      await clusters.wait('the mark', requestPd(source, 'DELETE', RECOVERING));
      for (const store of stores) store.kill();
      for (const store of stores) await clusters.restart(store);
    },
  },
  'replaced data of a store': {
    stores: 3,
    async run(clusters) {
      const { first } = machinesOf(clusters);
      const lost = clusters.prng.pick(['/raft-engine/', '/db/']);
      first.crash();
      for (const path of first.disk.paths()) if (path.includes(lost)) first.disk.corrupt(path, undefined);
      await clusters.restart(first, {}, { replace: true });
    },
  },
  'PD from an outdated member': {
    async run(clusters) {
      const { pd } = machinesOf(clusters);
      const older = pd.disk.copy();
      await clusters.pass(clusters.prng.int(0, 8000));
      // The lost history records may also have a start.
      if (clusters.prng.chance(0.5)) {
        pd.kill();
        await clusters.wait('the start', pd.start());
        await clusters.pass(8000);
      }
      pd.putBack(older);
      await clusters.wait('the start', pd.start({ 'force-new-cluster': true }));
    },
  },
  'PD rebuilt': {
    async run(clusters, source) {
      const { pd, first } = machinesOf(clusters);
      const late = await clusters.wait('the keyspace', source.pd.loadKeyspace('late').catch(ignoreFault));
      pd.putBack(new SimDisk());
      await clusters.pass(clusters.prng.int(0, 8000));
      const keyspaces = late === undefined ? '' : `late=${LATE_KEYSPACE_ID}`;
      const config = { 'rebuild-from': `${hostOf(first.id)}:${STORE_PORT}`, 'rebuild-keyspaces': keyspaces };
      await clusters.wait('the rebuild', pd.start(config));
    },
  },
} as const satisfies Record<string, SourceRunbook>;
