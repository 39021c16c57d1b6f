/** The constraints of a table, bound to its columns and indexes: what they mean for a row, and the errors that they report. */
import { must, unreachable } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';
import type { Value } from '@tessera/datum';
import { compileCondition, describeCondition, type RowTest } from './check-condition.ts';
import type { Column } from './column.ts';
import type { OnDelete } from './definition.ts';
import type { Index } from './index-entry.ts';
import type { Layout, Values } from './layout.ts';
import { columnsOf, linkedName, withColumnNames } from './stored-constraint.ts';
import type { ConstraintRule } from './stored-table.ts';
import { findNamed, isSameKind } from './stored-table.ts';
import { ConstraintError } from './table-errors.ts';

export interface Constraint {
  readonly name: string;
  readonly rule: ConstraintRule;
}

export interface CheckConstraint extends Constraint {
  readonly test: RowTest;
}

export interface KeyedConstraint extends Constraint {
  /** The index that finds rows for the constraint. Without it, the primary key does. */
  readonly index: Index | undefined;
}

export interface ReferenceConstraint extends KeyedConstraint {
  readonly columns: readonly Column[];
  /** The full name of the referenced table. */
  readonly parent: string;
  readonly onDelete: OnDelete;
}

export interface ExclusionConstraint extends KeyedConstraint {
  readonly equal: readonly Column[];
  /** The columns of the key before `start`. */
  readonly group: readonly Column[];
  readonly start: Column;
  readonly end: Column;
  readonly where: RowTest | undefined;
}

const BOUND = new WeakMap<Layout, Constraints>();

/** Throws InvalidArgumentError if a constraint does not fit the columns. */
export function constraintsOf(layout: Layout): Constraints {
  return BOUND.getOrInsertComputed(layout, () => new Constraints(layout));
}

class Constraints {
  readonly checks: CheckConstraint[] = [];
  readonly references: ReferenceConstraint[] = [];
  readonly exclusions: ExclusionConstraint[] = [];
  readonly #layout: Layout;

  constructor(layout: Layout) {
    const table = layout.stored;
    this.#layout = layout;
    for (const { name, rule, index: indexName } of table.constraints ?? []) {
      const id = indexName === undefined ? undefined : must(findNamed(table.indexes, indexName), 'an index').id;
      const index = layout.indexes.find((one) => one.id === id);
      const columns = (names: readonly string[]): Column[] => names.map((one) => layout.column(one));
      switch (rule.kind) {
        case 'check':
          this.checks.push({ name, rule, test: compileCondition(rule.condition, layout) });
          break;
        case 'reference': {
          const [parent, { onDelete }] = [linkedName(table.name, rule.table), rule];
          if (onDelete === 'set null' && !columns(rule.columns).some(({ isNullable }) => isNullable))
            throw new InvalidArgumentError("onDelete: 'set null' requires a nullable column");
          this.references.push({ name, rule, index, columns: columns(rule.columns), parent, onDelete });
          break;
        }
        case 'exclusion': {
          const [start, end] = columns(rule.range) as [Column, Column];
          if (start === end || !isSameKind(start.spelled, end.spelled)) {
            const given = [start, end].map((one) => `${one.name} (${one.spelled})`).join(' and ');
            throw new InvalidArgumentError(`a range needs two columns of one type, not ${given}`);
          }
          const where = rule.where && compileCondition(rule.where, layout);
          const group = columns([...rule.equal, ...(rule.fixed ?? [])]);
          this.exclusions.push({ name, rule, index, equal: columns(rule.equal), group, start, end, where });
          break;
        }
        default:
          unreachable(rule);
      }
    }
  }

  /** HOT: throws ConstraintError if the row violates a constraint on its own. */
  checkRow(row: Values): void {
    for (const check of this.checks) if (check.test(row) === false) throw this.failedCheck(check, row);
    for (const exclusion of this.exclusions) if (isReversed(exclusion, row)) throw this.reversed(exclusion, row);
  }

