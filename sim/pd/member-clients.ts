/** Direct channels to each PD member. They do no leader discovery, so every member's own responses are observed. */
import type { ClientEnv } from '@tessera/client';
import type { Timer } from '@tessera/env';
import { type ClientReceiver, type ClientStream, GrpcClient, GrpcError } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import { PD_PORT } from '../clusters/product-nodes.ts';

const CALL = { timeoutMs: 1500 };

export class MemberClients {
  readonly #clients: readonly GrpcClient[];
  readonly #env: ClientEnv;
  readonly #sleeping = new Set<Timer>();
  #isClosed = false;

  constructor(env: ClientEnv, hosts: readonly string[]) {
    this.#env = env;
    const common = { ...env, port: PD_PORT, connectTimeoutMs: 1000, backoffMinMs: 20, backoffMaxMs: 200 };
    this.#clients = hosts.map((host) => new GrpcClient({ ...common, host }));
  }

  get count(): number {
    return this.#clients.length;
  }

  /** Returns undefined on a timeout or an error. The request may still have taken effect. */
  async ask<Q, QI, R, RI>(member: number, method: Method<Q, QI, R, RI>, request: QI): Promise<R | undefined> {
    try {
      return await this.#client(member).unary(method, request, CALL);
    } catch (error) {
      if (error instanceof GrpcError) return undefined;
      throw error;
    }
  }

  /** Opens a stream for a single request and response. */
  async askStream<Q, QI, R, RI>(member: number, method: Method<Q, QI, R, RI>, request: QI): Promise<R | undefined> {
    const { promise, resolve } = Promise.withResolvers<R | undefined>();
    const stream = this.#client(member).stream(method, { message: resolve, end: () => resolve(undefined) }, CALL);
    stream.send(request);
    const answer = await promise;
    stream.cancel();
    return answer;
  }

  stream<Q, QI, R, RI>(member: number, method: Method<Q, QI, R, RI>, receiver: ClientReceiver<R>): ClientStream<QI> {
    return this.#client(member).stream(method, receiver);
  }

  #client(member: number): GrpcClient {
    return this.#clients[member % this.count] as GrpcClient;
  }

  /** Never resolves if the clients are closed first. */
  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isClosed) return;
      const timer = this.#env.clock.setTimer(delayMs, () => {
        this.#sleeping.delete(timer);
        resolve();
      });
      this.#sleeping.add(timer);
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const timer of this.#sleeping) timer.cancel();
    for (const client of this.#clients) client.close();
  }
}
