/** Detects the states of a source in which a follower keeps up with it and is nevertheless no usable standby. */

import type { Client } from '@tessera/client';
import { detectApiVersion } from '@tessera/client/api-version';
import type { IncomingCopy } from '@tessera/pd-client/copy-records';
import { isVersionedKey } from '../common/inventory.ts';
import { copyStatus } from './promote.ts';

/** Raw keys share their column family with long values, so each check reads only this many keys of it. */
const KEYS_PER_CHECK = 4096;
/** After a complete search, one check is skipped for this many keys of its last step, so that a small source is not read over and over. */
const KEYS_PER_SKIP = 256;

export type SourceProblems = Pick<IncomingCopy, 'sourceFailure' | 'hasRawKeys'>;

export class SourceWatch {
  readonly #source: Client;
  readonly #targetId: string;
  #apiVersion: 1 | 2 | undefined;
  /** The key at which the search for raw keys continues. */
  #nextKey: Uint8Array = new Uint8Array(0);
  #skips = 0;

  constructor(source: Client, target: Client) {
    this.#source = source;
    this.#targetId = `${target.clusterId}`;
  }

  /** Returns the fields of the copy's record that are known now. */
  async check(signal: AbortSignal): Promise<SourceProblems> {
    const { outgoing, failure } = await copyStatus(this.#source);
    let sourceFailure = failure && 'its source is a standby whose own copy is failing: run "tessera copy status" there';
    if (outgoing !== undefined && outgoing.targetId !== this.#targetId)
      sourceFailure = `its source has moved to ${outgoing.target}. Copy that database into a new, empty standby`;
    this.#apiVersion ??= await detectApiVersion(this.#source);
    return { sourceFailure, ...(this.#apiVersion === 1 && (await this.#searchRawKeys(signal))) };
  }

  async #searchRawKeys(signal: AbortSignal): Promise<SourceProblems> {
    if (this.#skips-- > 0) return {};
    let seen = 0;
    const options = { start: this.#nextKey, limit: KEYS_PER_CHECK, keyOnly: true, signal };
    for await (const page of this.#source.raw.scanStoredRows(options)) {
      for (const { key } of page) {
        this.#nextKey = key.slice();
        if (!isVersionedKey(key)) return { hasRawKeys: true };
        seen++;
      }
    }
    if (seen === KEYS_PER_CHECK) return {};
    this.#nextKey = new Uint8Array(0);
    this.#skips = Math.floor(seen / KEYS_PER_SKIP);
    return { hasRawKeys: undefined };
  }
}
