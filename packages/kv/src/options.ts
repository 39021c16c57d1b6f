/** Validates options. Unlike the older client API, this API rejects every option that it does not know. */
import { nearestKey } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client';
import { show } from './key-codec.ts';

/** Returns what the value must be, or undefined if it is valid. */
type Rule = (value: unknown) => string | undefined;

function rule(isValid: (value: unknown) => boolean, expected: string): Rule {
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
export const PREFIX = rule(Array.isArray, "an array of whole key parts, such as ['users']");
export const SIGNAL = rule((value) => typeof (value as AbortSignal | null)?.aborted === 'boolean', 'an AbortSignal');
export const SCHEMA = rule(
  (value) => typeof (value as { '~standard'?: { validate?: unknown } } | null)?.['~standard']?.validate === 'function',
  'a Standard Schema, such as a schema of Zod, Valibot or ArkType',
);

/** The names that other key-value libraries use, which are too different for a spelling suggestion. */
const SYNONYMS = new Map([
  ['ttl', 'ttlMs'],
  ['ttlSeconds', 'ttlMs'],
  ['expireIn', 'ttlMs'],
  ['delay', 'delayMs'],
]);

export type Rules<O> = Readonly<Record<keyof O & string, Rule>>;

export function checkArgument(method: string, name: string, value: unknown, check: Rule): void {
  const expected = check(value);
  if (expected !== undefined)
    throw new InvalidArgumentError(`${method}: ${name} must be ${expected}, not ${show(value)}`);
}

export function checkOptions<O>(method: string, options: O, rules: Rules<NoInfer<O>>): void {
  if (Object.prototype.toString.call(options) !== '[object Object]') {
    throw new InvalidArgumentError(`${method}: expected an object with options, not ${show(options)}`);
  }
  for (const name in options) {
    if (!Object.hasOwn(rules, name)) {
      const known = Object.keys(rules);
      const nearest = known.find((each) => each === SYNONYMS.get(name)) ?? nearestKey(name, new Set(known));
      const hint = nearest === undefined ? `the options are ${known.join(', ')}` : `did you mean "${nearest}"?`;
      throw new InvalidArgumentError(`${method}: there is no option "${name}"; ${hint}`);
    }
    if (options[name] !== undefined) checkArgument(method, name, options[name], rules[name]);
  }
}

/** Removes the properties that are undefined, which the option types of the client do not allow. */
export function given<T extends object>(options: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as never;
}
