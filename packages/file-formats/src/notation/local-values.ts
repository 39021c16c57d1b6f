/**
 * Numbers and dates as spreadsheets save them. Each function reads a text in one notation, and returns it in the plain
 * form that `table-values.ts` parses, or undefined if it is not valid in that notation.
 */
// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a column value here, not the clock

import {
  type DateOrder,
  type DateParts,
  type DecimalSeparator,
  TRAILING_MINUS_MEANINGS,
  type TrailingMinus,
} from './choices.ts';
import type { Locale } from './locale.ts';
import type { MonthNames } from './month-names.ts';

/**
 * Groups have three digits, or two before the last group as in India. No number starts with a group of zeros, or has
 * both groups and an exponent.
 */
const numberPattern = (point: string, group: string): RegExp =>
  new RegExp(
    `^(\\d*|(?!.*e)[1-9]\\d{0,2}([${group}\\s'’])(?:(?:\\d{3}\\2)*|(?<=^\\d\\d?,)(?:\\d\\d\\2)+)\\d{3})(?:[${point}](\\d*))?(e[+-]?\\d+)?$`,
    'i',
  );
const NUMBERS = { point: numberPattern('.', ','), comma: numberPattern(',', '.') };
/** A dash in place of the cents, as in `5,-`, `5.–` and `5:-`. */
const WHOLE_MARK = /(?<=\d)[.,:]\s?[-–—]{1,2}$/;

/** Removes a currency from either end of a number. Without a locale, only currency symbols are known. */
export function splitCurrency(given: string, locale: Locale | undefined): { amount: string; currency?: string } {
  const text = (locale?.normalize(given) ?? given).replaceAll('\u2212', '-');
  const match = (locale?.currency ?? /\p{Sc}/u).exec(text);
  if (match === null) return { amount: text };
  const [before, after] = [text.slice(0, match.index).trim(), text.slice(match.index + match[0].length).trim()];
  const isAtEnd = /^[(+-]?$/.test(before) || /^[)-]?$/.test(after);
  return isAtEnd ? { amount: before + after, currency: match[0] } : { amount: text };
}

/** Returns what the minus at the end of an amount can mean, or undefined if it has none. */
export function trailingMinusMeanings(amount: string): readonly TrailingMinus[] | undefined {
  if (!amount.endsWith('-') || WHOLE_MARK.test(amount)) return undefined;
  return /[.,]\d\d?-$/.test(amount) ? ['negative'] : TRAILING_MINUS_MEANINGS;
}

/** `amount` has no currency. It may have the parentheses of accounting for a negative number. */
export function plainNumber(amount: string, separator: DecimalSeparator, minus: TrailingMinus): string | undefined {
  const [, leading, enclosed] = /^(?:([+-]).*|\((.*)\))$/.exec(amount) ?? [];
  const unsigned = enclosed ?? amount.slice(leading?.length ?? 0).trimStart();
  const hasMark = WHOLE_MARK.test(unsigned);
  const hasMinus = !hasMark && unsigned === amount && amount.endsWith('-');
  const digits = hasMinus ? amount.slice(0, -1) : unsigned.replace(WHOLE_MARK, '');
  const [, whole = '', , fraction, exponent = ''] = NUMBERS[separator].exec(digits) ?? [];
  if (!whole && !fraction) return undefined;
  if (hasMark && (fraction !== undefined || exponent !== '')) return undefined;
  const isNegative = leading === '-' || enclosed !== undefined || (hasMinus && minus === 'negative');
  return `${isNegative ? '-' : ''}${whole.replace(/\D/g, '')}${fraction ? `.${fraction}` : ''}${exponent}`;
}

