/** Reads the characters of a pattern, and holds the flags that are in effect at the current position. */

/** A pattern is malformed, or uses a feature that does not exist. */
export class PatternError extends Error {
  override name = 'PatternError';
}

/** The maximum nesting depth of groups, repetitions and classes. */
const DEPTH_MAX = 250;

export function checkDepth(depth: number): void {
  if (depth > DEPTH_MAX) throw new PatternError(`the pattern is nested more than ${DEPTH_MAX} levels deep`);
}

export const SPACE = /^\p{White_Space}$/u;

export class Scanner {
  readonly #characters: readonly string[];
  /** The index of the next character. */
  at = 0;
  /** The letters of the enabled flags. */
  flags: string;

  constructor(pattern: string, flags: string) {
    this.#characters = [...pattern];
    this.flags = flags;
  }

  has(flag: string): boolean {
    return this.flags.includes(flag);
  }

  /** Returns a character without consuming it, or an empty string beyond the end. */
  peek(ahead = 0): string {
    return this.#characters[this.at + ahead] ?? '';
  }

  /** Consumes the next character. `construct` names what is incomplete if the pattern has ended. */
  next(construct: string): string {
    const character = this.#characters[this.at++];
    if (character === undefined) throw new PatternError(`the pattern ends inside ${construct}`);
    return character;
  }

  /** Consumes an ASCII string if it comes next. */
  take(text: string): boolean {
    for (let i = 0; i < text.length; i++) if (this.peek(i) !== text[i]) return false;
    this.at += text.length;
    return true;
  }

  /** Consumes the characters up to and including `end`, and returns those before it. */
  until(end: string, construct: string): string {
    let text = '';
    while (!this.skipComments().take(end)) text += this.next(construct);
    return text;
  }

  /** Skips white space and comments if the flag `x` is enabled. */
  skipComments(): this {
    while (this.has('x')) {
      if (this.take('#')) while (this.peek() !== '' && this.peek() !== '\n') this.at++;
      else if (SPACE.test(this.peek())) this.at++;
      else break;
    }
    return this;
  }
}
