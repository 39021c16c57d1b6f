/**
 * Schedules work on many regions. Each store has its own queue and its own limit, so all stores work at once, and a
 * slow one does not delay the regions of the others.
 *
 * The caller divides its ranges into parts of one region each. A visit returns what it could not complete, divided at
 * the current regions again, and those parts go to the front of their stores' queues.
 */

export interface RegionVisitor<Part> {
  storeOf(part: Part): number;
  /** The maximum number of concurrent visits to one store. */
  readonly perStore: number;
  /** The maximum number of concurrent visits to all stores. */
  readonly total: number;
  /** The maximum number of parts in one visit. Default: 1. */
  readonly batchSize?: number | undefined;
  /** Works on parts of one store, and returns the parts that remain. */
  visit(parts: readonly [Part, ...Part[]]): Promise<readonly Part[]>;
}

/** After a failure no further visit starts. Resolves with the failures, in their order, once all visits have ended. */
export function visitRegions<Part>(parts: readonly Part[], visitor: RegionVisitor<Part>): Promise<unknown[]> {
  const { perStore, total, batchSize = 1 } = visitor;
  const { promise, resolve } = Promise.withResolvers<unknown[]>();
  /** The next part of a store is the last one in `waiting`. */
  const queues = new Map<number, { readonly waiting: Part[]; running: number }>();
  const failures: unknown[] = [];
  let running = 0;
  const schedule = (added: readonly Part[]): void => {
    for (const part of added.toReversed()) {
      const storeId = visitor.storeOf(part);
      if (queues.get(storeId)?.waiting.push(part) === undefined) queues.set(storeId, { waiting: [part], running: 0 });
    }
    while (running < total && failures.length === 0) {
      const ready = [...queues.values()].filter((one) => one.waiting.length > 0 && one.running < perStore);
      if (ready.length === 0) break;
      const queue = ready.reduce((best, one) => (one.running <= best.running ? one : best));
      const ended = (rest: readonly Part[]): void => {
        queue.running--;
        running--;
        schedule(rest);
      };
      queue.running++;
      running++;
      visitor.visit(queue.waiting.splice(-batchSize).reverse() as [Part]).then(ended, (error: unknown) => {
        failures.push(error);
        ended([]);
      });
    }
    if (running === 0) resolve(failures);
  };
  schedule(parts);
  return promise;
}