const TIME =
  /(?:T|,?\s+(?:at\s+)?)(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?\s*(?:([ap])\.?\s?m\.?)?\s*(Z|UTC|GMT|[+-]\d\d(?::?\d\d|:\d\d:\d\d)?)?$/i;
/** Words between the parts of a date, as in "29th of December" and "29 de diciembre de 2026". */
const FILLERS = new Set(['st', 'nd', 'rd', 'th', 'of', 'de', 'er', 'г', '年', '月', '日', '년', '월', '일']);
/** These years are the present in the Buddhist calendar of Thailand, so only `--locale` or ISO 8601 makes them certain. */
const BUDDHIST_YEARS = { first: 2400, last: 2699 };
/** These years are the present in the Islamic and the Persian calendar, so they are ambiguous too. */
const HIJRI_YEARS = { first: 1300, last: 1499 };

export interface DateNotation {
  readonly order: DateOrder;
  /** The first of the hundred years to which a two-digit year belongs. */
  readonly centuryStart: number;
  readonly months: MonthNames;
  readonly locale: Locale | undefined;
}

export function plainDate(
  given: string,
  { order, centuryStart, months, locale }: DateNotation,
): { readonly text: string; readonly hasCentury: boolean } | undefined {
  const text = locale?.normalize(given) ?? given;
  const time = TIME.exec(text);
  const dateText = time === null ? text : text.slice(0, time.index);
  const local = locale?.dateParts(dateText, order);
  const [yearText = '', month = 0, day = 0] = local ?? partsOf(dateText, order, months) ?? [];
  const clock = time === null ? '' : plainTime(time);
  if ((yearText.length !== 2 && yearText.length !== 4) || clock === undefined) return undefined;
  const hasCentury = yearText.length === 4;
  const year = hasCentury ? +yearText : centuryStart + ((+yearText - (centuryStart % 100) + 100) % 100);
  const isIso = local === undefined && /^\d{4}-\d\d-\d\d$/.test(dateText);
  const mayBeBuddhist = year >= BUDDHIST_YEARS.first && year <= BUDDHIST_YEARS.last;
  const offset = isIso ? 0 : locale === undefined ? (mayBeBuddhist ? undefined : 0) : locale.yearOffset;
  // A file from Thailand can have either calendar, so a year that fits only the other one is not converted.
  if (offset === undefined || (offset > 0 && !mayBeBuddhist)) return undefined;
  if (!isIso && year >= HIJRI_YEARS.first && year <= HIJRI_YEARS.last && locale?.usesHijri !== false) return undefined;
  const date = new Date(0);
  date.setUTCFullYear(year - offset, month - 1, day);
  if (date.getUTCMonth() !== month - 1 || date.getUTCDate() !== day) return undefined;
  return { text: date.toISOString().slice(0, 10) + clock, hasCentury };
}

function partsOf(text: string, order: DateOrder, months: MonthNames): DateParts | undefined {
  const numeric = /^(\d{1,4})([-/.]) ?(\d\d?)\2 ?(\d{1,4})\.?$/.exec(text) ?? /^([12]\d{3})()(\d\d)(\d\d)$/.exec(text);
  if (numeric !== null) {
    const [, first = '', , second = '', third = ''] = numeric;
    if (order === 'ydm') return third.length > 2 ? undefined : [first, +third, +second];
    if (first.length === 4 || order === 'ymd') return third.length > 2 ? undefined : [first, +second, +third];
    return order === 'dmy' ? [third, +second, +first] : [third, +first, +second];
  }
  if (!/^[\p{L}\d\s.,/-]{6,60}$/u.test(text)) return undefined;
  const tokens = (text.toLowerCase().match(/\p{L}+|\d+/gu) ?? []).filter((token) => !FILLERS.has(token));
  if (tokens.length === 4 && months.isWeekday(tokens[0] as string)) tokens.shift();
  const [first = '', last = '', third] = tokens.filter((token) => /^\d/.test(token));
  if (tokens.length !== 3) return undefined;
  if (third !== undefined) return first.length === 4 ? [first, +last, +third] : undefined;
  const month = months.month(tokens.find((token) => !/^\d/.test(token)) ?? '');
  if (month === undefined || last === '') return undefined;
  return first.length === 4 || (order.startsWith('y') && last.length < 4)
    ? [first, month, +last]
    : [last, month, +first];
}

function plainTime([, hours, minutes, seconds = '00', fraction, half, zone = '']: RegExpExecArray): string | undefined {
  if (half !== undefined && !(Number(hours) >= 1 && Number(hours) <= 12)) return undefined;
  const hour = half === undefined ? Number(hours) : (Number(hours) % 12) + (half.toLowerCase() === 'p' ? 12 : 0);
  const rest = `${fraction === undefined ? '' : `.${fraction}`}${zone.replace(/GMT/i, 'Z')}`;
  return `T${String(hour).padStart(2, '0')}:${minutes}:${seconds}${rest}`;
}
