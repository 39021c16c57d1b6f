/** The methods of {@link Migrator}. Each checks its arguments, and describes a step for `migration-run.ts`. */
import { isPlain, nameHint } from '@tessera/base';
import { copyArgument } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import {
  ANY,
  checkArgument,
  checkArity,
  checkOptions,
  FLAG,
  FUNCTION,
  NAME,
  oneOf,
  rule,
} from '@tessera/client-core/option-check';
import { LOG_TABLE } from '../catalog/catalog.ts';
import { dropColumn, dropTtl, makeNullable, renameColumn, renameIndex, setTtl } from '../definition/alter-table.ts';
import { Column } from '../definition/column.ts';
import { cast } from '../definition/column-cast.ts';
import { constraintOf } from '../definition/constraint-definition.ts';
import type { AnyDefinition } from '../definition/definition.ts';
import { ColumnRef, Combination, Comparison } from '../definition/filter.ts';
import type { PlainRow } from '../definition/layout.ts';
import type { ConstraintRule, StoredConstraint } from '../definition/stored-table.ts';
import { findNamed, type IndexShape, type StoredIndex, type StoredTable } from '../definition/stored-table.ts';
import { tableOf, ttlOf } from '../definition/table-definition.ts';
import { addPlainColumn, type Target } from '../schema/rewrite-states.ts';
import { addIndex, adoptTable, dropOwnedIndex, hasShape, setGenerator } from '../schema/schema-owner.ts';
import { withDefaults } from '../schema/stored-defaults.ts';
import type { EntryWalk } from './entry-batches.ts';
import type { MigrationRun, MigrationScope, MigrationStep, SchemaStep } from './migration-run.ts';
import type { BackfillOptions, Migrator, StepOptions, UpdateRowsOptions } from './migration-types.ts';
import type { RewritePlan } from './row-rewrite.ts';
import { identify, jsonOf, type StepIdentity } from './step-identity.ts';

const STEP_RULES = { id: NAME } as const;
const BACKFILL_RULES = { ...STEP_RULES, default: ANY, backfill: FUNCTION } as const;
const COLUMN_NAMES = rule(
  (value) => Array.isArray(value) && value.length > 0 && value.every((name) => NAME(name) === undefined),
  "an array of column names, such as ['email']",
);

type Callback = (...args: never[]) => unknown;
type Define<Tx> = (name: string, table: string) => MigrationStep<Tx>;
/** Adds a step to the run. `names` are the leading arguments, which name it in the record. `more` counts the others. */
type Add<Tx> = (
  method: string,
  args: IArguments,
  names: Readonly<Record<string, string>>,
  more: number,
  define: Define<Tx>,
) => Promise<void>;

export function migratorOf<Tx>(run: MigrationRun<Tx>, { prefix, walkEntries }: MigrationScope<Tx>): Migrator<Tx> {
  const add: Add<Tx> = (method, args, names, more, define) =>
    run.add(() => {
      checkArity(method, args, Object.keys(names).length + more);
      for (const [name, value] of Object.entries(names)) checkArgument(method, name, value, NAME);
      return define(`${method}(${Object.values(names).join(', ')})`, prefix + names['table']);
    });
  const migrator = {
    ...tableSteps(add, prefix),
    ...columnSteps(add, run),
    ...indexSteps(add),
    ...constraintSteps(add),
    ...dataSteps(add, run),
  };
  if (walkEntries === undefined) return migrator;
  function updateEntries(keyPrefix: unknown, change: Callback, options: Partial<StepOptions> = {}): Promise<void> {
    return add('updateEntries', arguments, {}, 3, () => {
      checkArgument('updateEntries', 'the second argument', change, FUNCTION);
      checkOptions('updateEntries', options, STEP_RULES);
      const guarded: Callback = (...args) => run.call(() => change(...args));
      const walk = walkEntries?.(keyPrefix, guarded) as EntryWalk<Tx>;
      const identity = identify('data', `updateEntries(${walk.label})`, undefined, change, options.id);
      return { kind: 'entries', identity, walk };
    });
  }
  return Object.assign(migrator, { updateEntries });
}

