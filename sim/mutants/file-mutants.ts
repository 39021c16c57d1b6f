/** Deliberate bugs in the repair of corrupt files. */
import { must } from '@tessera/base';
import { CF, type KvEngine } from '@tessera/engine';
import type { FetchRangeRequest, FetchRangeResponseInit } from '@tessera/proto/tesserapb';
import type { RaftStore } from '@tessera/raftstore';
import type { Mutant } from './mutant.ts';
import { onPeers } from './mutant-tools.ts';

type Serve = (request: FetchRangeRequest) => Promise<FetchRangeResponseInit>;

/** Changes how every store responds to FetchRange. */
function onSources(change: (serve: Serve) => Serve): () => void {
  const changed = new WeakSet<RaftStore>();
  return onPeers((_, store) => {
    if (!changed.has(store)) store.repairs.serve = change(store.repairs.serve.bind(store.repairs));
    changed.add(store);
  });
}

function forgetLosses(engine: KvEngine): KvEngine {
  const damage = must(engine.damage, 'the LSM engine');
  const lostRanges = damage.lostRanges.bind(damage);
  damage.lostRanges = () => {
    const lost = lostRanges();
    if (lost.length > 0) damage.acceptLoss(CF.default, lost).catch(() => {});
    return [];
  };
  return engine;
}

export const FILE_MUTANTS: readonly Mutant[] = [
  {
    name: 'corrupt-blocks-dropped',
    what: 'a store drops corrupt blocks and serves what remains',
    scenario: 'corruption',
    wrapEngine: forgetLosses,
  },
  {
    name: 'repair-forgets-writes',
    what: 'a repair overwrites the entries that were applied while it fetched its chunk',
    scenario: 'corruption-everywhere',
    apply: () => onPeers((peer) => void (peer.setChangeListener = () => {})),
  },
  {
    name: 'repair-from-the-past',
    what: 'a replica that lags behind supplies a chunk without catching up',
    scenario: 'corruption-everywhere',
    apply: () =>
      onSources((serve) => async (request) => {
        const { minAppliedIndex } = request;
        const response = await serve(Object.assign(request, { minAppliedIndex: 0 }));
        return { ...response, appliedIndex: Math.max(minAppliedIndex, response.appliedIndex ?? 0) };
      }),
  },
  {
    name: 'repair-needs-whole-replica',
    what: 'a quarantined replica supplies none of its intact ranges',
    scenario: 'corruption-everywhere',
    apply: () =>
      onSources((serve) => async (request) => {
        const response = await serve(request);
        return response.quarantined === true ? { quarantined: true } : response;
      }),
  },
];
