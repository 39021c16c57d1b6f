/** Takes the commands of the maintenance test from the manual, so that the test fails if the two differ. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Maps the example values of the manual to those of the test. */
export type Values = Readonly<Record<string, string>>;

function pageText(page: string): string {
  return readFileSync(join(import.meta.dirname, '../../docs/operations', `${page}.md`), 'utf8');
}

/** Returns the arguments of a `tessera` command that the page contains, with whole words replaced. */
export function manualCommand(page: string, command: string, values: Values = {}): string[] {
  assert.ok(pageText(page).includes(command), `${page}.md does not contain: ${command}`);
  return command
    .replace(/^tessera /, '')
    .split(' ')
    .map((word) => values[word] ?? word);
}

/** Returns the page's first code block that contains `marker`. */
export function manualBlock(page: string, marker: string, values: Values = {}): string {
  const blocks = [...pageText(page).matchAll(/```\w+\n(.*?)```/gs)].map(([, block = '']) => block);
  let block = blocks.find((text) => text.includes(marker));
  assert.ok(block !== undefined, `${page}.md has no code block with: ${marker}`);
  for (const [example, value] of Object.entries(values)) block = block.replaceAll(example, value);
  return block;
}
