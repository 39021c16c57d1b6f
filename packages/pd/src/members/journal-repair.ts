/**
 * Lets a member with a corrupt or truncated journal recover from the other members. The journal is cut back to its
 * intact beginning, and the member has amnesia until it has caught up (`amnesia.ts` in `raft`).
 *
 * The directory `journal-damaged` exists for as long as the amnesia lasts. It holds a copy of the damaged files, whose
 * entries after the corruption may be the only ones left, and the file `REBUILD` while the journal is being rewritten.
 * Afterwards, the damaged files move to `lost+found`.
 */
import { describeError, type Logger, SerialQueue } from '@tessera/base';
import { type Disk, LostAndFound, linkOrCopy, makeDurableDirectory } from '@tessera/env';
import { applyChange, asConfChangeV2, decodeConfChange, fromConfState, HardState, type LogLoss } from '@tessera/raft';
import { Journal } from '../state/journal.ts';
import { type Salvaged, salvageJournal } from '../state/journal-salvage.ts';
import { PdState } from '../state/pd-state.ts';

const REBUILD = 'REBUILD';

export interface RepairOptions {
  readonly disk: Disk;
  readonly log: Logger;
  /** The data directory. */
  readonly directory: string;
  readonly name: string;
  /** The id that the configuration gives this member, or 0 if it has joined a cluster. */
  readonly configuredId: bigint;
}

export class JournalRepair {
  readonly #options: RepairOptions;
  readonly #journal: string;
  readonly #damaged: string;
  #isRecorded = false;
  readonly #steps = new SerialQueue();

  constructor(options: RepairOptions) {
    this.#options = options;
    this.#journal = `${options.directory}/journal`;
    this.#damaged = `${options.directory}/journal-damaged`;
  }

  /** Whether a loss is recorded on disk. */
  get isRecorded(): boolean {
    return this.#isRecorded;
  }

  /**
   * Finishes an interrupted repair. Returns what is known of the loss, if the member has not recovered from one yet.
   */
  async resume(): Promise<LogLoss | undefined> {
    const { disk } = this.#options;
    this.#isRecorded = (await disk.stat(this.#damaged)) !== undefined;
    if (!this.#isRecorded) return undefined;
    const salvaged = await salvageJournal(disk, this.#damaged);
    const isUsable = hasOtherVoters(salvaged);
    if ((await disk.stat(`${this.#damaged}/${REBUILD}`)) !== undefined) await this.#rebuild(salvaged, isUsable);
    const { committed, entries, fragments } = salvaged;
    return { committed, fragments: isUsable || entries.length === 0 ? fragments : [entries, ...fragments] };
  }

  /**
   * Prepares the repair that `resume` carries out. Returns false, and changes nothing, if it is impossible. `hasOthers`
   * says whether other members are known from outside the journal.
   */
  async begin(cause: Error, hasOthers: boolean): Promise<boolean> {
    const { disk, log } = this.#options;
    const salvaged = await salvageJournal(disk, this.#journal);
    if (this.#memberId(salvaged) === 0n || !(hasOthers || hasOtherVoters(salvaged))) return false;
    log.error?.('the journal is damaged; this member does not vote until it has caught up with the others', {
      cause: cause.message.replace(/ It must not vote.*/s, ''),
    });
    await makeDurableDirectory(disk, this.#damaged);
    await this.#retireDamaged();
    for (const name of await disk.list(this.#journal)) {
      await linkOrCopy(disk, `${this.#journal}/${name}`, `${this.#damaged}/${name}`);
    }
    await disk.syncDirectory(this.#damaged);
    await (await disk.open(`${this.#damaged}/${REBUILD}`, 'create')).close();
    await disk.syncDirectory(this.#damaged);
    return true;
  }

  async #retireDamaged(): Promise<void> {
    const { disk, directory, log } = this.#options;
    const kept = new LostAndFound(disk, directory, log);
    for (const name of await disk.list(this.#damaged))
      await kept.move(`${this.#damaged}/${name}`, 'the journal was rebuilt');
  }

  #memberId({ memberId, snapshot }: Salvaged): bigint {
    const { name, configuredId } = this.#options;
    const members = snapshot === undefined ? [] : PdState.decode(snapshot.content).members.all();
    return memberId ?? members.find(({ member }) => member?.name === name)?.member?.memberId ?? configuredId;
  }

  /** If the intact beginning is not `usable`, the member starts without state and gets a snapshot from the leader. */
  async #rebuild(salvaged: Salvaged, usable: boolean): Promise<void> {
    const { disk, log } = this.#options;
    await removeFiles(disk, this.#journal);
    const { journal } = await Journal.open(disk, this.#journal, log);
    try {
      const hardState = usable ? salvaged.hardState : Object.assign(new HardState(), salvaged.hardState, { commit: 0 });
      const isWritten =
        (await journal.begin(this.#memberId(salvaged), hardState, usable ? salvaged.snapshot : undefined)) &&
        (!usable || (await journal.append(hardState, salvaged.entries)));
      if (!isWritten) throw new Error(`no space left on the disk to repair ${this.#journal}: free some disk space`);
    } finally {
      await journal.close();
    }
    await disk.remove(`${this.#damaged}/${REBUILD}`);
    await disk.syncDirectory(this.#damaged);
  }

  /** Records a loss that another member has revealed. If that fails, the same evidence reveals it at the next start. */
  record(): void {
    this.#isRecorded = true;
    this.#run(() => makeDurableDirectory(this.#options.disk, this.#damaged));
  }

  /** Called when the member has recovered, or when the operator has accepted the loss. */
  end(): void {
    const { disk, directory } = this.#options;
    this.#isRecorded = false;
    this.#run(async () => {
      await this.#retireDamaged();
      await disk.remove(this.#damaged);
      await disk.syncDirectory(directory);
    });
  }

  #run(step: () => Promise<void>): void {
    this.#steps.run(step).catch((error: unknown) => {
      this.#options.log.warn?.('failed to update a directory', { path: this.#damaged, error: describeError(error) });
    });
  }

  close(): Promise<void> {
    return this.#steps.idle();
  }
}

/** A member that is cut back to a time when it was the only voter would elect itself. */
function hasOtherVoters({ snapshot, entries, hardState }: Salvaged): boolean {
  if (snapshot === undefined) return false;
  let configuration = fromConfState(snapshot.confState);
  for (const entry of entries) {
    const change = entry.index <= hardState.commit ? decodeConfChange(entry) : undefined;
    if (change === undefined || change === 'malformed') continue;
    const result = applyChange(configuration, asConfChangeV2(change));
    if (result.kind === 'changed') configuration = result.configuration;
  }
  return configuration.voters.length > 1;
}

async function removeFiles(disk: Disk, directory: string): Promise<void> {
  for (const name of await disk.list(directory)) await disk.remove(`${directory}/${name}`);
  await disk.syncDirectory(directory);
}
