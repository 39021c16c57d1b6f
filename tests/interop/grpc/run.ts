/**
 * Checks the gRPC transport with third-party implementations:
 * `node tests/interop/grpc/run.ts [h2spec|go|tonic|java|python|grpc-js ...]`.
 *
 * One Tessera server serves the methods of service.ts, with and without TLS. h2spec checks HTTP/2 itself, and programs
 * that use grpc-go, tonic, grpc-java, Python's grpcio and grpc-js call the methods. Tessera's client calls grpc-go and
 * grpc-js servers. A checker whose toolchain is missing reports that in one line.
 *
 * All of them test the following with fixed 64 KiB windows, with and without TLS: asynchronous responses of 1 B to 64
 * MiB, one of them after two idle seconds; requests of the same sizes; and streams with pauses.
 * The last line is `N passed, N failed, N skipped`.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeError, type Logger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcServer } from '@tessera/grpc';
import { TestAuthority } from '../../support/certificates.ts';
import type { CaseResult } from '../suite.ts';
import { addTestService, type Ports } from './service.ts';
import { SUITES } from './suites.ts';

const problems: string[] = [];
const note = (message: string, fields: unknown): void => void problems.push(`${message} ${JSON.stringify(fields)}`);
const log: Logger = { error: note, child: () => log };

async function serve(): Promise<{ ports: Ports; close: () => Promise<void> }> {
  const env = createNodeEnv({ log });
  const server = new GrpcServer({ ...env, gzipFromBytes: 10_000 });
  addTestService(server, env.clock);
  const material = await (await TestAuthority.create()).issue('localhost');
  const directory = mkdtempSync(join(tmpdir(), 'tessera-judges-'));
  const caFile = join(directory, 'ca.pem');
  writeFileSync(caFile, material.ca ?? '');
  const options = { host: '127.0.0.1', port: 0, onSocket: server.onSocket.bind(server) };
  const plain = await env.network.listen(options);
  const tls = await env.network.listen({ ...options, tls: { material: () => material, alpn: ['h2'] } });
  return {
    ports: { plain: plain.port, tls: tls.port, caFile },
    async close() {
      rmSync(directory, { recursive: true });
      await server.drain(2000);
      await Promise.all([plain.close(), tls.close()]);
    },
  };
}

async function main(wanted: readonly string[]): Promise<number> {
  const names = SUITES.map(({ name }) => name);
  const unknown = wanted.filter((name) => !names.includes(name));
  if (unknown.length > 0) {
    console.error(`no suite ${unknown.join(', ')}; there are ${names.join(', ')}`);
    return 2;
  }
  const totals = { passed: 0, failed: 0, skipped: 0 };
  const { ports, close } = await serve();
  for (const suite of SUITES.filter(({ name }) => wanted.length === 0 || wanted.includes(name))) {
    const missing = suite.missing();
    if (missing !== undefined) {
      console.log(`${suite.name}: skipped, ${missing}`);
      totals.skipped++;
      continue;
    }
    let results: CaseResult[];
    try {
      results = await suite.run(ports);
    } catch (error) {
      results = [{ name: 'build', failure: describeError(error) }];
    }
    const failed = results.filter(({ failure }) => failure !== undefined);
    totals.failed += failed.length;
    totals.passed += results.length - failed.length;
    console.log(`${suite.name}: ${results.length - failed.length} of ${results.length} passed`);
    for (const { name, failure } of failed) console.log(`  FAIL ${name}: ${failure}`);
  }
  await close();
  for (const problem of problems) console.log(`the server logged: ${problem}`);
  console.log(`${totals.passed} passed, ${totals.failed} failed, ${totals.skipped} skipped`);
  return totals.failed > 0 || totals.passed === 0 || problems.length > 0 ? 1 : 0;
}

process.exitCode = await main(process.argv.slice(2));