/** Defines a step that only changes the stored definition. */
function alter<Tx>(change: SchemaStep['change'], parts: Partial<SchemaStep> = {}, values?: unknown): Define<Tx> {
  return (name, table) => ({
    ...parts,
    kind: 'schema',
    identity: identify('schema', name, jsonOf(values)),
    table,
    change,
  });
}

function tableSteps<Tx>(
  add: Add<Tx>,
  prefix: string,
): Pick<Migrator<Tx>, 'createTable' | 'dropTable' | 'renameTable' | 'setTtl' | 'dropTtl'> {
  return {
    createTable(definition) {
      return add('createTable', arguments, { 'the name of the definition': definition?.name }, 0, (name) => {
        const wanted = tableOf({ ...(definition as unknown as AnyDefinition), name: prefix + definition.name });
        const defaults = copyArgument(definition.defaults ?? {}) as PlainRow;
        const parts: Partial<SchemaStep> = {
          creates: withDefaults(wanted, defaults),
          constraints: () => wanted.constraints ?? [],
          builds: wanted.indexes.map((index) => index.name),
          displaces: (index, stored) => wanted.indexes.some((one) => isOtherShape(stored, index, one)),
        };
        // The defaults are not a part of the step's identity, because releases that did not store them have recorded it.
        return alter<Tx>(
          (stored) => withDefaults(adoptTable(stored, wanted), defaults),
          parts,
          wanted,
        )(name, wanted.name);
      });
    },
    dropTable(table) {
      return add('dropTable', arguments, { table }, 0, (name, qualified) => {
        return { kind: 'drop table', identity: identify('schema', name), table: qualified };
      });
    },
    renameTable(table, to) {
      return add('renameTable', arguments, { table, to }, 0, (name, qualified) => {
        if ([table, to].includes(LOG_TABLE)) throw new InvalidArgumentError(`renameTable: ${LOG_TABLE} is reserved`);
        return { kind: 'rename table', identity: identify('schema', name), table: qualified, to: prefix + to };
      });
    },
    setTtl(table, ttl) {
      return add('setTtl', arguments, { table }, 1, (name, qualified) => {
        const wanted = ttlOf(ttl);
        return alter<Tx>((stored) => setTtl(stored, wanted), { columns: [wanted.column] }, wanted)(name, qualified);
      });
    },
    dropTtl(table) {
      const define = alter<Tx>((stored) => ({ ...dropTtl(stored), hadTtl: true }));
      return add('dropTtl', arguments, { table }, 0, define);
    },
  };
}

function columnSteps<Tx>(
  add: Add<Tx>,
  run: MigrationRun<Tx>,
): Pick<
  Migrator<Tx>,
  'addColumn' | 'makeRequired' | 'changeColumn' | 'renameColumn' | 'makeNullable' | 'setGenerated' | 'dropColumn'
