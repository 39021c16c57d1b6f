/**
 * Helpers shared by the etcd services: response headers, proposals, and the conversion of rejections to gRPC errors.
 */
import { PD_KEYS } from '@tessera/codec';
import { GrpcError, type ServerCall } from '@tessera/grpc';
import type * as etcd from '@tessera/proto/etcdserverpb';
import type { LeaderContext, MemberContext } from '../context.ts';
import type { Command } from '../state/commands.ts';
import type { ApplyResult } from '../state/pd-state.ts';
import { REFUSALS, type Refusal } from '../state/refusal.ts';
import { readU64 } from '../state/stored-values.ts';

export function etcdHeader(pd: MemberContext, revision?: number): etcd.ResponseHeaderInit {
  const { log } = pd.group;
  return {
    clusterId: readU64(log.state.kv.get(PD_KEYS.etcdClusterId)?.value) ?? pd.clusterId,
    memberId: pd.memberId,
    revision: revision ?? log.state.kv.revision,
    raftTerm: log.term,
  };
}

export function rejectedError(refusal: Refusal): GrpcError {
  return new GrpcError(refusal.status, refusal.message);
}

export type Applied = Exclude<ApplyResult, Refusal>;

/**
 * Proposes a command and calls `done` on success. A rejection fails the call. Hot paths use this to avoid a promise.
 */
export function proposeFor(
  pd: LeaderContext,
  call: ServerCall,
  command: Command,
  done: (result: Applied) => void,
): void {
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

/** Checks the memory quota before a put is proposed. History gives way to live keys. Deletes are exempt. */
export function checkQuota(pd: LeaderContext, addedBytes: number): void {
  const bytesMax = pd.settings.current['quota-backend-bytes'] - addedBytes;
  if (pd.storage.log.state.kv.liveBytes > bytesMax) throw rejectedError(REFUSALS.noSpace);
  pd.compactor.makeRoom(bytesMax);
}
