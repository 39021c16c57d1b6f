/** Finds the numbers in a text that a double would round. */

const INTEGER = /^[+-]?\d+$/;
const JSON_ESCAPE = /\\./g;
const JSON_STRING_WITHOUT_ESCAPES = /"[^"]*"/g;
const UNSIGNED_JSON_NUMBER = /\d[\d.e+-]*/gi;
/** Up to 15 digits always survive, unless the exponent is extreme. */
const MAY_BE_ROUNDED = /\d[\d.]{15}|e[+-]?\d{3}/i;
/** The most that `toPrecision` prints. */
const PRECISION_MAX = 100;

/** Whether the double that is nearest to a decimal number has all of its digits. */
export function fitsDouble(number: string): boolean {
  if (!MAY_BE_ROUNDED.test(number)) return true;
  const digits = significantDigits(number);
  if (significantDigits(String(Number(number))) === digits) return true;
  // An encoder that prints 17 digits or more, as C does, writes a double exactly, but not in its shortest form.
  if (INTEGER.test(number) || digits.length > PRECISION_MAX) return false;
  return significantDigits(Number(number).toPrecision(digits.length)) === digits;
}

/** Returns the first number in valid JSON that `JSON.parse` would round, without its sign. */
export function findRoundedNumber(json: string): string | undefined {
  if (!MAY_BE_ROUNDED.test(json)) return undefined;
  const numbers = json.replace(JSON_ESCAPE, '').replace(JSON_STRING_WITHOUT_ESCAPES, '');
  return numbers.matchAll(UNSIGNED_JSON_NUMBER).find(([number]) => !fitsDouble(number))?.[0];
}

function significantDigits(number: string): string {
  return /[1-9](?:\d*[1-9])?/.exec(number.replace(/e.*|\./gi, ''))?.[0] ?? '';
}
