/**
 * Measures a key range more accurately than `estimates.ts`. The size samples of an SST file divide it into sections, and
 * do not show how much of a section is in the range. That matters for a range with few keys or bytes next to one with
 * many, so such sections are read. The keys of memtables are all counted, because sampling them misses rare large values.
 */
import { EMPTY_BYTES, fromLatin1, partitionPoint } from '@tessera/base';
import type { ColumnFamily, RangeStats } from '../../kv-engine.ts';
import type { SizeSample } from '../../table-summary.ts';
import { compareRanges, KIND_BLOB, SEQUENCE_MAX } from '../common/coding.ts';
import type { Memtable } from '../memtable/memtable.ts';
import { decodeBlobIndex, indexedValueBytes } from '../table/blob-format.ts';
import { BlockCursor } from '../table/block-cursor.ts';
import type { TableFile } from '../version/version.ts';
import { allSamples, fromSamples, type Part, rangeStatsOf } from './estimates.ts';
import type { View } from './view.ts';

/** The sections that are not read have at most this share of the result, which is then wrong by at most half of that. */
const UNCERTAIN_SHARE_MAX = 0.25;
/** Each range deletion adds a piece. Beyond this many in one file or memtable, they are estimated. */
const PIECES_MAX = 16; // DRAWN: 2
const STEP_KEYS = 8192; // DRAWN: 4
const STEP_BYTES = 64 * 1024; // DRAWN: 200
const REMEMBERED_MAX = 4096; // DRAWN: 2

/** Regions are measured periodically, and their boundaries rarely change. */
const remembered = new WeakMap<TableFile, Map<string, Part>>();

type Pause = () => Promise<void>;

const idOf = (start: string, end: string): string => `${start.length}:${start}${end}`;
const sumOf = (a: Part, b: Part): Part => ({ sizeBytes: a.sizeBytes + b.sizeBytes, keys: a.keys + b.keys });
const NOTHING: Part = { sizeBytes: 0, keys: 0 };

/** The caller must keep `view` alive. `pause` is called between steps of about a millisecond. */
export async function measureRange(
  view: View,
  cf: ColumnFamily,
  startKey: Uint8Array,
  endKey: Uint8Array,
  pause: Pause,
): Promise<RangeStats> {
  const pieces = new Map<TableFile | Memtable, Map<string, { start: string; end: string; part?: Part }>>();
  const total = (): RangeStats =>
    rangeStatsOf(view, cf, startKey, endKey, (source, _, start, end = '') => {
      const ofSource = pieces.get(source) ?? new Map();
      const id = idOf(start, end);
      if (!ofSource.has(id) && ofSource.size < PIECES_MAX) pieces.set(source, ofSource.set(id, { start, end }));
      return ofSource.get(id)?.part ?? fromSamples(source, cf, start, end);
    });
  total();
  const all = [...pieces].flatMap(([source, ofSource]) => [...ofSource.values()].map((piece) => ({ source, piece })));
  let uncertain = NOTHING;
  for (const { source, piece } of all) {
    if ('table' in source) uncertain = sumOf(uncertain, divide(source, piece.start, piece.end).uncertain);
    else piece.part = await countMemtable(source, cf, fromLatin1(piece.start), fromLatin1(piece.end), pause);
  }
  const rough = total();
  if (uncertain.sizeBytes <= UNCERTAIN_SHARE_MAX * rough.rawBytes && uncertain.keys <= UNCERTAIN_SHARE_MAX * rough.keys)
    return rough;
  for (const { source, piece } of all) {
    if ('table' in source) piece.part = await countFile(view, source, piece.start, piece.end, pause);
  }
  return total();
}

async function countMemtable(
  memtable: Memtable,
  cf: ColumnFamily,
  start: Uint8Array,
  end: Uint8Array,
  pause: Pause,
): Promise<Part> {
  let [part, from] = [NOTHING, start];
  for (const to of [...memtable.dividingKeys(cf, start, end, STEP_KEYS), end]) {
    if (from !== start) await pause();
    part = sumOf(part, memtable.stats(cf, from, to, Number.POSITIVE_INFINITY));
    from = to;
  }
  return part;
}

/** Returns the sections that are wholly in the range, those that are partly in it, and the range's `edges` in those. */
function divide(
  file: TableFile,
  start: string,
  end: string,
): { certain: Part; uncertain: Part; edges: [string, string][] } {
  const samples = allSamples(file);
  const found = { certain: NOTHING, uncertain: NOTHING, edges: [] as [string, string][] };
  for (
    let i = partitionPoint(samples.length, (at) => (samples[at] as SizeSample).key < start);
    i < samples.length;
    i++
  ) {
    const [before, last] = [samples[i - 1], samples[i] as SizeSample];
    const [from, to] = [before === undefined ? file.smallest : `${before.key}\0`, `${last.key}\0`];
    if (from >= end) break;
    const section = {
      sizeBytes: last.sizeBytes - (before?.sizeBytes ?? 0),
      keys: last.entries - (before?.entries ?? 0),
    };
    if (from >= start && to <= end) found.certain = sumOf(found.certain, section);
    else {
      found.uncertain = sumOf(found.uncertain, section);
      found.edges.push([from > start ? from : start, to < end ? to : end]);
    }
  }
  return found;
}

async function countFile(view: View, file: TableFile, start: string, end: string, pause: Pause): Promise<Part> {
  const { certain, edges } = divide(file, start, end);
  const known = remembered.get(file) ?? new Map<string, Part>();
  let part = certain;
  for (const [from, to] of edges) {
    const edge = known.get(idOf(from, to)) ?? (await countEntries(view, file, fromLatin1(from), fromLatin1(to), pause));
    if (known.size < REMEMBERED_MAX) remembered.set(file, known.set(idOf(from, to), edge));
    part = sumOf(part, edge);
  }
  return part;
}

async function countEntries(
  view: View,
  { table }: TableFile,
  start: Uint8Array,
  end: Uint8Array,
  pause: Pause,
): Promise<Part> {
  const meta = await table.loadMeta(false);
  const last = Math.min(meta.find(end), table.blockCount - 1);
  const cursor = new BlockCursor();
  const part = { ...NOTHING };
  for (let next = meta.find(start); next <= last; await pause()) {
    const { blocks } = await table.loadRun(next, table.lastWithin(next, last, STEP_BYTES), EMPTY_BYTES);
    next += blocks.length;
    for (const block of blocks) {
      cursor.enter(block);
      for (let isValid = cursor.seekInBlock(start, SEQUENCE_MAX); isValid; isValid = cursor.nextInBlock()) {
        const { keyBytes, keyStart, keyEnd } = cursor;
        if (compareRanges(keyBytes, keyStart, keyEnd, end, 0, end.length) >= 0) break;
        part.keys++;
        part.sizeBytes += keyEnd - keyStart + valueBytesAt(cursor, view, table.path);
      }
    }
  }
  return part;
}

function valueBytesAt(
  { kind, valueBytes, valueStart, valueEnd }: BlockCursor,
  { version }: View,
  path: string,
): number {
  if (kind !== KIND_BLOB) return valueEnd - valueStart;
  const reference = decodeBlobIndex(valueBytes, valueStart, valueEnd, path);
  const file = version.blobs.get(reference.number)?.file;
  const meanRatio = file === undefined ? 1 : file.valueBytes / file.recordBytes;
  return indexedValueBytes(valueBytes, valueEnd, reference) ?? reference.size * meanRatio;
}
