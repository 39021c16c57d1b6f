/**
 * A lock as etcd clients implement it: a key that is created once, with a lease that its holder renews. While the last
 * renewal is certainly valid (measured from when it was sent, on a slow clock), the lease must be alive and no other
 * client may hold the lock.
 */
import { type Prng, utf8 } from '@tessera/base';
import type { ClientStream } from '@tessera/grpc';
import * as etcd from '@tessera/proto/etcdserverpb';
import { compareValue } from './etcd-keys.ts';
import type { MemberClients } from './member-clients.ts';

const KEY = 'sim/lock';
const TTL = 5;
/** Allows for member clocks that run up to 2% fast and are adjusted during a lease. */
const DRIFT = 0.05;
const RESPONSE_TIMEOUT_MS = 1500;

/** The interval from `takenMs` to `untilMs` during which a client is certain that it holds the lock. */
interface Hold {
  readonly client: number;
  readonly requestedMs: number;
  readonly takenMs: number;
  untilMs: number;
}

export class EtcdLocks {
  flaw: string | undefined;
  readonly #clients: MemberClients;
  readonly #nowMs: () => number;
  readonly #holds: Hold[] = [];

  constructor(clients: MemberClients, nowMs: () => number) {
    this.#clients = clients;
    this.#nowMs = nowMs;
  }

  /** Acquires the lock if it is free, renews it for a while, and then releases or abandons it. */
  async hold(prng: Prng, client: number): Promise<boolean> {
    const lease = await this.#lease(prng.int(0, this.#clients.count));
    const hold = lease === undefined ? undefined : await this.#create(prng.int(0, this.#clients.count), client, lease);
    if (lease === undefined || hold === undefined) return false;
    const renewals = new Renewals(this.#clients, lease.id);
    for (let left = prng.int(1, 12); left > 0; left--) {
      const sentMs = this.#nowMs();
      const ttl = await renewals.renew(prng.int(0, this.#clients.count));
      if (ttl === 0) {
        if (this.#nowMs() < hold.untilMs) this.flaw ??= `a lease ended ${hold.untilMs - this.#nowMs()} ms too early`;
        break;
      }
      if (ttl !== undefined) hold.untilMs = Math.max(hold.untilMs, sentMs + certainMs(ttl));
      await this.#clients.sleep(prng.int(100, 1500));
    }
    renewals.close();
    if (prng.chance(0.5)) {
      hold.untilMs = Math.min(hold.untilMs, this.#nowMs());
      await this.#clients.ask(0, etcd.Lease.LeaseRevoke, { id: lease.id });
    }
    return true;
  }

  /** Returns false if another client holds the lock or the member does not respond. */
  async take(member: number, client: number): Promise<boolean> {
    const lease = await this.#lease(member);
    return lease !== undefined && (await this.#create(member, client, lease)) !== undefined;
  }

  async #lease(member: number): Promise<{ readonly id: bigint; readonly untilMs: number } | undefined> {
    const sentMs = this.#nowMs();
    const answer = await this.#clients.ask(member, etcd.Lease.LeaseGrant, { ttl: TTL });
    return answer === undefined ? undefined : { id: answer.id, untilMs: sentMs + certainMs(answer.ttl) };
  }

  async #create(
    member: number,
    client: number,
    { id, untilMs }: { readonly id: bigint; readonly untilMs: number },
  ): Promise<Hold | undefined> {
    const requestedMs = this.#nowMs();
    const put = { key: utf8(KEY), value: utf8(`${client}`), lease: id };
    const answer = await this.#clients.ask(member, etcd.KV.Txn, {
      compare: [compareValue(KEY, undefined)],
      success: [{ request: { kind: 'requestPut', value: put } }],
    });
    if (answer?.succeeded !== true) return undefined;
    const hold = { client, requestedMs, takenMs: this.#nowMs(), untilMs };
    const other = this.#holds.find((one) => one.takenMs <= requestedMs && hold.takenMs < one.untilMs);
    if (other !== undefined) {
      this.flaw ??= `client ${client} got the lock at ${hold.takenMs} ms, which client ${other.client} had until ${other.untilMs}`;
    }
    this.#holds.push(hold);
    return hold;
  }
}

function certainMs(ttlSeconds: number): number {
  return ttlSeconds * 1000 * (1 - DRIFT);
}

/** Renews a lease over one long-lived stream, as real clients do. */
class Renewals {
  readonly #clients: MemberClients;
  readonly #id: bigint;
  #stream: ClientStream<etcd.LeaseKeepAliveRequestInit> | undefined;
  #answer: (ttl: number | undefined) => void = () => {};

  constructor(clients: MemberClients, id: bigint) {
    this.#clients = clients;
    this.#id = id;
  }

  /** Returns the remaining TTL in seconds, 0 if the lease has expired, or undefined if there is no response. */
  async renew(member: number): Promise<number | undefined> {
    const { promise, resolve } = Promise.withResolvers<number | undefined>();
    this.#answer = resolve;
    if (this.#stream?.closed !== false) {
      this.#stream = this.#clients.stream(member, etcd.Lease.LeaseKeepAlive, {
        message: ({ ttl }) => this.#answer(ttl),
        end: () => this.#answer(undefined),
      });
    }
    this.#stream.send({ id: this.#id });
    void this.#clients.sleep(RESPONSE_TIMEOUT_MS).then(() => resolve(undefined));
    const ttl = await promise;
    // A late response would be mistaken for the next one.
    if (ttl === undefined) this.close();
    return ttl;
  }

  close(): void {
    this.#answer = () => {};
    this.#stream?.cancel();
    this.#stream = undefined;
  }
}
