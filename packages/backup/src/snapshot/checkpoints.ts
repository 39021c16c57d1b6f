/** The completed parts of a backup. They are saved periodically next to its files, so that the backup can resume. */

import { ignoreFault, type KeyRange } from '@tessera/base';
import { type Clock, PeriodicTask, type Random } from '@tessera/env';
import type { ExternalStorage } from '@tessera/external-storage';
import type { BackupMeta, BackupMetaInit, CipherInfoInit, File } from '@tessera/proto/backup';
import { checkpointName, writeMeta } from '../format/manifest.ts';

const SAVE_MS = 15_000;

export interface Part extends KeyRange {
  readonly files: readonly File[];
}

interface CheckpointOptions {
  readonly storage: ExternalStorage;
  readonly random: Random;
  readonly cipher?: CipherInfoInit | undefined;
}

export class Checkpoints {
  readonly parts: Part[] = [];
  readonly #options: CheckpointOptions;
  readonly #clock: Clock;
  readonly #meta: () => BackupMetaInit;
  /** The number of `parts` that have been saved. */
  #saved = 0;
  #files = 0;

  /** `meta` returns the description of the backup that every checkpoint repeats. */
  constructor(options: CheckpointOptions, clock: Clock, meta: () => BackupMetaInit) {
    this.#options = options;
    this.#clock = clock;
    this.#meta = meta;
  }

  resume(found: readonly BackupMeta[]): void {
    for (const { ranges } of found) this.parts.push(...ranges);
    this.#saved = this.parts.length;
    this.#files = found.length;
  }

  /** The first checkpoint is written even without parts, because it identifies the backup. */
  async save(): Promise<void> {
    const parts = this.parts.slice(this.#saved);
    if (parts.length === 0 && this.#files > 0) return;
    const { storage, cipher, random } = this.#options;
    await writeMeta(storage, checkpointName(this.#files), { ...this.#meta(), ranges: parts }, cipher, random);
    this.#files++;
    this.#saved += parts.length;
  }

  saveNowAndThen(): { end(): Promise<void> } {
    // If the storage is failing, the stores' writes fail too, and those errors are reported.
    const save = (): Promise<void> => this.save().catch(ignoreFault);
    const saving = new PeriodicTask(this.#clock, SAVE_MS, save, () => true).start();
    return {
      end: async () => {
        await saving.close();
        await save();
      },
    };
  }
}
