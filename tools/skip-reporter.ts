/** A reporter for the test runner that fails the run if `.ci/skips.json` does not explain why a test was skipped. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestEvent } from 'node:test/reporters';
import { ROOT } from './house.ts';

interface AllowedSkip {
  /** A regular expression for the reason that the test gives. */
  readonly reason: string;
  /** The skip is not allowed on a machine that has this installer. */
  readonly onlyWithout?: string;
}

function isExplained(reason: string): boolean {
  const allowed: AllowedSkip[] = JSON.parse(readFileSync(join(ROOT, '.ci/skips.json'), 'utf8'));
  return allowed.some(
    ({ reason: pattern, onlyWithout }) =>
      new RegExp(pattern).test(reason) &&
      (onlyWithout === undefined || spawnSync(onlyWithout, ['--version']).error !== undefined),
  );
}

export default async function* reportSkips(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  const lines: string[] = [];
  for await (const { type, data } of events) {
    const reason = type === 'test:pass' && (data.skip ?? data.todo);
    if (reason && !isExplained(`${reason}`))
      lines.push(`skipped without an entry in .ci/skips.json: ${data.name} (${reason})\n`);
  }
  if (lines.length > 0) process.exitCode = 1;
  yield* lines;
}
