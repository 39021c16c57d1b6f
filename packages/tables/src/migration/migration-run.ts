/**
 * One run of one migration. It calls `up`, skips the steps that the record lists (`step-identity.ts`), and performs the
 * others as a sequence of recorded transitions. A run is the only writer of its record: once another runner has changed
 * the record, the run ends, and `migrate` queues again.
 */

import { assert, describeError, isError, must, nameHint, unreachable } from '@tessera/base';
import type { RunOptions, Transaction, TxnContext } from '@tessera/client-core';
import { Footprint, isInCallbackOf, observeReads, runCallback } from '@tessera/client-core';
import { AbortedError, ClosedError, InvalidArgumentError } from '@tessera/client-core/errors';
import { KeyLockedError, TransactionError } from '@tessera/client-core/txn-errors';
import { orAborted } from '@tessera/env';
import {
  checkOwner,
  LOG_TABLE,
  readExisting,
  readStored,
  removeStored,
  replaceStored,
  tableHint,
  writeStored,
} from '../catalog/catalog.ts';
import { IdGenerator } from '../catalog/generated.ts';
import { awaitLeases, LiveTable } from '../catalog/live-table.ts';
import { createLinked, renameLinks } from '../catalog/references.ts';
import { LOCKING, SNAPSHOT, type TableClient } from '../catalog/table-client.ts';
import { checkNotRewriting, withoutColumn } from '../definition/alter-table.ts';
import { servingIndex } from '../definition/constraint-definition.ts';
import { linkedName, localName, parentNames } from '../definition/stored-constraint.ts';
import type { StoredConstraint } from '../definition/stored-table.ts';
import { findNamed, type StoredIndex, type StoredRewrite, type StoredTable } from '../definition/stored-table.ts';
import { ConstraintError, DuplicateRowError, MigrationError } from '../definition/table-errors.ts';
import { metadataKey } from '../definition/table-keys.ts';
import { awaitLeasesOf, validateConstraints } from '../schema/constraint-audit.ts';
import { installConstraints, planConstraints, removeConstraints } from '../schema/constraint-build.ts';
import { destroyTable, unlink } from '../schema/destroy-table.ts';
import { buildIndexes } from '../schema/index-build.ts';
import { finishDrops, markedDropped } from '../schema/index-drop.ts';
import { historyOf } from '../schema/open-stored.ts';
import { renameTable } from '../schema/rename-table.ts';
import { startTracking } from '../schema/rewrite-states.ts';
import { beginEntries, deleteMarkers, type EntryWalk, visitBatch } from './entry-batches.ts';
import { type MigrationLog, type RecordChanges, Superseded, type Transact } from './migration-log.ts';
import type { MigrationRecord, Progress, RecordedIdentity } from './migration-record.ts';
import type { Migration } from './migration-types.ts';
import { convertDefault, RewriteFailure, type RewritePlan, RowRewrite } from './row-rewrite.ts';
import { adviceAfterFailure, Replay, type StepIdentity, StepMismatch, sourceOf } from './step-identity.ts';
import { conflictOf, KeyCollector, type TouchedData, touchedByStep, unionOf } from './touched-data.ts';

/** A transition loses only to other runners, to other schema changes and to deadlocks. */
const ATTEMPTS = 20;

/** What differs between the client and the key-value API. */
export interface MigrationScope<Tx> {
  /** Precedes the names of all tables. */
  readonly prefix: string;
  /** The namespace of the entries that the migrations change. The client has none. */
  readonly namespace?: string;
  /** Runs the transactions that callbacks receive, which must be optimistic. */
  readonly transact: Transact<Tx>;
  /** Checks the arguments of `updateEntries`, which only a scope with this function has. */
  readonly walkEntries?: (prefix: unknown, change: (...args: never[]) => unknown) => EntryWalk<Tx>;
}

export interface MigrationContext<Tx> extends MigrationScope<Tx> {
  readonly client: TableClient;
  readonly txn: TxnContext;
  readonly signal: AbortSignal | undefined;
}

