/**
 * Checks the arguments and options of public methods, which JavaScript callers can fill with anything.
 *
 * Every unknown option and every surplus argument is rejected, because ignoring one could give a wrong result, such as a key
 * that never expires or a scan of every key.
 */
import { inspect, types } from 'node:util';
import { nearestKey } from '@tessera/base';
import { warnProgram } from '@tessera/env/node';
import { InvalidArgumentError } from './errors.ts';

/** Returns what the value must be, or undefined if it is valid. */
export type Rule = (value: unknown) => string | undefined;

export function rule(isValid: (value: unknown) => boolean, expected: string): Rule {
  return (value) => (isValid(value) ? undefined : expected);
}

/** About 3,000 years, so that a duration added to the current time is an exact integer and a valid Date. */
const DURATION_MS_MAX = 1e14;
const isDuration = (value: unknown): value is number =>
  typeof value === 'number' && value >= 0 && value <= DURATION_MS_MAX;

export const ANY: Rule = () => undefined;
export const FLAG = rule((value) => typeof value === 'boolean', 'true or false');
export const NAME = rule((value) => typeof value === 'string' && value !== '', 'a string that is not empty');
export const FUNCTION = rule((value) => typeof value === 'function', 'a function');
export const DELAY = rule(isDuration, 'a number of milliseconds from 0 to 1e14');
export const DURATION = rule((value) => isDuration(value) && value > 0, 'a number of milliseconds above 0, up to 1e14');
export const COUNT = rule(
  (value) => value === Infinity || (Number.isSafeInteger(value) && (value as number) > 0),
  'a positive integer',
);
export const SIGNAL = rule((value) => typeof (value as AbortSignal | null)?.aborted === 'boolean', 'an AbortSignal');
/** The options of every call of the client. */
export const CALL_RULES = {
  timeoutMs: rule((value) => typeof value === 'number', 'a number of milliseconds'),
  // As in `fetch`, null means no signal.
  signal: (value: unknown) => (value === null ? undefined : SIGNAL(value)),
} as const;
/** A string is iterable too, but it would be taken for a list of its characters. */
export const LIST = rule(
  (value) => typeof value === 'object' && value !== null && (Symbol.iterator in value || 'length' in value),
  'an array or another iterable object',
);

export function oneOf(...choices: readonly string[]): Rule {
  return rule((value) => choices.includes(value as string), `one of ${choices.join(', ')}`);
}

/** The rule of every option of `O`. `true` accepts any value, for an option that is checked where it is used. */
export type Rules<O> = Readonly<Record<keyof O & string, Rule | true>>;

/** Maps the names of options in other libraries to advice on what to write instead. */
type Advice = Readonly<Record<string, string>>;

/** The names that other libraries use, which are too different for a spelling suggestion. */
const SYNONYMS = new Map([
  ['ttl', 'ttlMs'],
  ['ttlSeconds', 'ttlMs'],
  ['expireIn', 'ttlMs'],
  ['delay', 'delayMs'],
  ['jobId', 'dedupeKey'],
  ['serializable', 'isolation'],
  ['isolationLevel', 'isolation'],
]);

/** Bounds the memory and the output if an application passes data as options. */
const WARNINGS_MAX = 100;
const warned = new Set<string>();

const SHOWN = { depth: 1, maxStringLength: 80, maxArrayLength: 10, breakLength: Infinity, compact: true };
const SHOWN_LENGTH_MAX = 1000;

/** Formats a key or value for an error message. */
export function show(value: unknown): string {
  // Printing the digits of a huge bigint takes seconds.
  if (typeof value === 'bigint' && BigInt.asIntN(256, value) !== value) return 'a bigint of more than 255 bits';
  const text = inspect(value, SHOWN);
  return text.length > SHOWN_LENGTH_MAX ? `${text.slice(0, SHOWN_LENGTH_MAX).toWellFormed()}...` : text;
}

export function warnOnce(text: string): void {
  if (warned.has(text) || warned.size >= WARNINGS_MAX) return;
  warned.add(text);
  warnProgram(text);
}

export function checkArgument(method: string, name: string, value: unknown, check: Rule): void {
  const expected = check(value);
  if (expected !== undefined)
    throw new InvalidArgumentError(`${method}: ${name} must be ${expected}, not ${show(value)}`);
}

/** Rejects unknown options and invalid values. `advice` is for a method whose options may be a misplaced argument. */
export function checkOptions<O>(method: string, options: O, rules: Rules<NoInfer<O>>, advice?: string): void {
  if (Object.prototype.toString.call(options) !== '[object Object]') throw notOptions(method, options, advice);
  for (const name in options) {
    if (SCOPES.has(name) && name in rules) checkScope(method, options as object, name);
    if (checkOption(method, name, options[name], rules)) continue;
    const problem =
      advice === undefined
        ? `${method}: there is no option "${name}"`
        : `${method}() was given the option "${name}", which it does not take`;
    throw new InvalidArgumentError(`${problem}; ${hintFor(name, rules, advice)}`);
  }
}

