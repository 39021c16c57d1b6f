/**
 * The locations of an SST file's parts, and the properties that determine how to read them. RocksDB and pebble write
 * more variants than Tessera does.
 */
import { fromUtf8 } from '@tessera/base';
import { EngineError } from '../../kv-engine.ts';
import { ByteReader, corruption } from '../common/coding.ts';
import { numberOfName, originalName } from '../common/files.ts';
import type { BlockHandle, IndexShape } from './table-format.ts';

/** Small metadata that is read once and kept in memory. */
export interface Layout {
  readonly index: BlockHandle;
  readonly filter: BlockHandle | undefined;
  readonly isVersioned: boolean;
  readonly properties: ReadonlyMap<string, Uint8Array>;
}

/**
 * RocksDB's `IndexType` for a partitioned index. Lower types use one block, and the next type stores each block's first
 * key in its values.
 */
const TWO_LEVELS = 2;

export function indexShapeOf(layout: Layout): IndexShape {
  return {
    userKeys: propertyNumber(layout, 'rocksdb.index.key.is.user.key') === 1,
    deltaValues: propertyNumber(layout, 'rocksdb.index.value.is.delta.encoded') === 1,
  };
}

export function hasTwoLevels(layout: Layout): boolean {
  return indexKindOf(layout) === TWO_LEVELS;
}

/** Throws if the SST file at `path` uses an unsupported feature. */
export function checkSupported(layout: Layout, path: string): void {
  const comparator = layout.properties.get('rocksdb.comparator');
  if (comparator !== undefined && fromUtf8(comparator) !== 'leveldb.BytewiseComparator') {
    throw new EngineError('KV:Engine:Invalid', `${path}: comparator ${fromUtf8(comparator)} is not supported`);
  }
  if (indexKindOf(layout) > TWO_LEVELS) {
    throw new EngineError('KV:Engine:Invalid', `${path}: indexes with first keys are not supported`);
  }
  if (propertyNumber(layout, 'rocksdb.merge.operands') > 0) {
    throw new EngineError('KV:Engine:Invalid', `${path}: merge operands are not supported`);
  }
}

/** The property with the number under which an engine wrote the file. */
export const FILE_NUMBER = 'tessera.file.number';

/** Throws if `path` is the name of one engine file, but has the contents of another. */
export function checkFileNumber(layout: Layout, path: string): void {
  const found = propertyNumber(layout, FILE_NUMBER);
  const named = numberOfName(originalName(path))?.number ?? found;
  if (found !== 0 && found !== named) throw corruption(path, 0, `found the contents of SST file ${found}`);
}

/** Returns the mean factor by which the data blocks grow when they are decompressed, and at least 1. */
export function expansionOf(layout: Layout): number {
  const rawBytes = propertyNumber(layout, 'rocksdb.raw.key.size') + propertyNumber(layout, 'rocksdb.raw.value.size');
  return Math.max(1, rawBytes / (propertyNumber(layout, 'rocksdb.data.size') || Number.POSITIVE_INFINITY));
}

function indexKindOf({ properties }: Layout): number {
  return properties.get('rocksdb.block.based.table.index.type')?.[0] ?? 0;
}

function propertyNumber(layout: Layout, name: string): number {
  const value = layout.properties.get(name);
  return value === undefined ? 0 : new ByteReader(value, name).varint();
}
