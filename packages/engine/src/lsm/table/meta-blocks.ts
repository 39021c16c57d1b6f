/**
 * Decodes the meta blocks of an SST file: metaindex, properties and range deletions. `path` and `offset` are used in
 * errors.
 */
import { fromUtf8, latin1 } from '@tessera/base';
import { ByteReader, corruption, KIND_RANGE_DELETE, readSequence, TRAILER_BYTES } from '../common/coding.ts';
import { RangeTombstones } from './range-tombstones.ts';
import { BLOCK_TRAILER_BYTES } from './sealed-block.ts';
import { type BlockHandle, eachEntry, readHandle } from './table-format.ts';

/** Returns the handles of the other blocks by name. Each block must end before `footerAt`. */
export function readMetaindex(
  block: Uint8Array,
  path: string,
  offset: number,
  footerAt: number,
): Map<string, BlockHandle> {
  const handles = new Map<string, BlockHandle>();
  eachEntry(block, path, offset, (key, value) => {
    const handle = readHandle(new ByteReader(value, path, offset));
    if (handle.offset + handle.size + BLOCK_TRAILER_BYTES > footerAt) {
      throw corruption(path, offset, 'metaindex points past the end of the file');
    }
    handles.set(fromUtf8(key), handle);
  });
  return handles;
}

export function readProperties(block: Uint8Array, path: string, offset: number): Map<string, Uint8Array> {
  const properties = new Map<string, Uint8Array>();
  eachEntry(block, path, offset, (key, value) => {
    properties.set(fromUtf8(key), value.slice());
  });
  return properties;
}

/** If `globalSequence` is positive, it replaces the sequence number of every range deletion. */
export function readTombstones(
  block: Uint8Array,
  path: string,
  offset: number,
  globalSequence: number,
): RangeTombstones {
  const tombstones = new RangeTombstones();
  eachEntry(block, path, offset, (key, value) => {
    const end = key.length - TRAILER_BYTES;
    if (end < 0 || key[end] !== KIND_RANGE_DELETE)
      throw corruption(path, offset, 'invalid entry in the range deletion block');
    const sequence = globalSequence > 0 ? globalSequence : readSequence(key, end);
    tombstones.add(latin1(key, 0, end), latin1(value), sequence);
  });
  return tombstones;
}
