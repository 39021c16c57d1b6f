/**
 * The issues in the second release. Users used to mark urgent issues by beginning the title with "!". Now each issue
 * has a priority, and urgent ones are listed first. The first release keeps working during the upgrade and after it.
 */
import type { Database, KvMigration, KvTransaction } from '@tessera/kv';
import { MIGRATIONS as RELEASE_1 } from './release-1.ts';

const [NORMAL, URGENT] = [1, 2];
const priorityOf = (title: string): number => (title.startsWith('!') ? URGENT : NORMAL);

const MIGRATIONS: readonly KvMigration[] = [
  ...RELEASE_1,
  {
    name: '002-priority',
    async up(m) {
      // The default is stored with the table, for the inserts of the first release.
      await m.addColumn('issues', 'priority', 'int', { default: NORMAL, backfill: ({ title }) => priorityOf(title) });
      // This happens once, however many processes start, and however often.
      await m.transaction((tx) => tx.set(['inboxes', 'admin', crypto.randomUUID()], 'Issues now have a priority'), {
        id: 'notify',
      });
    },
  },
  { name: '003-index', up: (m) => m.addIndex('issues', 'byPriority', ['assignee', 'status', 'priority', 'id']) },
];

export async function openIssues(db: Database) {
  await db.migrate(MIGRATIONS);
  const issues = await db.table({
    name: 'issues',
    columns: {
      id: 'int',
      title: 'text',
      author: 'text',
      assignee: 'text',
      status: 'text',
      createdAt: 'datetime',
      priority: 'int',
    },
    primaryKey: 'id',
    generated: { id: 'increment' },
    defaults: { status: 'open', createdAt: () => new Date() },
    indexes: { byAssignee: ['assignee', 'status', 'id'], byPriority: ['assignee', 'status', 'priority', 'id'] },
  });
  return {
    create: (tx: KvTransaction, title: string, author: string, assignee: string) =>
      issues.within(tx).insert({ title, author, assignee, priority: priorityOf(title) }, { returning: true }),

    close: (tx: KvTransaction, id: number) =>
      issues.within(tx).filter({ id, status: 'open' }).patch({ status: 'closed' }, { returning: true }),

    /** Reads one page from the index: urgent issues first, and then the newest. */
    search: (assignee: string, status: string, cursor: string | null) =>
      issues.filter({ assignee, status }).orderBy('priority', 'desc').orderBy('id', 'desc').page({ limit: 5, cursor }),

    watch: () => issues.watch(),
  };
}
