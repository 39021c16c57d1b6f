/**
 * Watches all keys of a run from the first revision, moving from member to member. It must receive every change once,
 * in order.
 */
import { fromUtf8, utf8 } from '@tessera/base';
import type { ClientStream } from '@tessera/grpc';
import * as etcd from '@tessera/proto/etcdserverpb';
import type { MemberClients } from './member-clients.ts';

/** The range of keys with the prefix `sim/`. */
const KEYS = [utf8('sim/'), utf8('sim0')] as const;
const AGAIN_MS = 200;
/** The time after which to switch members, because a stream to a partitioned member may stall. */
const STAY_MS = 4000;

export class Watcher {
  /** By revision: what was put, or `key gone`. */
  readonly seen = new Map<number, string>();
  /** The revision of the last change. */
  revision = 0;
  flaw: string | undefined;
  readonly #clients: MemberClients;
  #member: number;
  #stream: ClientStream<etcd.WatchRequestInit> | undefined;
  #closed = false;

  constructor(clients: MemberClients, member: number) {
    this.#clients = clients;
    this.#member = member;
    void this.#follow();
  }

  async #follow(): Promise<void> {
    while (!this.#closed) {
      const ended = Promise.withResolvers<void>();
      const stream = this.#clients.stream(this.#member++, etcd.Watch.Watch, {
        message: (response) => this.#take(response),
        end: () => ended.resolve(),
      });
      this.#stream = stream;
      const [key, rangeEnd] = KEYS;
      const value = { key, rangeEnd, startRevision: this.revision + 1 };
      stream.send({ requestUnion: { kind: 'createRequest', value } });
      void this.#clients.sleep(STAY_MS).then(() => stream.cancel());
      await ended.promise;
      await this.#clients.sleep(AGAIN_MS);
    }
  }

  #take({ events, canceled, cancelReason }: etcd.WatchResponse): void {
    if (canceled && cancelReason !== '') this.flaw ??= `a watch was cancelled: ${cancelReason}`;
    for (const { type, kv } of events) {
      const revision = kv?.modRevision ?? 0;
      if (revision <= this.revision) this.flaw ??= `a watch shows revision ${revision} after ${this.revision}`;
      const key = fromUtf8(kv?.key ?? new Uint8Array(0));
      this.seen.set(revision, type === 1 ? `${key} gone` : `${key}=${fromUtf8(kv?.value ?? new Uint8Array(0))}`);
      this.revision = revision;
    }
  }

  close(): void {
    this.#closed = true;
    this.#stream?.cancel();
  }
}

/** Returns the first violation of any watcher, or a difference between two of them. */
export function watchesAgree(watchers: readonly Watcher[]): string | undefined {
  const flaw = watchers.find((one) => one.flaw !== undefined)?.flaw;
  if (flaw !== undefined) return flaw;
  const upTo = Math.min(...watchers.map(({ revision }) => revision));
  const [first, ...others] = watchers.map(({ seen }) => [...seen].filter(([revision]) => revision <= upTo).join('\n'));
  return others.every((one) => one === first) ? undefined : 'two watches of the same keys saw different changes';
}