> {
  const fill = (identity: StepIdentity, table: string, target: Target, options: BackfillOptions): MigrationStep<Tx> => {
    const { backfill, default: fallback } = options;
    const compute = backfill === undefined ? () => fallback : (row: object) => run.call(() => backfill(row));
    return { kind: 'rewrite', identity, table, tracks: 'writes', plan: { target, compute } };
  };
  return {
    addColumn(table, column, type, given = {}) {
      return add('addColumn', arguments, { table, column, type }, 1, (name, qualified) => {
        const options = backfillOptions('addColumn', given);
        const { isNullable } = new Column(0, column, type, 0);
        const identity = identify('column', name, jsonOf(options.default), options.backfill, options.id);
        if (options.backfill !== undefined || options.default !== undefined) {
          return fill(identity, qualified, { kind: 'add', name: column, type, default: options.default }, options);
        }
        if (!isNullable) {
          throw new InvalidArgumentError(
            `addColumn: column ${column} is required, so existing rows need a value; pass { default } or { backfill }`,
          );
        }
        return { kind: 'schema', identity, table: qualified, change: (stored) => addPlainColumn(stored, column, type) };
      });
    },
    makeRequired(table, column, given = {}) {
      return add('makeRequired', arguments, { table, column }, 1, (name, qualified) => {
        const options = backfillOptions('makeRequired', given);
        const identity = identify('column', name, jsonOf(options.default), options.backfill, options.id);
        const target: Target = { kind: 'require', name: column, default: options.default };
        const backfill = (): never => {
          throw new InvalidArgumentError(`column ${column} is null; pass { default } or { backfill }`);
        };
        const hasValues = options.backfill !== undefined || options.default !== undefined;
        return { ...fill(identity, qualified, target, hasValues ? options : { backfill }), columns: [column] };
      });
    },
    changeColumn(table, column, type, convert, given = {}) {
      return add('changeColumn', arguments, { table, column, type }, 2, (name, qualified) => {
        if (convert !== undefined) checkArgument('changeColumn', 'convert', convert, FUNCTION);
        const options = backfillOptions('changeColumn', given, { ...STEP_RULES, default: ANY });
        const { isNullable, isJson } = new Column(0, column, type, 0);
        const compute: RewritePlan['compute'] = async (row, replaced) => {
          const value = row[replaced.name];
          if (value === null && isNullable) return null;
          const converted = convert ? await run.call(() => convert(value, row)) : cast(value, replaced.type, type);
          if (converted !== undefined) return converted;
          throw new InvalidArgumentError('convert returned undefined; return the new value, or null to erase it');
        };
        return {
          kind: 'rewrite',
          identity: identify('column', name, jsonOf(options.default), convert, options.id),
          table: qualified,
          tracks: 'writes',
          plan: { target: { kind: 'change', name: column, type, default: options.default }, compute },
          columns: [column],
          displaces: (index) => index.columns.includes(column) && (isJson || index.state !== 'public'),
        };
      });
    },
    renameColumn(table, from, to) {
      const define = alter<Tx>((stored) => renameColumn(stored, from, to), { columns: [from, to] });
      return add('renameColumn', arguments, { table, from, to }, 0, define);
    },
    makeNullable(table, column) {
      const define = alter<Tx>((stored) => makeNullable(stored, column), { columns: [column] });
      return add('makeNullable', arguments, { table, column }, 0, define);
    },
    setGenerated(table, column, generator) {
      return add('setGenerated', arguments, { table, column }, 1, (name, qualified) => {
        if (generator !== null) checkArgument('setGenerated', 'the generator', generator, oneOf('increment', 'uuid'));
        const change = (stored: StoredTable): StoredTable => setGenerator(stored, column, generator);
        return alter<Tx>(change, { columns: [column] }, generator)(name, qualified);
      });
    },
    dropColumn(table, column) {
      // A new database lacks the nullable columns that only earlier definitions have added.
      const parts: Partial<SchemaStep> = { columns: [column], displaces: (index) => index.columns.includes(column) };
      const define = alter<Tx>((stored) => dropColumn(stored, column), parts);
      return add('dropColumn', arguments, { table, column }, 0, define);
    },
  };
}

function indexSteps<Tx>(add: Add<Tx>): Pick<Migrator<Tx>, 'addIndex' | 'renameIndex' | 'dropIndex'> {
  return {
    addIndex(table, index, columns, options = {}) {
      return add('addIndex', arguments, { table, index }, 2, (name, qualified) => {
        checkArgument('addIndex', 'the columns', columns, COLUMN_NAMES);
        checkOptions('addIndex', options, { unique: FLAG });
        const wanted = { name: index, isUnique: options.unique === true, columns: [...columns] };
        const parts: Partial<SchemaStep> = {
          builds: [index],
          columns: wanted.columns,
          displaces: (one, stored) => isOtherShape(stored, one, wanted),
        };
        return alter<Tx>((stored) => addIndex(stored, wanted), parts, wanted)(name, qualified);
      });
    },
    renameIndex(table, from, to) {
      const change = (stored: StoredTable): StoredTable => {
        if (findNamed(stored.indexes, from) !== undefined) return renameIndex(stored, from, to);
        const names = stored.indexes.filter(({ isDropped }) => isDropped !== true).map(({ name }) => name);
        const hint = nameHint(from, names, 'indexes');
        throw new InvalidArgumentError(
          `renameIndex: table ${table} has no index "${from}"; add it with addIndex() in an earlier step; ${hint}`,
        );
      };
      const define = alter<Tx>(change, { displaces: (index) => index.name === to && from !== to });
      return add('renameIndex', arguments, { table, from, to }, 0, define);
    },
    dropIndex(table, index) {
      const define = alter<Tx>((stored) => dropOwnedIndex(stored, index));
      return add('dropIndex', arguments, { table, index }, 0, define);
    },
  };
}

