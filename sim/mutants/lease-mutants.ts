/** Deliberate bugs in store leases. The lease checker or the liveness phase must detect each. */
import type { Mutant } from './mutant.ts';
import { onPeers } from './mutant-tools.ts';

export const LEASE_MUTANTS: readonly Mutant[] = [
  {
    name: 'support-never-expires',
    what: 'a leader relies on the support of other stores after it has expired',
    scenario: 'store-leases',
    apply: () =>
      onPeers(({ storeLease }) => {
        const holds = storeLease.holds.bind(storeLease);
        storeLease.holds = (region, leaderId) => holds(region, leaderId, 0);
      }),
  },
  {
    name: 'support-from-minority',
    what: 'one fortified member suffices for a store lease',
    scenario: 'store-leases',
    apply: () =>
      onPeers(({ storeLease }) => {
        const holds = storeLease.holds.bind(storeLease);
        storeLease.holds = (region, leaderId, nowMs) =>
          region.peers.some(
            (other) =>
              other.id !== leaderId &&
              holds(
                { ...region, peers: region.peers.filter(({ id }) => id === leaderId || id === other.id) },
                leaderId,
                nowMs,
              ),
          );
      }),
  },
  {
    name: 'support-epoch-ignored',
    what: 'a fortification is still counted after its support epoch has ended',
    scenario: 'store-leases',
    apply: () =>
      onPeers(({ storeLease }) => {
        const add = storeLease.add.bind(storeLease);
        storeLease.add = (peerId, support, epoch) =>
          add(peerId, Object.create(support, { epoch: { value: epoch } }), epoch);
      }),
  },
  {
    name: 'support-ends-early',
    what: 'a store ends its support, and lets its followers campaign, after a quarter of the election timeout',
    scenario: 'store-leases',
    apply: () =>
      onPeers(({ raft }, { hibernation }) => {
        const { support } = hibernation.fortification;
        const tick = Object.getPrototypeOf(support).tick.bind(support);
        support.tick = () => {
          for (let i = 0; i < 4; i++) tick();
        };
        const defortify = raft.defortify.bind(raft);
        const rouse = raft.rouse.bind(raft);
        raft.defortify = () => {
          defortify();
          rouse(true);
          raft.rouse = () => rouse(true);
        };
      }),
  },
  {
    name: 'fortify-not-kept',
    what: 'a follower confirms a fortification but is not bound by it',
    scenario: 'store-leases',
    apply: () =>
      onPeers((peer) => {
        peer.raft.fortify = () => true;
        peer.storeLease.remove = () => {};
      }),
  },
  {
    name: 'never-defortified',
    what: 'a follower stays bound to a leader that has stepped down or failed',
    scenario: 'store-leases',
    apply: () => onPeers(({ raft }) => void (raft.defortify = () => {})),
  },
];
