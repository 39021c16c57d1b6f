/** The standard properties of an SST file, under RocksDB's names. */
import { utf8 } from '@tessera/base';
import { CF_NAMES, type ColumnFamily } from '../../kv-engine.ts';
import { ByteWriter } from '../common/coding.ts';
import type { Compression } from './sealed-block.ts';
import { FORMAT_VERSION, POSITIONAL_FORMAT_VERSION } from './table-footer.ts';
import { fixed32 } from './table-format.ts';
import { FILE_NUMBER } from './table-layout.ts';

export interface TableFacts {
  readonly cf: ColumnFamily;
  readonly compression: Compression;
  readonly forRocksDb: boolean;
  /** 0 for a file that does not belong to an engine. */
  readonly fileNumber: number;
  /** Both `entries` and `deletions` include range deletions. */
  readonly entries: number;
  readonly deletions: number;
  readonly rangeDeletions: number;
  readonly rawKeyBytes: number;
  readonly rawValueBytes: number;
  readonly dataBlocks: number;
  readonly dataSize: number;
  readonly indexSize: number;
  readonly filterSize: number;
}

export function tableProperties(facts: TableFacts): Map<string, Uint8Array> {
  const numbers: Record<string, number> = {
    'rocksdb.data.size': facts.dataSize,
    'rocksdb.deleted.keys': facts.deletions,
    'rocksdb.filter.size': facts.filterSize,
    'rocksdb.fixed.key.length': 0,
    'rocksdb.format.version': facts.fileNumber === 0 ? FORMAT_VERSION : POSITIONAL_FORMAT_VERSION,
    'rocksdb.index.key.is.user.key': 1,
    'rocksdb.index.size': facts.indexSize,
    'rocksdb.index.value.is.delta.encoded': 0,
    'rocksdb.merge.operands': 0,
    'rocksdb.num.data.blocks': facts.dataBlocks,
    'rocksdb.num.entries': facts.entries,
    'rocksdb.num.range-deletions': facts.rangeDeletions,
    'rocksdb.raw.key.size': facts.rawKeyBytes,
    'rocksdb.raw.value.size': facts.rawValueBytes,
  };
  if (facts.fileNumber !== 0) numbers[FILE_NUMBER] = facts.fileNumber;
  const texts: Record<string, string> = {
    'rocksdb.block.based.table.prefix.filtering': '0',
    'rocksdb.block.based.table.whole.key.filtering': '1',
    'rocksdb.comparator': 'leveldb.BytewiseComparator',
    'rocksdb.compression': facts.compression === 'zstd' ? 'ZSTD' : 'NoCompression',
    'rocksdb.merge.operator': 'nullptr',
    'rocksdb.prefix.extractor.name': 'nullptr',
    'rocksdb.property.collectors': '[]',
  };
  const values = new Map<string, Uint8Array>([['rocksdb.block.based.table.index.type', fixed32(0)]]);
  if (facts.forRocksDb) {
    // RocksDB ingests only files with these `SstFileWriter` properties. The column family ID is omitted, because
    // RocksDB's IDs may differ.
    values.set('rocksdb.external_sst_file.version', fixed32(2));
    values.set('rocksdb.external_sst_file.global_seqno', new Uint8Array(8));
  } else {
    numbers['rocksdb.column.family.id'] = facts.cf;
    texts['rocksdb.column.family.name'] = CF_NAMES[facts.cf];
  }
  for (const [name, value] of Object.entries(numbers)) {
    const writer = new ByteWriter(10);
    writer.varint(value);
    values.set(name, writer.take());
  }
  for (const [name, value] of Object.entries(texts)) values.set(name, utf8(value));
  return values;
}
