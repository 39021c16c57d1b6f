/**
 * The data of an issue tracker: issues in a table, sessions and inboxes in collections, and notifications in a queue.
 */
import { randomBytes } from 'node:crypto';
import type { Database } from '@tessera/kv';

export type Tracker = Awaited<ReturnType<typeof openTracker>>;

export async function openTracker(db: Database, sessionMs = 3_600_000) {
  const issues = await db.table({
    name: 'issues',
    columns: { id: 'int', title: 'text', author: 'text', assignee: 'text', status: 'text', createdAt: 'datetime' },
    primaryKey: 'id',
    generated: { id: 'increment' },
    defaults: { status: 'open', createdAt: () => new Date() },
    indexes: { byAssignee: ['assignee', 'status', 'id'] },
  });
  const sessions = db.collection<string>('sessions', { ttlMs: sessionMs });
  const inboxes = db.collection<string>('inboxes');
  const notifications = db.queue<{ user: string; text: string }>('notifications', { leaseMs: 10_000 });

  // The job is acknowledged together with its effect, so each notification arrives exactly once.
  notifications.consume((job) =>
    db.transaction(async (tx) => {
      await inboxes.within(tx).set([job.value.user, job.id], job.value.text);
      await job.within(tx).ack();
    }),
  );

  return {
    /** Returns a session token. A real application would check a password first. */
    async logIn(user: string): Promise<string> {
      const token = randomBytes(24).toString('base64url');
      await sessions.set(token, user);
      return token;
    },

    userOf: (token: string) => sessions.get(token),

    /** The issue and its notification are committed together, or not at all. */
    create: (author: string, title: string, assignee: string) =>
      db.transaction(async (tx) => {
        const issue = await issues.within(tx).insert({ title, author, assignee }, { returning: true });
        await notifications.within(tx).enqueue({ user: assignee, text: `${author} assigned #${issue.id} to you` });
        return issue;
      }),

    /** Returns undefined if there is no such open issue. */
    close: (user: string, id: number) =>
      db.transaction(async (tx) => {
        const open = issues.within(tx).where({ id, status: 'open' });
        const [issue] = await open.update({ status: 'closed' }, { returning: true });
        if (issue) await notifications.within(tx).enqueue({ user: issue.author, text: `${user} closed #${id}` });
        return issue;
      }),

    /** Reads one page from the index, newest first. */
    search: (assignee: string, status: string, cursor: string | null) =>
      issues.where({ assignee, status }).orderBy('id', 'desc').page({ limit: 5, cursor }),

    /** The latest notifications of a user. Job IDs sort by time. */
    async inbox(user: string): Promise<string[]> {
      const entries = await inboxes.list({ prefix: [user], reverse: true, limit: 50 }).toArray();
      return entries.map(({ value }) => value);
    },

    watch: () => issues.watch(),
  };
}
