/**
 * Tracks a prefix of PD's metadata keys. It reads the whole prefix initially and again after each change. The watch is
 * only a change notification, so a broken stream cannot cause a missed update.
 */
import { prefixEnd, utf8 } from '@tessera/base';
import { backoffMs } from '@tessera/env';
import { type GrpcClient, GrpcError, Status } from '@tessera/grpc';
import { type KeyValue, MetaStorage } from '@tessera/proto/meta_storagepb';
import { type Caller, RETRY, toPdError } from './caller.ts';
import { isUnimplementedStatus, unaryOrEtcd } from './etcd-fallback.ts';
import type { Members } from './members.ts';
import type { PdEnv } from './options.ts';

/** The polling interval for a PD that cannot watch its meta storage. */
const POLL_MS = 2000;

/** Runs until `signal` aborts or the client closes. Never rejects. The keys and values are valid only during `take`. */
export async function follow(
  env: PdEnv,
  { members, caller }: { readonly members: Members; readonly caller: Caller },
  prefix: string,
  take: (pairs: readonly KeyValue[]) => void,
  signal: AbortSignal,
): Promise<void> {
  const range = { key: utf8(prefix), rangeEnd: prefixEnd(utf8(prefix)) };
  let polled: string | undefined;
  for (let failures = 0; !signal.aborted && !caller.closed;) {
    const leader = members.leaderAddress;
    try {
      if (leader === undefined) await members.refresh();
      const { channel } = members.requireLeader();
      const options = { timeoutMs: caller.timeoutMs, signal };
      const { header, kvs } = await unaryOrEtcd(channel, MetaStorage.Get, range, options, members.isTessera);
      // A poll returns the same keys most of the time.
      const revisions = kvs.map(({ modRevision }) => modRevision).join();
      if (revisions !== polled) take(kvs);
      polled = undefined;
      failures = 0;
      await changed(channel, { ...range, startRevision: (header?.revision ?? 0) + 1 }, signal).catch(
        (error: unknown) => {
          if (!isUnimplementedStatus(error)) throw error;
          polled = revisions;
          return caller.pause(POLL_MS, signal);
        },
      );
    } catch (error) {
      if (signal.aborted || caller.closed) return;
      const { message } = toPdError(error, `following ${prefix}`);
      // Log only the first failure. While PD is down, the retries would log four times a second.
      if (failures === 0) env.log.info?.('failed to watch PD metadata; retrying', { error: message });
      members.distrust(leader);
      await caller.pause(backoffMs(RETRY, failures++, env.random), signal);
    }
  }
}

/** Resolves on the first change at or after `startRevision`. */
function changed(
  channel: GrpcClient,
  request: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array; readonly startRevision: number },
  signal: AbortSignal,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const stream = channel.stream(MetaStorage.Watch, {
    message: () => resolve(),
    end: (error) => reject(error ?? new GrpcError(Status.UNAVAILABLE, 'PD closed the stream')),
  });
  stream.send(request);
  const stop = (): void => reject(new GrpcError(Status.CANCELLED, 'the watch was cancelled'));
  signal.addEventListener('abort', stop, { once: true });
  return promise.finally(() => {
    signal.removeEventListener('abort', stop);
    stream.cancel();
  });
}
