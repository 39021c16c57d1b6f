/** An S3 bucket in memory on the loopback interface, which delays every response and accepts any credentials. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout } from 'node:timers/promises';

export interface Bucket extends Disposable {
  readonly requests: number;
  urlOf(prefix: string): string;
}

export async function startBucket(delayMs: number): Promise<Bucket> {
  const objects = new Map<string, Buffer>();
  const uploads = new Map<string, Buffer[]>();
  let requests = 0;
  /** Returns the body of the response. */
  const serve = (
    { url = '', method, headers }: IncomingMessage,
    body: Buffer,
    response: ServerResponse,
  ): string | Buffer => {
    const { pathname, searchParams: query } = new URL(url, 'http://127.0.0.1');
    const name = decodeURIComponent(pathname.slice('/bucket/'.length));
    if (name === '') {
      const listed = [...objects].filter(([key]) => key.startsWith(query.get('prefix') ?? ''));
      const items = listed.map(([key, { length }]) => `<Contents><Key>${key}</Key><Size>${length}</Size></Contents>`);
      return `<ListBucketResult><IsTruncated>false</IsTruncated>${items.join('')}</ListBucketResult>`;
    }
    if (query.has('uploads')) {
      uploads.set(name, []);
      return '<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>';
    }
    const parts = uploads.get(name) ?? [];
    if (method === 'POST') {
      objects.set(name, Buffer.concat(parts));
      uploads.delete(name);
      return '<CompleteMultipartUploadResult><ETag>"1"</ETag></CompleteMultipartUploadResult>';
    }
    if (query.has('partNumber')) parts[Number(query.get('partNumber')) - 1] = body;
    else if (method === 'PUT') objects.set(name, body);
    else if (method === 'DELETE') objects.delete(name);
    if (method !== 'GET' && method !== 'HEAD') return '';
    const stored = objects.get(name);
    response.statusCode = stored === undefined ? 404 : headers.range === undefined ? 200 : 206;
    const [first = 0, last = Number.POSITIVE_INFINITY] = headers.range?.match(/\d+/g)?.map(Number) ?? [];
    return stored?.subarray(first, last + 1) ?? '<Error><Code>NoSuchKey</Code></Error>';
  };
  const server = createServer({ keepAliveTimeout: 600_000 }, async (request, response) => {
    const chunks = await request.toArray().catch(() => undefined);
    if (chunks === undefined) return;
    requests++;
    await setTimeout(delayMs);
    response.setHeader('etag', '"1"').end(serve(request, Buffer.concat(chunks), response));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    get requests() {
      return requests;
    },
    urlOf: (prefix) =>
      `s3://bucket/${prefix}?endpoint=${endpoint}&region=us-east-1&access-key=bench&secret-access-key=bench`,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}
