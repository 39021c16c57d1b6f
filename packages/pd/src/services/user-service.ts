/** Serves the user list to stores, which poll it. */

import { EMPTY_BYTES } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { UserList } from '@tessera/proto/tesserapb';
import type { PdContext } from '../context.ts';
import type { Rpc } from './rpc.ts';

export function registerUserService(rpc: Rpc, pd: PdContext): void {
  rpc.pd(UserList.Get, ({ revision: known }) => {
    const stored = pd.storage.log.state.kv.get(PD_KEYS.users);
    const revision = stored?.modRevision ?? 0;
    return { revision, users: revision === known ? EMPTY_BYTES : (stored?.value ?? EMPTY_BYTES) };
  });
}
