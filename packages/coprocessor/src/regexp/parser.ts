/** Parses the syntax of the Rust crate `regex`, which TiKV uses, into a tree. */
import { hasOtherCase } from '@tessera/datum/unicode';
import { checkedSet, parseClass, parseEscape, rangeOf } from './classes.ts';
import { checkDepth, PatternError, Scanner, SPACE } from './scanner.ts';

export type WordEdge = 'boundary' | 'notBoundary' | 'start' | 'end' | 'start-half' | 'end-half';

export type Assertion =
  | { readonly of: 'text'; readonly isStart: boolean }
  | { readonly of: 'line'; readonly isStart: boolean; readonly allowsCrLf: boolean }
  | { readonly of: 'word'; readonly edge: WordEdge; readonly isUnicode: boolean };

export interface Repetition {
  readonly kind: 'repetition';
  readonly item: Node;
  readonly least: number;
  readonly most: number;
  readonly isGreedy: boolean;
}

export type Node =
  | { readonly kind: 'character'; readonly code: number }
  /** `source` is a class for JavaScript's flag `v`. */
  | { readonly kind: 'set'; readonly source: string; readonly ignoresCase: boolean }
  | { readonly kind: 'assertion'; readonly assertion: Assertion }
  | { readonly kind: 'group'; readonly number: number; readonly item: Node }
  | { readonly kind: 'sequence' | 'choice'; readonly items: readonly Node[] }
  | Repetition;

export interface Pattern {
  readonly root: Node;
  /** The number of capturing groups. */
  readonly groups: number;
}

/** `flags` has the letters of the flags that are enabled in addition to `u`. Throws {@link PatternError}. */
export function parsePattern(pattern: string, flags: string): Pattern {
  return new Parser(new Scanner(pattern, `u${flags}`)).parse();
}

const QUANTIFIERS = new Map<string, readonly [least: number, most: number]>([
  ['?', [0, 1]],
  ['*', [0, Number.POSITIVE_INFINITY]],
  ['+', [1, Number.POSITIVE_INFINITY]],
]);
const WORD_EDGES = new Map<string, WordEdge>([
  ['b{start}', 'start'],
  ['b{end}', 'end'],
  ['b{start-half}', 'start-half'],
  ['b{end-half}', 'end-half'],
  ['b', 'boundary'],
  ['B', 'notBoundary'],
  ['<', 'start'],
  ['>', 'end'],
]);
const GROUP_NAME = /^[_\p{Alphabetic}][_.[\]\p{Alphabetic}\p{N}]*$/u;
const COUNT_MAX = 2 ** 32 - 1;

class Parser {
  readonly #scanner: Scanner;
  readonly #names = new Set<string>();
  #groups = 0;
  /** The greatest depth within the item that is being parsed. A repetition adds a level above it. */
  #deepest = 0;

  constructor(scanner: Scanner) {
    this.#scanner = scanner;
  }

  parse(): Pattern {
    const root = this.#choice(0);
    if (this.#scanner.peek() === ')') throw new PatternError('a closing parenthesis has no group');
    return { root, groups: this.#groups };
  }

  #choice(depth: number): Node {
    checkDepth(depth);
    const items = [this.#sequence(depth)];
    while (this.#scanner.take('|')) items.push(this.#sequence(depth));
    return items.length === 1 ? (items[0] as Node) : { kind: 'choice', items };
  }

  #sequence(depth: number): Node {
    const items: Node[] = [];
    while (!/^[|)]?$/.test(this.#scanner.skipComments().peek())) {
      const deepest = this.#deepest;
      this.#deepest = depth;
      const item = this.#item(depth);
      if (item !== undefined) items.push(this.#repeated(item));
      this.#deepest = Math.max(deepest, this.#deepest);
    }
    return { kind: 'sequence', items };
  }

  /** Returns undefined for a group that only sets flags. */
  #item(depth: number): Node | undefined {
    const scanner = this.#scanner;
    const character = scanner.next('an item');
    if (character === '{' || QUANTIFIERS.has(character)) throw new PatternError(`${character} has nothing to repeat`);
    switch (character) {
      case '(':
        return this.#group(depth + 1);
      case '[':
        return this.#set(parseClass(scanner, depth + 1));
      case '.':
        return this.#set(checkedSet(scanner, scanner.has('s') ? '[^]' : scanner.has('R') ? '[^\\r\\n]' : '[^\\n]'));
      case '^':
      case '$': {
        const isStart = character === '^';
        const allowsCrLf = scanner.has('R');
        return {
          kind: 'assertion',
          assertion: scanner.has('m') ? { of: 'line', isStart, allowsCrLf } : { of: 'text', isStart },
        };
      }
      case '\\':
        return this.#escape();
      default:
        return this.#literal(character.codePointAt(0) as number);
    }
  }

  #escape(): Node {
    const scanner = this.#scanner;
    const isStart = scanner.take('A');
    if (isStart || scanner.take('z')) return { kind: 'assertion', assertion: { of: 'text', isStart } };
    for (const [text, edge] of WORD_EDGES)
      if (scanner.take(text))
        return { kind: 'assertion', assertion: { of: 'word', edge, isUnicode: scanner.has('u') } };
    const parsed = parseEscape(scanner);
    return typeof parsed === 'number' ? this.#literal(parsed) : this.#set(parsed);
  }

  #literal(code: number): Node {
    const isFolded = this.#scanner.has('i') && hasOtherCase(code);
    return isFolded ? this.#set(rangeOf(this.#scanner, code, code)) : { kind: 'character', code };
  }

