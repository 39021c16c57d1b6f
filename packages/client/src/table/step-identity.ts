/**
 * Decides whether a step that `up` calls is one that an earlier run has recorded. Like the replay of a workflow in
 * Temporal or DBOS, it compares the calls with the record in order. Names are not enough for that, because two
 * `updateRows` of one table have the same name, so each step also has an id:
 *
 *   derived   `#3fa9c1d2`   a hash of the name, the other arguments and the source code of the callback
 *   pinned    `#3fa9c1d2`   a derived id that the developer has passed, to confirm that an edited step is the same
 *   chosen    `user-17`     any other id that the developer has passed; it is unique in the migration
 *
 * Source code does not show the variables that a callback has captured. A derived id is therefore not trusted if one
 * callback can serve several steps, as in a loop (`step-placement.ts`), or if `up` was edited while a step had changed only part of its data.
 */

import { createHash } from 'node:crypto';
import { inspect } from 'node:util';
import { assert, SINCE } from '@tessera/base';
import { InvalidArgumentError } from '../common/errors.ts';
import type { MigrationRecord, Progress, RecordedIdentity } from './migration-log.ts';
import { placementOf } from './step-placement.ts';

export interface StepIdentity {
  /** The method and its leading arguments, such as `updateRows(products)`. */
  readonly name: string;
  readonly id: string;
  readonly origin: 'derived' | 'pinned' | 'chosen';
  /** The source code of the callback, if the step has one. */
  readonly source: string | undefined;
}

/** The migration does not match its record. The run has written nothing for this step, and records no failure. */
export class StepMismatch extends InvalidArgumentError {}

interface RecordedStep extends Partial<RecordedIdentity> {
  readonly name: string;
  /** The number of the step, from 1. */
  readonly number: number;
}

const TRANSACTION = 'transaction()';
const REPEATABLE = ['transaction', 'updateRows', 'updateEntries'];
const COMPLETED = 'has completed';
const EXACT = { depth: null, maxArrayLength: null, maxStringLength: null, breakLength: Infinity, compact: true };

/** Indentation and line endings are ignored, so that formatting does not change an id. */
export function sourceOf(callback: (...args: never[]) => unknown): string {
  return Function.prototype.toString.call(callback).replace(/\s*\n\s*/g, '\n');
}

function digestOf(text: string): string {
  return `#${createHash('sha256').update(text).digest('hex').slice(0, 8)}`;
}

/** `values` are the arguments that are not part of the name. `given` is the option `id`. */
export function identify(
  name: string,
  values: unknown,
  callback?: (...args: never[]) => unknown,
  given?: string,
): StepIdentity {
  const source = callback && sourceOf(callback);
  if (given !== undefined) return { name, id: given, origin: given.startsWith('#') ? 'pinned' : 'chosen', source };
  return { name, id: digestOf(`${name}\n${inspect(values, EXACT)}\n${source}`), origin: 'derived', source };
}

/** The comparison of one call of `up` with the record as it was when the call began. */
export class Replay {
  /** The hash of the source code of `up`. */
  readonly code: string;
  readonly #source: string;
  readonly #recorded: readonly RecordedStep[];
  /** The completed steps that `up` has neither called nor abandoned yet. */
  #unmatched: RecordedStep[];
  /** For each id, the number of calls, and the record that the first one has matched. */
  readonly #calls = new Map<string, { count: number; matched?: RecordedStep }>();
  readonly #abandoned = new Set<string>();

  constructor({ steps, identities }: MigrationRecord, source: string) {
    assert((identities?.length ?? 0) <= steps.length, 'an identity belongs to a completed step');
    this.#source = source;
    this.code = digestOf(source);
    this.#recorded = steps.map((name, i) => ({ name, number: i + 1, ...identities?.[i] }));
    this.#unmatched = [...this.#recorded];
  }

