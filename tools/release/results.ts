/** The file in which `npm run release-check` records its results. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';

export const RESULTS_FILE = 'tests/releases/results.json';

export interface Result {
  readonly status: 'passed' | 'failed' | 'not run';
  readonly commit: string;
  /** The versions of Node.js and of the other software that the check needs. */
  readonly versions: Readonly<Record<string, string>>;
  /** The missing programs, or the last line of the output. */
  readonly summary: string;
  /** The command, with its seed. */
  readonly command?: string;
  readonly seconds?: number;
}

export interface Results {
  /** The version of Tessera that was checked. */
  readonly version: string;
  readonly checks: Record<string, Result>;
}

/** The results of another version are ignored. */
export function readResults(path: string, version: string): Results {
  const stored = existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as Results) : undefined;
  return stored?.version === version ? stored : { version, checks: {} };
}

export function writeResults(path: string, results: Results): void {
  writeFileSync(`${path}.tmp`, `${JSON.stringify(results, undefined, 2)}\n`);
  renameSync(`${path}.tmp`, path);
}