  #set(source: string): Node {
    return { kind: 'set', source, ignoresCase: this.#scanner.has('i') && this.#scanner.has('u') };
  }

  #group(depth: number): Node | undefined {
    const scanner = this.#scanner.skipComments();
    const { flags } = scanner;
    if (['?=', '?!', '?<=', '?<!'].some((opening) => scanner.take(opening)))
      throw new PatternError('look-ahead and look-behind are not supported');
    const isNamed = scanner.take('?P<') || scanner.take('?<');
    if (isNamed) this.#name();
    const captures = isNamed || !scanner.take('?');
    if (!captures && this.#flags() === ')') return undefined;
    const number = captures ? ++this.#groups : 0;
    const item = this.#choice(depth);
    scanner.next('a group');
    scanner.flags = flags;
    return captures ? { kind: 'group', number, item } : item;
  }

  #name(): void {
    let name = '';
    while (!this.#scanner.take('>')) name += this.#scanner.next('the name of a group');
    if (!GROUP_NAME.test(name) || this.#names.has(name))
      throw new PatternError(`the group name "${name}" is invalid or not unique`);
    this.#names.add(name);
  }

  /** Applies flags such as `im-s`, and returns the colon or parenthesis that ends them. */
  #flags(): string {
    const scanner = this.#scanner;
    let text = '';
    while (!/[:)]/.test(scanner.peek())) text += scanner.next('a group');
    const end = scanner.next('a group');
    const [, enabled, disabled = ''] = /^([imsuxRU]*)(?:-([imsuxRU]+))?$/.exec(text) ?? [];
    if (enabled === undefined || new Set(text).size < text.length || text + end === ')')
      throw new PatternError(`the flags "${text}" are invalid`);
    scanner.flags = [...new Set(scanner.flags + enabled)].filter((flag) => !disabled.includes(flag)).join('');
    return end;
  }

  #repeated(first: Node): Node {
    const scanner = this.#scanner;
    for (let item = first; ;) {
      const simple = QUANTIFIERS.get(scanner.skipComments().peek());
      if (simple === undefined && scanner.peek() !== '{') return item;
      scanner.at++;
      const [least, most] = simple ?? this.#counts();
      checkDepth(++this.#deepest);
      item = { kind: 'repetition', item, least, most, isGreedy: scanner.take('?') === scanner.has('U') };
    }
  }

  #counts(): readonly [least: number, most: number] {
    const scanner = this.#scanner;
    const text = [...scanner.until('}', 'a repetition')].map((one) => (SPACE.test(one) ? ' ' : one)).join('');
    scanner.skipComments();
    const [, first, comma, last] = /^ *(\d+) *(?:(,)(?: *(\d+) *)?)?$/.exec(text) ?? [];
    const least = Number(first);
    const most = comma === undefined ? least : Number(last ?? Number.POSITIVE_INFINITY);
    if (least <= most && Number(last ?? first) <= COUNT_MAX) return [least, most];
    throw new PatternError(`the repetition {${text}} is invalid`);
  }
}