export function notOptions(method: string, value: unknown, advice?: string): InvalidArgumentError {
  const shown = ArrayBuffer.isView(value) ? 'bytes' : show(value);
  return new InvalidArgumentError(
    `${method}: expected an object with options, not ${shown}${advice ? `; ${advice}` : ''}`,
  );
}

/** The options that restrict a call to a part of the data. */
const SCOPES: ReadonlySet<string> = new Set(['prefix', 'app', 'keyspace', 'fromKeyspace']);

/** A scope that is present but has no value is usually a missing tenant, and must not select more than that tenant's data. */
export function checkScope(method: string, options: object, name: string): void {
  const value: unknown = Reflect.get(options, name);
  if ((value === undefined || value === null) && name in options)
    throw new InvalidArgumentError(`${method}: ${name} is ${value}; give it a value, or omit the option`);
}

/** Returns false if the option is unknown. */
function checkOption(method: string, name: string, value: unknown, rules: Rules<Record<string, unknown>>): boolean {
  const check = rules[name];
  if (check === true) return true;
  if (check === undefined || !Object.hasOwn(rules, name)) return false;
  if (value !== undefined) checkArgument(method, name, value, check);
  return true;
}

function hintFor(name: string, rules: object, advice?: string): string {
  const known = Object.keys(rules);
  const nearest = known.find((each) => each === SYNONYMS.get(name)) ?? nearestKey(name, new Set(known));
  return nearest === undefined ? (advice ?? `the options are ${known.join(', ')}`) : `did you mean "${nearest}"?`;
}

/** Checks the options of a method, with advice for common mistakes. An undefined option counts as absent, unless it is a scope. */
export class OptionCheck<O> {
  readonly #rules: Rules<O>;
  readonly #advice: ReadonlyMap<string, string>;

  constructor(rules: Rules<O>, advice: Advice = {}) {
    this.#rules = rules;
    this.#advice = new Map(Object.entries(advice).map(([name, text]) => [normalized(name), text]));
  }

  /** HOT: it allocates nothing for valid options. `method` names the call in messages. */
  check(method: string, options: O): void {
    // `false` is the result of `condition && options`.
    if (options === undefined || options === false) return;
    if (typeof options !== 'object' || options === null || Symbol.iterator in options)
      throw notOptions(method, options);
    for (const name in options) {
      const value = options[name];
      if (SCOPES.has(name) && name in this.#rules) checkScope(method, options, name);
      if (value === undefined || checkOption(method, name, value, this.#rules)) continue;
      const hint = this.#advice.get(normalized(name)) ?? hintFor(name, this.#rules);
      throw new InvalidArgumentError(`${method}: there is no option "${name}"; ${hint}`);
    }
  }
}

/**
 * Rejects the arguments after the first `count`, unless the method is the callback of `map` or `forEach`. Those pass an
 * item, its position and the collection, which is unambiguous.
 */
export function checkArity(method: string, args: ArrayLike<unknown>, count: number, advice?: string): void {
  const surplus = args.length > count ? surplusOf(args, count) : undefined;
  if (surplus === undefined) return;
  const hint = advice ?? `it takes ${count === 0 ? 'none' : `at most ${count}`}`;
  throw new InvalidArgumentError(`${method}: unexpected argument ${show(surplus)}; ${hint}`);
}

/** Like {@link checkArity}, for a method that takes `count` arguments and then an optional object with options. */
export function checkCall(method: string, args: ArrayLike<unknown>, count: number, advice?: string): void {
  if (args.length <= count) return;
  // `false` is the result of `condition && options`.
  const hasOptions = typeof args[count] === 'object' || args[count] === undefined || args[count] === false;
  if (hasOptions) checkArity(method, args, count + 1, advice);
  else checkArity(method, args, count, advice ?? 'that position is for an object with options');
}

function surplusOf(args: ArrayLike<unknown>, count: number): unknown {
  const [item, position, collection] = Array.from(args);
  const isCallback =
    Array.isArray(collection) || types.isTypedArray(collection)
      ? typeof position === 'number' && Object.is(collection[position], item)
      : (types.isSet(collection) || types.isMap(collection)) && collection.has(position);
  return isCallback
    ? undefined
    : Array.from(args).find((value, i) => i >= count && value !== undefined && value !== null);
}

/** Omits the properties that are undefined, which the option types of the client do not allow. */
export function given<T extends object>(options: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as never;
}

/** The same advice for several names, which are separated by spaces. */
export function advise(names: string, advice: string): Advice {
  return Object.fromEntries(names.split(' ').map((name) => [name, advice]));
}

/** Throws unless `value` is undefined or one of `choices`. */
export function checkChoice(option: string, value: unknown, choices: readonly string[]): void {
  if (value === undefined || choices.includes(value as string)) return;
  const shown = typeof value === 'string' ? `"${value}"` : show(value);
  throw new InvalidArgumentError(`${option} must be one of ${choices.join(', ')}, not ${shown}`);
}

function normalized(name: string): string {
  return name.toLowerCase().replace(/[-_]/g, '');
}

/** The name of a namespace that has tables, whose stored names are `NAMESPACE/NAME`. */
export const APP_NAME: Rule = rule(
  (value) => typeof value === 'string' && /^[^/]+$/.test(value),
  'a non-empty string without "/"',
);
