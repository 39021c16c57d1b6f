/** The row that records a migration in the table of `migration-log.ts`. */
import { jsonColumn, type Row } from '../definition/definition.ts';
import type { TouchedData } from './touched-data.ts';

/** How far a step of several transactions has come. See `row-rewrite.ts` for the phases. */
export interface Progress extends Pick<RecordedIdentity, 'id' | 'digest' | 'isNameOnly'> {
  readonly step: string;
  /** The hash of the source code of `up` when the step began. */
  readonly code: string;
  /** The name of the table, which is empty for `updateEntries`. */
  readonly table: string;
  /** The id of the table's rewrite. A step that changes no rows has none. */
  readonly rewriteId?: number;
  /** The indexes that the step has added, which it drops if it is cancelled. */
  readonly indexIds?: readonly number[];
  /** The constraints that the step is adding, which it drops if it is cancelled. */
  readonly constraints?: readonly string[];
  /** The tables whose writers may still enforce a constraint that the step has dropped, without their namespace. */
  readonly unlinked?: readonly string[];
  /** The table whose keys the step has yet to delete. */
  readonly droppedTableId?: number;
  /** The table that clients may still write under its former name, until their leases have expired. */
  readonly renamedTableId?: number;
  /** The step changes data in place, so cancelling it does not undo its batches. */
  readonly isInPlace?: true;
  /** An index is built in the phase `build`, and `updateEntries` visits entries in the phase `entries`. */
  readonly phase:
    | 'announced'
    | 'scan'
    | 'catch-up'
    | 'sealed'
    | 'drain'
    | 'build'
    | 'entries'
    | 'cleanup'
    | 'cancelled';
  /** The handles that remain in the current pass, as a half-open range in hexadecimal. */
  readonly range?: readonly [start: string, end: string];
  readonly rows: number;
  /** The state of `updateEntries` between its passes (`entry-batches.ts`). A step that 0.10 has begun has none. */
  readonly visits?: {
    /** Distinguishes the markers of this step from those of others. */
    readonly id: string;
    readonly pass: number;
    /** The value of `rows` when the pass began. */
    readonly rowsBefore: number;
    /** It replaces `range`, so that a process of 0.10, which knows no markers, fails instead of visiting entries twice. */
    readonly range?: readonly [start: string, end: string];
  };
}

/** The identity of a completed step. See `step-identity.ts`. */
export interface RecordedIdentity {
  readonly id: string;
  /** The hash of the step's arguments and callback. It is empty if that is not known. */
  readonly digest: string;
  /** The id cannot be computed again, so any step with the same name matches. */
  readonly isNameOnly?: true;
  /** `up` had read data before it called the step, so another run may make other calls. */
  readonly followsRead?: true;
}

export const COLUMNS = {
  name: 'text',
  position: 'int',
  version: 'int',
  startedAt: 'datetime',
  finishedAt: 'datetime?',
  steps: jsonColumn<readonly string[]>(),
  progress: jsonColumn<Progress>({ nullable: true }),
  error: 'text?',
  /** One element for each of `steps`. */
  identities: jsonColumn<readonly (RecordedIdentity | null)[]>({ nullable: true }),
  touched: jsonColumn<TouchedData>({ nullable: true }),
  /** Once a baseline is applied, the rows of the migrations that it replaces stand for it. */
  isBaseline: 'boolean?',
  /** The namespace of the entries of the handle that has begun the migration. */
  namespace: 'text?',
} as const;

/** A record as any release may have written it. */
export type StoredRecord = Row<typeof COLUMNS>;
export interface MigrationRecord extends StoredRecord {
  readonly identities: readonly RecordedIdentity[];
  readonly touched: TouchedData;
}
