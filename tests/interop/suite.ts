/**
 * An interop suite is a test program that uses a third-party client. Builds go to a cache outside the repository,
 * because a client's dependencies take minutes to build and do not change.
 */
import { mkdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

/** The playground's API version: V1 without or with TTL, or V2 with keyspaces. */
export type Mode = 'v1' | 'v1ttl' | 'v2';

export interface Target {
  readonly mode: Mode;
  /** `host:port` of the placement driver. */
  readonly pd: string;
  /** Whether stores are being killed, so that in-memory locks are lost and clients time out. */
  readonly hurt: boolean;
}

export interface CaseResult {
  readonly name: string;
  /** Absent when the case passed. */
  readonly failure?: string;
}

interface AnySuite {
  readonly name: string;
  /** Returns a one-line reason why the suite cannot run on this machine, or undefined if it can. */
  missing(): string | undefined;
  /** Fetches and builds. Throws when that fails. */
  prepare(): Promise<void>;
}

/** A suite that runs against an existing cluster. */
export interface Suite extends AnySuite {
  readonly modes: readonly Mode[];
  run(target: Target): Promise<CaseResult[]>;
}

/** A suite that starts its own cluster and injects faults for the given minutes. 0 means the shortest useful run. */
export interface ScenarioSuite extends AnySuite {
  run(minutes: number): Promise<CaseResult[]>;
}

export const CACHE = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'tessera-interop');
mkdirSync(CACHE, { recursive: true });

/** Fetching and compiling a client's dependencies for the first time is slow on a small machine. */
export const BUILD_TIMEOUT_MS = 20 * 60_000;
export const RUN_TIMEOUT_MS = 5 * 60_000;

/** Parses the `ok NAME` and `FAIL NAME: reason` lines that the test programs print. */
export function parseCases(output: string): CaseResult[] {
  const results: CaseResult[] = [];
  for (const line of output.split('\n')) {
    const match = /^(?:ok (\S+)|FAIL (\S+): (.*))$/.exec(line);
    if (match?.[1] !== undefined) results.push({ name: match[1] });
    else if (match?.[2] !== undefined) results.push({ name: match[2], failure: match[3] ?? '' });
  }
  return results;
}
