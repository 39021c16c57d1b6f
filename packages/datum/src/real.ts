/** Formats doubles, and provides rounding modes that JavaScript lacks. */

/** Returns the shortest representation that identifies a double, without an exponent. */
export function plainTextOfReal(value: number): string {
  if (Number.isNaN(value)) return 'NaN';
  if (!Number.isFinite(value)) return value < 0 ? '-inf' : 'inf';
  const sign = value < 0 || Object.is(value, -0) ? '-' : '';
  const text = String(Math.abs(value));
  const at = text.indexOf('e');
  if (at < 0) return sign + text;
  const exponent = Number(text.slice(at + 1));
  const [int = '', frac = ''] = text.slice(0, at).split('.');
  if (exponent < 0) return `${sign}0.${'0'.repeat(-exponent - 1)}${int}${frac}`;
  return sign + int + frac.padEnd(exponent, '0');
}

/** Returns the shortest representation that identifies a 32-bit float, without an exponent. */
export function plainTextOfFloat(value: number): string {
  if (!Number.isFinite(value) || value === 0) return plainTextOfReal(value);
  for (let digits = 1; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return plainTextOfReal(short);
  }
  return plainTextOfReal(Number(value.toPrecision(9)));
}

/** Rounds half to even. */
export function roundTiesToEven(value: number): number {
  const whole = Math.trunc(value);
  const rest = Math.abs(value - whole);
  const isUp = rest > 0.5 || (rest === 0.5 && (whole & 1) !== 0);
  return isUp ? whole + Math.sign(value) : whole === 0 ? value * 0 : whole;
}

/** Rounds half away from zero. */
export function roundHalfAway(value: number): number {
  const whole = Math.trunc(value);
  return Math.abs(value - whole) >= 0.5 ? whole + Math.sign(value) : whole;
}

/** Computes a power of ten by repeated squaring, as TiKV does. Above 10^22, its last bits differ from the literal's. */
export function powerOfTen(exponent: number): number {
  let result = 1;
  let factor = 10;
  for (let left = Math.min(Math.abs(exponent), 1000); left > 0; left = left >>> 1, factor *= factor) {
    if ((left & 1) === 1) result *= factor;
  }
  return exponent < 0 ? 1 / result : result;
}
