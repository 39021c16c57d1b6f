/**
 * Rate and concurrency limits for requests, by label. An operator sets them with `config set service-middleware` when
 * an application overloads PD. They are stored in the form that TiKV PD displays. Without limits, a request pays only
 * for checking that a map is empty.
 */
import { fromUtf8 } from '@tessera/base';
import type { Clock } from '@tessera/env';
import type { PdStorage } from '../state/pd-storage.ts';

export type CallKind = 'http' | 'grpc';

/** The switches of the service middleware: one for the limits of each protocol, and one for the audit log. */
export type Switch = CallKind | 'audit';

export interface CallLimit {
  /** Maximum requests per second. 0 means no limit. */
  readonly qps: number;
  /** Maximum concurrent requests. 0 means no limit. */
  readonly concurrency: number;
}

interface Counted {
  readonly limit: CallLimit;
  running: number;
  tokens: number;
  filledMs: number;
}

type Saved = Readonly<Record<string, CallLimit>>;

export class CallLimits {
  /** If a protocol's switch is false, its limits are stored but not enforced. */
  readonly enabled: Record<Switch, boolean> = { http: true, grpc: true, audit: true };
  readonly #storage: PdStorage;
  readonly #key: string;
  readonly #clock: Clock;
  /** Keyed by `kind:label`. */
  readonly #counted = new Map<string, Counted>();

  constructor(storage: PdStorage, key: string, clock: Clock) {
    this.#storage = storage;
    this.#key = key;
    this.#clock = clock;
    const saved = storage.get(key);
    if (saved === undefined) return;
    const { limits, enabled } = JSON.parse(fromUtf8(saved)) as { limits: Saved; enabled: Record<CallKind, boolean> };
    Object.assign(this.enabled, enabled);
    for (const [name, limit] of Object.entries(limits)) this.#put(name, limit);
  }

  of(kind: CallKind): ReadonlyMap<string, CallLimit> {
    const prefix = `${kind}:`;
    const own = [...this.#counted].filter(([name]) => name.startsWith(prefix));
    return new Map(own.map(([name, { limit }]) => [name.slice(prefix.length), limit]));
  }

  /** Changes only the given fields. Returns the new limit, or undefined if the label is no longer limited. */
  async change(kind: CallKind, label: string, change: Partial<CallLimit>): Promise<CallLimit | undefined> {
    return await this.#storage.change(async () => {
      const name = `${kind}:${label}`;
      const limit = { qps: 0, concurrency: 0, ...this.#counted.get(name)?.limit, ...change };
      const isLimited = limit.qps > 0 || limit.concurrency > 0;
      const saved = Object.fromEntries([...this.#counted].map(([other, counted]) => [other, counted.limit]));
      if (isLimited) saved[name] = limit;
      else delete saved[name];
      await this.#save(saved, this.enabled);
      if (isLimited) this.#put(name, limit);
      else this.#counted.delete(name);
      return isLimited ? limit : undefined;
    });
  }

  async enable(kind: Switch, isEnabled: boolean): Promise<void> {
    await this.#storage.change(async () => {
      const saved = Object.fromEntries([...this.#counted].map(([name, { limit }]) => [name, limit]));
      await this.#save(saved, { ...this.enabled, [kind]: isEnabled });
      this.enabled[kind] = isEnabled;
    });
  }

  async #save(limits: Saved, enabled: Record<Switch, boolean>): Promise<void> {
    await this.#storage.write([{ key: this.#key, value: JSON.stringify({ limits, enabled }) }]);
  }

  #put(name: string, limit: CallLimit): void {
    const nowMs = this.#clock.monotonicMs();
    this.#counted.set(name, { limit, running: 0, tokens: Math.max(1, limit.qps), filledMs: nowMs });
  }

  // HOT: every call.
  /** Returns false if the request exceeds a limit. Otherwise the caller must call {@link end} when it completes. */
  begin(kind: CallKind, label: string): boolean {
    if (this.#counted.size === 0 || !this.enabled[kind]) return true;
    const counted = this.#counted.get(`${kind}:${label}`);
    if (counted === undefined) return true;
    const { qps, concurrency } = counted.limit;
    if (concurrency > 0 && counted.running >= concurrency) return false;
    if (qps > 0) {
      const nowMs = this.#clock.monotonicMs();
      counted.tokens = Math.min(Math.max(1, qps), counted.tokens + ((nowMs - counted.filledMs) * qps) / 1000);
      counted.filledMs = nowMs;
      if (counted.tokens < 1) return false;
      counted.tokens--;
    }
    counted.running++;
    return true;
  }

  end(kind: CallKind, label: string): void {
    if (this.#counted.size === 0) return;
    const counted = this.#counted.get(`${kind}:${label}`);
    if (counted !== undefined) counted.running = Math.max(0, counted.running - 1);
  }
}
