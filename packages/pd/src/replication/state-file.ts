/**
 * The `DR_STATE` file, which every member keeps in its data directory, as in TiKV PD. If a data center is lost together
 * with a majority of the PD members, the file on a surviving member shows whether the remaining data center has all
 * acknowledged writes.
 */
import { describeError, fromUtf8, type Logger, utf8 } from '@tessera/base';
import { type Disk, replaceFile } from '@tessera/env';
import type { MvccKv } from '../state/mvcc-kv.ts';

const NAME = 'DR_STATE';

export interface StateFileOptions {
  readonly disk: Disk;
  readonly log: Logger;
  readonly directory: string;
  /** The local key-value store of this member. */
  readonly kv: MvccKv;
  /** The key under which the leader stores the state. */
  readonly key: string;
}

export class StateFile {
  readonly #options: StateFileOptions;
  #written: number | undefined;
  #writing = false;

  constructor(options: StateFileOptions) {
    this.#options = options;
  }

  /** Writes the file if the state has changed. Never rejects; the next call retries a failed write. */
  async refresh(): Promise<void> {
    const { disk, directory, kv, key, log } = this.#options;
    const value = kv.get(key)?.value;
    if (value === undefined || this.#writing) return;
    const { async_start_ms: _, ...state } = JSON.parse(fromUtf8(value)) as {
      state_id: number;
      async_start_ms?: number;
    };
    if (state.state_id === this.#written) return;
    this.#writing = true;
    try {
      await replaceFile(disk, `${directory}/${NAME}`, utf8(JSON.stringify(state)));
      this.#written = state.state_id;
    } catch (error) {
      log.warn?.('failed to write DR_STATE', { error: describeError(error) });
    } finally {
      this.#writing = false;
    }
  }
}
