/**
 * Runs the owner's long read jobs in other threads, on a shipped snapshot, so that they do not block the event loop.
 */
import { TesseraError } from '@tessera/base';
import type { Job } from '@tessera/env';
import {
  type CfRange,
  EngineError,
  type EngineSnapshot,
  isCorruption,
  type SharedSnapshot,
  type SnapshotInput,
} from '../../kv-engine.ts';
import type { Health } from '../common/health.ts';
import type { Memtable } from '../memtable/memtable.ts';
import type { ResolvedOptions } from '../options.ts';
import { runJob } from '../run-job.ts';
import { BorrowedSnapshot } from './borrowed-snapshot.ts';
import type { LiveView } from './live-view.ts';
import type { Loads } from './loads.ts';
import type { LsmSnapshot } from './lsm-snapshot.ts';
import { addGaps, type ShippedRange, shipSnapshot } from './shipped-snapshot.ts';

/** The parts of the engine that background reads need. */
interface ReadEngine {
  readonly options: ResolvedOptions;
  readonly health: Health;
  readonly damage: { report(error: EngineError): Promise<Error> };
}

export class BackgroundReads {
  readonly #engine: ReadEngine;
  readonly #view: LiveView;
  readonly #loads: Loads;

  constructor(engine: ReadEngine, view: LiveView, loads: Loads) {
    this.#engine = engine;
    this.#view = view;
    this.#loads = loads;
  }

  /** Implements `KvEngine.share`. */
  readonly share = (given: EngineSnapshot, ranges: readonly CfRange[]): SharedSnapshot => {
    const snapshot = (given instanceof BorrowedSnapshot ? given.inner : given) as LsmSnapshot;
    const { health, damage } = this.#engine;
    return {
      ship: () => {
        health.check();
        return shipSnapshot(snapshot, ranges, this.#view.memtables[0] as Memtable);
      },
      learn: (findings) => addGaps(snapshot.view, findings as readonly ShippedRange[]),
      rethrow: async (thrown) => {
        // An error loses its class between threads.
        const isOurs = thrown instanceof TesseraError && thrown.code.startsWith('KV:Engine:');
        const error = isOurs
          ? new EngineError(thrown.code, thrown.message, { cause: thrown.cause, details: thrown.details })
          : thrown;
        if (isCorruption(error)) throw await damage.report(error);
        return health.rethrow(error);
      },
    };
  };

  /** Implements `KvEngine.readInBackground`. */
  readonly run = async <I, O>(
    job: Job<SnapshotInput<I>, O>,
    given: EngineSnapshot,
    ranges: readonly CfRange[],
    input: I,
  ): Promise<O> => {
    const { options } = this.#engine;
    const { ship, rethrow } = this.share(given, ranges);
    const { disk } = options;
    const call = { disk, cancellation: this.#loads.cancellation, isAwaited: true, answer: () => undefined };
    return await this.#loads.during(runJob(options, job, { snapshot: ship(), input }, call)).catch(rethrow);
  };
}
