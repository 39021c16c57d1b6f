/** Compiles the tree of a pattern into the instructions that `machine.ts` runs. */
import { hasOtherCase, isAssigned } from '@tessera/datum/unicode';
import type { Assertion, Node, Pattern, Repetition } from './parser.ts';

/** No version of Unicode has assigned this code point. */
const UNASSIGNED = 0x5_0000;

/**
 * Tests single characters against a class, and remembers the results for ASCII. The runtime may know a later version of
 * Unicode than TiDB does, so a character that was added there is tested as an unassigned one.
 */
export class CharacterSet {
  readonly #source: string;
  readonly #exact: RegExp;
  readonly #folding: RegExp;
  #unassigned: RegExp | undefined;
  /** Each entry is 0 if it is unknown, and otherwise 1 or -1. */
  readonly #ascii = new Int8Array(0x80);

  constructor(source: string, ignoresCase = false) {
    this.#source = source;
    this.#exact = new RegExp(source, 'v');
    this.#folding = ignoresCase ? new RegExp(source, 'iv') : this.#exact;
  }

  has(character: number): boolean {
    if (character >= 0x80) return this.#regexpFor(character).test(String.fromCodePoint(character));
    return (this.#ascii[character] ||= this.#folding.test(String.fromCharCode(character)) ? 1 : -1) === 1;
  }

  #regexpFor(character: number): RegExp {
    if (!isAssigned(character)) return (this.#unassigned ??= this.#forUnassigned());
    if (this.#folding === this.#exact) return this.#exact;
    return hasOtherCase(character) ? this.#folding : this.#exact;
  }

  #forUnassigned(): RegExp {
    const decide = (property: string): string =>
      new RegExp(property, 'v').test(String.fromCodePoint(UNASSIGNED)) ? String.raw`\p{Any}` : '[]';
    return new RegExp(this.#source.replace(/\\p\{[^}]*\}/g, decide), 'v');
  }
}

export const Op = { match: 0, character: 1, set: 2, split: 3, save: 4, assert: 5 } as const;

/** All operations share one shape, which keeps the machine's loop monomorphic. */
export interface Instruction {
  readonly op: (typeof Op)[keyof typeof Op];
  /** The index of the following instruction. For a split, it is the preferred one. */
  next: number;
  /** The character, the other target of a split, or the slot in which the position is saved. */
  arg: number;
  readonly set: CharacterSet | undefined;
  readonly assertion: Assertion | undefined;
}

export interface Program {
  readonly instructions: readonly Instruction[];
  readonly start: number;
  readonly groups: number;
}

/** Compiling a set costs about as much as this many instructions, and each Unicode property in it much more. */
const SET_SIZE = 10;
const PROPERTY_SIZE = 100;
/** The cost of folding the case of a range beyond U+0FFF, which visits each of its characters. */
const FOLDED_RANGE_SIZE = 2000;
const SOURCE_LENGTH_PER_INSTRUCTION = 16;

/** Estimates the cost of {@link compile} in instructions, because it cannot be interrupted. */
export function sizeOf({ root }: Pattern): number {
  const sets = new Map<string, number>();
  const count = (node: Node): number => {
    if (node.kind === 'set') sets.set(`${node.ignoresCase}${node.source}`, sizeOfSet(node.source, node.ignoresCase));
    if (node.kind === 'group') return count(node.item) + 2;
    if (node.kind === 'repetition') {
      const { least, most } = countsOf(node);
      return (count(node.item) + 1) * Math.max(1, Number.isFinite(most) ? most : least) + 1;
    }
    if (!('items' in node)) return 1;
    return node.items.reduce((sum, item) => sum + count(item), node.kind === 'choice' ? node.items.length : 0);
  };
  const instructions = count(root);
  return [...sets.values()].reduce((sum, size) => sum + size, instructions);
}

function sizeOfSet(source: string, ignoresCase: boolean): number {
  const ranges = ignoresCase ? [...source.matchAll(/\\u\{(\w+)\}-\\u\{(\w{4,})\}/g)] : [];
  return (
    SET_SIZE +
    Math.floor(source.length / SOURCE_LENGTH_PER_INSTRUCTION) +
    PROPERTY_SIZE * (source.split('\\p').length - 1) +
    FOLDED_RANGE_SIZE * ranges.filter(([, first, last]) => first !== last).length
  );
}

function matchesOnlyEmpty(node: Node): boolean {
  if (node.kind === 'repetition' && node.most === 0) return true;
  if ('item' in node) return matchesOnlyEmpty(node.item);
  return 'items' in node ? node.items.every(matchesOnlyEmpty) : node.kind === 'assertion';
}

function canMatchEmpty(node: Node): boolean {
  if (node.kind === 'repetition' && node.least === 0) return true;
  if ('item' in node) return canMatchEmpty(node.item);
  if (node.kind === 'choice') return node.items.some(canMatchEmpty);
  return 'items' in node ? node.items.every(canMatchEmpty) : node.kind === 'assertion';
}

/** An item that consumes nothing is repeated at most once. */
function countsOf({ item, least, most }: Repetition): { readonly least: number; readonly most: number } {
  return matchesOnlyEmpty(item) ? { least: Math.min(least, 1), most: Math.min(most, 1) } : { least, most };
}

export function compile({ root, groups }: Pattern): Program {
  const compiler = new Compiler();
  return { start: compiler.emit(root, compiler.add(Op.match, 0)), instructions: compiler.instructions, groups };
}

/** Emits a pattern from its end to its start, so that the successor of every item is already known. */
class Compiler {
  readonly instructions: Instruction[] = [];
  readonly #sets = new Map<string, CharacterSet>();

  add(op: Instruction['op'], next: number, arg = 0, set?: CharacterSet, assertion?: Assertion): number {
    return this.instructions.push({ op, next, arg, set, assertion }) - 1;
  }

  /** Returns the first instruction of a node that continues at `next`. */
  emit(node: Node, next: number): number {
    switch (node.kind) {
      case 'character':
        return this.add(Op.character, next, node.code);
      case 'set': {
        const key = `${node.ignoresCase}${node.source}`;
        const set = this.#sets.get(key) ?? new CharacterSet(node.source, node.ignoresCase);
        this.#sets.set(key, set);
        return this.add(Op.set, next, 0, set);
      }
      case 'assertion':
        return this.add(Op.assert, next, 0, undefined, node.assertion);
      case 'group':
        return this.add(Op.save, this.emit(node.item, this.add(Op.save, next, 2 * node.number + 1)), 2 * node.number);
      case 'sequence':
        return node.items.reduceRight((after, item) => this.emit(item, after), next);
      case 'choice':
        return node.items
          .map((item) => this.emit(item, next))
          .reduceRight((rest, one) => this.add(Op.split, one, rest));
      default:
        return this.#repeat(node, next);
    }
  }

  #repeat(node: Repetition, next: number): number {
    const { item, isGreedy } = node;
    const { least, most } = countsOf(node);
    const optional = (body: number): number =>
      isGreedy ? this.add(Op.split, body, next) : this.add(Op.split, next, body);
    let start = next;
    let required = least;
    if (Number.isFinite(most)) for (let i = least; i < most; i++) start = optional(this.emit(item, start));
    else {
      const loop = optional(0);
      start = this.emit(item, loop);
      (this.instructions[loop] as Instruction)[isGreedy ? 'next' : 'arg'] = start;
      // If the item can be empty, only `(x+)?` gives the alternatives the priorities of a backtracking matcher.
      if (least === 0) return canMatchEmpty(item) ? optional(start) : loop;
      required--;
    }
    for (let i = 0; i < required; i++) start = this.emit(item, start);
    return start;
  }
}
