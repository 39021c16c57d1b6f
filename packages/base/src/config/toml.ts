/** Parses TOML, reports syntax errors with a line number and a hint, and finds the line that sets a key. */
import { createRequire } from 'node:module';
import { isTable, saturated } from './value.ts';

export type TomlTable = Readonly<Record<string, unknown>>;

export class TomlFault extends Error {
  override name = 'TomlFault';
  readonly line: number;

  constructor(line: number, problem: string) {
    super(problem);
    this.line = line;
  }
}

/** No setting is nested more than five levels deep, and the code that reads a document is recursive. */
const DEPTH_MAX = 32;
/** The number of characters that {@link lineWhere} may parse in total. A long multi-line value makes it quadratic. */
const SEARCH_LENGTH_MAX = 16 * 1024 * 1024;
const OPTIONS = { integersAsBigInt: 'asNeeded' } as const;

/** Throws {@link TomlFault}. */
export function readToml(text: string): TomlTable {
  const document = parseToml(text);
  if (!isTooDeep(document)) return withSafeNumbers(document) as TomlTable;
  throw new TomlFault(lineWhere(text, isTooDeep) ?? 1, `keys or values are nested more than ${DEPTH_MAX} levels deep`);
}

function withSafeNumbers(value: unknown): unknown {
  if (typeof value === 'bigint' || typeof value === 'number') return saturated(Number(value));
  if (Array.isArray(value)) return value.map(withSafeNumbers);
  if (!isTable(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, child]) => [name, withSafeNumbers(child)]));
}

function isTooDeep(value: unknown, depth = 0): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return depth > DEPTH_MAX || Object.values(value).some((child) => isTooDeep(child, depth + 1));
}

/** The parser is loaded on first use, because an embedded database has no configuration file. */
function parser(): typeof import('smol-toml') {
  return createRequire(import.meta.url)('smol-toml');
}

function parseToml(text: string): TomlTable {
  if (text === '') return {};
  const { parse, TomlError } = parser();
  try {
    return parse(text, OPTIONS);
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    const line = text.split('\n')[error.line - 1] ?? '';
    // Keep only the first line. The rest of the library's message is a source excerpt.
    const [said = ''] = error.message.replace('Invalid TOML document: ', '').split('\n');
    // The patterns of the hints are not linear, so a very long line gets the library's message.
    throw new TomlFault(error.line, (line.length <= 1000 ? hintFor(line) : undefined) ?? said);
  }
}

const SPACES: Readonly<Record<string, string>> = {
  '\u00a0': 'a no-break space',
  '\u200b': 'a zero-width space',
  '\u202f': 'a narrow no-break space',
  '\u3000': 'an ideographic space',
  '\ufeff': 'a byte-order mark',
};

/** Returns a hint for typical mistakes in text that was pasted from a word processor, a web page or another format. */
function hintFor(line: string): string | undefined {
  const bare = line.replace(/"(?:[^"\\]|\\.)*"|'[^']*'/g, '""').replace(/#.*/, '');
  if (/^\s*(?:`{3}|~{3})/.test(line)) return 'this line is a Markdown code fence: remove it';
  const quote = /[\u2018-\u201f\u00ab\u00bb\u2032\u2033]/.exec(bare)?.[0];
  if (quote !== undefined) return `${quote} is a typographic quotation mark: write "`;
  const other = /[\u0080-\u{10ffff}]/u.exec(bare)?.[0];
  if (other !== undefined) {
    const code = `U+${(other.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`;
    if (/[\s\u200b\u00ad]/.test(other))
      return `${SPACES[other] ?? 'a special space'} (${code}) is not allowed outside quotes: replace it with a plain space`;
    return `${other} (${code}) must be in quotes`;
  }
  if (/"[^"]*\\[^"\\bfnrtuUxe]/.test(line))
    return 'a backslash in "..." starts an escape sequence: write \\\\, or put the string in \'...\'';
  if (/^\s*[\w.-]+\s*:/.test(bare)) return 'use = instead of : between a key and its value';
  if (bare.includes('"') && !bare.replaceAll('""', '').match(/"{3}/) && bare.replaceAll('""', '').includes('"'))
    return 'the closing " is missing';
  const word = /^\s*([\w.-]+)\s*=\s*([A-Za-z/][^\s"',[\]{}]*)\s*$/.exec(bare);
  if (word !== null) return `a string must be quoted: ${word[1]} = "${word[2]}"`;
  return undefined;
}

/**
 * Returns the 1-based line of the first statement after which `holds` is true of the document, or undefined if there is
 * none. `holds` must stay true for the rest of the file. The search parses prefixes of the text, so it supports all
 * TOML syntax.
 */
export function lineWhere(text: string, holds: (document: TomlTable) => boolean): number | undefined {
  const lines = text.split('\n');
  let budget = SEARCH_LENGTH_MAX;
  const holdsAfter = (count: number): boolean => {
    // A multi-line value parses only once its last line is included.
    for (let end = count; end <= lines.length && budget > 0; end++) {
      const beginning = lines.slice(0, end).join('\n');
      budget -= beginning.length;
      try {
        return holds(parser().parse(beginning, OPTIONS));
      } catch {}
    }
    return false;
  };
  if (!holdsAfter(lines.length)) return undefined;
  let [before, after] = [0, lines.length];
  while (after - before > 1) {
    const middle = (before + after) >> 1;
    if (holdsAfter(middle)) after = middle;
    else before = middle;
  }
  return budget > 0 ? after : undefined;
}
