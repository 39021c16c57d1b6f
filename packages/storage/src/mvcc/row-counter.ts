/**
 * Counts the rows of ranges in pieces, and leaves a tally of each piece with the engine. A later count adds the tallies
 * that are still true, and reads only the rest.
 */
import { compareBytes, equalBytes, type KeySpan, successor } from '@tessera/base';
import { txnDataKey, userKeyOfDataKey } from '@tessera/codec';
import type { DataRange, EngineSnapshot, Tally } from '@tessera/engine';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { ReadView } from './lock-info.ts';
import { MvccRows } from './mvcc-rows.ts';

/** A write makes the next count read this many rows again. */
const PIECE_ROWS = 1024; // DRAWN: 1, 4
/** The work of one step, and that of a seek or a tally, in rows. */
const STEP_ROWS = 2048; // DRAWN: 1
const SEEK_ROWS = 16;

/** The part of a range that is being read. It ends early after {@link PIECE_ROWS}. */
interface Piece extends DataRange {
  rows: number;
  bytes: number;
}

export class RowCounter {
  readonly cursor: MvccRows;
  /** It does not exceed `most`. */
  rows = 0;
  /** The size of the user keys and values, if the counter measures them. */
  bytes = 0;
  readonly #data: EngineSnapshot;
  readonly #view: ReadView;
  readonly #ranges: readonly KeySpan[];
  readonly #most: number;
  readonly #measures: boolean;
  #index = 0;
  /** What remains of the current range, in data keys. */
  #rest: DataRange | undefined;
  #piece: Piece | undefined;

  /** The ranges have user keys, and are sorted and disjoint. */
  constructor(data: EngineSnapshot, view: ReadView, ranges: readonly KeySpan[], most: number, measures: boolean) {
    this.cursor = new MvccRows(data, view, { keyOnly: !measures });
    this.#data = data;
    this.#view = view;
    this.#ranges = ranges;
    this.#most = most;
    this.#measures = measures;
  }

  /** Returns whether the count is complete. It throws like `MvccRows.nextRows`, and can be repeated after a BlockMiss. */
  step(): boolean {
    for (let work = 0; work < STEP_ROWS; work += SEEK_ROWS) {
      const range = this.#ranges[this.#index];
      if (range === undefined || this.rows >= this.#most) return true;
      const rest = (this.#rest ??= { lower: txnDataKey(range.start), upper: txnDataKey(range.end) });
      if (this.#piece !== undefined) work += this.#read(this.#piece);
      else if (compareBytes(rest.lower, rest.upper) < 0) this.#begin(rest);
      else [this.#index, this.#rest] = [this.#index + 1, undefined];
    }
    return false;
  }

  /** Other isolation levels do not notice every lock, or must notice every newer version. */
  get #usesTallies(): boolean {
    return this.#view.isolation === kvrpcpb.IsolationLevel.SI;
  }

  #begin(rest: DataRange): void {
    const { lower } = rest;
    const tally = this.#usesTallies ? this.#data.findTally?.(rest) : undefined;
    const isHere = tally !== undefined && equalBytes(tally.lower, lower);
    if (isHere && tally.at <= this.#view.ts && (tally.bytes !== undefined || !this.#measures)) {
      this.#add(tally);
      return;
    }
    const upper = tally === undefined ? rest.upper : isHere ? tally.upper : tally.lower;
    this.cursor.seek({ start: userKeyOfDataKey(lower), end: userKeyOfDataKey(upper) }, false, this.#ranges.at(-1)?.end);
    this.cursor.needHoldsForLater();
    this.#piece = { lower, upper, rows: 0, bytes: 0 };
  }

  /** Returns the number of rows that it has read. */
  #read(piece: Piece): number {
    const wanted = Math.min(PIECE_ROWS, this.#most - this.rows);
    const block = this.cursor.nextRows(wanted - piece.rows, this.#measures);
    if (block === undefined) {
      this.#finish(piece, piece.upper);
      return 0;
    }
    const { count, places } = block;
    piece.rows += count;
    for (let at = 0; this.#measures && at < 4 * count; at += 2)
      piece.bytes += (places[at + 1] as number) - (places[at] as number);
    if (piece.rows >= wanted) this.#finish(piece, txnDataKey(successor(this.cursor.key)));
    return count;
  }

  #finish({ lower, rows, bytes }: Piece, upper: Uint8Array): void {
    const tally = { lower, upper, at: this.#view.ts, rows, bytes: this.#measures ? bytes : undefined };
    // A small piece costs little, and would take the place of a larger one.
    if (this.#usesTallies && rows > PIECE_ROWS / 8 && this.cursor.holdsForLater) this.#data.reportTally?.(tally);
    this.#add(tally);
    this.#piece = undefined;
  }

  #add({ upper, rows, bytes = 0 }: Tally): void {
    this.#rest = { lower: upper, upper: (this.#rest as DataRange).upper };
    this.rows = Math.min(this.rows + rows, this.#most);
    if (this.#measures) this.bytes += bytes;
  }
}
