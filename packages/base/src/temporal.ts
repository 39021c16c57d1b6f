// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
/**
 * The values of Temporal that the API accepts. They are recognized by their tags, so that those of another realm or of a
 * polyfill count too. The types are structural, because an application's TypeScript may not declare `Temporal`.
 */
import { isDate } from './realms.ts';

/** A `Temporal.Instant`. */
export interface TemporalInstant {
  readonly [Symbol.toStringTag]: 'Temporal.Instant';
  readonly epochMilliseconds: number;
  readonly epochNanoseconds: bigint;
}

/** A `Temporal.PlainDate`. */
export interface TemporalPlainDate {
  readonly [Symbol.toStringTag]: 'Temporal.PlainDate';
  toString(options?: { readonly calendarName?: 'never' }): string;
}

/** The advice for an instant that has a fraction of a millisecond. */
export const TOO_PRECISE = "is more precise than a millisecond; round it with .round('millisecond')";

export function isInstant(value: unknown): value is TemporalInstant {
  return (value as TemporalInstant | null | undefined)?.[Symbol.toStringTag] === 'Temporal.Instant';
}

export function isPlainDate(value: unknown): value is TemporalPlainDate {
  return (value as TemporalPlainDate | null | undefined)?.[Symbol.toStringTag] === 'Temporal.PlainDate';
}

/** Returns the Unix milliseconds of a Date or an instant, rounded down, and NaN for any other value. */
export function epochMsOf(value: unknown): number {
  if (isDate(value)) return value.getTime();
  return isInstant(value) ? value.epochMilliseconds : Number.NaN;
}

/** Returns undefined if the instant has a fraction of a millisecond. */
export function dateOfInstant(instant: TemporalInstant): Date | undefined {
  return instant.epochNanoseconds % 1_000_000n === 0n ? new Date(instant.epochMilliseconds) : undefined;
}
