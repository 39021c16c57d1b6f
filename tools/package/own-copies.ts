/**
 * The coprocessor compiles some functions again from their source text (`own-copy.ts`), where nothing of their module is in
 * scope. This checks that they need nothing from it, including any helper that the bundler may have added.
 */
import { transformSync } from 'esbuild';

/** A bundler appends a number to a name that is taken. */
const COPIED = /=\s*ownCopies\d*\(\s*([\w$]+)\s*\)/g;
const ALLOWED_GLOBALS: ReadonlySet<string> = new Set(['Math', 'undefined']);
const KEYWORDS: readonly string[] = `
  break case catch class const continue debugger default delete do else enum export extends false finally for function if
  import in instanceof new null return super switch this throw true try typeof var void while with`.split(/\s+/);

/** Throws if a function that the JavaScript `code` passes to `ownCopies` has a free variable. Returns the number of functions. */
export function checkOwnCopies(code: string): number {
  const names = Array.from(code.matchAll(COPIED), ([, name = '']) => name);
  for (const name of names) {
    const outside = freeVariables(declarationOf(name, code)).filter((variable) => !ALLOWED_GLOBALS.has(variable));
    if (outside.length > 0)
      throw new Error(`${name} is compiled again by ownCopies, so it cannot refer to ${outside.join(', ')}`);
  }
  return names.length;
}

/** An unbalanced brace in a string gives a wrong result, which esbuild then fails to parse. */
function declarationOf(name: string, code: string): string {
  const start = code.search(new RegExp(`\\bfunction\\s+${name.replaceAll('$', '\\$')}\\(`));
  let depth = 0;
  for (let at = start; start >= 0 && at < code.length; at++) {
    if (code[at] === '{') depth++;
    else if (code[at] === '}' && --depth === 0) return code.slice(start, at + 1);
  }
  throw new Error(`ownCopies needs a function declaration, but ${name} is none`);
}

/** esbuild applies `define` only to names that no scope declares. */
function freeVariables(source: string): string[] {
  const words = (source.match(/[A-Za-z_$][\w$]*/g) ?? []).filter((word) => !KEYWORDS.includes(word));
  const define = Object.fromEntries(words.map((word) => [word, `FREE_VARIABLE_${word}`]));
  const { code } = transformSync(source, { define });
  return [...new Set(code.match(/(?<=FREE_VARIABLE_)[\w$]+/g))];
}
