/** Streams the changes of entries to HTTP clients as server-sent events. */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { open } from '@tessera/kv';

const db = await open(':memory:');

async function streamScores(response: ServerResponse): Promise<void> {
  const watch = db.watch({ prefix: ['scores'] });
  response.once('close', () => void watch.close());
  await watch.ready;
  response.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders();
  for await (const change of watch) {
    const data = change.kind === 'gap' ? {} : { key: change.key, value: change.value };
    if (!response.write(`event: ${change.kind}\ndata: ${JSON.stringify(data)}\n\n`)) await once(response, 'drain');
  }
}

const server = createServer((_request, response) => streamScores(response).catch(() => response.destroy()));
await once(server.listen(0, '127.0.0.1'), 'listening');

// This client stands in for a browser's EventSource.
const events = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
await db.set(['scores', 'ada'], 3);
for await (const text of events.body?.pipeThrough(new TextDecoderStream()) ?? []) {
  console.log(text.trim()); // event: set, and data: {"key":["scores","ada"],"value":3}
  break;
}
server.close();
await db.close();
