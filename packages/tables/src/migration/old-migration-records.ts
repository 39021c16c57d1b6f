/**
 * Converts the records of migrations that earlier releases have written, so that the rest of the code sees one format.
 * An earlier release can add steps to a record of this one, so each step is converted on its own.
 *
 * - Before `SINCE.stepIds`, a record has only the names of its steps.
 * - Before `SINCE.touchedData`, it lacks `touched` and the digests. The ids of its data steps are still valid, but the
 *   other ids are hashes that cannot be computed again.
 * - A record without a namespace shows it only by the entries that its migration has written.
 */
import { fromHex } from '@tessera/base';
import { namespaceOfKey } from '@tessera/codec';
import type { MigrationRecord, Progress, RecordedIdentity, StoredRecord } from './migration-record.ts';
import { NO_DATA, possiblyTouchedBy, unionOf } from './touched-data.ts';

interface OldIdentity extends Partial<RecordedIdentity> {
  /** The step has a chosen id, and is not in a loop. */
  readonly isFixed?: true;
  /** The step has continued a failed one without an id, with which it may have shared only the name. */
  readonly isAssumed?: true;
}

const DATA_STEP = /^(transaction|updateRows|updateEntries)\(/;

export function inCurrentFormat(stored: StoredRecord): MigrationRecord {
  let touched = stored.touched ?? NO_DATA;
  const convert = (name: string, number: number, old: OldIdentity): RecordedIdentity => {
    if (old.digest !== undefined) return old as RecordedIdentity;
    touched = unionOf(touched, possiblyTouchedBy(name));
    const { id = `#step${number}` } = old;
    return {
      id,
      digest: '',
      ...((old.id === undefined || !DATA_STEP.test(name)) && { isNameOnly: true }),
      ...(!old.isFixed && { followsRead: true }),
    };
  };
  const convertProgress = (
    old: Omit<Progress, 'id' | 'digest' | 'code'> & OldIdentity & { code?: string },
  ): Progress => {
    if (old.digest !== undefined) return old as Progress;
    const { isAssumed, code = '', ...rest } = old;
    const { id, digest, isNameOnly } = convert(old.step, stored.steps.length + 1, old);
    // After a failure the developer may have put another step with this name in front, so the id must be confirmed.
    const isDoubtful = old.isInPlace && stored.error !== null;
    return { ...rest, id, digest, code: isAssumed ? '' : code, ...(isNameOnly && !isDoubtful && { isNameOnly }) };
  };
  const identities = stored.steps.map((name, i) => convert(name, i + 1, stored.identities?.[i] ?? {}));
  const progress = stored.progress && convertProgress(stored.progress);
  return { ...stored, identities, progress, touched };
}

/** Returns the namespace of the handle that has begun a migration, if it is known. */
export function namespaceOfRecord({ namespace, touched }: MigrationRecord): string | undefined {
  const keys = touched.writes.flatMap((path) => fromHex(path.replace(/^keys\//, '')) ?? []);
  return namespace ?? keys.map(namespaceOfKey).find((name) => name !== undefined);
}
