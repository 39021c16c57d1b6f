import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TesseraError } from '@tessera/base';
import { memoryProblems } from './doctor-memory.ts';

/** The waiters for block reads and for the coprocessor in one sample. */
type Sample = readonly [number, number] | 'unreachable';

/** Checks stores that return the given samples in turn, and counts the requests to each of them. */
async function check(...samplesOfStores: readonly Sample[][]): Promise<{ found: string[]; requests: number[] }> {
  const requests = samplesOfStores.map(() => 0);
  const stores = samplesOfStores.map((_, index) => ({
    id: index + 1,
    address: `store-${index + 1}`,
    status_address: String(index),
    state_name: 'Up',
  }));
  const requestStore = async (address: string): Promise<{ status: number; text: string }> => {
    const index = Number(address);
    const taken = requests[index] ?? 0;
    requests[index] = taken + 1;
    const sample = samplesOfStores[index]?.[taken] ?? assert.fail('too many samples');
    if (sample === 'unreachable') throw new TesseraError('Test:Unreachable', 'connection refused');
    const lines = [
      `tessera_memory_waiting{holder="block_reads"} ${sample[0]}`,
      `tessera_memory_waiting{holder="coprocessor"} ${sample[1]}`,
      'tessera_memory_waits_total{holder="coprocessor"} 7',
    ];
    return { status: 200, text: lines.join('\n') };
  };
  const problems = await memoryProblems({ stores: async () => stores, requestStore }, 0);
  return { found: problems.map(({ level, what }) => `${level}: ${what}`), requests };
}

test('ctl doctor: reports the work that waits for memory in every sample', async () => {
  const { found, requests } = await check(
    [[0, 0]],
    [
      [3, 1],
      [10, 0],
      [1, 1],
      [2, 1],
    ],
  );
  assert.deepEqual(found, ['warn: Store 2 (store-2) has work that keeps waiting for memory: block reads.']);
  assert.deepEqual(requests, [1, 4], 'a store without waiters is asked only once');
});

test('ctl doctor: a short wait for memory and an unreachable status port are not problems', async () => {
  const burst: Sample = [5, 5];
  const { found } = await check([burst, burst, burst, [0, 0]], ['unreachable'], [burst, 'unreachable']);
  assert.deepEqual(found, []);
});
