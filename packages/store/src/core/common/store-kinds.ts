/**
 * Determines from PD's metadata which implementation a store runs. The stores of a region must know this about each
 * other, because implementations differ in their formats and in how long they honor a leader's lease (see
 * `remote-stores.ts` in raftstore).
 */
import { VERSION } from '@tessera/base/version';
import type { Store } from '@tessera/proto/metapb';
import type { StoreKind } from '@tessera/raftstore';
import type { KnownStore } from './cluster-state.ts';

/** TiKV reports the commit that it was built from as its git hash. Tessera's first release left the field empty. */
const OURS = 'tessera';

/** The release shows readers of the history records that this store writes them. */
export function gitHashForPd(gitHash: string): string {
  return `${OURS}-${VERSION}${gitHash === '' ? '' : `-${gitHash}`}`;
}

export function kindOfStore({ gitHash }: Pick<Store, 'gitHash'>): StoreKind {
  if (gitHash === '') return 'release1';
  return gitHash === OURS || gitHash.startsWith(`${OURS}-`) ? 'current' : 'tikv';
}

export function knownStoreOf(store: Store): KnownStore {
  return { id: store.id, address: store.peerAddress || store.address, kind: kindOfStore(store) };
}
