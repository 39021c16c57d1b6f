/**
 * The gRPC server for one port: methods, connections and graceful shutdown. The owner listens and passes in sockets.
 */

import { type Logger, throttledLog } from '@tessera/base';
import { type Socket, setTick, type Tasks, type Timer } from '@tessera/env';
import { Host } from './host.ts';
import { DEFAULT_BUDGET, DEFAULT_LIMITS, HEALTH_BUDGET } from './limits.ts';
import { MethodTable } from './method-table.ts';
import { ServerConnection, type ServerHost } from './server-connection.ts';
import type { ServerMemory } from './server-memory.ts';
import { memoryNeeds, STALL_CHECK_MS } from './stall.ts';
import { GrpcError, Status } from './status.ts';
import type {
  Admission,
  AnyMethod,
  GrpcServerApi,
  MessageEncoding,
  MethodEntry,
  RequestBudget,
  ServerOptions,
  ServerStats,
  StreamHandler,
  UnaryHandler,
} from './types.ts';

/** Maximum wait for a client to acknowledge the PING of a drain, which normally takes one round trip. */
const DRAIN_WARNING_MS = 1000;
const SWEEPS_PER_STALL = 4;

export class GrpcServer extends Host implements GrpcServerApi, ServerHost {
  readonly gzipFromBytes: number;
  readonly encoding: MessageEncoding | undefined;
  readonly requestLog: Logger;
  readonly tasks: Tasks;
  readonly shares: ServerMemory | undefined;
  readonly windowBytesMax: number;
  readonly #budgetOf: ServerOptions['budgetOf'];
  readonly #authorize: ((socket: Socket) => string | undefined) | undefined;
  readonly #admit: ((socket: Socket) => Admission) | undefined;
  readonly #methods = new MethodTable();
  readonly #route: ((path: string) => MethodEntry | undefined) | undefined;
  readonly #connections = new Set<ServerConnection>();
  readonly #batchEnds: (() => void)[] = [];
  /** If set, a call of an unknown method waits for this function, which may register the method. */
  loadMethods: ServerHost['loadMethods'] = undefined;
  /** If set, a call whose `ClientOptions.addressee` differs is rejected. */
  identity: string | undefined = undefined;
  #calls = 0;
  #sweeper: Timer | undefined = undefined;
  #stallTimer: Timer | undefined = undefined;
  #drained: Promise<void> | undefined = undefined;
  #closed = false;
  /** Resolves `drain` when the last connection has closed. */
  #empty: (() => void) | undefined = undefined;

  constructor(options: ServerOptions) {
    const { shares } = options;
    const windowBytesMax = options.limits?.streamWindowBytes ?? DEFAULT_LIMITS.streamWindowBytes;
    const streamWindowBytes = Math.min(windowBytesMax, shares?.initialWindowBytes ?? windowBytesMax);
    super({ ...options, limits: { ...options.limits, streamWindowBytes }, unsent: shares?.responses });
    this.shares = shares;
    this.windowBytesMax = windowBytesMax;
    this.encoding = options.gzipFromBytes === undefined ? undefined : (options.encoding ?? 'gzip');
    this.gzipFromBytes = options.gzipFromBytes ?? Number.POSITIVE_INFINITY;
    this.requestLog = throttledLog(options.log, options.clock);
    this.tasks = options.tasks;
    this.#budgetOf = options.budgetOf;
    this.#authorize = options.authorize;
    this.#admit = options.admit;
    this.#route = options.route;
  }

  unary(method: AnyMethod, handler: UnaryHandler): void {
    this.#methods.unary(method, handler);
  }

  stream(method: AnyMethod, handler: StreamHandler): void {
    this.#methods.stream(method, handler);
  }

  find(path: string): MethodEntry | undefined {
    return this.#methods.find(path) ?? this.#route?.(path);
  }

  budgetOf(path: string): RequestBudget {
    return this.#budgetOf?.(path) ?? (path.startsWith('/grpc.health.v1.Health/') ? HEALTH_BUDGET : DEFAULT_BUDGET);
  }

  onSocket(socket: Socket): void {
    const connection = new ServerConnection(this, socket, this.#authorize?.(socket), this.#admit?.(socket));
    this.#connections.add(connection);
    this.#sweepLater();
    if (this.#closed) connection.destroy(new GrpcError(Status.UNAVAILABLE, 'the server is closed'));
    else if (this.#drained !== undefined) connection.drain();
  }

  onBatchEnd(callback: () => void): void {
    this.#batchEnds.push(callback);
  }

  batchEnd(): void {
    for (const callback of this.#batchEnds) callback();
  }

  started(): void {
    this.#calls++;
  }

  socketClosed(connection: ServerConnection): void {
    this.#connections.delete(connection);
    if (this.#connections.size > 0) return;
    this.#sweeper?.cancel();
    this.#sweeper = undefined;
    this.#stallTimer?.cancel();
    this.#stallTimer = undefined;
    this.#empty?.();
  }

  #sweepLater(): void {
    if (this.#sweeper !== undefined) return;
    this.#sweeper = setTick(this.clock, this.limits.stallMs / SWEEPS_PER_STALL, () => {
      this.#sweeper = undefined;
      const nowMs = this.clock.monotonicMs();
      for (const connection of [...this.#connections]) connection.sweep(nowMs);
      if (this.#connections.size > 0) this.#sweepLater();
    });
  }

  dependsOnPeer(): void {
    const { shares } = this;
    if (shares === undefined || this.#stallTimer !== undefined) return;
    this.#stallTimer = this.clock.setTimer(STALL_CHECK_MS, () => {
      this.#stallTimer = undefined;
      const needs = memoryNeeds(shares);
      for (const connection of [...this.#connections]) if (connection.evictIfStalled(needs)) this.dependsOnPeer();
    });
  }

  stats(): ServerStats {
    let openCalls = 0;
    for (const connection of this.#connections) openCalls += connection.streams.size;
    return { connections: this.#connections.size, openCalls, calls: this.#calls };
  }

  drain(graceMs: number): Promise<void> {
    // No call remains after the drain, so the deadline timer can stop.
    this.#drained ??= this.#drain(graceMs).then(() => {
      this.wheel.close();
    });
    return this.#drained;
  }

  #drain(graceMs: number): Promise<void> {
    if (this.#connections.size === 0) return Promise.resolve();
    for (const connection of [...this.#connections]) connection.drain();
    const warning = this.clock.setTimer(Math.min(DRAIN_WARNING_MS, graceMs), () => {
      for (const connection of [...this.#connections]) connection.finishDrain();
    });
    return new Promise((resolve) => {
      const grace = this.clock.setTimer(graceMs, () => this.close());
      this.#empty = () => {
        this.#empty = undefined;
        warning.cancel();
        grace.cancel();
        resolve();
      };
    });
  }

  close(): void {
    this.#closed = true;
    const error = new GrpcError(Status.UNAVAILABLE, 'the server is closed');
    for (const connection of [...this.#connections]) connection.destroy(error);
    this.wheel.close();
  }
}
