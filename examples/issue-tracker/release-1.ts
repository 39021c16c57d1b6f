/** The issues in the first release of the tracker. */
import { type Database, defineTable, type KvMigration, type KvTransaction } from '@tessera/kv';

const ISSUES = defineTable({
  name: 'issues',
  columns: { id: 'int', title: 'text', author: 'text', assignee: 'text', status: 'text', createdAt: 'datetime' },
  primaryKey: 'id',
  generated: { id: 'increment' },
  indexes: { byAssignee: ['assignee', 'status', 'id'] },
});

export const MIGRATIONS: readonly KvMigration[] = [{ name: '001-issues', up: (m) => m.createTable(ISSUES) }];

export async function openIssues(db: Database) {
  // After a rollback the database has later migrations too. This call then does nothing.
  await db.migrate(MIGRATIONS);
  const issues = await db.table({ ...ISSUES, defaults: { status: 'open', createdAt: () => new Date() } });
  return {
    create: (tx: KvTransaction, title: string, author: string, assignee: string) =>
      issues.within(tx).insert({ title, author, assignee }, { returning: true }),

    close: (tx: KvTransaction, id: number) =>
      issues.within(tx).filter({ id, status: 'open' }).patch({ status: 'closed' }, { returning: true }),

    /** Reads one page from the index, newest first. */
    search: (assignee: string, status: string, cursor: string | null) =>
      issues.filter({ assignee, status }).orderBy('id', 'desc').page({ limit: 5, cursor }),

    watch: () => issues.watch(),
  };
}
