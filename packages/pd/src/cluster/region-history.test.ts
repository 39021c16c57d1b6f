import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { RegionHistory } from './region-history.ts';

const REGIONS = 50;

/** Returns the changes for a member that has seen everything before `index`, or undefined if it needs a full sync. */
function since(history: RegionHistory, index: number): number[] | undefined {
  if (!history.reaches(index)) return undefined;
  const heard: number[] = [];
  for (let at = index; at < history.next;) {
    const { ids, next } = history.from(at, 7);
    heard.push(...ids.filter((id) => id !== 0));
    at = next;
  }
  return heard;
}

test('region history: a lagging member receives all new changes across leader changes', async () => {
  // There are three members. Each step is either a leader change or a region change that some followers receive.
  const step = fc.oneof(
    fc.record({
      kind: fc.constant('change' as const),
      id: fc.integer({ min: 1, max: 9 }),
      hear: fc.array(fc.boolean(), { minLength: 3, maxLength: 3 }),
    }),
    fc.record({ kind: fc.constant('lead' as const), who: fc.nat(2) }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const members = [0, 1, 2].map(() => ({ history: new RegionHistory(0), seen: new Map<number, number>() }));
      let [leader, term, version] = [0, 1, 0];
      const at = (i: number) => members[i] as (typeof members)[number];
      at(0).history.lead(1);
      const catchUp = (i: number): void => {
        const [self, first] = [at(i), at(leader)];
        if (i === leader) return;
        const from = self.history.next;
        const heard = from === 0 ? undefined : since(first.history, from);
        if (heard === undefined) {
          self.seen = new Map(first.seen);
          self.history.restart(first.history.next);
          return;
        }
        for (let index = from; index < first.history.next;) {
          const { ids, next } = first.history.from(index, 1);
          const start = next - ids.length;
          self.history.skipTo(start);
          for (const id of ids) {
            self.history.record(id, REGIONS);
            if (id !== 0) self.seen.set(id, first.seen.get(id) ?? 0);
          }
          index = next;
        }
        self.history.skipTo(first.history.next);
      };
      for (const one of steps) {
        if (one.kind === 'lead') {
          leader = one.who;
          at(leader).history.lead(++term);
          continue;
        }
        // Heartbeats go to the leader.
        at(leader).seen.set(one.id, ++version);
        at(leader).history.record(one.id, REGIONS);
        for (const [i, hears] of one.hear.entries()) if (hears) catchUp(i);
      }
      for (const i of [0, 1, 2]) catchUp(i);
      for (const { seen } of members) {
        for (const [id, reported] of at(leader).seen) assert.equal(seen.get(id), reported);
      }
    }),
    { numRuns: 500 },
  );
});

test('region history: the oldest changes are dropped, and the gap is detected', () => {
  const history = new RegionHistory(0);
  history.lead(1);
  const start = history.next;
  for (let i = 1; i <= 100_000; i++) history.record(i, 40_000);
  assert.equal(history.reaches(start), false);
  assert.equal(history.reaches(start + 30_000), false);
  const heard = since(history, start + 70_000) ?? [];
  assert.deepEqual([heard.length, heard[0], heard.at(-1)], [30_000, 70_001, 100_000]);
  assert.deepEqual(since(history, history.next), []);
  assert.equal(since(history, history.next + 1), undefined);
});
