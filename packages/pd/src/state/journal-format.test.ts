import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32c, Prng } from '@tessera/base';
import { ConfState, HardState } from '@tessera/proto/eraftpb';
import {
  decodeFrame,
  decodeLogHeader,
  decodeSnapshot,
  encodeFrame,
  encodeLogHeader,
  encodeSnapshotHead,
  FRAME_HEADER_BYTES,
  findFrame,
  JournalCorruptError,
  LOG_HEADER_BYTES,
  storedEntry,
} from './journal-format.ts';

/** Recomputes the checksum of the frame at `offset`, if its length is valid. */
function seal(bytes: Buffer, offset: number): void {
  const end = offset + FRAME_HEADER_BYTES + bytes.readUInt32LE(offset + 4);
  if (end > bytes.length) return;
  const body = crc32c(bytes, offset + 4, offset + 20);
  bytes.writeUInt32LE(crc32c(bytes, offset + FRAME_HEADER_BYTES, end, body), offset + 20);
}

test('journal format: malformed bytes with valid checksums yield no frame, or entries within its bounds', () => {
  const random = new Prng(4);
  const hardState = new HardState();
  for (let round = 0; round < 3000; round++) {
    const entries = Array.from({ length: random.int(0, 5) }, (_, i) =>
      storedEntry(8 + i, 3, 0, random.fill(new Uint8Array(random.int(0, 40)))),
    );
    const frames = [encodeFrame(hardState, 8, entries), encodeFrame(hardState, 20, entries)];
    const journal = Buffer.concat([encodeLogHeader(7, 9n), ...frames]);
    const bytes = Buffer.from(random.chance(0.2) ? journal.subarray(0, random.int(0, journal.length)) : journal);
    for (let changes = random.int(0, 4); changes > 0 && bytes.length > 0; changes--) {
      bytes[random.int(0, bytes.length)] = random.chance(0.6) ? random.int(0, 9) : random.int(0, 256);
    }
    if (random.chance(0.7) && bytes.length >= LOG_HEADER_BYTES + FRAME_HEADER_BYTES) seal(bytes, LOG_HEADER_BYTES);
    assert.ok([7, undefined].includes(decodeLogHeader(bytes)?.base));
    const frame = decodeFrame(bytes, LOG_HEADER_BYTES);
    if (frame !== undefined) {
      assert.ok(frame.end <= bytes.length);
      // A frame of version 1 has 4 bytes before each command and no hard state.
      const [fixed, each] = frame.hardState === undefined ? [0, 4] : [24, 13];
      const held = frame.entries.reduce((sum, { data }) => sum + each + data.length, fixed);
      assert.equal(LOG_HEADER_BYTES + FRAME_HEADER_BYTES + held, frame.end);
    }
    const found = findFrame(bytes, random.int(0, bytes.length + 1));
    assert.ok(found === undefined || decodeFrame(bytes, found) !== undefined);
  }
});

test('journal format: a bit-flipped, truncated or random snapshot is rejected with its file name', () => {
  const random = new Prng(9);
  const content = random.fill(new Uint8Array(100));
  const confState = new ConfState();
  confState.voters = [7, 2 ** 53 - 1];
  const snapshot = { index: 5, term: 3, confState, hardState: new HardState(), content };
  const good = Buffer.concat([encodeSnapshotHead(snapshot), content]);
  const read = decodeSnapshot('5.snap', good);
  assert.deepEqual([read.index, read.term, read.confState], [5, 3, confState]);
  assert.deepEqual(Buffer.from(read.content), Buffer.from(content));
  const refused = (bytes: Uint8Array): void =>
    assert.throws(
      () => decodeSnapshot('5.snap', bytes),
      (error) => error instanceof JournalCorruptError,
    );
  for (let at = 0; at < good.length; at++) {
    const bad = Buffer.from(good);
    bad[at] = (bad[at] as number) ^ (1 << (at % 8));
    refused(bad);
    refused(good.subarray(0, at));
  }
  for (let i = 0; i < 200; i++) refused(random.fill(new Uint8Array(i)));
});
