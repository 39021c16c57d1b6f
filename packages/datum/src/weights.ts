/** A table of character weights, which is decompressed when its collation is first used. */
import { brotliDecompressSync } from 'node:zlib';

export class Weights {
  readonly #first: Uint32Array;
  readonly #all: Uint16Array;

  /** `weights-data.ts` describes the format of `packed`. */
  constructor(packed: string, characters: number) {
    const bytes = brotliDecompressSync(Buffer.from(packed, 'base64'));
    const counts = bytes.subarray(0, characters);
    this.#first = new Uint32Array(characters + 1);
    for (let i = 0; i < characters; i++) {
      this.#first[i + 1] = (this.#first[i] as number) + (counts[i] as number);
    }
    this.#all = new Uint16Array(this.#first[characters] as number);
    let at = characters;
    for (let place = 0; at < bytes.length; place++) {
      let weight = 0;
      for (let i = 0; i < characters; i++) {
        if ((counts[i] as number) <= place) continue;
        weight = (weight + bytes.readUInt16LE(at)) & 0xffff;
        this.#all[(this.#first[i] as number) + place] = weight;
        at += 2;
      }
    }
  }

  get characters(): number {
    return this.#first.length - 1;
  }

  /** The weights of all characters. Those of character `c` are at the indexes `[starts[c], starts[c + 1])`. */
  get all(): Uint16Array {
    return this.#all;
  }

  get starts(): Uint32Array {
    return this.#first;
  }

  /** Returns the weights of a character that is in the table. */
  of(character: number): Uint16Array {
    return this.#all.subarray(this.#first[character], this.#first[character + 1]);
  }
}
