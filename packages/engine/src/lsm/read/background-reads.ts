/**
 * Runs the owner's long read jobs in helper threads, on a shipped snapshot, so that they do not block the event loop.
 */
import { TesseraError } from '@tessera/base';
import type { Job } from '@tessera/env';
import { type CfRange, EngineError, type EngineSnapshot, isCorruption, type SnapshotInput } from '../../kv-engine.ts';
import type { Health } from '../common/health.ts';
import type { Memtable } from '../memtable/memtable.ts';
import type { ResolvedOptions } from '../options.ts';
import { runJob } from '../run-job.ts';
import { BorrowedSnapshot } from './borrowed-snapshot.ts';
import type { LiveView } from './live-view.ts';
import type { Loads } from './loads.ts';
import type { LsmSnapshot } from './lsm-snapshot.ts';
import { isMuch, shipSnapshot } from './shipped-snapshot.ts';

/** The parts of the engine that background reads need. */
interface ReadEngine {
  readonly options: ResolvedOptions;
  readonly health: Health;
  readonly damage: { report(error: EngineError): Promise<Error> };
  flush(options: { readonly inBackground: boolean }): Promise<void>;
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

  /** Implements `KvEngine.flushesToRead`. */
  readonly flushes = (ranges: readonly CfRange[]): boolean => isMuch(this.#view.memtables[0] as Memtable, ranges);

  /** Implements `KvEngine.readInBackground`. */
  readonly run = async <I, O>(
    job: Job<SnapshotInput<I>, O>,
    given: EngineSnapshot,
    ranges: readonly CfRange[],
    input: I,
  ): Promise<O> => {
    const { options, health } = this.#engine;
    health.check();
    const snapshot = (given instanceof BorrowedSnapshot ? given.inner : given) as LsmSnapshot;
    const newest = snapshot.view.memtables[0] as Memtable;
    const takesWrites = (): boolean => newest === this.#view.memtables[0];
    // The flush rotates the memtable synchronously. If it fails afterwards, the next flush retries.
    // The flusher reports its own failures.
    if (takesWrites() && isMuch(newest, ranges)) this.#engine.flush({ inBackground: true }).catch(() => {});
    const shipped = shipSnapshot(snapshot, ranges, takesWrites());
    const { disk } = options;
    const call = { disk, cancellation: this.#loads.cancellation, isAwaited: true, answer: () => undefined };
    const running = runJob(options, job, { snapshot: shipped, input }, call).catch((error) => {
      const isOurs = error instanceof TesseraError && error.code.startsWith('KV:Engine:');
      if (!isOurs || error instanceof EngineError) throw error;
      throw new EngineError(error.code as EngineError['code'], error.message, { cause: error, details: error.details });
    });
    return await this.#loads.during(running).catch(async (error) => {
      if (isCorruption(error)) throw await this.#engine.damage.report(error);
      return health.rethrow(error);
    });
  };
}
