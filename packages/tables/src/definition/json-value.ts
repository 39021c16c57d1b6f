/** Converts the value of a `json` column. A value that would not be read back as it was written is rejected. */
import { types } from 'node:util';
import { isBytes, isDate, isPlain } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';
import { hasSymbolKey, VALUE_BYTES_MAX } from '@tessera/client-core/value-limits';
import { type Json, parseJson } from '@tessera/datum';

/** Half of what an import reads, and far from overflowing the stack. */
const DEPTH_MAX = 500;
/** The binary format has two bytes for the length of a name. */
const NAME_BYTES_MAX = 0xffff;
const CONVERT = 'convert it to a plain object, an array, a string or null';

/** Throws InvalidArgumentError. A value that is too large is rejected before it is encoded. */
export function jsonOf(value: unknown, column: string): Json {
  /** The arrays and objects that enclose the current part. */
  const open: unknown[] = [];
  /** A lower bound of the stored size, in which each part has an entry of five bytes. */
  let sizeBytes = 0;
  function check(this: Readonly<Record<string, unknown>>, name: string, part: unknown): unknown {
    while (open.length > 0 && open.at(-1) !== this) open.pop();
    const isItem = Array.isArray(this);
    // As in JSON, a property that is undefined is absent.
    if (part === undefined && !isItem && open.length > 0) return undefined;
    sizeBytes += isItem || open.length === 0 ? 0 : 5 + name.length;
    if (typeof part === 'string') sizeBytes += part.length;
    else if (Array.isArray(part)) sizeBytes += 5 * part.length;
    if (sizeBytes > VALUE_BYTES_MAX) throw tooLarge(column);
    const problem = problemOfName(name) ?? problemOf(part);
    if (problem !== undefined) throw unrepresentable(column, name, problem);
    if (typeof part !== 'object' || part === null) return part;
    if (open.includes(part) || open.push(part) > DEPTH_MAX)
      throw new InvalidArgumentError(`column ${column}: the value is circular or over ${DEPTH_MAX} levels deep`);
    checkMembers(part, column);
    return part;
  }
  checkMembers({ '': value }, column);
  return parseJson(JSON.stringify(value, check));
}

/** Rejects the members that their own `toJSON` would change, before `JSON.stringify` calls it. */
function checkMembers(container: object, column: string): void {
  for (const key of Array.isArray(container) ? container.keys() : Object.keys(container)) {
    const member: unknown = Reflect.get(container, key);
    if (typeof member !== 'object' || member === null) continue;
    if (isBytes(member))
      throw unrepresentable(column, `${key}`, ['bytes', 'encode them as base64, or use a bytes column']);
    if (isDate(member) && Number.isNaN(member.getTime()))
      throw unrepresentable(column, `${key}`, ['an invalid Date', 'check the text that it was made from']);
  }
}

type Problem = readonly [what: string, advice: string];

function problemOfName(name: string): Problem | undefined {
  if (!name.isWellFormed()) return ['a property name with an unpaired surrogate', 'use toWellFormed()'];
  if (3 * name.length <= NAME_BYTES_MAX || Buffer.byteLength(name) <= NAME_BYTES_MAX) return undefined;
  return [`a property name of more than ${NAME_BYTES_MAX} bytes`, 'shorten it'];
}

/** `part` is the result of `toJSON`, if the value has that method. */
function problemOf(part: unknown): Problem | undefined {
  if (typeof part === 'string')
    return part.isWellFormed() ? undefined : [`the unpaired surrogate of ${show(part)}`, 'use toWellFormed()'];
  if (part === null || typeof part === 'boolean' || Number.isFinite(part) || Array.isArray(part)) return undefined;
  if (isPlain(part)) return hasSymbolKey(part) ? ['a symbol as a key', 'remove that property'] : undefined;
  // The state of an instance may be in private fields or accessors, which JSON would omit.
  return [types.isNativeError(part) ? 'an Error' : show(part), CONVERT];
}

function unrepresentable(column: string, name: string, [what, advice]: Problem): InvalidArgumentError {
  const where = name === '' ? '' : ` in ${show(name)}`;
  return new InvalidArgumentError(`column ${column}: JSON cannot represent ${what}${where}; ${advice}`);
}

export function tooLarge(column: string): InvalidArgumentError {
  return new InvalidArgumentError(
    `column ${column}: the value makes the row exceed its limit of ${VALUE_BYTES_MAX} bytes; split it`,
  );
}
