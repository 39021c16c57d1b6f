/** Encodes the meta blocks of an SST file: metaindex, properties and range deletions. */
import { fromLatin1, utf8 } from '@tessera/base';
import { ByteWriter, KIND_RANGE_DELETE, TRAILER_BYTES, writeTrailer } from '../common/coding.ts';
import { BlockBuilder, type BlockHandle, writeHandle } from './table-format.ts';

export function encodedHandle(handle: BlockHandle): Uint8Array {
  const bytes = new ByteWriter(16);
  writeHandle(bytes, handle);
  return bytes.view();
}

/** Encodes a block of named values. The input may be in any order. */
export function namedBlock(values: readonly (readonly [name: string, value: Uint8Array])[]): Uint8Array {
  const block = new BlockBuilder(new ByteWriter(1024), 1);
  for (const [name, value] of values.toSorted(([a], [b]) => (a < b ? -1 : 1))) {
    const key = utf8(name);
    block.add(key, key.length, value, 0, value.length);
  }
  block.finish();
  return block.out.view();
}

export interface RangeDeletion {
  readonly start: string;
  readonly end: string;
  readonly sequence: number;
}

/** Encodes the range deletion block. The input may be in any order. */
export function deletionBlock(deletions: readonly RangeDeletion[]): Uint8Array {
  const block = new BlockBuilder(new ByteWriter(), 1);
  const ordered = deletions.toSorted((a, b) =>
    a.start !== b.start ? (a.start < b.start ? -1 : 1) : b.sequence - a.sequence,
  );
  for (const { start, end, sequence } of ordered) {
    const key = new Uint8Array(start.length + TRAILER_BYTES);
    key.set(fromLatin1(start));
    writeTrailer(key, start.length, sequence, KIND_RANGE_DELETE);
    block.add(key, key.length, fromLatin1(end), 0, end.length);
  }
  block.finish();
  return block.out.view();
}
