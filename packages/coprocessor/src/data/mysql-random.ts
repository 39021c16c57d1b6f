/** The random number generator of MySQL's RAND(seed). */
const RANGE = 0x3fff_ffff;

export class MysqlRandom {
  #first: number;
  #second: number;

  constructor(seed: bigint) {
    this.#first = Number(BigInt.asUintN(32, seed * 0x10001n + 55_555_555n)) % RANGE;
    this.#second = Number(BigInt.asUintN(32, seed * 0x1000_0001n)) % RANGE;
  }

  /** Returns a number in [0, 1). */
  next(): number {
    this.#first = (this.#first * 3 + this.#second) % RANGE;
    this.#second = (this.#first + this.#second + 33) % RANGE;
    return this.#first / RANGE;
  }
}
