/**
 * Lets loops over strings read and write four bytes at a time, which is about three times as fast as single bytes.
 *
 * That needs a `DataView`, and creating one costs as much as reading a hundred bytes. Most strings of a batch are in a few
 * engine blocks, slabs and sinks, so the views of the latest buffers are kept until the time slice ends.
 */
import { EMPTY_BYTES, viewOf } from '@tessera/base';

/** A smaller buffer is probably a single row or constant, whose view would be used only once. */
export const VIEWED_BYTES_MIN = 1024;
/** A scan alternates between the blocks of a few sorted runs, and a function adds a sink and two slab buffers. */
const KEPT_VIEWS = 8;
const NO_VIEW = new DataView(new ArrayBuffer(0));

const buffers = new Array<Uint8Array>(KEPT_VIEWS).fill(EMPTY_BYTES);
const views = new Array<DataView>(KEPT_VIEWS).fill(NO_VIEW);
const oldest = new Int32Array(1);

/** Returns a view of all of `bytes`, or undefined if the caller should read single bytes. */
// HOT
export function wordViewOf(bytes: Uint8Array): DataView | undefined {
  if (bytes.length < VIEWED_BYTES_MIN) return undefined;
  for (let i = 0; i < KEPT_VIEWS; i++) if (buffers[i] === bytes) return views[i];
  return addView(bytes);
}

function addView(bytes: Uint8Array): DataView {
  const at = oldest[0] as number;
  oldest[0] = (at + 1) % KEPT_VIEWS;
  buffers[at] = bytes;
  return (views[at] = viewOf(bytes));
}

/** Drops all views, so that they do not keep a memtable or a large value alive. */
export function forgetWordViews(): void {
  for (let i = 0; i < KEPT_VIEWS; i++) {
    buffers[i] = EMPTY_BYTES;
    views[i] = NO_VIEW;
  }
  oldest[0] = 0;
}
