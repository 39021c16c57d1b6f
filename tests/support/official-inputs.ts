/** Opt-in tests take the official programs, alert rules and dashboards from paths that the environment names. */
import { join } from 'node:path';

/** Returns the value of a variable. Without it the command fails, so that it cannot be taken for a test that has passed. */
export function needed(variable: string): string {
  const value = process.env[variable] ?? '';
  if (value !== '') return value;
  console.error(`nothing has run: ${variable} is not set; see the README of this test`);
  process.exit(1);
}

export function officialFile(project: 'TIKV' | 'PD' | 'TIDB', path: string): string {
  return join(needed(`${project}_SOURCE`), project === 'TIDB' ? 'pkg/metrics' : 'metrics', path);
}
