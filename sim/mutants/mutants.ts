/**
 * Deliberate bugs that test the simulator itself. Each must be detected within a few seeds (`npm run sim --
 * --mutants`). They are injected from outside, through configuration, faulty disks, replaced methods and edited sources,
 * so the product needs no hooks for them.
 */

import { must } from '@tessera/base';
import { Reservation } from '@tessera/env';
import { GrpcClient } from '@tessera/grpc';
import { RegionKv } from '@tessera/raftstore';
import { APP_MUTANTS } from '../app/app-mutants.ts';
import { Checkers } from '../checks/checkers.ts';
import { TABLE_MUTANTS } from '../tables/table-mutants.ts';
import { TXN_MUTANTS } from '../txn/txn-mutants.ts';
import { FEED_MUTANTS } from './feed-mutants.ts';
import { FILE_MUTANTS } from './file-mutants.ts';
import { GUARDS } from './guards.ts';
import { LEASE_MUTANTS } from './lease-mutants.ts';
import { LOG_MUTANTS } from './log-mutants.ts';
import type { Mutant } from './mutant.ts';
import { alterSome, completeAnyhow, holdGathered, leaseOf, onPeers, writeApart } from './mutant-tools.ts';
import { removeGuard } from './source-edits.ts';
import { THRESHOLD_MUTANTS } from './threshold-mutants.ts';
import { TIKV_MUTANTS } from './tikv-mutants.ts';

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'lease-5s',
    what: 'a lease of 5 s where voters wait 1 s',
    scenario: 'leases',
    apply: () => onPeers(leaseOf(5000)),
  },
  {
    name: 'lease-1.5s',
    what: 'a lease half as long again as voters wait',
    scenario: 'leases',
    apply: () => onPeers(leaseOf(1500)),
  },
  {
    name: 'lease-own-pace',
    what: 'peers use their own lease duration and election timeout, regardless of those of the other members',
    scenario: 'paces',
    // Leaders shorten their leases and voters lengthen their timeouts. Each safeguard hides the loss of the other.
    apply: () =>
      onPeers((_, { remoteStores }) => {
        remoteStores.leaseMs = (_region, own) => own;
        remoteStores.electionMs = (_region, own) => own;
      }),
  },
  {
    name: 'reservation-kept',
    what: 'work that ends does not return its memory',
    scenario: 'low-memory',
    apply: () => {
      const { release } = Reservation.prototype;
      Reservation.prototype.release = function () {
        if (this.bytes === 0) release.call(this);
      };
      return () => {
        Reservation.prototype.release = release;
      };
    },
  },
  {
    name: 'tikv-is-ours',
    what: 'a store takes one of TiKV for one of its own kind',
    scenario: 'guests',
    apply: () => onPeers((_, { remoteStores }) => void (remoteStores.kindOf = () => 'current')),
  },
  {
    name: 'lease-for-ever',
    what: 'a peer that believes that it is the leader reads without confirming it',
    scenario: 'leases',
    apply: () => onPeers((peer) => void (peer.leaseValid = () => peer.raft.isLeader && peer.appliedTerm === peer.term)),
  },
  {
    name: 'lease-over-transfer',
    what: 'a lease is kept while leadership is handed over',
    scenario: 'transfers',
    apply: () =>
      onPeers((peer) => {
        const valid = peer.leaseValid.bind(peer);
        peer.leaseValid = (nowMs) => {
          Object.defineProperty(peer.raft, 'transferee', { value: 0, configurable: true });
          Object.defineProperty(peer.raft, 'leaseBroken', { value: false, configurable: true });
          const answer = valid(nowMs);
          Reflect.deleteProperty(peer.raft, 'transferee');
          Reflect.deleteProperty(peer.raft, 'leaseBroken');
          return answer;
        };
      }),
  },
  {
    name: 'lease-unapplied',
    what: 'a leader commits before its own sync, and its lease reads do not wait for the committed entries',
    scenario: 'slow-leaders',
    apply: () =>
      onPeers(({ raft, reads, storage }) => {
        reads.addApplied = (read) => queueMicrotask(() => read.grant(undefined));
        const append = storage.append.bind(storage);
        storage.append = (work) => {
          const result = append(work);
          if (raft.isLeader) raft.onAppended({ ...work, lastIndex: 0 });
          return result;
        };
      }),
  },
  {
    name: 'leader-unsynced',
    what: 'a leader commits and applies its entries before its own sync',
    scenario: 'slow-leaders',
    apply: () =>
      onPeers(({ raft, storage }) => {
        const append = storage.append.bind(storage);
        storage.append = (work) => {
          const result = append(work);
          if (raft.isLeader) raft.onAppended(work);
          return result;
        };
      }),
  },
  {
    name: 'read-index-alone',
    what: 'a ReadIndex round contacts no follower',
    scenario: 'leases',
    apply: () =>
      onPeers((peer) => {
        const ask = peer.raft.readIndex.bind(peer.raft);
        peer.raft.readIndex = (context) => {
          if (!peer.raft.isLeader) return ask(context);
          peer.onReadState({ index: peer.raft.committed, context });
          return 'ok';
        };
      }),
  },
  {
    name: 'stale-replica-reads',
    what: 'replicas serve reads from their local state without a read index',
    scenario: 'mix',
    apply: () =>
      onPeers((peer) => {
        const { reads } = peer;
        const add = reads.add.bind(reads);
        reads.add = (read) => {
          if (peer.isLeader) return add(read);
          queueMicrotask(() => read.grant(undefined));
          return true;
        };
      }),
  },
  {
    name: 'ack-before-commit',
    what: 'a write is acknowledged when it is proposed',
    scenario: 'mix',
    apply: () =>
      onPeers((peer) => {
        const write = peer.write.bind(peer);
        peer.write = (batch, listener, nowMs) => {
          write(batch, { written: () => {} }, nowMs);
          queueMicrotask(() => listener.written(undefined));
        };
      }),
  },
  {
    name: 'log-never-synced',
    what: 'syncs of the raft log do nothing',
    scenario: 'storms',
    diskLies: { syncLies: '/raft/' },
  },
  {
    name: 'engine-never-synced',
    what: 'syncs of the engine do nothing',
    scenario: 'storms',
    diskLies: { syncLies: '/kv/' },
  },
  {
    name: 'vote-forgotten',
    what: 'terms and votes are not written down',
    scenario: 'storms',
    apply: () =>
      onPeers(({ storage }) => {
        const append = storage.append.bind(storage);
        storage.append = (one) => append({ ...one, hardState: undefined });
      }),
  },
  {
    name: 'applied-apart',
    what: 'the applied index is written before the data, not with it',
    scenario: 'storms',
    wrapEngine: writeApart,
  },
  {
    name: 'log-cut-early',
    what: 'the raft log is compacted beyond what the engine has flushed',
    scenario: 'storms',
    apply: () =>
      onPeers((peer, store) => {
        store.gc.onWritten = (written) => written.storage.dropCompacted(written.apply.truncatedIndex);
        return peer;
      }),
  },
  {
    name: 'install-unsynced',
    what: 'splits and snapshots count before they are on disk',
    scenario: 'begins',
    apply: () =>
      onPeers((_, store) => {
        const { engine } = store;
        const flush = engine.flush.bind(engine);
        store.flushEngine = (done) => store.env.tasks.defer(done);
        // Writers that wait for memtable space would otherwise wait forever.
        engine.flush = async () => {
          if (engine.signals().immutableMemtables > 0) await flush();
        };
      }),
  },
  {
    name: 'given-up-complete',
    what: 'a snapshot that is given up during its last checks counts as complete',
    scenario: 'begins',
    apply: () =>
      onPeers((_, { snapshots }) => {
        const make = Object.getPrototypeOf(snapshots).receiver as typeof snapshots.receiver;
        snapshots.receiver = (...given) => completeAnyhow(make.apply(snapshots, given));
      }),
  },
  {
    name: 'directory-unsynced',
    what: 'the directories of a store are not synced after they were made',
    scenario: 'storms',
    diskLies: { namesLie: '/' },
  },
  {
    name: 'lead-to-demoted',
    what: 'leadership may be transferred to a peer that a pending configuration change demotes',
    scenario: 'seats',
    apply: () => onPeers((peer) => void Object.defineProperty(peer.raft, 'confChangePending', { value: false })),
  },
  {
    name: 'gathered-across-terms',
    what: 'batched writes are proposed in whichever term their store leads by then',
    scenario: 'swings',
    apply: () => onPeers(holdGathered),
  },
  {
    name: 'rows-differ',
    what: 'a store applies a put with another value; only the consistency check may detect it',
    scenario: 'calm',
    config: { consistencyCheckTicks: 5 },
    wrapEngine: alterSome,
    apply() {
      const { compareReplicas } = Checkers.prototype;
      Checkers.prototype.compareReplicas = async () => {};
      return () => {
        Checkers.prototype.compareReplicas = compareReplicas;
      };
    },
  },
  {
    name: 'swap-across-terms',
    what: 'a swap writes in whatever term its store leads by then, not in that of its read',
    scenario: 'swings',
    apply: () => {
      const { write } = RegionKv.prototype;
      RegionKv.prototype.write = function (this: RegionKv, context, batch, listener) {
        write.call(this, context, batch, listener, 0);
      };
      return () => {
        RegionKv.prototype.write = write;
      };
    },
  },
  {
    name: 'merge-too-early',
    what: 'a merge takes effect though the source here lacks entries',
    scenario: 'merges',
    apply: () =>
      onPeers((_, { merging, peers }) => {
        merging.sourceOf = (_target, { source }) => {
          const peer = must(peers.get(source?.id ?? 0), 'a source');
          peer.setRegion(source ?? peer.region);
          return peer;
        };
      }),
  },
  {
    name: 'snapshot-beside-source',
    what: 'a snapshot is installed and the regions that it holds live on',
    scenario: 'merges',
    apply: () =>
      onPeers((_, { merging, regions }) => {
        const replaced = merging.replacedBy.bind(merging);
        merging.replacedBy = (target, region) => (replaced(target, region) === undefined ? undefined : []);
        regions.obstacles = () => [];
      }),
  },
  {
    name: 'merge-taken-back',
    what: 'a source region rolls back a slow merge, regardless of the state of its target',
    scenario: 'merges',
    apply: () =>
      onPeers((_, { merging }) => {
        const check = merging.check.bind(merging);
        const seen = new WeakSet<object>();
        merging.check = (source) => {
          if (seen.has(source) && source.merge !== undefined) source.failMerge();
          seen.add(source);
          check(source);
        };
      }),
  },
  {
    name: 'wrong-server-kept',
    what: 'a channel keeps a connection that has reached the wrong server',
    scenario: 'names',
    apply() {
      const { misdirected } = GrpcClient.prototype;
      GrpcClient.prototype.misdirected = () => {};
      return () => {
        GrpcClient.prototype.misdirected = misdirected;
      };
    },
  },
  ...APP_MUTANTS,
  ...FILE_MUTANTS,
  ...TXN_MUTANTS,
  ...LEASE_MUTANTS,
  ...FEED_MUTANTS,
  ...LOG_MUTANTS,
  ...TABLE_MUTANTS,
  ...THRESHOLD_MUTANTS,
  ...TIKV_MUTANTS,
  ...GUARDS.map((guard) => ({ ...guard, apply: () => removeGuard(guard.name) })),
];