interface TableStep {
  readonly identity: StepIdentity;
  readonly table: string;
  /** The columns that the step names. It does not see a retired column with one of these names. */
  readonly columns?: readonly string[];
  /** Whether an index that only a definition has added is in the way of the step, which then drops it first. */
  readonly displaces?: (index: StoredIndex, table: StoredTable) => boolean;
}

/** A step that changes the definition, and then builds or deletes indexes, and adds constraints. */
export interface SchemaStep extends TableStep {
  readonly kind: 'schema';
  readonly change: (table: StoredTable) => StoredTable;
  /** The table to create if there is none. */
  readonly creates?: StoredTable;
  /** The indexes that are complete after the step. */
  readonly builds?: readonly string[];
  /** Returns the constraints that are ready after the step. Throws InvalidArgumentError. */
  readonly constraints?: (table: StoredTable) => readonly StoredConstraint[];
}

interface RewriteStep extends TableStep {
  readonly kind: 'rewrite';
  readonly tracks: StoredRewrite['tracks'];
  readonly plan: RewritePlan;
}

type Work<Tx> =
  | SchemaStep
  | RewriteStep
  | ({ readonly kind: 'drop table' } & TableStep)
  | ({ readonly kind: 'drop constraint'; readonly name: string } & TableStep)
  | ({ readonly kind: 'rename table'; readonly to: string } & TableStep)
  | { readonly kind: 'transaction'; readonly identity: StepIdentity; work(tx: Tx): unknown }
  | { readonly kind: 'entries'; readonly identity: StepIdentity; readonly walk: EntryWalk<Tx> };

export type MigrationStep<Tx> = Work<Tx> | { readonly kind: 'abandon'; readonly id: string };

export class MigrationRun<Tx> {
  readonly #context: MigrationContext<Tx>;
  readonly #log: MigrationLog;
  readonly #rewrite: RowRewrite;
  readonly #replay: Replay;
  readonly #migration: Migration<Tx>;
  readonly #later: readonly MigrationRecord[];
  readonly #reads: KeyCollector;
  readonly #readsOfUp: KeyCollector;
  readonly #writes: KeyCollector;
  #record: MigrationRecord;
  /** What the migration has touched, including what the current step has not committed yet. */
  #touched: TouchedData;
  /** Settles after the last step that was called. Once a step has failed, all later ones do. */
  #steps: Promise<void> = Promise.resolve();
  #markers: Uint8Array | undefined;
  #isOver = false;
  #hasAdvanced = false;
  /** Whether `up` has read data outside of its steps. */
  #hasRead = false;

  /** `later` has the records of the migrations that follow this one in the list, but have run before it. */
  constructor(
    context: MigrationContext<Tx>,
    log: MigrationLog,
    migration: Migration<Tx>,
    record: MigrationRecord,
    later: readonly MigrationRecord[],
  ) {
    assert(record.finishedAt === null, 'only a pending migration runs');
    this.#context = context;
    this.#log = log;
    this.#record = record;
    this.#migration = migration;
    this.#later = later;
    this.#touched = record.touched;
    this.#reads = new KeyCollector(context.client, context.prefix);
    this.#readsOfUp = new KeyCollector(context.client, context.prefix);
    this.#writes = new KeyCollector(context.client, context.prefix);
    this.#replay = new Replay(record, sourceOf(migration.up));
    this.#rewrite = new RowRewrite(context.client, context.txn);
  }

  /** Whether the run has committed a step or a batch. */
  get hasAdvanced(): boolean {
    return this.#hasAdvanced;
  }