  failedCheck(check: CheckConstraint, row: Values): ConstraintError {
    const rule = withColumnNames(check.rule, (name) => this.#layout.column(name).name);
    return this.#error(check, row, `has ${this.#values(check, row)}, but must satisfy ${describeRule(rule)}`);
  }

  reversed(exclusion: ExclusionConstraint, row: Values): ConstraintError {
    return this.#error(exclusion, row, `has ${this.#values(exclusion, row)}, so its range ends before it starts`);
  }

  overlap(exclusion: ExclusionConstraint, row: Values, other: Values): ConstraintError {
    const otherKey = this.#shown(this.#layout.primary, other);
    return this.#error(exclusion, row, `has ${this.#values(exclusion, row)}, which overlaps the row with ${otherKey}`);
  }

  orphan(reference: ReferenceConstraint, row: Values): ConstraintError {
    const values = this.#values(reference, row);
    return this.#error(reference, row, `has ${values}, but table ${reference.parent} has no such row`);
  }

  restricted(reference: ReferenceConstraint, row: Values): ConstraintError {
    const values = this.#values(reference, row);
    return this.#error(reference, row, `has ${values}, so that row of table ${reference.parent} cannot be deleted`);
  }

  #error({ name, rule }: Constraint, row: Values, reason: string): ConstraintError {
    const layout = this.#layout;
    const text = `the row with ${this.#shown(layout.primary, row)} ${reason}`;
    return new ConstraintError(layout.name, name, rule.kind, layout.pick(layout.primary, row), text);
  }

  #values({ rule }: Constraint, row: Values): string {
    return this.#shown(
      columnsOf(rule).map((name) => this.#layout.column(name)),
      row,
    );
  }

  #shown(columns: readonly Column[], row: Values): string {
    return Object.entries(this.#layout.pick(columns, row))
      .map(([name, value]) => `${name} ${show(value)}`)
      .join(', ');
  }
}

/** Compares a start with an end. A null bound is unlimited. */
function compareBounds({ start, end }: ExclusionConstraint, starting: Values, ending: Values): number {
  const [from = null, to = null] = [starting[start.place], ending[end.place]];
  return from === null || to === null ? -1 : start.order(from as Value, to as Value);
}

function isSelected({ equal, where }: ExclusionConstraint, row: Values): boolean {
  return equal.every(({ place }) => (row[place] ?? null) !== null) && (where === undefined || where(row) === true);
}

export function isReversed(exclusion: ExclusionConstraint, row: Values): boolean {
  return compareBounds(exclusion, row, row) > 0 && isSelected(exclusion, row);
}

/** Whether the exclusion applies to a row, and its range is not empty. */
export function occupiesRange(exclusion: ExclusionConstraint, row: Values): boolean {
  return compareBounds(exclusion, row, row) < 0 && isSelected(exclusion, row);
}

/** Both rows must occupy their ranges. */
export function overlaps(exclusion: ExclusionConstraint, a: Values, b: Values): boolean {
  return (
    haveSameValues(exclusion.equal, a, b) && compareBounds(exclusion, a, b) < 0 && compareBounds(exclusion, b, a) < 0
  );
}

export function haveSameValues(columns: readonly Column[], a: Values, b: Values): boolean {
  return columns.every(({ order, place }) => order(a[place] ?? null, b[place] ?? null) === 0);
}

/** Describes a rule for people. */
export function describeRule(rule: ConstraintRule): string {
  if (rule.kind === 'check') return describeCondition(rule.condition);
  if (rule.kind === 'reference')
    return `(${rule.columns.join(', ')}) references ${rule.table}, on delete ${rule.onDelete}`;
  const equal = rule.equal.length === 0 ? '' : ` for equal (${rule.equal.join(', ')})`;
  const where = rule.where === undefined ? '' : ` where ${describeCondition(rule.where)}`;
  return `no overlap of [${rule.range.join(', ')})${equal}${where}`;
}
