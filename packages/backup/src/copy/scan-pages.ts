/** Reads a key range in pages of bounded size, and compares two such ranges. */
import { compareBytes, successor } from '@tessera/base';
import { type KvPair, RequestRejectedError, type ScanOptions } from '@tessera/client';

/** The target size of a page. The number of keys adapts to the size of the values. */
const PAGE_BYTES = 2 * 1024 * 1024;
const PAGE_KEYS_FIRST = 32;
const PAGE_KEYS_MAX = 8192;

export type Scan = (options: ScanOptions) => AsyncIterable<KvPair>;

/** Yields only pages that have keys. */
export async function* scanPages(
  scan: Scan,
  bounds: { readonly start: Uint8Array; readonly end?: Uint8Array },
  signal: AbortSignal,
): AsyncGenerator<KvPair[], void, undefined> {
  let { start } = bounds;
  for (let limit = PAGE_KEYS_FIRST; ;) {
    const page: KvPair[] = [];
    let bytes = 0;
    try {
      for await (const pair of scan({ ...bounds, start, limit, pageSize: limit, signal })) {
        page.push(pair);
        bytes += pair.key.length + pair.value.length;
      }
    } catch (error) {
      // A store rejects a response that is too large, which happens where large values follow small ones.
      if (!(error instanceof RequestRejectedError) || limit === 1) throw error;
      limit = Math.ceil(limit / 16);
      continue;
    }
    const last = page.at(-1);
    if (last === undefined) return;
    const isFull = page.length === limit;
    start = successor(last.key);
    yield page;
    if (!isFull) return;
    limit = Math.max(1, Math.min(PAGE_KEYS_MAX, limit * 4, Math.floor((limit * PAGE_BYTES) / bytes)));
  }
}

/** A key, and the value that the target must have. An undefined value means that the key must be deleted. */
export interface Write {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

/** Yields the writes that make the target equal to the source, in batches. */
export async function* differences(
  source: AsyncIterable<KvPair[]>,
  target: AsyncIterator<KvPair[], void>,
): AsyncGenerator<Write[], void, undefined> {
  let present = (await target.next()).value;
  let at = 0;
  for await (const page of source) {
    let writes: Write[] = [];
    for (const wanted of page) {
      let isEqual = false;
      while (present !== undefined) {
        const { key, value } = present[at] as KvPair;
        const order = compareBytes(key, wanted.key);
        if (order > 0) break;
        if (order < 0) writes.push({ key, value: undefined });
        else isEqual = compareBytes(value, wanted.value) === 0;
        if (++at < present.length) continue;
        yield writes;
        [writes, present, at] = [[], (await target.next()).value, 0];
      }
      if (!isEqual) writes.push(wanted);
    }
    yield writes;
  }
  for (; present !== undefined; [present, at] = [(await target.next()).value, 0])
    yield present.slice(at).map(({ key }) => ({ key, value: undefined }));
}
