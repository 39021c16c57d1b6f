import assert from 'node:assert/strict';
import { it } from 'node:test';
import { concatBytes, giveChunk, Prng, SPARE_CHUNK_BYTES } from '@tessera/base';
import { ScanResponse } from '@tessera/proto/kvrpcpb';
import { PairWriter } from './pair-writer.ts';
import { giveArena, takeArena } from './spare-arenas.ts';

it('pair writer: interleaved responses of drawn sizes stay intact while their chunks are reused', () => {
  const random = new Prng(1);
  const source = random.fill(new Uint8Array(3 * SPARE_CHUNK_BYTES));
  const draw = (most: number): Uint8Array => {
    const length = random.pick([0, random.int(0, 100), random.int(0, most), most - random.int(0, 60)]);
    const start = random.int(0, source.length - length + 1);
    return source.subarray(start, start + length);
  };
  const open = () => {
    const arena = takeArena();
    return { arena, out: new PairWriter(arena), pairs: [] as [Uint8Array, Uint8Array, bigint][] };
  };
  const responses = [open(), open(), open()];
  for (let step = 0; step < 1500; step++) {
    const at = random.int(0, responses.length);
    const { arena, out, pairs } = responses[at] as ReturnType<typeof open>;
    const [key, value] = [draw(4096), draw(random.pick([1, 2]) * SPARE_CHUNK_BYTES)];
    const commitTs = random.pick([0n, 2n ** 63n]);
    out.add(key, value, value.length, commitTs);
    pairs.push([key, value, commitTs]);
    if (!random.chance(0.2)) continue;
    out.answer({
      doneEncoded: (fields, before = []) => {
        const found = ScanResponse.decode(concatBytes(...before, fields)).pairs;
        assert.equal(found.length, pairs.length);
        for (const [i, [ownKey, ownValue, ownTs]] of pairs.entries()) {
          const pair = found[i] as (typeof found)[0];
          assert.deepEqual([Buffer.compare(pair.key, ownKey), Buffer.compare(pair.value, ownValue)], [0, 0]);
          assert.equal(pair.commitTs, ownTs);
        }
        for (const chunk of before) giveChunk(chunk.fill(0xff));
      },
    });
    giveArena(arena);
    responses[at] = open();
  }
});
