/**
 * The PD workload. Clients request timestamps and ids, which must be unique. They also read, write and swap etcd keys,
 * take lease-based locks, watch all of these keys, move the GC safe points, and read the regions.
 */
import type { Prng } from '@tessera/base';
import * as pdpb from '@tessera/proto/pdpb';
import { CheckFailure } from '../checks/check-failure.ts';
import type { Load } from '../runner/load.ts';
import { EtcdKeys } from './etcd-keys.ts';
import { EtcdLocks } from './etcd-locks.ts';
import { Grants } from './grants.ts';
import type { MemberClients } from './member-clients.ts';
import { RegionEpochs } from './region-epochs.ts';
import { SafePoints } from './safe-points.ts';
import { Watcher, watchesAgree } from './watcher.ts';

const LOGICAL_BITS = 18n;
const WATCHERS = 3;
/** The client that makes the last calls of a run. */
const LAST_CLIENT = 99;

export class PdLoad implements Load {
  readonly counts = { calls: 0, ok: 0, refused: 0, unknown: 0, undecided: 0 };
  readonly #clients: MemberClients;
  readonly #header: pdpb.RequestHeaderInit;
  readonly #timestamps = new Grants('timestamp', true);
  readonly #ids = new Grants('id', false);
  readonly #keys: EtcdKeys;
  readonly #locks: EtcdLocks;
  readonly #safePoints: SafePoints;
  readonly #regions: RegionEpochs;
  readonly #watchers: readonly Watcher[];
  readonly #busy = new Set<number>();
  #error: unknown;

  /** `nowMs` returns the true time, which no member knows, and `term` the latest term that has had a leader. */
  constructor(clients: MemberClients, clusterId: bigint, nowMs: () => number, term: () => number) {
    this.#clients = clients;
    this.#header = { clusterId };
    this.#keys = new EtcdKeys(clients);
    this.#locks = new EtcdLocks(clients, nowMs);
    this.#safePoints = new SafePoints(clients, this.#header);
    this.#regions = new RegionEpochs(clients, this.#header, term);
    this.#watchers = Array.from({ length: WATCHERS }, (_, at) => new Watcher(clients, at));
  }

  act(prng: Prng, client: number): void {
    const member = prng.int(0, this.#clients.count);
    // A client may have several timestamp requests in flight.
    if (prng.chance(0.4)) void this.#count(this.#timestamp(member, prng));
    else if (prng.chance(0.1)) void this.#count(this.#id(member, prng.int(1, 20)));
    else if (prng.chance(0.25))
      void this.#count(prng.pick([this.#safePoints, this.#safePoints, this.#regions]).act(prng, member));
    else void this.#alone(client, () => this.#work(prng, member, client));
  }

  #work(prng: Prng, member: number, client: number): Promise<boolean> {
    return prng.chance(0.1) ? this.#locks.hold(prng, client) : this.#keys.act(prng, member, client);
  }

  /** Runs one operation at a time per client, because histories with too much overlap cannot be checked. */
  async #alone(client: number, work: () => Promise<boolean>): Promise<void> {
    if (this.#busy.has(client)) return;
    this.#busy.add(client);
    await this.#count(work());
    this.#busy.delete(client);
  }

  async #count(work: Promise<boolean>): Promise<boolean> {
    this.counts.calls++;
    const ok = await work.catch((error: unknown) => {
      this.#error ??= error;
      return false;
    });
    this.counts[ok ? 'ok' : 'unknown']++;
    return ok;
  }

  #timestamp(member: number, prng: Prng): Promise<boolean> {
    const header = this.#header;
    const count = prng.chance(0.3) ? 1 : prng.int(2, 1000);
    return this.#timestamps.ask(async () => {
      const answer =
        count === 1
          ? await this.#clients.ask(member, pdpb.PD.GetMinTS, { header })
          : await this.#clients.askStream(member, pdpb.PD.Tso, { header, count });
      const { physical, logical } = answer?.timestamp ?? {};
      if (physical === undefined || logical === undefined || physical === 0) return undefined;
      return { last: (BigInt(physical) << LOGICAL_BITS) + BigInt(logical), count };
    });
  }

  #id(member: number, count: number): Promise<boolean> {
    return this.#ids.ask(async () => {
      const answer = await this.#clients.ask(member, pdpb.PD.AllocID, { header: this.#header, count });
      return answer === undefined || answer.id === 0 ? undefined : { last: BigInt(answer.id), count };
    });
  }

  /**
   * Each member must return a timestamp or forward the request, every key must be readable, abandoned locks must become
   * free, and all watches must catch up.
   */
  lastCalls(prng: Prng): (() => Promise<boolean>)[] {
    const any = (): number => prng.int(0, this.#clients.count);
    let lastRevision: number | undefined;
    const watched = async (): Promise<boolean> => {
      lastRevision ??= await this.#keys.lastWrite(any());
      return lastRevision !== undefined && this.#watchers.every(({ revision }) => revision >= (lastRevision ?? 0));
    };
    return [
      () => this.#count(this.#timestamp(any(), prng)),
      () => this.#count(this.#id(any(), 1)),
      ...this.#keys.names.map((key) => () => this.#count(this.#keys.read(key, any(), LAST_CLIENT))),
      () => this.#count(this.#locks.take(any(), LAST_CLIENT)),
      () => this.#count(this.#safePoints.read(any())),
      watched,
    ];
  }

  checkHistory(): void {
    if (this.#error !== undefined) throw this.#error;
    const checked = [this.#timestamps, this.#ids, this.#locks, this.#safePoints, this.#regions];
    const flaws = [...checked.map(({ flaw }) => flaw), watchesAgree(this.#watchers)];
    const flaw = flaws.find((one) => one !== undefined) ?? this.#keys.missedBy(this.#watchers[0]);
    if (flaw !== undefined) throw new CheckFailure('PD', flaw);
    this.counts.undecided = this.#keys.checkHistory();
  }

  close(): void {
    for (const watcher of this.#watchers) watcher.close();
    this.#clients.close();
  }
}
