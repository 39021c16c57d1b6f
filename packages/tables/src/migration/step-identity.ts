/**
 * Decides whether a step that `up` calls is one that an earlier run has recorded. Like the replay of a workflow in
 * Temporal or DBOS, it compares the calls with the record in order. What identifies a step depends on its kind:
 *
 *   schema   `addIndex(users, byEmail)`      its name and its other arguments, which are plain data
 *   column   `addColumn(users, age, int)`    its name alone, because defaults and callbacks may differ between builds
 *   data     `updateRows(users)`             its name and its id, because many steps can have this name
 *
 * The developer gives each data step its id, because nothing else tells the calls of a loop apart. Before `SINCE.requiredIds`,
 * the default was a hash of the callback's source code, such as `#3fa9c1d2`. A step that was recorded so continues once the
 * developer passes that hash as its id.
 */

import { createHash } from 'node:crypto';
import { assert } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { warnOnce } from '@tessera/client-core/option-check';
import type { MigrationRecord, Progress, RecordedIdentity } from './migration-record.ts';

export interface StepIdentity {
  readonly kind: 'schema' | 'column' | 'data';
  /** The method and its leading arguments, such as `updateRows(products)`. */
  readonly name: string;
  /** It is empty for a data step that lacks its id, which {@link Replay.match} refuses. */
  readonly id: string;
  /** A hash of the name, the other arguments and the callback's source code. */
  readonly digest: string;
  readonly hasCallback: boolean;
}

/** What becomes of the progress that an earlier run has left. */
export type Takeover = { readonly kind: 'continue' | 'undo' } | { readonly kind: 'abandon'; readonly id: string };

/** The migration does not match its record. The run has written nothing for this step, and records no failure. */
export class StepMismatch extends InvalidArgumentError {}

interface RecordedStep extends RecordedIdentity {
  readonly name: string;
  /** The number of the step, from 1. */
  readonly number: number;
}

type Callback = (...args: never[]) => unknown;

const TRANSACTION = 'transaction()';
const COMPLETED = 'has completed';

/** Indentation and line endings are ignored, so that formatting does not change a hash. */
export function sourceOf(callback: Callback): string {
  return Function.prototype.toString.call(callback).replace(/\s*\n\s*/g, '\n');
}

function hashOf(text: string): string {
  return `#${createHash('sha256').update(text).digest('hex').slice(0, 8)}`;
}

export function jsonOf(value: unknown): string | undefined {
  return JSON.stringify(value, (_, one) => (typeof one === 'bigint' ? `${one}` : one));
}

/** `values` describes the arguments that are not part of the name. `given` is the option `id`. */
export function identify(
  kind: StepIdentity['kind'],
  name: string,
  values?: string,
  callback?: Callback,
  given?: string,
): StepIdentity {
  const digest = hashOf(`${name}\n${values}\n${callback && sourceOf(callback)}`);
  const id = given ?? { schema: digest, column: hashOf(name), data: '' }[kind];
  return { kind, name, id, digest, hasCallback: callback !== undefined };
}

/** The comparison of one call of `up` with the record as it was when the call began. */
export class Replay {
  /** The hash of the source code of `up`. */
  readonly code: string;
  readonly #record: MigrationRecord;
  readonly #recorded: readonly RecordedStep[];
  /** The completed steps that `up` has neither called nor abandoned yet. */
  #unmatched: RecordedStep[];
  readonly #called = new Set<string>();
  /** The ids that were recorded or called with each digest. Those of a loop share one. */
  readonly #idsByDigest = new Map<string, Set<string>>();
  readonly #abandoned = new Set<string>();