  /** Calls `up`, which adds the steps. Rejects with {@link Superseded} if another runner has taken over. */
  async run(up: () => unknown): Promise<void> {
    try {
      try {
        await observeReads((start, end) => void (this.#readsOfUp.add(start, end) && (this.#hasRead = true)), up);
      } finally {
        for (let last: unknown; last !== this.#steps;) {
          last = this.#steps;
          await this.#steps.catch(() => {});
        }
        this.#isOver = true;
      }
      await this.#steps;
      await this.#finish();
    } catch (error) {
      if (error instanceof ClosedError || error instanceof AbortedError || error instanceof Superseded) throw error;
      const reason = isError(error) ? error.message : describeError(error);
      // `up` may have wrapped the error of a step.
      const isMismatch =
        error instanceof StepMismatch || (await this.#steps.catch((one) => one)) instanceof StepMismatch;
      if (!isMismatch) await this.#recordFailure(reason);
      throw new MigrationError(this.#record.name, reason, error instanceof RewriteFailure ? error.cause : error);
    }
  }

  /** A failure that is based on an outdated record means nothing. Otherwise it matters more than a failure to record it. */
  async #recordFailure(reason: string): Promise<void> {
    const hasAdvanced = this.#hasAdvanced;
    await this.#advance(async () => ({ error: reason })).catch((error: unknown) => {
      if (error instanceof Superseded) throw error;
    });
    this.#hasAdvanced = hasAdvanced;
  }

  /** Calls a callback of the application. A step that it awaited would wait for the callback forever. */
  call<T>(callback: () => T | Promise<T>): T | Promise<T> {
    return observeReads(
      (start, end) => void this.#reads.add(start, end),
      () => runCallback(this, callback),
    );
  }

  /** Runs a step after the earlier ones. `define` checks its arguments at once. */
  add(define: () => MigrationStep<Tx>): Promise<void> {
    if (this.#isOver || isInCallbackOf(this)) {
      const when = this.#isOver ? 'after its up() had returned' : "during its transaction() or another step's callback";
      const text = `a step of migration "${this.#record.name}" was called ${when}; await the steps one after another`;
      if (!this.#isOver) throw new InvalidArgumentError(text);
      return Promise.reject(new InvalidArgumentError(text));
    }
    const defined = (async () => define())();
    defined.catch(() => {});
    this.#steps = this.#steps.then(async () => {
      const step = await defined;
      if (step.kind === 'abandon') this.#replay.abandon(step.id);
      else await observeReads(undefined, () => this.#perform(step));
    });
    // `run` reports the failure of a step that `up` does not await.
    this.#steps.catch(() => {});
    return this.#steps;
  }

  async #finish(): Promise<void> {
    this.#replay.checkComplete();
    // A read that no step follows may be the reason why none does.
    await this.#checkOrder('a read of up()');
    await this.#takeOver(undefined);
    const finishedAt = await this.#log.now();
    await this.#advance(async (txn) => {
      await this.#log.addReplaced(txn, this.#migration.replaces ?? [], { ...this.#record, finishedAt });
      return { finishedAt, touched: this.#touched, error: null };
    });
  }

  async #perform(step: Work<Tx>): Promise<void> {
    const { identity } = step;
    if (this.#replay.match(identity) === 'completed') return;
    await this.#takeOver(identity);
    const columns = 'columns' in step ? step.columns : [];
    if (step.kind === 'entries') this.#writes.add(step.walk.range.start, step.walk.range.end);
    this.#touched = unionOf(this.#touched, touchedByStep(identity.name, identity.hasCallback, columns));
    await this.#checkOrder(identity.name);
    for (const count = this.#record.steps.length; this.#record.steps.length === count;) {
      this.#checkNotAborted();
      const { progress } = this.#record;
      assert(progress === null || progress.id === identity.id, 'a step continues only its own progress');
      if (progress === null) await this.#begin(step);
      else if (progress.phase === 'cleanup') await this.#end(progress, identity);
      else await this.#continue(progress, step).catch((error: unknown) => this.#fail(progress, error));
    }
  }

  async #settle(txn: Transaction): Promise<void> {
    await txn.settleWrites();
    await txn.enqueue(async () => {});
  }

  #checkNotAborted(): void {
    const { signal } = this.#context;
    if (signal?.aborted === true) throw new AbortedError('migrate was aborted', { cause: signal.reason });
  }

  /** Adds what the application's code has touched, and refuses a step whose result depends on the order of migrations. */
  async #checkOrder(step: string): Promise<void> {
    const reads = [...(await this.#readsOfUp.take()), ...(await this.#reads.take())];
    this.#touched = unionOf(this.#touched, { reads, writes: await this.#writes.take() });
    for (const { name, touched } of this.#migration.outOfOrder === true ? [] : this.#later) {
      const data = conflictOf(this.#touched, this.#record.touched, touched);
      if (data === undefined) continue;
      throw new InvalidArgumentError(
        `${step} would run after migration "${name}", which follows it in the list, and both may touch ${data}. The ` +
          `result could differ from that of a new database. Move "${this.#record.name}" to the end of the list, and adapt ` +
          'it to that order. If the order does not matter, add outOfOrder: true to the migration',
      );
    }
  }

  /** Before `step` or the end of `up`, undoes the progress that an earlier run has left, unless the step continues it. */
  async #takeOver(step: StepIdentity | undefined): Promise<void> {
    const { progress: left } = this.#record;
    if (left === null) return;
    const takeover = left.phase === 'cancelled' ? undefined : this.#replay.takeoverOf(left, step);
    if (takeover?.kind === 'continue') {
      const { id, digest } = must(step, 'only a step continues');
      const { isNameOnly, ...progress } = { ...left, id, digest, code: this.#replay.code };
      if (isNameOnly || left.id !== id) await this.#advance(async () => ({ progress }));
      return;
    }
    if (takeover !== undefined && left.phase !== 'cleanup') {
      // An abandoned step is recorded in the transaction that cancels it, so that its former code cannot start it again.
      await this.#advance(async (txn) => ({
        ...(takeover.kind === 'abandon' && this.#complete(`abandoned ${left.step}`, { id: takeover.id, digest: '' })),
        progress: await this.#cancel(txn, left),
      }));
    }
    await this.#end(must(this.#record.progress, 'a cancelled step has progress'));
  }

  #complete(name: string, identity: RecordedIdentity): RecordChanges {
    const { steps, identities } = this.#record;
    return { steps: [...steps, name], identities: [...identities, identity], progress: null, error: null };
  }

  #recordOf({ id, digest }: StepIdentity): RecordedIdentity {
    return { id, digest, ...(this.#hasRead && { followsRead: true }) };
  }

  /** The first transition of a step. It completes a step that needs only one transaction. */
  async #begin(step: Work<Tx>): Promise<void> {
    const { name, id, digest } = step.identity;
    const recorded = this.#recordOf(step.identity);
    if (step.kind === 'transaction') {
      return await this.#advanceInCallback(name, async (_, tx) => {
        await step.work(tx);
        return this.#complete(name, recorded);
      });
    }
    if (step.kind === 'schema' || step.kind === 'rewrite') await this.#displaceIndexes(step);
    await this.#advance(async (txn) => {
      const begun = await this.#start(txn, step);
      const table = step.kind === 'entries' ? '' : step.table;
      const progress = begun && { step: name, id, digest, code: this.#replay.code, table, rows: 0, ...begun };
      return { ...(progress ? { progress, error: null } : this.#complete(name, recorded)), touched: this.#touched };
    });
  }

  async #start(
    txn: Transaction,
    step: Exclude<Work<Tx>, { kind: 'transaction' }>,
  ): Promise<(Partial<Progress> & Pick<Progress, 'phase'>) | undefined> {
    if (step.kind === 'entries') return await beginEntries(txn, step.walk);
    const stored = await readStored(txn, step.table);
    if (stored === undefined) {
      if (step.kind === 'schema' && step.creates !== undefined) {
        const { constraints = [] } = await createLinked(txn, step.creates);
        const names = constraints.flatMap(({ name, validatingSince }) => (validatingSince === undefined ? [] : [name]));
        if (names.length > 0) return { phase: 'build', constraints: names };
      } else if (step.kind === 'drop table') await replaceStored(txn, [step.table], []);
      else {
        const hint = await tableHint(this.#context.client, step.table);
        throw new InvalidArgumentError(
          `table "${step.table}" does not exist; create it with createTable() in an earlier step or migration${hint}`,
        );
      }
      return undefined;
    }
    checkNotRewriting(stored);
    const retired = stored.columns.filter(({ name, isRetired }) => isRetired && step.columns?.includes(name));
    const before = retired.reduce(withoutColumn, stored);
    // The definition is written even if it is unchanged, to conflict with a client that is opening the table.
    switch (step.kind) {
      case 'drop table':
        await unlink(txn, stored);
        await removeStored(txn, stored);
        return { phase: 'cleanup', droppedTableId: stored.id };
      case 'drop constraint': {
        const names = stored.constraints?.map(({ name }) => name) ?? [];
        if (!names.includes(step.name)) {
          const hint = nameHint(step.name, names, 'constraints');
          throw new InvalidArgumentError(`table ${stored.name} has no constraint "${step.name}"; ${hint}`);
        }
        const droppedConstraints = [...new Set([...(stored.droppedConstraints ?? []), step.name])];
        await removeConstraints(txn, { ...stored, droppedConstraints }, [step.name]);
        return { phase: 'cleanup', unlinked: [stored.name, ...parentNames(stored)].map(localName) };
      }
      case 'rename table': {
        await renameLinks(txn, new Map([[stored.name, step.to]]));
        const table = await readExisting(txn, stored.name);
        await renameTable(txn, table, step.to, async () => (await historyOf(txn, step.to))?.isEmpty === false);
        return { phase: 'cleanup', renamedTableId: stored.id };
      }
      case 'schema': {
        const changed = step.change(before);
        const { table: after, names } = await planConstraints(txn, changed, step.constraints?.(changed) ?? []);
        await writeStored(txn, after);
        const pending = buildsOf(step, after).flatMap((name) => findNamed(after.indexes, name) ?? []);
        const indexIds = pending.filter(({ id }) => !before.indexes.some((one) => one.id === id)).map(({ id }) => id);
        if (names.length > 0) return { phase: 'build', indexIds, constraints: names };
        if (pending.some(({ state }) => state !== 'public')) return { phase: 'build', indexIds };
        return after.indexes.some(({ isDropped }) => isDropped) ? { phase: 'cleanup' } : undefined;
      }
      case 'rewrite': {
        const { target } = step.plan;
        const after = startTracking(before, this.#record.name, step.tracks, target);
        // A default that cannot be converted fails the step before its first row.
        await convertDefault(after, step.plan);
        await writeStored(txn, after);
        return (
          after.rewrite && { phase: 'announced', rewriteId: after.rewrite.id, ...(!target && { isInPlace: true }) }
        );
      }
      default:
        return unreachable(step);
    }
  }

  /** A new database does not have these indexes, and a definition that still needs one builds it again. */
  async #displaceIndexes({ table: name, displaces, ...step }: SchemaStep | RewriteStep): Promise<void> {
    if (displaces === undefined) return;
    const { client, txn: context } = this.#context;
    // Before `createTable`, all indexes of a table are those of a definition.
    const isFirst = step.kind === 'schema' && step.creates !== undefined;
    const isInWay = (index: StoredIndex, table: StoredTable): boolean =>
      (isFirst || index.byDefinition === true || index.isDropped === true) && displaces(index, table);
    let table = await readStored(await client.snapshot(), name);
    if (table === undefined || !table.indexes.some((index) => isInWay(index, table as StoredTable))) return;
    await this.#advance(async (txn) => {
      const before = await readStored(txn, name);
      if (before === undefined) return {};
      checkNotRewriting(before);
      const indexes = before.indexes.map((one) => (isInWay(one, before) && !one.isDropped ? markedDropped(one) : one));
      table = { ...before, indexes };
      await writeStored(txn, table);
      return {};
    });
    await finishDrops(client, new LiveTable(client, context, table), table);
  }

  /** Performs the next transition up to the phase `cleanup`. Throws RewriteFailure. */
  async #continue(progress: Progress, step: Work<Tx>): Promise<void> {
    if (step.kind === 'entries') {
      let attempt = 0;
      const home = await this.#markersKey();
      return await this.#advanceInCallback(progress.step, async (txn, tx) => {
        const next = await visitBatch(this.#context.txn, txn, tx, step.walk, progress, attempt++, home);
        return { progress: next, error: null };
      });
    }
    if (step.kind === 'schema') {
      assert(progress.phase === 'build', 'a schema step continues only with a build');
      await this.#build(step);
      if (progress.constraints !== undefined) await this.#constrain(step, progress.constraints);
      return await this.#advance(async () => ({ progress: { ...progress, phase: 'cleanup' }, error: null }));
    }
    assert(step.kind === 'rewrite', 'the other steps have only a cleanup');
    await this.#rewrite.prepare(progress);
    const effect = async (txn: Transaction): Promise<RecordChanges> => {
      const next = await this.#rewrite.advance(txn, progress, step.plan);
      await this.#checkOrder(progress.step);
      return { progress: next, touched: this.#touched, error: null };
    };
    await (progress.range === undefined ? this.#advance(effect) : this.#advanceBatch(effect));
  }

  /** The prefix of the markers of `updateEntries`, which are metadata of the table of migrations. */
  async #markersKey(): Promise<Uint8Array> {
    if (this.#markers !== undefined) return this.#markers;
    const snapshot = await this.#context.client.snapshot();
    const table = must(await readStored(snapshot, this.#context.prefix + LOG_TABLE), 'a migration has a record');
    return (this.#markers = metadataKey(table.id, 'visited'));
  }

  async #build(step: SchemaStep): Promise<void> {
    const { client, txn, signal } = this.#context;
    const { table: name } = step;
    const table = await readStored(await client.snapshot(), name);
    if (table === undefined) throw new RewriteFailure(`table ${name} was dropped`);
    const builds = buildsOf(step, table);
    const context = { client, txn, live: new LiveTable(client, txn, table), ids: new IdGenerator(client, txn.env) };
    try {
      await orAborted(buildIndexes(context, table, builds)?.done ?? Promise.resolve(), signal);
    } catch (error) {
      this.#checkNotAborted();
      throw error instanceof DuplicateRowError ? new RewriteFailure(error.message, { cause: error }) : error;
    }
    const { indexes = [] } = (await readStored(await client.snapshot(), name)) ?? {};
    const missing = builds.find((index) => findNamed(indexes, index)?.state !== 'public');
    if (missing !== undefined) throw new RewriteFailure(`index ${missing} was dropped during its build`);
  }

  /** Adds the constraints of a step whose indexes are complete, and verifies the rows. Throws RewriteFailure. */
  async #constrain({ table: name, constraints }: SchemaStep, names: readonly string[]): Promise<void> {
    const { client, txn: context, signal } = this.#context;
    try {
      await this.#advance(async (txn) => {
        const table = await readExisting(txn, name);
        await installConstraints(txn, table, constraints?.(table) ?? []);
        return {};
      });
      const table = await readExisting(await client.snapshot(), name);
      await validateConstraints(client, context, table, names, { ...(signal && { signal }) });
    } catch (error) {
      const isFinal = error instanceof ConstraintError || error instanceof InvalidArgumentError;
      throw isFinal ? new RewriteFailure(error.message, { cause: error }) : error;
    }
  }

  /** Undoes a step that cannot succeed. One that changes data in place keeps its progress, unless its table is gone. */
  async #fail(progress: Progress, error: unknown): Promise<never> {
    if (!(error instanceof RewriteFailure)) throw error;
    const isKept = progress.isInPlace === true && error.cause !== undefined;
    await this.#advance(async (txn) => ({
      error: error.message,
      ...(!isKept && { progress: await this.#cancel(txn, progress) }),
    }));
    if (!isKept) await this.#end(must(this.#record.progress, 'a cancelled step has progress'));
    const advice = isKept && progress.rows > 0 ? adviceAfterFailure(progress) : '';
    throw new RewriteFailure(`${progress.step}: ${error.message}${advice}`, { cause: error.cause });
  }

  async #cancel(txn: Transaction, progress: Progress): Promise<Progress> {
    assert(
      progress.phase !== 'cleanup' && progress.phase !== 'cancelled',
      'a step is cancelled before it takes effect',
    );
    const before = progress.phase === 'build' ? await readStored(txn, progress.table) : undefined;
    if (before !== undefined) {
      const table = await removeConstraints(txn, before, progress.constraints ?? []);
      const isAdded = ({ id, isDropped }: StoredIndex): boolean =>
        !isDropped && progress.indexIds?.includes(id) === true;
      await writeStored(txn, {
        ...table,
        indexes: table.indexes.map((one) => (isAdded(one) ? markedDropped(one) : one)),
      });
    }
    if (progress.table !== '') await this.#rewrite.cancel(txn, progress);
    const unlinked = progress.constraints && before && [before.name, ...parentNames(before)].map(localName);
    return { ...progress, phase: 'cancelled', ...(unlinked && { unlinked }) };
  }

  /** Deletes what a step has replaced, or what a cancelled step has added. */
  async #end(progress: Progress, identity?: StepIdentity): Promise<void> {
    const { phase, step, id, digest, droppedTableId, renamedTableId } = progress;
    assert(phase === 'cleanup' || phase === 'cancelled', 'a step ends after it has taken effect or was cancelled');
    const { client, txn: context } = this.#context;
    const leasedId = droppedTableId ?? renamedTableId;
    if (droppedTableId !== undefined)
      await checkOwner(await client.snapshot(), { name: this.#context.prefix, id: droppedTableId });
    // `updateEntries` has no table, and the user of a namespace may not look one up outside of it.
    const hasTable = progress.table !== '';
    const unlinked = progress.unlinked?.map((local) => linkedName(progress.table, local));
    if (unlinked !== undefined) await awaitLeasesOf(client, context, unlinked);
    if (leasedId !== undefined) await awaitLeases(client, context, leasedId);
    else if (hasTable) await this.#rewrite.prepare(progress);
    if (droppedTableId !== undefined) await destroyTable(context, droppedTableId);
    if (progress.visits !== undefined) await deleteMarkers(client, progress.visits.id, await this.#markersKey());
    await this.#advance(async (txn) => {
      if (hasTable) await this.#rewrite.end(txn, progress);
      if (phase === 'cancelled') return { progress: null };
      return this.#complete(step, identity ? this.#recordOf(identity) : { id, digest });
    });
  }

  /** A batch takes no locks unless it has lost to a writer, because those of a killed runner would block its rows. */
  async #advanceBatch(effect: (txn: Transaction) => Promise<RecordChanges>): Promise<void> {
    try {
      await this.#advance(effect, { maxAttempts: 1 });
    } catch (error) {
      const hasLost = error instanceof KeyLockedError || (error instanceof TransactionError && error.retryable);
      if (!hasLost) throw error;
      await this.#advance(effect, { maxAttempts: ATTEMPTS, ...LOCKING });
    }
  }

  /** Performs a transition in a transaction that the application's callback reads and writes in. */
  #advanceInCallback(step: string, effect: (txn: Transaction, tx: Tx) => Promise<RecordChanges>): Promise<void> {
    const { transact, txn: context } = this.#context;
    return this.#advanceWith(transact, async (txn, tx) => {
      const changes = await effect(txn, tx);
      await this.#settle(txn);
      for (const key of new Footprint(txn, undefined).keys()) this.#writes.add(context.keys.userKey(key));
      await this.#checkOrder(step);
      return { ...changes, touched: this.#touched };
    });
  }

  #advance(
    effect: (txn: Transaction) => Promise<RecordChanges>,
    options: RunOptions = { maxAttempts: ATTEMPTS },
  ): Promise<void> {
    return this.#advanceWith(
      (work) => this.#context.client.transaction((txn) => work(txn, undefined), { ...SNAPSHOT, ...options }),
      effect,
    );
  }

  async #advanceWith<T>(
    transact: Transact<T>,
    effect: (txn: Transaction, tx: T) => Promise<RecordChanges>,
  ): Promise<void> {
    this.#record = await this.#log.advance(this.#record, transact, effect);
    this.#hasAdvanced = true;
  }
}

/** The indexes that are complete after a step, including those that its constraints need. */
function buildsOf({ builds = [], constraints }: SchemaStep, table: StoredTable): string[] {
  return [...builds, ...(constraints?.(table) ?? []).flatMap(({ rule }) => servingIndex(table, rule)?.name ?? [])];
}
