/** Recognizes a cluster's address that has been damaged. Opening it as a directory would look like an empty database. */
import { InvalidArgumentError } from './errors.ts';
import { show } from './option-check.ts';

const MISTAKES: readonly (readonly [pattern: RegExp, problem: string])[] = [
  [/^\s|\s$|\p{Cc}/u, 'it begins or ends with a space, or contains a control character'],
  [/^["'`<‘“]|["`>”]$/, 'it is in quotes'],
  [/^(\$[{(\w]|%\w+%|(undefined|null)$)/, 'it looks like a variable that has no value'],
  // `path.join` and `path.resolve` leave one slash of a URL, and may put a directory in front of it.
  [/:\/\/|(^|[/\\])(tessera|tikv|https?|file):|^(tessera|tikv|https?)\/\//i, 'it looks like a URL'],
  [/^(?![a-z]:[^:]*$)[^/\\]*:|^\/\/[^/]*:\d|^\d+(\.\d+){3}($|[,/?])/i, 'it looks like an address'],
];

/** A URL may contain a password, which must not appear in a message. */
export function invalidLocation(caller: string, text: unknown, reason: string): InvalidArgumentError {
  const shown = typeof text === 'string' ? text.replace(/[^/]*@/s, '***@').replace(/\?.*/s, '?...') : text;
  return new InvalidArgumentError(`${caller}: cannot use ${show(shown)}: ${reason}`);
}

/** The reason for rejecting a directory with a query string. The app or keyspace that it names would have no effect. */
export const NO_PARAMETERS = 'a directory takes no parameters after ?; pass options such as app in the second argument';

/** Throws unless `text` is clearly meant as a directory, as a name that begins with `./` and has no parameters is. */
export function checkDirectoryName(caller: string, text: unknown): void {
  if (typeof text !== 'string' || text === '') throw invalidLocation(caller, text, 'expected a directory');
  const problem = /^\.\.?[/\\]/.test(text) ? undefined : MISTAKES.find(([pattern]) => pattern.test(text))?.[1];
  if (problem === undefined && /\?\w+=/.test(text)) throw invalidLocation(caller, text, NO_PARAMETERS);
  if (problem === undefined) return;
  const advice = "write a cluster's URL as tessera://HOST:PORT, or start a directory's name with ./";
  throw invalidLocation(caller, text, `${problem}; ${advice}`);
}
