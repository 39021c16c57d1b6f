/** What the etcd services share: their header, proposals with a reply, refusals as statuses. */
import { GrpcError, type ServerCall } from '@tessera/grpc';
import type * as etcd from '@tessera/proto/etcdserverpb';
import type { MemberContext, PdContext } from '../context.ts';
import type { Command } from '../state/commands.ts';
import type { ApplyResult } from '../state/pd-state.ts';
import { REFUSALS, type Refusal } from '../state/refusal.ts';

export function etcdHeader(pd: MemberContext, revision?: number): etcd.ResponseHeaderInit {
  const { log } = pd.group;
  return {
    clusterId: pd.clusterId,
    memberId: pd.memberId,
    revision: revision ?? log.state.kv.revision,
    raftTerm: log.term,
  };
}

export function refusedError(refusal: Refusal): GrpcError {
  return new GrpcError(refusal.status, refusal.message);
}

export type Applied = Exclude<ApplyResult, Refusal>;

/** Proposes and hears of the success; a refusal ends the call. No promise: for the paths that clients load. */
export function proposeFor(pd: PdContext, call: ServerCall, command: Command, done: (result: Applied) => void): void {
  pd.storage.log.propose(command, (result) => {
    // This runs while the log is being applied, where an exception would stop PD.
    try {
      if (result.kind === 'refused') call.finish(result.status, result.message);
      else done(result);
    } catch (error) {
      call.fail(error);
    }
  });
}

/** What a write must pass before it is proposed: room in memory. Deletes and compactions always may. */
export function checkQuota(pd: PdContext, addedBytes: number): void {
  const { kv } = pd.storage.log.state;
  if (kv.sizeBytes + addedBytes > pd.settings.current['quota-backend-bytes']) throw refusedError(REFUSALS.noSpace);
}
