import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { DATA_END_KEY, dataKey } from '@tessera/codec';
import { CF, COLUMN_FAMILIES, WriteBatch } from '@tessera/engine';
import { AdminCmdType, CmdType, RaftCmdRequest, type RequestInit } from '@tessera/proto/raft_cmdpb';
import { UnknownEntryError } from '../common/errors.ts';
import { applyWrites, CommandBuilder, encodeAdmin } from './command.ts';
import { newEpoch, newPeer, newRegion } from './region.ts';

const region = newRegion(7, utf8(''), utf8(''), newEpoch(3, 9), [newPeer(1, 1)]);
const older = newRegion(7, utf8(''), utf8(''), newEpoch(3, 8), [newPeer(1, 1)]);

/** One operation of each kind, with value sizes around the thresholds at which the copy method changes. */
function writes(): WriteBatch {
  const batch = new WriteBatch();
  for (const cf of COLUMN_FAMILIES) {
    for (const size of [0, 1, 47, 48, 49, 5000])
      batch.put(cf, dataKey(utf8(`k${size}`)), new Uint8Array(size).fill(size));
    batch.put(cf, dataKey(new Uint8Array(300).fill(7)), utf8('long key'));
    batch.delete(cf, dataKey(utf8(`d${cf}`)));
  }
  batch.deleteRange(CF.default, dataKey(utf8('a')), dataKey(utf8('b')));
  batch.deleteRange(CF.write, dataKey(utf8('x')), DATA_END_KEY);
  return batch;
}

test('command: the batched writes are applied unchanged', () => {
  const builder = new CommandBuilder();
  const batch = writes();
  builder.add(region, batch);
  const applied = new WriteBatch();
  assert.equal(applyWrites(builder.take(), region, applied), true);
  assert.deepEqual(applied.encoded(), batch.encoded());
  assert.equal(applied.count, batch.count);
});

test('command: an entry is a standard raft_cmdpb message', () => {
  const builder = new CommandBuilder();
  builder.add(region, writes());
  const data = builder.take();
  assert.deepEqual(Buffer.from(RaftCmdRequest.encode(RaftCmdRequest.decode(data))), Buffer.from(data));
});

test('command: a finished entry of any size is unaffected by building the next', () => {
  const builder = new CommandBuilder();
  const taken: { readonly data: Uint8Array; readonly wanted: WriteBatch }[] = [];
  for (const [i, size] of [10, 15_000, 1_500_000, 17_500, 1_000_000, 100, 60_000, 1].entries()) {
    const wanted = new WriteBatch();
    wanted.put(CF.default, dataKey(utf8(`k${i}`)), new Uint8Array(size).fill(i + 1));
    builder.add(region, wanted);
    taken.push({ data: builder.take(), wanted });
    assert.ok(builder.empty);
  }
  for (const { data, wanted } of taken) {
    const applied = new WriteBatch();
    assert.equal(applyWrites(data, region, applied), true);
    assert.deepEqual(applied.encoded(), wanted.encoded());
  }
});

test('command: regions that build entries at the same time do not share a buffer', () => {
  const regions = [0, 1, 2].map(() => ({ builder: new CommandBuilder(), wanted: new WriteBatch() }));
  let step = 0;
  while (step < 60) {
    for (const one of regions) {
      const batch = new WriteBatch();
      step++;
      for (const target of [batch, one.wanted]) {
        target.put(CF.default, dataKey(utf8(`k${step}`)), new Uint8Array(step * 100).fill(step));
      }
      one.builder.add(region, batch);
      if (step % 7 !== 0) continue;
      const applied = new WriteBatch();
      assert.equal(applyWrites(one.builder.take(), region, applied), true);
      assert.deepEqual(applied.encoded(), one.wanted.encoded());
      one.wanted = new WriteBatch();
    }
  }
});

test('command: another version, an admin command or no writes change nothing', () => {
  const builder = new CommandBuilder();
  builder.add(region, writes());
  const data = builder.take();
  const applied = new WriteBatch();
  assert.equal(applyWrites(data, older, applied), false);
  const compactLog = { compactIndex: 5, compactTerm: 5 };
  assert.equal(
    applyWrites(encodeAdmin(region, { cmdType: AdminCmdType.CompactLog, compactLog }), region, applied),
    false,
  );
  assert.equal(applyWrites(RaftCmdRequest.encode({ header: { regionEpoch: newEpoch(3, 9) } }), region, applied), true);
  assert.equal(applied.count, 0);
});

const header = { regionId: 7, peer: { id: 3, storeId: 4 }, regionEpoch: newEpoch(3, 9), term: 5, uuid: utf8('u') };

test('command: TiKV entries with extra header fields, an unnamed default CF, reads or notify-only deletions are applied', () => {
  const known = RaftCmdRequest.encode({
    header,
    requests: [
      { cmdType: CmdType.Put, put: { cf: 'lock', key: utf8('k'), value: utf8('v') } },
      { cmdType: CmdType.Snap, snap: {} },
      { cmdType: CmdType.Put, put: { key: utf8('d'), value: utf8('w') } },
      {
        cmdType: CmdType.DeleteRange,
        deleteRange: { cf: 'write', startKey: utf8('a'), endKey: utf8('z'), notifyOnly: true },
      },
    ],
  });
  const applied = new WriteBatch();
  assert.equal(applyWrites(known, region, applied), true);
  const wanted = new WriteBatch();
  wanted.put(CF.lock, dataKey(utf8('k')), utf8('v'));
  wanted.put(CF.default, dataKey(utf8('d')), utf8('w'));
  assert.deepEqual(applied.encoded(), wanted.encoded());
});

test('command: nothing that may have had an effect elsewhere is skipped', () => {
  const put = { cmdType: CmdType.Put, put: { cf: 'lock', key: utf8('k'), value: utf8('v') } };
  const encode = (...requests: RequestInit[]): Uint8Array => RaftCmdRequest.encode({ header, requests });
  const unknown = { cmdType: CmdType.Prewrite, prewrite: {} };
  const refuses = (data: Uint8Array, why: RegExp): void => {
    assert.throws(
      () => applyWrites(data, region, new WriteBatch()),
      (error) => error instanceof UnknownEntryError && why.test(error.message),
    );
    // With a stale epoch, the command had no effect on any replica.
    assert.equal(applyWrites(data, older, new WriteBatch()), false);
  };
  refuses(encode(put, unknown), /Prewrite/);
  refuses(encode({ cmdType: 77 }), /type 77/);
  refuses(encode({ ...put, cmdType: CmdType.Delete }), /Delete/);
  refuses(encode({ cmdType: CmdType.Put, put: { cf: 'other', key: utf8('k'), value: utf8('v') } }), /family "other"/);
  // Field 1000 of the command, length-delimited, four bytes.
  refuses(new Uint8Array([...encode(put), 0xc2, 0x3e, 4, 1, 2, 3, 4]), /field 1000/);
});
