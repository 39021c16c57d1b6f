import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createMemoryEnv } from '@tessera/env/memory';
import { Leadership } from './leadership.ts';
import type { MemberParts } from './leading.ts';
import type { Forwarding } from './members/forwarding.ts';

test('leadership: a member that is elected while it shuts down does not start to lead', () => {
  let changed = (): void => undefined;
  const log = {
    leadingTerm: undefined as number | undefined,
    onLeadership: (listener: () => void) => {
      changed = listener;
    },
    onApplied: () => undefined,
  };
  const terms: number[] = [];
  const observer = { leads: (term: number) => terms.push(term) };
  const parts = { env: createMemoryEnv(), group: { log }, observer } as unknown as MemberParts;
  const leadership = new Leadership(parts, {} as Forwarding);
  log.leadingTerm = 1;
  changed();
  leadership.close();
  log.leadingTerm = 2;
  changed();
  assert.deepEqual(terms, [1]);
});
