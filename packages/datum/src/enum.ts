/** Values of the ENUM and SET types. Each has a number and the name that the number represents. */
import { utf8 } from '@tessera/base';

const NO_NAME = new Uint8Array(0);

/** An enum value, which is ordered and compared by its number. */
export class EnumValue {
  /** The 1-based index of the element. 0 is the empty value that an invalid insert stores. */
  readonly value: bigint;
  readonly name: Uint8Array;

  constructor(value: bigint, elements: readonly string[]) {
    this.value = value;
    const name = value === 0n ? undefined : elements[Number(value) - 1];
    this.name = name === undefined ? NO_NAME : utf8(name);
  }
}

export class SetValue {
  /** A bit mask with one bit for each element. */
  readonly value: bigint;
  readonly name: Uint8Array;

  constructor(value: bigint, elements: readonly string[]) {
    this.value = value;
    this.name = utf8(elements.filter((_, i) => ((value >> BigInt(i)) & 1n) === 1n).join(','));
  }
}
