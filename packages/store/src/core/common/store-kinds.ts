/**
 * Determines from PD's metadata which implementation a store runs. The stores of a region must know this about each
 * other, because implementations differ in their features and in how long they honor a leader's lease (see
 * `remote-stores.ts` in raftstore).
 */
import { VERSION } from '@tessera/base/version';
import type { Store } from '@tessera/proto/metapb';
import type { StoreKind } from '@tessera/raftstore';
import type { KnownStore } from './cluster-state.ts';

/** TiKV reports the commit that it was built from as its git hash. A registration from before `SINCE.storeHashes` has none. */
const OURS = 'tessera';

/** The release shows readers of the history records that this store writes them. */
export function gitHashForPd(gitHash: string): string {
  return `${OURS}-${VERSION}${gitHash === '' ? '' : `-${gitHash}`}`;
}

export function kindOfStore({ gitHash }: Pick<Store, 'gitHash'>): StoreKind {
  return gitHash === '' || gitHash === OURS || gitHash.startsWith(`${OURS}-`) ? 'current' : 'tikv';
}

export function knownStoreOf(store: Store): KnownStore {
  return { id: store.id, address: store.peerAddress || store.address, kind: kindOfStore(store) };
}
