/**
 * A test policy that helper threads can import. It removes entries under 'a' with the value 'gone', and then deletes
 * the same key in the lock column family. For each SST file, it collects the first bytes of the keys and the number of
 * puts.
 */
import { latin1, utf8 } from '@tessera/base';
import {
  CF,
  type CompactionFilter,
  type FilterJob,
  type LsmEngine,
  type PolicyModule,
  type TableCollector,
  WriteBatch,
} from '@tessera/engine';

class FirstBytes implements TableCollector {
  readonly #bytes: number[] = [];
  #puts = 0;

  add(keyBytes: Uint8Array, keyStart: number, _keyEnd: number, isPut: boolean): void {
    if (this.#bytes.at(-1) !== keyBytes[keyStart]) this.#bytes.push(keyBytes[keyStart] as number);
    if (isPut) this.#puts++;
  }

  finish(): ReadonlyMap<string, Uint8Array> {
    return new Map([
      ['test.first-bytes', Uint8Array.from(this.#bytes)],
      ['test.puts', Uint8Array.of(this.#puts)],
    ]);
  }
}

class GoneFilter implements CompactionFilter {
  readonly #job: FilterJob;
  #removed = 0;

  constructor(job: FilterJob) {
    this.#job = job;
  }

  remove(
    keyBytes: Uint8Array,
    keyStart: number,
    keyEnd: number,
    valueBytes: Uint8Array,
    valueStart: number,
    valueEnd: number,
  ): boolean {
    if (keyBytes[keyStart] !== 0x61 || latin1(valueBytes, valueStart, valueEnd) !== 'gone') return false;
    this.#removed++;
    this.#job.delete(CF.lock, keyBytes.subarray(keyStart, keyEnd));
    return true;
  }

  counts(): Readonly<Record<string, number>> {
    return { removed: this.#removed };
  }
}

export const policy: PolicyModule = {
  module: import.meta.url,
  create: () => ({
    filter: (job) => (job.cf === CF.lock ? undefined : new GoneFilter(job)),
    collectors: () => [new FirstBytes()],
  }),
};

/** The options with which an engine keeps the log of {@link logDeletion} until it is flushed or opened again. */
export const LOGGING = { policy: { module: policy, settings: () => ({}) }, automaticCompaction: false } as const;

/** Leaves `key` in an SST file of the lock column family, and its deletion only in the log. It must begin with 'a'. */
export async function logDeletion(engine: LsmEngine, key: string): Promise<void> {
  const batch = new WriteBatch();
  batch.put(CF.write, utf8(key), utf8('gone'));
  batch.put(CF.lock, utf8(key), utf8('held'));
  engine.write(batch);
  await engine.compactRange(CF.write);
}
