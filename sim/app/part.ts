/** A part of the application workload. Each has its own keys and its own model. */
import { isDeepStrictEqual } from 'node:util';
import { fromUtf8, type Prng } from '@tessera/base';
import { Layout, namespacePrefix } from '@tessera/kv-format';
import { CheckFailure } from '../checks/check-failure.ts';
import type { AppProcess } from './app-process.ts';

export interface SplitKey {
  readonly key: Uint8Array;
  readonly isRaw: boolean;
}

/** An error ends a method as a failed call, and fails the run unless the run explains it (`checks/failure-causes.ts`). */
export interface Part {
  /** Runs one operation. A process runs one operation of each part at a time. */
  act(app: AppProcess, prng: Prng): Promise<void>;
  /** Checks the final state after all operations have ended. It is repeated until it returns true. */
  finish(app: AppProcess, prng: Prng): Promise<boolean>;
  /** Returns a key among the part's data. */
  splitKey(prng: Prng): SplitKey;
}

/** A check of two new processes, which runs alone after the final checks of all parts. It may skip time. */
export type QuietCheck = (app: AppProcess, other: AppProcess, prng: Prng) => Promise<void>;

export const LAYOUT: Layout = new Layout('default');
/** The prefix of the keys that are written without the key-value API. */
export const CLIENT_PREFIX = '~app/';
const ENTRY_PREFIX = fromUtf8(namespacePrefix('default'));

/** Whether a key, decoded as UTF-8, belongs to the application. It has no tables if another workload runs. */
export function isApplicationKey(key: string): boolean {
  return key.startsWith(CLIENT_PREFIX) || key.startsWith(ENTRY_PREFIX);
}

/** A duration that outlasts all jumps of time in a run. */
export const FOREVER_MS = 1e12;

/** Returns whether a call fails with an error that the manual promises. Any other error is thrown. */
export async function rejects(
  call: Promise<unknown>,
  type: abstract new (...args: never[]) => Error,
): Promise<boolean> {
  try {
    await call;
    return false;
  } catch (error) {
    if (error instanceof type) return true;
    throw error;
  }
}

export function expect(condition: boolean, violation: string): asserts condition {
  if (!condition) throw new CheckFailure('application', violation);
}

export function expectEqual(actual: unknown, expected: unknown, subject: string): void {
  if (isDeepStrictEqual(actual, expected)) return;
  const show = (value: unknown): string =>
    String(JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? `${part}n` : part))).slice(0, 300);
  expect(false, `${subject}: ${show(actual)} instead of ${show(expected)}`);
}

export async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}
