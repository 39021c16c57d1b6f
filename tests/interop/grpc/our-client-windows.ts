/**
 * Tests Tessera's client against a server with fixed 64 KiB flow-control windows. Larger messages must be sent in
 * parts, each after a WINDOW_UPDATE, even if the client was idle before.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { describeError, fromUtf8, utf8 } from '@tessera/base';
import type { GrpcClient } from '@tessera/grpc';
import type { CaseResult } from '../suite.ts';
import { method } from './service.ts';

const MIB = 1024 * 1024;
export const WINDOW_SIZES = [1, 65_000, 66_000, 300_000, 4 * MIB, 64 * MIB] as const;
const LIMIT = { timeoutMs: 60_000 };

/** The server responds after `delayMs`. */
async function later(client: GrpcClient, size: number, delayMs: number): Promise<void> {
  const answer = await client.unary(method('Later'), utf8(`${size} ${delayMs}`), LIMIT);
  assert.equal(answer.length, size);
}

async function requests(client: GrpcClient): Promise<void> {
  for (const size of WINDOW_SIZES) {
    const body = Buffer.alloc(size, 'some bytes');
    assert.equal(Buffer.compare(await client.unary(method('Echo'), body, LIMIT), body), 0, 'other bytes came back');
  }
}

/**
 * Sends messages larger than the window, each in its own event-loop iteration, and half-closes right after the last.
 */
function upload(client: GrpcClient): Promise<string> {
  return new Promise((resolve, reject) => {
    let answer = '';
    const receiver = {
      message: (bytes: Uint8Array) => {
        answer = fromUtf8(bytes);
      },
      end: (error: Error | undefined) => (error === undefined ? resolve(answer) : reject(error)),
    };
    const stream = client.stream(method('Upload', true, false), receiver, LIMIT);
    const push = async (): Promise<void> => {
      for (let i = 0; i < 5; i++) {
        stream.send(new Uint8Array(300_000));
        await sleep(100);
      }
      stream.send(new Uint8Array(300_000));
      stream.halfClose();
    };
    push().catch(reject);
  });
}

export async function testWindows(prefix: string, client: GrpcClient): Promise<CaseResult[]> {
  const cases: Readonly<Record<string, () => Promise<void>>> = {
    'windows-answers': async () => {
      for (const size of WINDOW_SIZES) await later(client, size, 0);
    },
    'windows-silence': () => later(client, 300_000, 2000),
    'windows-requests': () => requests(client),
    'windows-stream': async () => assert.equal(await upload(client), '1800000'),
  };
  const results: CaseResult[] = [];
  for (const [name, run] of Object.entries(cases)) {
    try {
      await run();
      results.push({ name: `${prefix} ${name}` });
    } catch (error) {
      results.push({ name: `${prefix} ${name}`, failure: describeError(error) });
    }
  }
  return results;
}
