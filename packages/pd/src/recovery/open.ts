/** Connects unsafe recovery to the cluster state. */

import { type Logger, latin1 } from '@tessera/base';
import { composeTimestamp } from '@tessera/codec/timestamp';
import type { Clock, Random } from '@tessera/env';
import { recordOfLossyRecovery } from '@tessera/history';
import type { Cluster } from '../cluster/cluster.ts';
import type { IdAllocator } from '../cluster/id-allocator.ts';
import { overlap } from '../cluster/region-info.ts';
import type { Tso } from '../cluster/tso.ts';
import type { PdStorage } from '../state/pd-storage.ts';
import { allowForLostEpochs } from './lost-epochs.ts';
import { UnsafeRecovery } from './unsafe-recovery.ts';

export interface RecoveryParts {
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly ids: IdAllocator;
  readonly log: Logger;
  readonly random: Random;
  readonly storage: PdStorage;
  readonly tso: Tso;
}

export function openRecovery({ cluster, clock, ids, log, random, storage, tso }: RecoveryParts): UnsafeRecovery {
  const { stores, regions } = cluster;
  allowForLostEpochs(regions, storage);
  return new UnsafeRecovery({
    log,
    nowMs: () => clock.monotonicMs(),
    wallMs: () => clock.wallMs(),
    stores: () =>
      stores.all().map((store) => ({
        id: store.meta.id,
        state: store.meta.state,
        mayLive: stores.mayLive(store),
        neverLeads: store.meta.labels.some(({ key, value }) => key === 'engine' && value === 'tiflash'),
      })),
    bury: async (id) => {
      await stores.takeOffline(id, true);
      await stores.becomeTombstone(id);
    },
    // The record is proposed in the same event-loop iteration as its timestamp, so no later restart can precede it.
    beginTimeline: () =>
      new Promise((resolve, reject) => {
        tso.request(1, {
          granted: (physicalMs, logical) => {
            const writes = recordOfLossyRecovery(
              'unsafe-recovery',
              composeTimestamp(physicalMs, logical),
              random.u32(),
            );
            storage.write(writes).then(resolve, reject);
          },
          refused: (reason) => reject(new Error(`the timestamp oracle is ${reason}`)),
        });
      }),
    takeId: () => ids.take(),
    // Drop the overlapping regions. Their epochs are newer, so the tree would reject the new region.
    created: ({ startKey = new Uint8Array(0), endKey = new Uint8Array(0) }) => {
      const span = { startKey: latin1(startKey), endKey: latin1(endKey) };
      for (const old of [...regions.tree.all()]) {
        if (overlap(old, span)) regions.drop(old.meta.id);
      }
    },
  });
}