function constraintSteps<Tx>(
  add: Add<Tx>,
): Pick<Migrator<Tx>, 'addCheck' | 'addReference' | 'addExclusion' | 'dropConstraint'> {
  const adder = (method: string, kind: ConstraintRule['kind']) =>
    function (table: string, name: string, given: unknown): Promise<void> {
      return add(method, arguments, { table, name }, 1, (step, qualified) => {
        const declared = copyArgument(given);
        const constraints = (stored: StoredTable): StoredConstraint[] => [constraintOf(stored, kind, name, declared)];
        return alter<Tx>((stored) => stored, { constraints }, plainOf(declared))(step, qualified);
      });
    };
  return {
    addCheck: adder('addCheck', 'check'),
    addReference: adder('addReference', 'reference'),
    addExclusion: adder('addExclusion', 'exclusion'),
    dropConstraint(table, name) {
      return add('dropConstraint', arguments, { table, name }, 0, (step, qualified) => {
        return { kind: 'drop constraint', identity: identify('schema', step), table: qualified, name };
      });
    },
  };
}

/** Replaces the operators of `op`, whose contents JSON does not show, so that they count for the identity of a step. */
function plainOf(value: unknown): unknown {
  if (value instanceof Combination) return plainOf(value.condition);
  if (value instanceof Comparison) return plainOf(value.test);
  if (value instanceof ColumnRef) return { column: value.name };
  if (Array.isArray(value)) return value.map(plainOf);
  return isPlain(value) ? Object.fromEntries(Object.entries(value).map(([name, one]) => [name, plainOf(one)])) : value;
}

function dataSteps<Tx>(
  add: Add<Tx>,
  run: MigrationRun<Tx>,
): Pick<Migrator<Tx>, 'updateRows' | 'transaction' | 'abandon'> {
  return {
    updateRows(table, change, options: Partial<UpdateRowsOptions> = {}) {
      return add('updateRows', arguments, { table }, 2, (name, qualified) => {
        checkArgument('updateRows', 'the second argument', change, FUNCTION);
        checkOptions('updateRows', options, { ...STEP_RULES, revisit: FLAG });
        const tracks = options.revisit === true ? 'writes' : 'inserts';
        return {
          kind: 'rewrite',
          identity: identify('data', name, `'${tracks}'`, change, options.id),
          table: qualified,
          tracks,
          plan: { target: undefined, compute: (row) => run.call(() => change(row)) },
        };
      });
    },
    transaction(work, options: Partial<StepOptions> = {}) {
      return add('transaction', arguments, {}, 2, (name) => {
        checkArgument('transaction', 'the first argument', work, FUNCTION);
        checkOptions('transaction', options, STEP_RULES);
        const identity = identify('data', name, undefined, work, options.id);
        return { kind: 'transaction', identity, work: (tx) => run.call(() => work(tx)) };
      });
    },
    abandon(id) {
      return add('abandon', arguments, { id }, 0, () => ({ kind: 'abandon', id }));
    },
  };
}

function isOtherShape(table: StoredTable, index: StoredIndex, wanted: IndexShape): boolean {
  return index.name === wanted.name && !hasShape(table, index, wanted);
}

function backfillOptions(method: string, options: BackfillOptions, rules: object = BACKFILL_RULES): BackfillOptions {
  checkOptions(method, options, rules as typeof BACKFILL_RULES);
  if (typeof options.default !== 'function') return copyArgument(options) as BackfillOptions;
  throw new InvalidArgumentError(`${method}: default is stored, so it must be a value; pass a function as backfill`);
}
