/**
 * Tests against the `@grpc/grpc-js` package: its client with Tessera's server, and Tessera's client with its server,
 * with and without TLS.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import * as grpc from '@grpc/grpc-js';
import { describeError, fromUtf8, silentLogger, utf8 } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient } from '@tessera/grpc';
import { TestAuthority } from '../../support/certificates.ts';
import type { CaseResult } from '../suite.ts';
import { testWindows, WINDOW_SIZES } from './our-client-windows.ts';
import { method, type Ports } from './service.ts';

const ANY_SIZE = { 'grpc.max_receive_message_length': -1, 'grpc.max_send_message_length': -1 };
const deadline = (): Date => new Date(Date.now() + 60_000);

// ---- The grpc-js client. node:http2 grants 64 KiB at a time.

function serialize(name: string): (body: Uint8Array) => Buffer {
  return (body) => Buffer.from(method(name).request.encode(body));
}

function deserialize(name: string): (bytes: Buffer) => Uint8Array {
  return (bytes) => method(name).response.decode(bytes);
}

function unary(client: grpc.Client, name: string, body: Uint8Array): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const done = (error: grpc.ServiceError | null, value?: Uint8Array): void =>
      error === null && value !== undefined ? resolve(value) : reject(error);
    const { path } = method(name);
    client.makeUnaryRequest(path, serialize(name), deserialize(name), body, { deadline: deadline() }, done);
  });
}

async function later(client: grpc.Client, size: number, delayMs: number): Promise<void> {
  assert.equal((await unary(client, 'Later', utf8(`${size} ${delayMs}`))).length, size);
}

async function download(client: grpc.Client, wanted: string): Promise<number> {
  const name = 'Download';
  const options = { deadline: deadline() };
  const { path } = method(name);
  const stream = client.makeServerStreamRequest(path, serialize(name), deserialize(name), utf8(wanted), options);
  let total = 0;
  for await (const bytes of stream as AsyncIterable<Uint8Array>) total += bytes.length;
  return total;
}

const CASES: Readonly<Record<string, (client: grpc.Client) => Promise<void>>> = {
  async 'windows-answers'(client) {
    for (const size of WINDOW_SIZES) await later(client, size, 0);
  },
  'windows-silence': (client) => later(client, 300_000, 2000),
  async 'windows-requests'(client) {
    for (const size of WINDOW_SIZES) {
      const body = Buffer.alloc(size, 'some bytes');
      assert.equal(Buffer.compare(await unary(client, 'Echo', body), body), 0, 'other bytes came back');
    }
  },
  async 'windows-stream'(client) {
    assert.equal(await download(client, '5 300000 100'), 1_500_000);
  },
};

async function testClient(prefix: string, client: grpc.Client): Promise<CaseResult[]> {
  const results: CaseResult[] = [];
  for (const [name, run] of Object.entries(CASES)) {
    try {
      await run(client);
      results.push({ name: `${prefix}${name}` });
    } catch (error) {
      results.push({ name: `${prefix}${name}`, failure: describeError(error) });
    }
  }
  client.close();
  return results;
}

// ---- The grpc-js server.

type Bytes = Uint8Array;

function definition(name: string, requestStream = false): grpc.MethodDefinition<Bytes, Bytes> {
  const of = { requestSerialize: serialize(name), responseSerialize: serialize(name) };
  const from = { requestDeserialize: deserialize(name), responseDeserialize: deserialize(name) };
  return { path: method(name).path, requestStream, responseStream: false, ...of, ...from };
}

async function serve(credentials: grpc.ServerCredentials): Promise<{ server: grpc.Server; port: number }> {
  const server = new grpc.Server(ANY_SIZE);
  const methods = { echo: definition('Echo'), later: definition('Later'), upload: definition('Upload', true) };
  server.addService(methods, {
    echo: (call: grpc.ServerUnaryCall<Bytes, Bytes>, done: grpc.sendUnaryData<Bytes>) => done(null, call.request),
    later: (call: grpc.ServerUnaryCall<Bytes, Bytes>, done: grpc.sendUnaryData<Bytes>) => {
      const [size = 0, delayMs = 0] = fromUtf8(call.request).split(' ').map(Number);
      setTimeout(() => done(null, new Uint8Array(size)), delayMs);
    },
    upload: (call: grpc.ServerReadableStream<Bytes, Bytes>, done: grpc.sendUnaryData<Bytes>) => {
      let total = 0;
      call.on('data', (bytes: Bytes) => {
        total += bytes.length;
      });
      call.on('end', () => done(null, utf8(String(total))));
    },
  });
  return await new Promise((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', credentials, (error, port) => (error ? reject(error) : resolve({ server, port })));
  });
}

async function testServers(): Promise<CaseResult[]> {
  const env = createNodeEnv({ log: silentLogger });
  const material = await (await TestAuthority.create()).issue('localhost');
  const pair = { private_key: Buffer.from(material.key ?? ''), cert_chain: Buffer.from(material.cert ?? '') };
  const results: CaseResult[] = [];
  for (const secure of [false, true]) {
    const { ServerCredentials } = grpc;
    const { server, port } = await serve(
      secure ? ServerCredentials.createSsl(null, [pair]) : ServerCredentials.createInsecure(),
    );
    const tls = secure ? { tls: { material: () => ({ ...material, cert: undefined, key: undefined }) } } : {};
    const client = new GrpcClient({ ...env, host: 'localhost', port, ...tls });
    results.push(...(await testWindows(secure ? 'our-client tls' : 'our-client', client)));
    client.close();
    server.forceShutdown();
  }
  return results;
}

export async function testGrpcJs({ plain, tls, caFile }: Ports): Promise<CaseResult[]> {
  const named = { ...ANY_SIZE, 'grpc.ssl_target_name_override': 'localhost' };
  const secured = new grpc.Client(`127.0.0.1:${tls}`, grpc.credentials.createSsl(readFileSync(caFile)), named);
  const open = new grpc.Client(`127.0.0.1:${plain}`, grpc.credentials.createInsecure(), ANY_SIZE);
  return [...(await testClient('', open)), ...(await testClient('tls-', secured)), ...(await testServers())];
}