  constructor(record: MigrationRecord, source: string) {
    assert(record.identities.length === record.steps.length, 'each completed step has an identity');
    this.code = hashOf(source);
    this.#record = record;
    this.#recorded = record.identities.map((one, i) => ({ ...one, name: record.steps[i] as string, number: i + 1 }));
    this.#unmatched = [...this.#recorded];
    for (const one of this.#recorded) this.#noteDigest(one);
  }

  /** Matches the next call. Throws StepMismatch. */
  match(step: StepIdentity): 'completed' | 'pending' {
    const { name, id } = step;
    if (id === '') throw this.#missingId(name);
    if (this.#abandoned.has(id)) {
      throw new StepMismatch(`${name} has the abandoned id '${id}'; to run it from the start, pass another { id }`);
    }
    if (this.#called.has(id) && isChosen(id)) {
      throw new StepMismatch(`two steps have the id '${id}'; give each step of the migration its own id`);
    }
    this.#called.add(id);
    this.#noteDigest(step);
    const recorded =
      this.#unmatched.find((one) => this.#isOptional(one) && one.id === id && one.name === name) ??
      this.#unmatched.find((one) => !this.#isOptional(one));
    if (recorded === undefined) return 'pending';
    if (!isSame(recorded, step)) throw mismatch(recorded, COMPLETED, step);
    if (step.kind === 'column' && !recorded.isNameOnly && recorded.digest !== step.digest) {
      warnOnce(
        `migration "${this.#record.name}" has completed ${name} with another default or callback, and keeps that ` +
          'result. This is expected for a default such as new Date(), or after a rebuild. If you have edited the step, ' +
          'correct its result in a new one',
      );
    }
    this.#unmatched.splice(this.#unmatched.indexOf(recorded), 1);
    return 'completed';
  }

  /** Decides about the progress of an earlier run, before a pending step or the end of `up`. Throws StepMismatch. */
  takeoverOf(progress: Progress, step: StepIdentity | undefined): Takeover {
    const recorded = { ...progress, name: progress.step, number: this.#recorded.length + 1 };
    const id = [...this.#abandoned].find((one) => hasId(recorded, one));
    if (id !== undefined) return { kind: 'abandon', id };
    if (step !== undefined && isSame(recorded, step) && this.#hasSameCode(progress, step)) return { kind: 'continue' };
    const canUndo = progress.phase !== 'cleanup' && !isPartial(progress);
    if (canUndo && (this.#record.error !== null || step?.name === progress.step)) return { kind: 'undo' };
    const state = progress.isInPlace ? `has stopped after ${progress.rows} ${unitOf(progress)}` : 'was interrupted';
    throw mismatch(recorded, state, step);
  }

  /** Whether the remaining rows would get the same treatment as the visited ones, or the developer accepts another. */
  #hasSameCode(progress: Progress, step: StepIdentity): boolean {
    if (step.kind !== 'column' || progress.phase === 'cleanup') return true;
    return progress.isNameOnly ? progress.code === this.code : progress.digest === step.digest;
  }

  /** Accounts for the completed steps with this id. */
  abandon(id: string): void {
    if (this.#called.has(id)) throw new StepMismatch(`abandon: an earlier step still has the id '${id}'; remove it`);
    this.#abandoned.add(id);
    this.#unmatched = this.#unmatched.filter((one) => !hasId(one, id));
  }

  /** Throws if `up` has returned without a step that has completed. */
  checkComplete(): void {
    const missing = this.#unmatched.find((one) => !this.#isOptional(one));
    if (missing !== undefined) throw mismatch(missing, COMPLETED, undefined);
  }

  #noteDigest({ digest, id }: Pick<RecordedIdentity, 'digest' | 'id'>): void {
    if (digest !== '') this.#idsByDigest.set(digest, (this.#idsByDigest.get(digest) ?? new Set<string>()).add(id));
  }

  /** A loop that gives each transaction its own id may leave out those whose work is done. */
  #isOptional({ name, id, digest, followsRead }: RecordedStep): boolean {
    return name === TRANSACTION && isChosen(id) && (followsRead || (this.#idsByDigest.get(digest)?.size ?? 0) > 1);
  }

  /** If the record has a step in this place, the error names its id. */
  #missingId(name: string): StepMismatch {
    const { progress } = this.#record;
    const begun = progress && { ...progress, name: progress.step, number: this.#recorded.length + 1 };
    const recorded = this.#unmatched.find((one) => !this.#isOptional(one)) ?? begun;
    if (recorded?.name !== name)
      return new StepMismatch(`${name} needs an id that is unique in its migration, such as { id: 'seed' }`);
    let last = recorded.number;
    while (recorded.isNameOnly && this.#recorded[last]?.name === name) last++;
    const id = last > recorded.number ? `#step${recorded.number}-${last}` : recorded.id;
    return new StepMismatch(
      `${name} needs an id, and step ${recorded.number} was recorded with '${id}'. If this is that step, or a loop that ` +
        `makes the same calls in every run, pass { id: '${id}' } to it. If a loop now has other items, call ` +
        `m.abandon('${id}') before it, and give each call for the remaining items its own { id }`,
    );
  }
}

/** Whether the developer has made up the id, which must then be unique in the migration. */
function isChosen(id: string): boolean {
  return !id.startsWith('#');
}

function isPartial({ isInPlace, rows }: Progress): boolean {
  return isInPlace === true && rows > 0;
}

/** Steps that were recorded without ids have their numbers, as in `#step2`, and `#step2-40` names several. */
function hasId({ id, number }: RecordedStep, wanted: string): boolean {
  const [, first, last] = /^#step(\d+)-(\d+)$/.exec(wanted) ?? [];
  return id === wanted || (id === `#step${number}` && Number(first) <= number && number <= Number(last));
}

function isSame({ name, id, isNameOnly }: RecordedStep, step: StepIdentity): boolean {
  if (name !== step.name) return false;
  // A name says nothing about the transactions of a loop that has ids by now.
  return (
    step.kind === 'column' || id === step.id || (isNameOnly === true && !(name === TRANSACTION && isChosen(step.id)))
  );
}

function unitOf({ table }: Progress): string {
  return table === '' ? 'entries' : 'rows';
}

function mismatch({ number, name, id }: RecordedStep, state: string, step: StepIdentity | undefined): StepMismatch {
  const isEdited = step?.name === name;
  const now = isEdited
    ? `now has ${step.kind === 'data' ? `the id '${step.id}'` : 'other arguments or code'}`
    : `is now ${step?.name ?? 'missing'}`;
  const accept =
    `If it is the same step, and not another call of a loop, pass { id: '${id}' } to it, and put new steps after it. ` +
    (state === COMPLETED ? 'A completed step does not run again' : 'It continues where it has stopped');
  const keep = isEdited && step.kind === 'data' ? accept : 'Restore the step, and put new steps after it';
  return new StepMismatch(
    `step ${number} was recorded as ${name} and ${state}, but ${now}. ${keep}. To give the step up ` +
      `and keep what it has changed, replace it with m.abandon('${id}')`,
  );
}

/** What to do after a step has failed with part of its data changed. */
export function adviceAfterFailure(progress: Progress): string {
  const { id, rows } = progress;
  return (
    `. The step has stopped after ${rows} ${unitOf(progress)}. Correct the data or the callback and migrate again, ` +
    `or replace the step with m.abandon('${id}')`
  );
}
