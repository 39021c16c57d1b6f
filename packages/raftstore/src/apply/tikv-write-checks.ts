/**
 * The checks that TiKV makes when it applies a write command (`ApplyDelegate::exec_write_cmd` in its raftstore).
 *
 * A Tessera leader checks keys before it proposes them. A TiKV leader proposes them unchecked, and every replica
 * rejects the command at apply time. A Tessera replica under a TiKV leader must therefore reject exactly the same
 * commands.
 *
 * The checks are limited to commands that TiKV proposed. Replicas of earlier Tessera releases apply the commands of a
 * Tessera leader without checks, and all replicas must agree.
 */
import { compareBytes } from '@tessera/base';
import { columnFamilyByName } from '@tessera/engine';
import { Reader } from '@tessera/proto';
import type { Region } from '@tessera/proto/metapb';
import { CmdType, DeleteRangeRequest, RaftCmdRequest, type Request } from '@tessera/proto/raft_cmdpb';
import { keyInRegion } from '@tessera/storage';

/** The tags of `RaftCmdRequest.header` and `RaftRequestHeader.peer`. */
const HEADER_TAG = 10;
const PEER_TAG = 18;
const EMPTY_KEY = new Uint8Array(0);

/**
 * Returns the part of the encoded command `data` that takes effect in `region`, which is `data` itself unless TiKV
 * rejects one of its requests. TiKV then rolls back the command's puts and deletes. It executes range deletions
 * immediately, so those that precede the rejected request remain in effect.
 */
export function withoutRejectedWrites(data: Uint8Array, region: Region): Uint8Array {
  if (!namesProposer(data)) return data;
  const { header, requests, adminRequest } = RaftCmdRequest.decode(data);
  const rejected = requests.findIndex((request) => isRejected(request, region));
  if (adminRequest !== undefined || rejected < 0) return data;
  const executed = requests.slice(0, rejected).filter(({ cmdType }) => cmdType === CmdType.DeleteRange);
  return RaftCmdRequest.encode({ header, requests: executed });
}

/** TiKV names the proposing peer in the header of every command. Tessera never does so in a write command. */
function namesProposer(data: Uint8Array): boolean {
  const reader = new Reader(data);
  if (reader.tag() !== HEADER_TAG) return false;
  reader.enter();
  while (reader.position < reader.limit) {
    const tag = reader.tag();
    if (tag === PEER_TAG) return true;
    reader.skip(tag);
  }
  return false;
}

function isRejected(request: Request, region: Region): boolean {
  switch (request.cmdType) {
    case CmdType.Put:
      return !keyInRegion(request.put?.key ?? EMPTY_KEY, region);
    case CmdType.Delete:
      return !keyInRegion(request.delete?.key ?? EMPTY_KEY, region);
    case CmdType.DeleteRange:
      return !isValidRange(request.deleteRange ?? new DeleteRangeRequest(), region);
    default:
      return false;
  }
}

function isValidRange({ cf, startKey, endKey }: DeleteRangeRequest, region: Region): boolean {
  if (cf !== '' && columnFamilyByName(cf) === undefined) return false;
  if (!keyInRegion(startKey, region)) return false;
  if (endKey.length === 0) return region.endKey.length === 0;
  return compareBytes(startKey, endKey) < 0 && (region.endKey.length === 0 || compareBytes(endKey, region.endKey) <= 0);
}
