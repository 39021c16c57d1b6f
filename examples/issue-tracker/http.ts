/** The tracker's JSON API. Live updates are server-sent events. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { InvalidArgumentError } from '@tessera/kv';
import type { Tracker } from './tracker.ts';

export function createTrackerServer(tracker: Tracker): Server {
  return createServer((request, response) => {
    route(tracker, request, response).catch((error: unknown) => {
      if (response.headersSent) response.end();
      else send(response, error instanceof InvalidArgumentError ? 400 : 500, { error: String(error) });
    });
  });
}

function send(response: ServerResponse, status: number, body: unknown): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}

async function route(tracker: Tracker, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { pathname, searchParams } = new URL(request.url ?? '/', 'http://localhost');
  const parameter = (name: string): string => {
    const value = searchParams.get(name);
    if (!value) throw new InvalidArgumentError(`the parameter "${name}" is required`);
    return value;
  };
  const action = `${request.method} ${pathname}`;
  if (action === 'POST /sessions') return send(response, 201, { token: await tracker.logIn(parameter('user')) });

  const user = await tracker.userOf(request.headers.authorization?.replace('Bearer ', '') ?? '');
  if (user === undefined) return send(response, 401, { error: 'the session is unknown or has expired' });
  switch (action) {
    case 'POST /issues':
      return send(response, 201, await tracker.create(user, parameter('title'), parameter('assignee')));
    case 'POST /issues/close': {
      const issue = await tracker.close(user, Number(parameter('id')));
      return send(response, issue ? 200 : 404, issue ?? { error: 'there is no such open issue' });
    }
    case 'GET /issues': {
      const status = searchParams.get('status') ?? 'open';
      return send(response, 200, await tracker.search(parameter('assignee'), status, searchParams.get('cursor')));
    }
    case 'GET /inbox':
      return send(response, 200, await tracker.inbox(user));
    case 'GET /events':
      return await streamChanges(tracker, response);
    default:
      return send(response, 404, { error: `there is no route ${action}` });
  }
}

async function streamChanges(tracker: Tracker, response: ServerResponse): Promise<void> {
  const watch = tracker.watch();
  response.once('close', () => void watch.close());
  await watch.ready;
  response.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders();
  for await (const change of watch) {
    response.write(`data: ${JSON.stringify({ kind: change.kind, issue: change.value ?? change.previous })}\n\n`);
  }
  response.end();
}
