/**
 * The client processes that run transactions. Each has its own machine, so it can be partitioned or crash
 * independently, at any event of its process. A crashed client restarts with its next call.
 */

import { Prng, silentLogger } from '@tessera/base';
import { type Client, type ClientEnv, ClientError, connect } from '@tessera/client';
import { countedTasks } from '@tessera/env/memory';
import type { FailureCauses } from '../checks/failure-causes.ts';
import type { Credentials, Features } from '../clusters/features.ts';
import type { Scheduler } from '../world/scheduler.ts';
import { MachineClock, SimClock } from '../world/sim-clock.ts';
import type { SimInternet } from '../world/sim-internet.ts';
import { SimProcess, type Source } from '../world/sim-process.ts';
import { RegionCalls, TxnAborted } from './region-calls.ts';
import { TxnClient } from './txn-client.ts';

/** The machine id of client 0. The other clients have consecutive ids. */
const FIRST_ID = 201;
const CONNECT_MS = 3000;

export function machineOfClient(client: number): number {
  return FIRST_ID + client;
}

/** The client's process crashed, so the outcome of its call is never reported. */
export class ClientDied extends Error {
  override name = 'ClientDied';
}

class MortalProcess extends SimProcess {
  #eventsLeft = Number.POSITIVE_INFINITY;
  readonly #onDeath: () => void;

  constructor(scheduler: Scheduler, onDeath: () => void) {
    super(scheduler);
    this.#onDeath = onDeath;
  }

  dieAfter(events: number): void {
    this.#eventsLeft = Math.min(this.#eventsLeft, events);
  }

  cancelDeath(): void {
    this.#eventsLeft = Number.POSITIVE_INFINITY;
  }

  override after(delayMs: number, source: Source, run: () => void): void {
    super.after(delayMs, source, () => {
      if (--this.#eventsLeft > 0 || !this.alive) {
        run();
        return;
      }
      this.#eventsLeft = Number.POSITIVE_INFINITY;
      this.kill();
      this.#onDeath();
    });
  }
}

export interface Session {
  readonly env: ClientEnv;
  /** Tessera's client, as applications use it. */
  readonly client: Client;
  /** A client for the bare protocol. */
  readonly protocol: TxnClient;
}

interface Life {
  readonly process: MortalProcess;
  readonly died: Promise<never>;
  session: Promise<Session>;
}

export interface FleetOptions {
  readonly scheduler: Scheduler;
  readonly internet: SimInternet;
  readonly prng: Prng;
  readonly pdEndpoints: readonly string[];
  /** If true, coordinators never crash or pause on their own, and lock TTLs exceed the duration of any transaction. */
  readonly calm: boolean;
  /** Scales the probabilities with which coordinators crash and pause. */
  readonly mishaps: number;
  readonly features: Features;
  readonly causes: FailureCauses;
  /** If true, a client that encounters a lock without a primary rolls that transaction back immediately. */
  readonly eager: boolean;
}

export class Fleet {
  readonly #options: FleetOptions;
  readonly #lives = new Map<number, Life>();
  deaths = 0;

  constructor(options: FleetOptions) {
    this.#options = options;
  }

  get nowMs(): number {
    return this.#options.scheduler.nowMs;
  }

  get causes(): FailureCauses {
    return this.#options.causes;
  }

  /** Runs `work` as `client`. Rejects with {@link ClientDied} if the client crashes in the meantime. */
  async as<T>(client: number, work: (session: Session) => Promise<T>): Promise<T> {
    const life = this.#lives.get(client) ?? this.#bear(client);
    const done = async (): Promise<T> => await work(await life.session);
    return await Promise.race([done(), life.died]);
  }

  /** Makes `client` crash after `events` more events. */
  dieAfter(client: number, events: number): void {
    this.#lives.get(client)?.process.dieAfter(events);
  }

  #bear(client: number): Life {
    const { scheduler, internet, prng } = this.#options;
    const { promise: died, reject } = Promise.withResolvers<never>();
    died.catch(() => {});
    const process = new MortalProcess(scheduler, () => {
      this.deaths++;
      this.#lives.delete(client);
      internet.ended(process, true);
      reject(new ClientDied(`client ${client} died`));
    });
    const clock = new SimClock(new MachineClock(scheduler, 1, 0), process);
    const tasks = countedTasks((task) => process.after(0, 'task', task));
    const network = internet.networkOf(machineOfClient(client), process);
    const env = { clock, tasks, network, random: new Prng(prng.u32()), log: silentLogger };
    const life: Life = { process, died, session: this.#connect(env, this.#options.features.ofClient(client)) };
    // Discard a client that fails to connect.
    life.session.catch(() => {
      if (this.#lives.get(client) === life) this.#lives.delete(client);
    });
    this.#lives.set(client, life);
    return life;
  }

  async #connect(env: ClientEnv, credentials: Credentials): Promise<Session> {
    const { pdEndpoints, eager, calm, mishaps } = this.#options;
    try {
      const client = await connect({ pdEndpoints, env, timeoutMs: CONNECT_MS, ...credentials });
      return {
        env,
        client,
        protocol: new TxnClient(new RegionCalls(env, client, credentials.token), { eager, calm, mishaps }),
      };
    } catch (error) {
      if (error instanceof ClientError) throw new TxnAborted(`no connection: ${error.message}`, { cause: error });
      throw error;
    }
  }

  /** Shuts all clients down cleanly. Returns a description of any leaked resource. */
  async close(): Promise<string | undefined> {
    // A crash that is still due would leave its client's `close` pending forever.
    for (const { process } of this.#lives.values()) process.cancelDeath();
    for (const [client, { process, session }] of [...this.#lives]) {
      const open = await session.catch(() => undefined);
      open?.protocol.close();
      await open?.client.close();
      if (process.timers !== 0) return `client ${client} left ${process.timers} timers`;
    }
    return undefined;
  }
}
