/** The notices of all PD members, which the leader collects for the console: see `@tessera/codec/store-report`. */

import { expiriesOf } from '@tessera/access/notices';
import type { ServerTls } from '@tessera/access/tls';
import { decodeNotices, encodeNotices, type Notices } from '@tessera/codec/store-report';
import type { PendingFiles } from '@tessera/encryption';
import type { GrpcServer } from '@tessera/grpc';
import type { Stalls } from '@tessera/profiling/stalls';
import { NoticesResponse, Peer } from '@tessera/proto/pdpeer';
import { unkeptPromisesOf } from '../config/config.ts';
import type { PdConfig } from '../config/items.ts';
import type { Group } from './group.ts';
import type { MemberChannels } from './member-channels.ts';

/** The same as the interval of store heartbeats, which carry the notices of stores. */
export const NOTICES_POLL_MS = 10_000;

interface RoundTrips {
  /** Begins to time a request to a member. The result is called when the response arrives. */
  roundTrip(memberId: bigint): () => void;
}

export class MemberNotices {
  readonly stalls: Stalls;
  readonly #config: PdConfig;
  readonly #tls: ServerTls | undefined;
  readonly #pending: PendingFiles;
  readonly #received = new Map<bigint, Notices>();

  constructor(config: PdConfig, tls: ServerTls | undefined, pending: PendingFiles, stalls: Stalls) {
    this.stalls = stalls;
    this.#pending = pending;
    this.#config = config;
    this.#tls = tls;
  }

  get own(): Notices {
    return {
      expiries: expiriesOf(this.#tls?.validity),
      unkept: unkeptPromisesOf(this.#config),
      encryption: this.#pending.status,
      stalls: this.stalls.recent,
    };
  }

  /** Returns the last notices of another member. They are kept while it is unreachable, which an expiry can cause. */
  of(memberId: bigint): Notices | undefined {
    return this.#received.get(memberId);
  }

  serve(server: GrpcServer): void {
    server.unary(Peer.Notices, (call) => call.reply(NoticesResponse, { values: encodeNotices(this.own) }));
  }

  /** Queries the other members if this one is the leader. */
  poll({ log, members }: Group, channels: MemberChannels, metrics: RoundTrips): void {
    for (const id of this.#received.keys()) {
      if (!members.some(({ memberId }) => memberId === id)) this.#received.delete(id);
    }
    if (!log.raft.isLeader) return;
    for (const { memberId, peerUrls } of members) {
      if (memberId === log.memberId || peerUrls[0] === undefined) continue;
      const responded = metrics.roundTrip(memberId);
      channels
        .to(peerUrls[0])
        .unary(Peer.Notices, {}, { timeoutMs: NOTICES_POLL_MS })
        .then(
          ({ values }) => {
            responded();
            this.#received.set(memberId, decodeNotices(values));
          },
          // The console reports an unreachable member separately.
          () => undefined,
        );
    }
  }
}
