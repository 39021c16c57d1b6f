/**
 * Tells from the source code of `up` how often a step can be called. A step in a loop may get other captured values in
 * each run, which its id does not show (`step-identity.ts`).
 *
 * It looks only at the statements that enclose the call. Whatever it does not recognize is `unknown`.
 */

/** `always` is a statement of `up` itself, and `once` one under a condition. The order is that of growing doubt. */
const PLACEMENTS = ['always', 'once', 'unknown', 'loop'] as const;
export type Placement = (typeof PLACEMENTS)[number];

const COMMENT = /\/\/.*|\/\*[\s\S]*?\*\//;
const STRING = /'(?:\\[\s\S]|[^'\\\n])*'|"(?:\\[\s\S]|[^"\\\n])*"|`(?:\\[\s\S]|[^`\\])*`/;
/** A slash begins a regular expression where an operand is expected. */
const PATTERN = /(?<=(?:[(,=:[!&|?{;>]|\breturn)\s*)\/(?:\\.|\[(?:\\.|[^\]\\\n])*\]|[^/\\\n[])+\//;
const NOT_CODE = new RegExp([COMMENT, STRING, PATTERN].map(({ source }) => source).join('|'), 'g');
/** What may precede a brace that opens a block, as opposed to a function body or an object. */
const BLOCK_HEAD = /(?:^|\b(?:try|else|catch|finally)|\b(?:if|catch|switch)\s*\(\))\s*$/;
const CONTINUATION = /\s*(?:else|catch|finally)\b/y;

/** `callback` is the source code of the step's callback, which `up` contains if it is written in place. */
export function placementOf(up: string, method: string, callback: string): Placement {
  const code = up.replace(NOT_CODE, (text) => ' '.repeat(text.length));
  const calls = Array.from(code.matchAll(new RegExp(`\\.${method}\\s*\\(`, 'g')), ({ index, 0: text }) => ({
    at: index,
    end: endOfGroup(code, index + text.length - 1),
  }));
  const withCallback = calls.filter(({ at, end }) => up.slice(at, end).includes(callback));
  // A call with another function written in place is another step.
  const candidates =
    withCallback.length > 0
      ? withCallback
      : calls.filter(({ at, end }) => !/=>|\bfunction\b/.test(code.slice(at, end)));
  if (candidates.length === 0 || endOfGroup(`(${code})`, 0) !== code.length + 2) return 'unknown';
  return worstOf(candidates.map(({ at }) => placementAt(code, at)));
}

function worstOf(placements: readonly Placement[]): Placement {
  return PLACEMENTS.findLast((one) => placements.includes(one)) ?? 'always';
}

/** Returns the position after the bracket that closes the one at `start`, or -1. */
function endOfGroup(code: string, start: number): number {
  for (let i = start, depth = 0; i < code.length; i++) {
    if ('([{'.includes(code.charAt(i))) depth++;
    else if (')]}'.includes(code.charAt(i)) && --depth === 0) return i + 1;
  }
  return -1;
}

function placementAt(code: string, position: number): Placement {
  // For each open bracket, the start of its statement, in which closed groups are empty.
  const enclosing: { readonly head: string; readonly bracket: string }[] = [];
  let head = '';
  for (let i = 0; i < position; i++) {
    const char = code.charAt(i);
    if ('([{'.includes(char)) {
      enclosing.push({ head, bracket: char });
      head = '';
      continue;
    }
    head = ')]}'.includes(char) ? `${enclosing.pop()?.head ?? ''}()` : head + char;
    CONTINUATION.lastIndex = i + 1;
    if ((char === ';' || char === '}') && !CONTINUATION.test(code)) head = '';
  }
  const [first, ...others] = [...enclosing, { head, bracket: '' }];
  // The outermost statement begins with the header of `up`.
  const body = first.bracket === '{' ? '' : first.head.replace(/^[\s\S]*?=>/, '');
  return worstOf([{ head: body, bracket: '' }, ...others].map(placementOfStatement));
}

function placementOfStatement({ head, bracket }: { readonly head: string; readonly bracket: string }): Placement {
  if (/(?<!\.)\b(?:for|while|do)\b/.test(head)) return 'loop';
  if (/=>|\bfunction\b/.test(head) || (bracket === '{' && !BLOCK_HEAD.test(head))) return 'unknown';
  return /(?<!\.)\b(?:if|switch|catch)\b|[?&|]/.test(head) ? 'once' : 'always';
}
