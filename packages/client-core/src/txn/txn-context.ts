/** The state that all transactions of a client share. */

import { describeError } from '@tessera/base';
import { TS_MAX } from '@tessera/codec';
import type { Env } from '@tessera/env';
import type { PdClient } from '@tessera/pd-client';
import { ClientCore } from '../common/client-core.ts';
import { DatabaseStamp } from '../common/database-stamp.ts';
import { AbortedError, DeadlineExceededError, InvalidArgumentError } from '../common/errors.ts';
import type { KeySpace } from '../common/key-space.ts';
import { ValueSlab } from '../common/value-slab.ts';
import type { Route } from '../routing/fan-out.ts';
import { fatalPdError } from '../routing/locate.ts';
import type { CallOptions, Router } from '../routing/router.ts';
import { Background } from './background.ts';
import type { GcHolds } from './gc-holds.ts';
import { Contention } from './hot-keys.ts';
import { ImmediateReads } from './immediate-reads.ts';
import { LockResolver } from './lock-resolver.ts';
import { Operation } from './operation.ts';
import { SafePoints } from './safe-points.ts';
import { type TxnCommands, txnCommands } from './txn-commands.ts';

export type TxnEnv = Pick<Env, 'clock' | 'random' | 'tasks' | 'log'> & Partial<Pick<Env, 'network' | 'memory'>>;

export class TxnContext {
  readonly env: TxnEnv;
  readonly pd: PdClient;
  readonly router: Router;
  readonly keys: KeySpace;
  /** The route of requests that need no additional context. */
  readonly route: Route;
  readonly commands: TxnCommands;
  readonly slab: ValueSlab = new ValueSlab();
  /** Present if the store is in this process. */
  readonly immediate: ImmediateReads | undefined;
  readonly background: Background;
  readonly core: ClientCore;
  readonly resolver: LockResolver;
  readonly stamp: DatabaseStamp;
  readonly safePoints: SafePoints;
  readonly holds: GcHolds;
  readonly contention: Contention;
  /** The keyspace ID in API V2, otherwise undefined. */
  readonly keyspaceId: number | undefined;
  /** If this is the only client, transactions that began before this timestamp are dead. Otherwise it is 0n. */
  readonly aloneSince: bigint;
  /** The monotonic time until which the stores are assumed not to check the reads of serializable transactions. */
  uncheckedUntilMs = 0;

  constructor(
    env: TxnEnv,
    pd: PdClient,
    router: Router,
    keys: KeySpace,
    keyspaceId: number | undefined,
    aloneSince: bigint,
    holds: GcHolds,
  ) {
    this.holds = holds;
    this.aloneSince = aloneSince;
    this.env = env;
    this.keyspaceId = keyspaceId;
    this.pd = pd;
    this.stamp = new DatabaseStamp(pd, keys, keyspaceId, (cause) => {
      const text = `cannot check with PD whether the cursor is still valid: ${describeError(cause)}`;
      return fatalPdError(cause, 'page') ?? new DeadlineExceededError(text, { cause });
    });
    this.router = router;
    this.keys = keys;
    this.route = { router, keys };
    const { slab } = this;
    this.commands = txnCommands(keys, slab);
    // An immediate read would bypass the quota.
    this.immediate =
      router.directStore !== undefined && router.units === undefined
        ? new ImmediateReads(router, keys, slab)
        : undefined;
    this.background = new Background(env.log);
    this.core = new ClientCore(env, pd, router.limits({}).timeoutMs, this.background.signal, router.directStore);
    this.resolver = new LockResolver(this);
    this.contention = new Contention(this);
    this.safePoints = new SafePoints(pd, env.clock, this.core.clock, keyspaceId);
  }

  operation(name: string, options: CallOptions): Operation {
    return Operation.start(this.env, this.router, name, options);
  }

  /** Returns a timestamp if a PD in this process grants it immediately. Otherwise call {@link timestamp}. */
  tryTimestamp({ timeoutMs, signal }: CallOptions): bigint | undefined {
    const ts =
      signal?.aborted !== true && (timeoutMs === undefined || timeoutMs > 0) ? this.pd.tryTimestamp() : undefined;
    return ts === undefined ? undefined : this.core.clock.observe(ts);
  }

  /**
   * Rejects if PD has not issued `ts`, which comes from the application. A read at such a timestamp is not repeatable,
   * and the stores rely on this client never to send one. The maximum timestamp means "latest".
   */
  async checkIssued(name: string, ts: bigint, options: CallOptions): Promise<void> {
    if (this.core.clock.hasReached(ts) || ts === TS_MAX) return;
    const now = this.tryTimestamp(options) ?? (await this.timestamp(this.operation(name, options)));
    if (ts <= now) return;
    throw new InvalidArgumentError(
      `${name}: timestamp ${ts} is in the future (the database is at ${now}); use the timestamp of a snapshot or commit`,
    );
  }

  /** Returns a new timestamp of at least `minimum`. A commit ahead of PD's time would be invisible, so it may wait. */
  async timestampFrom(minimum: bigint, operation: Operation): Promise<bigint> {
    for (;;) {
      const ts = await this.timestamp(operation);
      if (ts >= minimum) return ts;
      await operation.pause('txnLockFast', `PD has not reached the minimum commit timestamp ${minimum}`);
    }
  }

  /** Returns a timestamp that is greater than all earlier ones. Rejects with ClientError only. */
  async timestamp(operation: Operation): Promise<bigint> {
    for (;;) {
      const { signal } = operation.limits;
      if (signal?.aborted === true) throw new AbortedError(`${operation.name} was aborted`, { cause: signal.reason });
      try {
        return this.core.clock.observe(await this.pd.getTimestamp({ timeoutMs: Math.max(1, operation.leftMs) }));
      } catch (error) {
        const fatal = fatalPdError(error, operation.name);
        if (fatal !== undefined) throw fatal;
        const reason = this.env.network?.describeOutage?.() ?? (error as Error).message;
        await operation.pause('pdRpc', `cannot get a timestamp from PD (${reason})`);
      }
    }
  }
}
