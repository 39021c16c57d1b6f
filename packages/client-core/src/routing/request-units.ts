/**
 * Keeps a client within the quota of its resource group. Like client-go, it obtains request units from PD, pays for a call
 * before it is sent, and pays for the bytes and the CPU time of a read when the response has reported them.
 *
 * A quota delays calls and never fails one. A call is sent regardless once half of its timeout has passed, and there is no
 * limit while PD is unreachable or does not know the group.
 */
import { fromUtf8, utf8 } from '@tessera/base';
import { CONTROLLER_CONFIG_KEY, DEFAULT_UNIT_PRICES } from '@tessera/codec';
import type { Env, Timer } from '@tessera/env';
import type { PdClient } from '@tessera/pd-client';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { ResourceManager, type TokenBucketsResponse } from '@tessera/proto/resource_manager';
import type { AnyCall } from './call.ts';

/** The client requests the units for this period. */
const PERIOD_MS = 1000;
const REQUESTED_UNITS_MIN = 16;
/** The interval at which waiting calls receive the units of a gradual grant. */
const TICK_MS = 10;
/** These commands release locks or keep them alive, so delaying them would delay other groups. */
const NEVER_WAITS = /Commit|Rollback|Resolve|CheckTxn|CheckSecondary|HeartBeat/;
/** The prices are read again with the first request for units after this time. */
const PRICES_VALID_MS = 5000;
/** The part of the price of a batch that each request pays (`defaultAvgBatchProportion` in PD's Go client). */
const BATCH_SHARE = 0.7;

/** The fields from which the cost of any response is known. */
interface CostlyResponse {
  readonly execDetailsV2?: kvrpcpb.ExecDetailsV2 | undefined;
  readonly value?: Uint8Array;
  readonly data?: Uint8Array;
  readonly totalBytes?: number;
  readonly pairs?: readonly kvrpcpb.KvPair[];
  readonly kvs?: readonly kvrpcpb.KvPair[];
}

export class RequestUnits {
  readonly #clock: Env['clock'];
  readonly #pd: PdClient;
  readonly #group: string;
  readonly #clientId: bigint;
  readonly #send: (call: AnyCall) => void;
  /** The waiting calls in FIFO order, with the time of their arrival. */
  readonly #waiting = new Map<AnyCall, number>();
  /** A call may overdraw the balance, so that one of any size can run. */
  #balance = 0;
  /** Further units are requested when the balance falls to this. */
  #lowUnits = 0;
  /** The rest of a grant that must be spent gradually. */
  #trickle = { unitsPerMs: 0, fromMs: 0, untilMs: 0 };
  /** The read and write units that were consumed since the last request to PD. */
  #consumed = { rRU: 0, wRU: 0 };
  #requestedMs = Number.NEGATIVE_INFINITY;
  #isRequesting = false;
  /** Whether the last request to PD brought no grant. */
  #isUnlimited = false;
  #tick: Timer | undefined;
  readonly #prices = { ...DEFAULT_UNIT_PRICES };
  #pricedMs = Number.NEGATIVE_INFINITY;
  #closing: Promise<unknown> | undefined;

  constructor(env: Pick<Env, 'clock' | 'random'>, pd: PdClient, group: string, send: (call: AnyCall) => void) {
    this.#clock = env.clock;
    this.#pd = pd;
    this.#group = group;
    this.#clientId = (BigInt(env.random.u32()) << 32n) | BigInt(env.random.u32());
    this.#send = send;
  }

  /** The units that can be spent without waiting. */
  get available(): number {
    return this.#isUnlimited ? Number.POSITIVE_INFINITY : this.#balance;
  }

  /** Returns the price of a call that is known in advance, for one replica. */
  priceOf(isWrite: boolean, sizeBytes: number): number {
    const prices = this.#prices;
    if (!isWrite) return prices['read-base-cost'] + prices['read-per-batch-base-cost'] * BATCH_SHARE;
    return (
      prices['write-base-cost'] +
      prices['write-per-batch-base-cost'] * BATCH_SHARE +
      prices['write-cost-per-byte'] * sizeBytes
    );
  }

