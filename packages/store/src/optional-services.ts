/**
 * Starts the two groups of optional services, `data-services.ts` and `inspection.ts`. A store in a cluster starts both
 * before it serves. An embedded store starts a group when a request needs it, or when there is work for it.
 */

import { describeError, must, OnDemand } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import type { HttpRequest, HttpResponse } from '@tessera/env';
import { GrpcError, type GrpcServer, Status } from '@tessera/grpc';
import type { ServiceHost } from './core/service-host.ts';
import type { DataServiceParts, DataServices, openDataServices } from './data-services.ts';
import type { InspectedParts, openInspection } from './inspection.ts';
import type { StatusServer } from './services/status/status-server.ts';

export interface ServiceModules {
  loadDataServices(): Promise<typeof openDataServices>;
  loadInspection(): Promise<typeof openInspection>;
  readonly isDeferred: boolean;
}

export class OptionalServices {
  readonly #modules: ServiceModules;
  readonly #host: ServiceHost;
  readonly #server: GrpcServer;
  readonly #dataParts: DataServiceParts;
  readonly #data: OnDemand<DataServices>;
  /** Resolves when the services have started for a log backup. It never rejects. */
  #logStart: Promise<void> | undefined;
  #inspection: OnDemand<StatusServer> | undefined;

  constructor(modules: ServiceModules, host: ServiceHost, server: GrpcServer, dataParts: DataServiceParts) {
    this.#modules = modules;
    this.#host = host;
    this.#server = server;
    this.#dataParts = dataParts;
    this.#data = this.#onDemand(modules.loadDataServices, (open, own) => open(own, dataParts));
  }

  /** The group keeps this position in the order of shutdown, whenever it starts. */
  #onDemand<M, T>(load: () => Promise<M>, open: (module: M, host: ServiceHost) => T | Promise<T>): OnDemand<T> {
    const parts = this.#host.parts.use(new AsyncDisposableStack());
    return new OnDemand(async () => {
      const module = await load();
      if (parts.disposed) throw new GrpcError(Status.UNAVAILABLE, 'the store has stopped');
      return await open(module, { ...this.#host, parts });
    });
  }

  async startDataServices(): Promise<void> {
    const { imports, isRecovering } = this.#dataParts;
    // An imported file must be cleaned up, or is about to be ingested, which the change feed must record.
    if (!this.#modules.isDeferred || isRecovering || (await imports.list()).length > 0) await this.#data.get();
    else await this.#startForLogBackup();
  }

  /** Resolves when it is known that there is no task yet, or when the services have started for one. */
  #startForLogBackup(): Promise<void> {
    const { pd, parts, log } = this.#host;
    const stop = new AbortController();
    parts.defer(() => stop.abort());
    const checked = Promise.withResolvers<void>();
    const start = async (): Promise<void> => {
      try {
        await this.#data.get();
        stop.abort();
      } catch (error) {
        if (!stop.signal.aborted) log.error?.('failed to start the log backup', { error: describeError(error) });
      }
    };
    const take = (pairs: readonly unknown[]): void => {
      if (pairs.length > 0) this.#logStart = start();
      checked.resolve(this.#logStart);
    };
    void pd.follow(PD_KEYS.logBackup, take, stop.signal).then(checked.resolve);
    return checked.promise;
  }

  async flushLog(): Promise<boolean> {
    await this.#logStart;
    return (await this.#data.value?.flushLog?.()) === true;
  }

  /** Returns the handler of the status port. */
  async startInspection(
    inspected: Omit<InspectedParts, 'feed'>,
  ): Promise<(request: HttpRequest) => Promise<HttpResponse>> {
    const inspection = this.#onDemand(this.#modules.loadInspection, async (open, host) =>
      open(host, { ...inspected, feed: (await this.#data.get()).feed }),
    );
    this.#inspection = inspection;
    if (this.#modules.isDeferred) this.#server.loadMethods = (path) => this.#startFor(path);
    else await inspection.get();
    return async (request) => await (await inspection.get()).handle(request);
  }

  async #startFor(path: string): Promise<void> {
    await this.#data.get();
    if (this.#server.find(path) === undefined) await must(this.#inspection, 'the store has been assembled').get();
  }
}
