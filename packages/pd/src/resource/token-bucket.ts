/**
 * The token bucket of one resource group, shared by its clients. Request units accrue at a constant rate, and unused
 * units accumulate in a reserve up to the burst limit. A client requests the units for its next period, and gets:
 *
 * - immediately: the units that have accrued for it, and then its share of the reserve;
 * - gradually: a loan against its share of the next period, to be spent evenly over that period.
 *
 * All clients together therefore get at most the rate plus the reserve. The rate is divided by max-min fairness: every
 * client can get an equal share, and unused capacity goes to the clients with higher demand.
 */

/** As in TiKV PD, this burst limit disables accounting and grants every request. */
export const UNLIMITED_BURST = -1;
/**
 * The group may exceed its rate while there is spare capacity. PD cannot observe that, so it treats it as unlimited.
 */
const MODERATED_BURST = -2;
/** A client that has sent no request for this many of its periods is idle or has crashed, and loses its share. */
const IDLE_PERIODS = 5;
/** Without an explicit burst limit, the reserve holds this many seconds of tokens. */
const USUAL_BURST_SECONDS = 10;

export interface Grant {
  readonly tokens: number;
  /** The period over which the tokens must be spent. 0 means that they are available immediately. */
  readonly trickleMs: number;
}

interface Client {
  /** The request units per second that the client last requested. */
  demand: number;
  /** The client's share of the rate, between 0 and 1. */
  part: number;
  /** The units that have accrued for the client. A negative value is an outstanding loan. */
  credit: number;
  expiresMs: number;
}

export class TokenBucket {
  #ratePerSecond: number;
  #burst: number;
  /** The reserve, which belongs to no client. */
  #kept: number;
  #updatedMs: number;
  readonly #clients = new Map<string, Client>();

  constructor(ratePerSecond: number, burst: number, nowMs: number) {
    this.#ratePerSecond = ratePerSecond;
    this.#burst = burst;
    this.#kept = this.#limit;
    this.#updatedMs = nowMs;
  }

  /** The available tokens. Negative if the clients' loans exceed the reserve. */
  get tokens(): number {
    let sum = this.#kept;
    for (const { credit } of this.#clients.values()) sum += credit;
    return sum;
  }

  get #limit(): number {
    return this.#burst > 0 ? this.#burst : this.#ratePerSecond * USUAL_BURST_SECONDS;
  }

  /** Changes the rate and the burst limit. The reserve is kept, up to the new limit. */
  configure(ratePerSecond: number, burst: number, nowMs: number): void {
    this.#refill(nowMs);
    this.#ratePerSecond = ratePerSecond;
    this.#burst = burst;
    this.#kept = Math.min(this.#kept, this.#limit);
    this.#share();
  }

  request(id: string, wanted: number, periodMs: number, nowMs: number): Grant {
    if (this.#burst === UNLIMITED_BURST || this.#burst === MODERATED_BURST) return { tokens: wanted, trickleMs: 0 };
    this.#refill(nowMs);
    const seconds = Math.max(0.001, periodMs / 1000);
    const client = this.#setDemand(id, wanted / seconds, nowMs + IDLE_PERIODS * Math.max(1000, periodMs));
    if (client === undefined) return { tokens: 0, trickleMs: 0 };
    const own = Math.min(wanted, Math.max(0, client.credit));
    const spare = Math.min(wanted - own, this.#kept * client.part);
    this.#kept -= spare;
    const loanMax = this.#ratePerSecond * client.part * seconds + Math.min(0, client.credit);
    const loan = Math.min(wanted - own - spare, Math.max(0, loanMax));
    client.credit -= own + loan;
    return { tokens: own + spare + loan, trickleMs: own + spare < wanted ? periodMs : 0 };
  }

  #refill(nowMs: number): void {
    const came = (this.#ratePerSecond * Math.max(0, nowMs - this.#updatedMs)) / 1000;
    this.#updatedMs = nowMs;
    if (this.#clients.size === 0) this.#keep(came);
    for (const client of this.#clients.values()) {
      const credit = client.credit + came * client.part;
      client.credit = Math.min(credit, this.#limit * client.part);
      this.#keep(credit - client.credit);
    }
    for (const [id, { expiresMs, credit }] of this.#clients)
      if (nowMs > expiresMs && (credit >= 0 || this.#ratePerSecond === 0)) this.#forget(id);
  }

  #keep(tokens: number): void {
    this.#kept = Math.max(0, Math.min(this.#limit, this.#kept + tokens));
  }

  #forget(id: string): void {
    this.#keep(this.#clients.get(id)?.credit ?? 0);
    this.#clients.delete(id);
    this.#share();
  }

  /** Records a client's demand. A client without demand is removed, and the result is then undefined. */
  #setDemand(id: string, demand: number, expiresMs: number): Client | undefined {
    if (demand <= 0) {
      this.#forget(id);
      return undefined;
    }
    const client = this.#clients.get(id) ?? { demand, part: 0, credit: 0, expiresMs };
    Object.assign(client, { demand, expiresMs });
    this.#clients.set(id, client);
    this.#share();
    return client;
  }

  /** Divides the rate by max-min fairness, satisfying the smallest demands first. */
  #share(): void {
    const clients = [...this.#clients.values()].sort((a, b) => a.demand - b.demand);
    let left = this.#ratePerSecond;
    for (const [i, client] of clients.entries()) {
      const given = Math.min(client.demand, left / (clients.length - i));
      client.part = given;
      left -= given;
    }
    const total = this.#ratePerSecond - left;
    for (const client of clients) client.part = total > 0 ? client.part / total : 0;
  }
}
