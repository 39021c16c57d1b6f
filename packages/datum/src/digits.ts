/** Parses integers of any length in linear time. `BigInt(text)` takes seconds for millions of digits. */

/** Every 64-bit integer has fewer digits than this. */
const DIGITS_MAX = 40;

/** Parses an optional sign and decimal digits. A magnitude of 10^40 or more is returned as 10^40. */
export function boundedInteger(text: string): bigint {
  const digits = text.slice((/^[-+]?0*/.exec(text) as RegExpExecArray)[0].length);
  const magnitude = digits.length > DIGITS_MAX ? 10n ** BigInt(DIGITS_MAX) : BigInt(digits);
  return text.startsWith('-') ? -magnitude : magnitude;
}
