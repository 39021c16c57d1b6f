/**
 * Limits the total request units per second of all resource groups in a keyspace, regardless of their own settings. As
 * in TiKV PD's `service_limit.go`, up to five seconds of tokens accumulate, because clients acquire tokens for five
 * seconds at a time.
 */
import { fromUtf8, isoTime } from '@tessera/base';
import type { Clock } from '@tessera/env';
import type { PdStorage } from '../state/pd-storage.ts';
import type { Grant } from './token-bucket.ts';

const PREFIX = 'resource_group/keyspace/service_limits/';
const KEPT_SECONDS = 5;

interface Limit {
  readonly ratePerSecond: number;
  tokens: number;
  updatedMs: number;
}

export class ServiceLimits {
  readonly #storage: PdStorage;
  readonly #clock: Clock;
  readonly #limits = new Map<number, Limit>();

  constructor(storage: PdStorage, clock: Clock) {
    this.#storage = storage;
    this.#clock = clock;
    for (const { key, value } of storage.list(PREFIX)) {
      this.#set(Number(key.slice(PREFIX.length)), Number(fromUtf8(value)));
    }
  }

  /** A rate of 0 removes the limit. */
  async set(keyspaceId: number, ratePerSecond: number): Promise<void> {
    await this.#storage.change(async () => {
      await this.#storage.write([{ key: `${PREFIX}${keyspaceId}`, value: JSON.stringify(ratePerSecond) }]);
      this.#set(keyspaceId, ratePerSecond);
    });
  }

  /** Returns the limit with TiKV PD's field names. */
  shown(keyspaceId: number): Readonly<Record<string, unknown>> {
    const { ratePerSecond = 0, tokens = 0 } = this.#refilled(keyspaceId) ?? {};
    const lastUpdate = isoTime(this.#clock.wallMs());
    return { service_limit: ratePerSecond, available_tokens: tokens, last_update: lastUpdate };
  }

  /** Reduces a grant to the available tokens, and slows its trickle to the rate limit. */
  apply(keyspaceId: number, { tokens, trickleMs }: Grant): Grant {
    const limit = this.#refilled(keyspaceId);
    if (limit === undefined) return { tokens, trickleMs };
    const allowed = Math.min(tokens, limit.tokens);
    limit.tokens -= allowed;
    return { tokens: allowed, trickleMs: Math.max(trickleMs, (allowed * 1000) / limit.ratePerSecond) };
  }

  #refilled(keyspaceId: number): Limit | undefined {
    const limit = this.#limits.get(keyspaceId);
    if (limit === undefined) return undefined;
    const nowMs = this.#clock.monotonicMs();
    const came = (limit.ratePerSecond * (nowMs - limit.updatedMs)) / 1000;
    limit.tokens = Math.min(limit.ratePerSecond * KEPT_SECONDS, limit.tokens + came);
    limit.updatedMs = nowMs;
    return limit;
  }

  #set(keyspaceId: number, ratePerSecond: number): void {
    const tokens = Math.min(this.#refilled(keyspaceId)?.tokens ?? 0, ratePerSecond * KEPT_SECONDS);
    if (ratePerSecond > 0)
      this.#limits.set(keyspaceId, { ratePerSecond, tokens, updatedMs: this.#clock.monotonicMs() });
    else this.#limits.delete(keyspaceId);
  }
}
