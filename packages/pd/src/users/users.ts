/**
 * Authentication and authorization in a PD member. The user list is one replicated key, so every member has it and can
 * check callers without the leader.
 */

import type { Access, GrpcGate, HttpGate } from '@tessera/access';
import type { ClusterTokens } from '@tessera/access/cluster';
import { PD_KEYS } from '@tessera/codec';
import type { Env } from '@tessera/env';
import type { PdConfig } from '../config/items.ts';
import type { MvccKv } from '../state/mvcc-kv.ts';

export class Users {
  readonly grpc: GrpcGate;
  readonly http: HttpGate;
  readonly #access: Access;
  #revision = 0;

  /** Undefined when `security.users` is off. The code is loaded only when it is on. */
  static async open(
    { clock, random, log }: Env,
    config: PdConfig,
    clusterTokens: ClusterTokens | undefined,
  ): Promise<Users | undefined> {
    if (!config['security.users']) return undefined;
    const { Access, GrpcGate, HttpGate, PD_ROUTES, PD_RULES } = await import('@tessera/access');
    const clusterNames = config['security.cluster-cn'];
    // The port opens before the first leader has created the initial users.
    const expectsUsers = config['security.initial-users-path'] !== '';
    const access = new Access({ clock, random, log, clusterTokens, clusterNames, expectsUsers });
    return new Users(access, new GrpcGate(access, PD_RULES), new HttpGate(access, PD_ROUTES));
  }

  private constructor(access: Access, grpc: GrpcGate, http: HttpGate) {
    this.#access = access;
    this.grpc = grpc;
    this.http = http;
  }

  /** Reloads the users if they have changed. Call it after entries have been applied. */
  learn(kv: MvccKv): void {
    const stored = kv.get(PD_KEYS.users);
    const revision = stored?.modRevision ?? 0;
    if (revision === this.#revision) return;
    this.#revision = revision;
    this.#access.update(stored?.value);
  }
}
