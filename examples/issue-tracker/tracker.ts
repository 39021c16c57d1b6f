/**
 * The data of an issue tracker: issues in a table, sessions and inboxes in collections, and notifications in a queue.
 * The table differs between the two releases of the application.
 */
import { randomBytes } from 'node:crypto';
import type { Database } from '@tessera/kv';
import * as release1 from './release-1.ts';
import * as release2 from './release-2.ts';

export type Tracker = Awaited<ReturnType<typeof openTracker>>;

export async function openTracker(db: Database, { release = 2 as 1 | 2, sessionMs = 3_600_000 } = {}) {
  const issues = await (release === 1 ? release1 : release2).openIssues(db);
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
        const issue = await issues.create(tx, title, author, assignee);
        await notifications.within(tx).enqueue({ user: assignee, text: `${author} assigned #${issue.id} to you` });
        return issue;
      }),

    /** Returns undefined if there is no such open issue. */
    close: (user: string, id: number) =>
      db.transaction(async (tx) => {
        const [issue] = await issues.close(tx, id);
        if (issue) await notifications.within(tx).enqueue({ user: issue.author, text: `${user} closed #${id}` });
        return issue;
      }),

    search: issues.search,

    /** The latest notifications of a user. Job IDs sort by time. */
    async inbox(user: string): Promise<string[]> {
      const entries = await inboxes.list({ prefix: [user], reverse: true, limit: 50 }).toArray();
      return entries.map(({ value }) => value);
    },

    watch: issues.watch,
  };
}
