/** A server with a manual clock, a manually run task queue, and scripted peers. */
import { type LogFields, type Logger, silentLogger } from '@tessera/base';
import { countedTasks, ManualClock } from '@tessera/env/memory';
import { GrpcServer } from '../server.ts';
import type { ServerOptions } from '../types.ts';
import { RawPeer, type TestSocket } from './raw-peer.ts';

export interface LogLine {
  readonly level: string;
  readonly message: string;
  readonly fields: LogFields | undefined;
}

export class ServerFixture {
  readonly clock = new ManualClock();
  readonly logged: LogLine[] = [];
  readonly server: GrpcServer;
  #deferred: (() => void)[] = [];

  constructor(options: Partial<ServerOptions> = {}) {
    const at = (level: string) => (message: string, fields?: LogFields) => {
      this.logged.push({ level, message, fields });
    };
    const log: Logger = { ...silentLogger, warn: at('warn'), error: at('error') };
    const tasks = countedTasks((task) => void this.#deferred.push(task));
    this.server = new GrpcServer({ clock: this.clock, tasks, log, ...options });
  }

  /** Returns a connected client. All deferred tasks have run, so none of them can hide a missing flush. */
  connect(settings: readonly (readonly [number, number])[] = []): RawPeer {
    const peer = RawPeer.client((socket) => this.server.onSocket(socket), settings);
    this.runDeferred();
    return peer;
  }

  accept(socket: TestSocket): RawPeer {
    const peer = new RawPeer(socket);
    this.server.onSocket(socket);
    return peer;
  }

  /** Runs deferred tasks until none remain. */
  runDeferred(): void {
    while (this.#deferred.length > 0) this.runDeferredOnce();
  }

  /** Runs one event-loop iteration: only the tasks that are already deferred. */
  runDeferredOnce(): void {
    const due = this.#deferred;
    this.#deferred = [];
    for (const task of due) task();
  }
}