  /** Matches the next call. A `repeated` step is pending, and shares its callback with an earlier one. */
  match(step: StepIdentity): 'completed' | 'pending' | 'repeated' {
    const { name, id, origin } = step;
    if (this.#abandoned.has(id)) {
      throw new StepMismatch(`${name} has the abandoned id '${id}'; to run it from the start, pass another { id }`);
    }
    const calls = this.#calls.get(id) ?? { count: 0 };
    this.#calls.set(id, calls);
    if (++calls.count > 1 && origin === 'chosen') {
      throw new StepMismatch(`two steps have the id '${id}'; give each step of the migration its own id`);
    }
    const isGuess = origin === 'derived' && step.source !== undefined;
    // Equal callbacks that are written out in `up` are separate steps, and not a loop.
    const isRepeated = isGuess && calls.count > Math.max(1, this.#source.split(step.source).length - 1);
    if (isRepeated && calls.matched !== undefined) throw this.#loopError(calls.matched);
    const isOwn = (one: RecordedStep): boolean => one.id === id && one.name === name;
    const recorded =
      (origin === 'chosen' ? this.#unmatched.find((one) => isOptional(one) && isOwn(one)) : undefined) ??
      this.#unmatched.find((one) => !isOptional(one));
    if (recorded === undefined) return isRepeated ? 'repeated' : 'pending';
    if (!isSame(recorded, step)) throw mismatch(recorded, COMPLETED, step);
    if (isGuess && (recorded.isRepeated || recorded.mayRepeat)) throw this.#loopError(recorded);
    calls.matched ??= recorded;
    this.#unmatched.splice(this.#unmatched.indexOf(recorded), 1);
    return 'completed';
  }

  /** Returns what the record keeps of a step that completes. */
  recordOf({ name, id, origin, source }: StepIdentity): RecordedIdentity {
    const method = name.slice(0, name.indexOf('('));
    // A step that changes a column cannot be repeated.
    if (source === undefined || !REPEATABLE.includes(method)) return { id };
    const placement = placementOf(this.#source, method, source);
    if (origin === 'chosen') return placement === 'always' ? { id, isFixed: true } : { id };
    if (origin === 'pinned' || placement === 'always' || placement === 'once') return { id };
    // The calls of the other methods are distinct if the loop goes over tables or prefixes.
    return placement === 'loop' && name === TRANSACTION ? { id, isRepeated: true } : { id, mayRepeat: true };
  }

  /** Whether a pending step may continue the progress that an earlier run has left. */
  mayContinue(progress: Progress, step: StepIdentity): boolean {
    const recorded = this.#stepOf(progress);
    if (!isSame(recorded, step)) return false;
    if (step.origin === 'derived' && progress.isInPlace && progress.rows > 0) {
      if (progress.id !== undefined && progress.code !== this.code) return false;
      // After a failure under a release before `SINCE.stepIds`, a second `updateRows` may be the one that failed.
      const known = this.#recorded.filter(({ name }) => name.startsWith('updateRows(')).length;
      if (progress.isAssumed && this.#source.split('updateRows(').length - 1 > known + 1) return false;
    }
    (this.#calls.get(step.id) as { matched?: RecordedStep }).matched ??= recorded;
    return true;
  }

  /** Explains why `step`, or the end of `up`, cannot follow the progress that an earlier run has left. */
  progressError(progress: Progress, step: StepIdentity | undefined): StepMismatch {
    const state = progress.isInPlace ? `has stopped after ${progress.rows} ${unitOf(progress)}` : 'was interrupted';
    return mismatch(this.#stepOf(progress), state, step);
  }

  /** Accounts for the completed steps with this id. */
  abandon(id: string): void {
    if (this.#calls.has(id)) throw new StepMismatch(`abandon: an earlier step still has the id '${id}'; remove it`);
    this.#abandoned.add(id);
    this.#unmatched = this.#unmatched.filter((one) => !hasId(one, id));
  }

  /** Returns the id under which `up` has abandoned the step in progress, if it has. */
  abandonedIdOf(progress: Progress): string | undefined {
    return [...this.#abandoned].find((id) => hasId(this.#stepOf(progress), id));
  }

  /** Throws if `up` has returned without a step that has completed. */
  checkComplete(): void {
    const missing = this.#unmatched.find((one) => !isOptional(one));
    if (missing !== undefined) throw mismatch(missing, COMPLETED, undefined);
  }

  #stepOf({ step, id }: Progress): RecordedStep {
    return { name: step, number: this.#recorded.length + 1, ...(id !== undefined && { id }) };
  }

  #loopError(first: RecordedStep): StepMismatch {
    let last = first.number;
    while (this.#recorded[last]?.name === first.name) last++;
    const id = first.id ?? `#step${first.number}-${last}`;
    const verb = first.mayRepeat ? 'possibly shares' : 'shares';
    return new StepMismatch(
      `step ${first.number}, ${first.name}, ${verb} its callback with other steps, as in a loop, so it is not certain ` +
        `which of them have run. If every run makes the same calls in the same order, pass { id: '${id}' } to them. ` +
        `Otherwise call m.abandon('${id}') before the loop, and do the remaining work with updateRows(), ` +
        'updateEntries() or steps that each have their own { id }',
    );
  }
}

/**
 * The steps that a release before `SINCE.stepIds` has recorded are known by their numbers, as in `#step2` or
 * `#step2-40`.
 */
function hasId({ id, number }: RecordedStep, wanted: string): boolean {
  if (id !== undefined) return id === wanted;
  const [, first, last = first] = /^#step(\d+)(?:-(\d+))?$/.exec(wanted) ?? [];
  return Number(first) <= number && number <= Number(last);
}

/** A loop that gives each transaction its own id may leave out those whose work is done. */
function isOptional({ name, id, isFixed }: RecordedStep): boolean {
  return name === TRANSACTION && id?.startsWith('#') === false && isFixed !== true;
}

/**
 * A release before `SINCE.stepIds` recorded only names, which say nothing about the transactions of a loop that has ids
 * by now.
 */
function isSame({ name, id }: RecordedStep, step: StepIdentity): boolean {
  if (name !== step.name) return false;
  return id === undefined ? !(name === TRANSACTION && step.origin === 'chosen') : id === step.id;
}

function unitOf({ phase }: Progress): string {
  return phase === 'entries' ? 'entries' : 'rows';
}

function mismatch(recorded: RecordedStep, state: string, step: StepIdentity | undefined): StepMismatch {
  const id = recorded.id ?? `#step${recorded.number}`;
  const isEdited = step?.name === recorded.name;
  const now = isEdited ? 'its code or its arguments may have changed' : `is now ${step?.name ?? 'missing'}`;
  const accept =
    state === COMPLETED
      ? `A completed step does not run again: pass { id: '${id}' } to it, and correct its result in a new step after it`
      : `To continue with an edited step, pass { id: '${id}' } to it, and put new steps after it`;
  const keep = isEdited && step.source !== undefined ? accept : 'Restore the step, and put new steps after it';
  return new StepMismatch(
    `step ${recorded.number} was recorded as ${recorded.name} and ${state}, but ${now}. ${keep}. To give the step up ` +
      `and keep what it has changed, replace it with m.abandon('${id}')`,
  );
}

/**
 * A step has continued the failed `updateRows` of a release before `SINCE.stepIds`, and a second one now has the same
 * claim to it.
 */
export function assumedError(number: number, name: string): StepMismatch {
  return new StepMismatch(
    `step ${number} has continued the ${name} that failed before Tessera ${SINCE.stepIds}, but a later step has ` +
      'the same name. If the later one is the step that failed, it has already changed the first rows, so make it skip those. ' +
      'Then pass any { id } to it, which runs it from the start',
  );
}

/** What to do after a step has failed with part of its data changed. */
export function adviceAfterFailure(progress: Progress): string {
  const { id, rows } = progress;
  return (
    `. The step has stopped after ${rows} ${unitOf(progress)}. Correct the data and migrate again, or correct the ` +
    `callback and pass { id: '${id}' } to the step, or replace the step with m.abandon('${id}')`
  );
}
