/** SUM and AVG of decimals and integers. The values are added one by one, because that determines the layout of the sum. */
import { ITEM_UNITS } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import { Decimal, DecimalResult, WORD_BASE, WORD_DIGITS } from '@tessera/datum/decimal';
import { addDecimals } from '@tessera/datum/decimal-arithmetic';
import { decimalOfInt } from '@tessera/datum/decimal-conversion';
import { asUnsigned } from '@tessera/datum/int';
import { exactly } from '@tessera/datum/lossy';
import { accumulate, layoutOf, setScaled, ZERO_LAYOUT } from '../columns/scaled-decimal.ts';
import { NULL, ROW_BYTES, TYPED, Vector } from '../columns/vector.ts';
import { accumulateWide } from '../columns/wide-decimal.ts';
import { VectorStates } from './aggregate.ts';
import { Counts } from './states.ts';

const [SUM, ADDED, RESULT] = [new Decimal(), new Decimal(), new DecimalResult()];
/** Holds an integer as a scaled decimal. */
const INTEGER = new Vector('Decimal', 1);

// HOT
export class DecimalSums extends VectorStates {
  /** This includes the words of a wide sum. */
  override readonly groupBytes: number = 4 * ROW_BYTES;
  readonly #isUnsigned: boolean;
  readonly #counts: Counts | undefined;

  /** `isUnsigned` applies to integers. */
  constructor(isUnsigned: boolean, withCount: boolean) {
    super('Decimal');
    this.#isUnsigned = isUnsigned;
    this.#counts = withCount ? new Counts() : undefined;
  }

  override begin(): void {
    super.begin();
    this.#counts?.begin();
  }

  /** Adds values in the form that they and their sums have. */
  addRun(groups: Int32Array | undefined, values: Vector, rows: Int32Array, from: number): number {
    const { kept: sums } = this;
    const counts = this.#counts;
    const { states, mask } = values;
    const isInt = values.kind === 'Int';
    for (let n = from; n < rows.length; n++) {
      const at = (rows[n] as number) & mask;
      if (states[at] === NULL) continue;
      const group = groups === undefined ? 0 : (groups[n] as number);
      if (sums.states[group] === NULL) setScaled(sums, group, 0, ZERO_LAYOUT);
      const isScaled = ((states[at] as number) | (sums.states[group] as number)) === TYPED;
      if (isScaled && isInt) {
        const value = values.numbers[at] as number;
        if (value < 0 && this.#isUnsigned) return n;
        setScaled(INTEGER, 0, value, layoutOf(0, 0, (Math.abs(value) < WORD_BASE ? 1 : 2) * WORD_DIGITS));
      }
      const isAdded = isScaled
        ? accumulate(sums, group, isInt ? INTEGER : values, isInt ? 0 : at)
        : accumulateWide(sums, group, values, at);
      if (!isAdded) return n;
      counts?.add(group, values, at);
    }
    return rows.length;
  }

  override add(group: number, values: Vector, at: number, { budget }: EvalContext): void {
    if (values.isNull(at)) return;
    const { kept: sums } = this;
    if (values.kind !== 'Int') values.decimal(at, ADDED);
    else decimalOfInt(this.#isUnsigned ? asUnsigned(values.int(at)) : values.int(at), ADDED);
    const sum = sums.isNull(group) ? Decimal.zero : sums.decimal(group, SUM);
    sums.setDecimal(group, exactly(addDecimals(sum, ADDED, RESULT)));
    this.#counts?.add(group, values, at);
    budget.spend(ITEM_UNITS);
  }

  override write(group: number, columns: readonly Vector[], offset: number): number {
    this.#counts?.write(group, columns, offset);
    return super.write(group, columns, this.#counts === undefined ? offset : offset + 1);
  }

  override remove(count: number): void {
    super.remove(count);
    this.#counts?.remove(count);
  }
}