  #priceOf({ command, sizeBytes }: AnyCall): number {
    return this.priceOf(command.effect !== 'read', sizeBytes);
  }

  /** Pays for calls that have shared the request of another call. */
  payForCombined(reads: number, writes: number): void {
    this.#pay('read', reads * this.priceOf(false, 0));
    this.#pay('write', writes * this.priceOf(true, 0));
  }

  /** Reports the last consumption, and returns this client's share to the group. Never rejects. */
  close(): Promise<unknown> | undefined {
    this.#tick?.cancel();
    if (Number.isFinite(this.#requestedMs)) this.#closing ??= this.#acquire(0);
    return this.#closing;
  }

  /** Sends the call now, or when the group has units for it. */
  admit(call: AnyCall): void {
    if (NEVER_WAITS.test(call.command.name)) {
      this.#pay(call.command.effect, this.#priceOf(call));
      this.#send(call);
      return;
    }
    const nowMs = this.#clock.monotonicMs();
    this.#waiting.set(call, nowMs);
    this.#serve();
    if (!this.#waiting.has(call)) return;
    const waitMs = Math.max(0, call.deadlineMs - call.timeoutMs / 2 - nowMs);
    const overdue = Number.isFinite(waitMs) ? this.#clock.setTimer(waitMs, () => this.#release(call)) : undefined;
    call.cancelWait = () => {
      overdue?.cancel();
      this.#waiting.delete(call);
    };
  }

  /** Pays the part of the cost that was unknown in advance. A write counts once for each replica. */
  answered(call: AnyCall, response: object): void {
    if (call.command.effect !== 'read') {
      this.#pay('write', this.#priceOf(call) * ((call.region?.peers.length ?? 1) - 1));
      return;
    }
    const {
      execDetailsV2: details,
      data,
      value = data,
      totalBytes = 0,
      kvs,
      pairs = kvs ?? [],
    } = response as CostlyResponse;
    const returnedBytes = pairs.reduce((sum, pair) => sum + pair.key.length + pair.value.length, value?.length ?? 0);
    const readBytes = Math.max(returnedBytes, totalBytes, Number(details?.scanDetailV2?.processedVersionsSize ?? 0));
    const cpuMs = Number(details?.timeDetailV2?.processWallTimeNs ?? 0) / 1e6;
    this.#pay('read', readBytes * this.#prices['read-cost-per-byte'] + cpuMs * this.#prices['read-cpu-ms-cost']);
  }

  #pay(effect: AnyCall['command']['effect'], units: number): void {
    this.#balance -= units;
    this.#consumed[effect === 'read' ? 'rRU' : 'wRU'] += units;
  }

  #release(call: AnyCall): void {
    const waitedMs = this.#clock.monotonicMs() - (this.#waiting.get(call) ?? 0);
    // The TTL of a lock counts from the start of its transaction.
    if (typeof call.request.lockTtl === 'number') call.request.lockTtl += Math.floor(waitedMs);
    this.#waiting.delete(call);
    call.cancelWait?.();
    call.cancelWait = undefined;
    this.#pay(call.command.effect, this.#priceOf(call));
    this.#send(call);
  }

  #serve(): void {
    const trickle = this.#trickle;
    const nowMs = this.#clock.monotonicMs();
    const untilMs = Math.min(nowMs, trickle.untilMs);
    this.#balance += trickle.unitsPerMs * (untilMs - trickle.fromMs);
    trickle.fromMs = untilMs;
    if (this.#waiting.size === 0) return;
    for (const call of this.#waiting.keys()) {
      if (this.#balance <= 0 && !this.#isUnlimited) break;
      this.#release(call);
    }
    if (nowMs >= trickle.untilMs) {
      if (this.#balance <= this.#lowUnits && !this.#isRequesting) void this.#request(nowMs);
    } else if (this.#waiting.size > 0) {
      this.#tick ??= this.#clock.setTimer(TICK_MS, () => {
        this.#tick = undefined;
        this.#serve();
      });
    }
  }

  /** Requests twice the recent consumption, so that a client below its quota does not wait for PD. */
  async #request(nowMs: number): Promise<void> {
    const consumed = this.#consumed;
    let wanted = (2 * (consumed.rRU + consumed.wRU) * PERIOD_MS) / Math.max(PERIOD_MS, nowMs - this.#requestedMs);
    for (const call of this.#waiting.keys()) wanted += this.#priceOf(call);
    wanted = Math.max(REQUESTED_UNITS_MIN, wanted - Math.min(0, this.#balance));
    this.#requestedMs = nowMs;
    this.#isRequesting = true;
    const [response] = await Promise.all([this.#acquire(wanted), this.#readPrices(nowMs)]);
    const grant = response?.responses[0]?.grantedRUTokens[0];
    const units = grant?.grantedTokens?.tokens ?? wanted;
    const trickleMs = Number(grant?.trickleTimeMs ?? 0) || (units > 0 ? 0 : PERIOD_MS);
    const fromMs = this.#clock.monotonicMs();
    if (trickleMs > 0) this.#trickle = { unitsPerMs: units / trickleMs, fromMs, untilMs: fromMs + trickleMs };
    else this.#balance += units;
    this.#lowUnits = units / 2;
    this.#isUnlimited = grant === undefined;
    this.#isRequesting = false;
    this.#serve();
  }

  /** Also reports the consumption. A request for no units ends the client's share. */
  #acquire(units: number): Promise<TokenBucketsResponse | undefined> {
    const request = { kind: 'ruItems', value: { requestRU: [{ value: units }] } } as const;
    const requests = [{ resourceGroupName: this.#group, request, consumptionSinceLastRequest: this.#consumed }];
    this.#consumed = { rRU: 0, wRU: 0 };
    const message = { requests, targetRequestPeriodMs: PERIOD_MS, clientUniqueId: this.#clientId };
    return this.#pd
      .callWithoutHeader(ResourceManager.AcquireTokenBuckets, message, { timeoutMs: PERIOD_MS })
      .catch(() => undefined);
  }

  /** Keeps the previous prices if PD is unreachable or publishes none. */
  async #readPrices(nowMs: number): Promise<void> {
    if (nowMs - this.#pricedMs < PRICES_VALID_MS) return;
    this.#pricedMs = nowMs;
    const published: Readonly<Record<string, unknown>> | undefined = await this.#pd
      .call(MetaStorage.Get, { key: utf8(CONTROLLER_CONFIG_KEY) }, { timeoutMs: PERIOD_MS })
      .then(({ kvs: [found] }) => found && JSON.parse(fromUtf8(found.value))['request-unit'])
      .catch(() => undefined);
    for (const name of Object.keys(this.#prices) as (keyof typeof DEFAULT_UNIT_PRICES)[]) {
      const price = published?.[name];
      if (typeof price === 'number' && price >= 0) this.#prices[name] = price;
    }
  }
}
