/**
 * meta_storagepb.MetaStorage: the same keys as in the etcd API, with PD's header. Stores read their log backup tasks
 * here, so this is the only key-value API that returns storage credentials, and only to servers.
 */

import { assert, latin1 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { GrpcError, type ServerCall, Status } from '@tessera/grpc';
import type * as etcd from '@tessera/proto/etcdserverpb';
import * as meta from '@tessera/proto/meta_storagepb';
import type * as mvccpb from '@tessera/proto/mvccpb';
import type { LeaderContext, MemberContext } from '../context.ts';
import type { Forwarding } from '../members/forwarding.ts';
import type { KeyVersion } from '../state/mvcc-kv.ts';
import { REFUSALS } from '../state/refusal.ts';
import { keyRange, toKeyValue } from '../state/txn.ts';
import type { WatchEvent } from '../state/watch-hub.ts';
import { checkQuota, proposeFor, rejectedError } from './etcd-header.ts';
import { toEvent } from './etcd-watch.ts';
import { CLUSTER_MISMATCH_STATUS, type Rpc } from './rpc.ts';
import { checkWrittenKey, isFromServer } from './secret-access.ts';
import { afterRequest, serveWatch } from './watch-stream.ts';

const { MetaStorage } = meta;
const RESOURCE_GROUPS = 'resource_group/';

function shownTo(call: ServerCall, version: KeyVersion): mvccpb.KeyValueInit {
  const pair = toKeyValue(version);
  return isFromServer(call) && version.key !== PD_KEYS.users ? { ...pair, value: version.value } : pair;
}

function conventionsOf(rpc: Rpc, pd: MemberContext) {
  const { kv } = pd.group.log.state;
  const header = (revision = kv.revision, error?: meta.ErrorInit): meta.ResponseHeaderInit => ({
    clusterId: pd.clusterId,
    revision,
    error,
  });
  const compacted = (wanted: number): meta.ErrorInit => ({
    type: meta.ErrorType.DATA_COMPACTED,
    message: `required revision ${wanted} is smaller than the compact revision ${kv.compactRevision}`,
  });
  const check = (request: { header: meta.RequestHeader | undefined; key: Uint8Array }): void => {
    // PD's Go client sends no header in these calls, and TiKV PD does not check it.
    const mismatch = (request.header?.clusterId ?? 0n) === 0n ? undefined : rpc.mismatch(request.header);
    if (mismatch !== undefined) throw new GrpcError(CLUSTER_MISMATCH_STATUS, mismatch);
    if (request.key.length === 0) throw rejectedError(REFUSALS.emptyKey);
  };
  return { header, compacted, check };
}

export function registerMetaStorageService(rpc: Rpc, pd: LeaderContext): void {
  const { kv } = pd.storage.log.state;
  const { header, compacted, check } = conventionsOf(rpc, pd);

  rpc.unary(MetaStorage.Get, (request, call) => {
    check(request);
    const { limit } = request;
    const revision = Math.max(0, request.revision);
    const result = kv.range({ ...keyRange(request.key, request.rangeEnd), revision, limit });
    if (result === 'future') throw rejectedError(REFUSALS.futureRevision);
    if (result === 'compacted') return { header: header(undefined, compacted(revision)) };
    return {
      header: header(),
      kvs: result.kvs.map((version) => shownTo(call, version)),
      count: result.count,
      more: result.more,
    };
  });

  rpc.server.unary(MetaStorage.Put, (call, bytes) => {
    const request = meta.PutRequest.decode(bytes);
    check(request);
    checkWrittenKey(call, latin1(request.key));
    checkQuota(pd, bytes.length);
    const { key, value, lease, prevKv } = request;
    const op: etcd.RequestOpInit = { request: { kind: 'requestPut', value: { key, value, lease, prevKv } } };
    proposeFor(pd, call, { kind: 'txn', request: { success: [op] } }, (result) => {
      const response = result.kind === 'txn' ? result.response.responses?.[0]?.response : undefined;
      const put = response?.kind === 'responsePut' ? response.value : undefined;
      call.reply(meta.PutResponse, { header: header(result.revision), prevKv: put?.prevKv });
    });
  });

  rpc.server.unary(MetaStorage.Delete, (call, bytes) => {
    const request = meta.DeleteRequest.decode(bytes);
    check(request);
    const { key, rangeEnd, prevKv } = request;
    const op: etcd.RequestOpInit = { request: { kind: 'requestDeleteRange', value: { key, rangeEnd, prevKv } } };
    proposeFor(pd, call, { kind: 'txn', request: { success: [op] } }, (result) => {
      const response = result.kind === 'txn' ? result.response.responses?.[0]?.response : undefined;
      const removed = response?.kind === 'responseDeleteRange' ? response.value : undefined;
      const { deleted, prevKvs } = removed ?? {};
      call.reply(meta.DeleteResponse, { header: header(result.revision), deleted, prevKvs });
    });
  });
}

/**
 * Only the leader accepts a watch, but the watch outlasts its leadership, as in TiKV's PD.
 *
 * TiDB resumes its watches of resource groups at the revision of their last event, and repeats that forever if it fails.
 * The revision is usually compacted by then, and is in the future after a recovery of PD. Such a watch therefore begins with
 * the keys that have changed since, and misses only deletions that have been compacted too.
 */
export function registerMetaStorageWatch(rpc: Rpc, pd: MemberContext, forwarding: Forwarding): void {
  const { log } = pd.group;
  const { kv } = log.state;
  const { header, compacted, check } = conventionsOf(rpc, pd);
  rpc.stream(MetaStorage.Watch, (call) => {
    if (log.leadingTerm === undefined) return forwarding.forward(call);
    return afterRequest((bytes) => {
      const request = meta.WatchRequest.decode(bytes);
      check(request);
      const send = (events: readonly WatchEvent[], revision: number): void => {
        const shown = events.map((event) => ({ ...toEvent(event), kv: shownTo(call, event.kv) }));
        if (shown.length > 0) call.send(meta.WatchResponse, { header: header(revision), events: shown });
      };
      const range = keyRange(request.key, request.rangeEnd);
      let startRevision = Math.max(0, request.startRevision);
      const isFuture = startRevision > kv.revision + 1;
      if (range.from.startsWith(RESOURCE_GROUPS) && (isFuture || kv.checkRevision(startRevision) === 'compacted')) {
        const revision = isFuture ? kv.revision : kv.compactRevision;
        const sort = { target: 'mod', descending: false } as const;
        const changed = kv.range({ ...range, revision, sort, minModRevision: isFuture ? 0 : startRevision });
        assert(typeof changed !== 'string', 'the oldest and the latest revision can be read');
        send(
          changed.kvs.map((version) => ({ kv: version, previous: undefined })),
          revision,
        );
        startRevision = revision + 1;
      }
      const options = { ...range, startRevision, withPrevious: request.prevKv };
      return serveWatch(pd.watches, call, options, {
        events: (_, events, revision) => send(events, revision),
        compacted: (target, compactRevision) => {
          const error = compacted(request.startRevision);
          target.send(meta.WatchResponse, { header: header(undefined, error), compactRevision });
          target.finish(Status.UNKNOWN, REFUSALS.compacted.message);
        },
      });
    });
  });
}
