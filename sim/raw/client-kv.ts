/** Runs the workload through Tessera's client, as an application would. */

import { fromUtf8 } from '@tessera/base';
import { type Client, type RawClient, UndeterminedError } from '@tessera/client';
import { independentRaw } from '@tessera/client/testing/internals';
import { RegionCall } from '@tessera/client-core/testing';
import type { FailureCauses } from '../checks/failure-causes.ts';
import { textOf } from '../txn/styles.ts';
import { type Answer, type Page, REFUSED, type SimKv, UNKNOWN, type WriteMode } from './kv.ts';

// The client does not report its attempts, so they are observed where it prepares them. A signal identifies the write.
const modes = new WeakMap<AbortSignal, WriteMode>();
const { context } = RegionCall.prototype;
RegionCall.prototype.context = function (...attempt) {
  if (this.maybeApplied && this.signal !== undefined) modes.get(this.signal)?.onResend?.();
  return context.apply(this, attempt);
};

function signalOf(mode: WriteMode): AbortSignal {
  const { signal } = new AbortController();
  modes.set(signal, mode);
  return signal;
}

export class ClientKv implements SimKv {
  readonly #client: Client;
  readonly #causes: FailureCauses;
  #swaps = 0;

  constructor(client: Client, causes: FailureCauses) {
    this.#causes = causes;
    this.#client = client;
  }

  /** Each call stands for another client, so that calls on one key overlap in the stores. */
  get #raw(): RawClient {
    return independentRaw(this.#client);
  }

  get(key: string): Promise<Answer<string | undefined>> {
    return this.#answerOf(this.#raw.get(key).then(textOf));
  }

  scan(start: string, end: string): Promise<Answer<readonly Page[]>> {
    const read = async (): Promise<Page[]> => {
      const pages: Page[] = [];
      for await (const page of this.#raw.scanPages({ start, end }))
        pages.push(page.map(({ key, value }) => [fromUtf8(key), fromUtf8(value)]));
      return pages;
    };
    return this.#answerOf(read());
  }

  put(key: string, value: string | undefined, mode: WriteMode): Promise<Answer<void>> {
    const raw = this.#raw;
    const options = { atomic: mode.atomic ?? false, signal: signalOf(mode) };
    return this.#answerOf(value === undefined ? raw.delete(key, options) : raw.put(key, value, options));
  }

  putAll(pairs: ReadonlyMap<string, string>, mode: WriteMode): Promise<Answer<void>> {
    return this.#answerOf(this.#raw.batchPut(pairs, { signal: signalOf(mode) }));
  }

  swap(key: string, expected: string | undefined, value: string): Promise<Answer<string | undefined>> {
    // Atomic batches and compare-and-swap must also be linearizable with each other.
    if (this.#swaps++ % 2 === 0)
      return this.#answerOf(this.#raw.compareAndSwap(key, expected, value).then(({ previous }) => textOf(previous)));
    const batch = this.#raw.atomic().compare(key, expected).put(key, value);
    return this.#answerOf(batch.commit().then((result) => (result.applied ? expected : textOf(result.value))));
  }

  /** Any error other than an undetermined one guarantees that the call had no effect. */
  async #answerOf<T>(result: Promise<T>): Promise<Answer<T>> {
    try {
      return { kind: 'ok', value: await result };
    } catch (error) {
      this.#causes.check(error, ['timeout']);
      return error instanceof UndeterminedError ? UNKNOWN : REFUSED;
    }
  }
}
