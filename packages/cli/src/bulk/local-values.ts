/**
 * Numbers and dates as spreadsheets save them. Each function reads a text in one notation, and returns it in the plain
 * form that `table-values.ts` parses, or undefined if it is not valid in that notation.
 */
// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a column value here, not the clock

export const DECIMAL_SEPARATORS = ['point', 'comma'] as const;
export const DATE_ORDERS = ['dmy', 'mdy', 'ymd'] as const;
export type DecimalSeparator = (typeof DECIMAL_SEPARATORS)[number];
export type DateOrder = (typeof DATE_ORDERS)[number];

/** Groups have three digits, or two before the last group as in India. No number starts with a group of zeros. */
const numberPattern = (point: string, group: string): RegExp =>
  new RegExp(
    `^(\\d*|[1-9]\\d{0,2}([${group}\\s'’])(?:(?:\\d{3}\\2)*|(?<=^\\d\\d?,)(?:\\d\\d\\2)+)\\d{3})(?:[${point}](\\d*))?(e[+-]?\\d+)?$`,
    'i',
  );
const NUMBERS = { point: numberPattern('.', ','), comma: numberPattern(',', '.') };
const CURRENCY = /\s*\p{Sc}\s*/u;

export function currencyOf(text: string): string | undefined {
  return CURRENCY.exec(text)?.[0].trim();
}

/** Accepts a currency symbol, and the negative forms `(5)` and `5-` of accounting. */
export function plainNumber(text: string, separator: DecimalSeparator): string | undefined {
  const symbolAtEdge = /^[(+\-\u2212]?\s*\p{Sc}|\p{Sc}\s*\)?$/u.test(text);
  const signed = (symbolAtEdge ? text.replace(CURRENCY, '') : text).replace('\u2212', '-');
  const negative = /^(?:-(.*)|\((.*)\)|(.*)-)$/.exec(signed)?.slice(1).join('');
  const match = NUMBERS[separator].exec(negative ?? signed.replace(/^\+/, ''));
  const [, whole = '', , fraction = '', exponent = ''] = match ?? [];
  if (whole + fraction === '') return undefined;
  return `${negative === undefined ? '' : '-'}${whole.replace(/\D/g, '')}${fraction && `.${fraction}`}${exponent}`;
}

const TIME =
  /(?:T|,?\s+(?:at\s+)?)(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?\s*(?:([ap])\.?\s?m\.?)?\s*(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)?$/i;
const LOCALES = ['en', 'en-GB', 'de', 'de-AT', 'fr', 'es', 'it', 'pt', 'nl', 'sv', 'da', 'nb', 'pl', 'tr', 'ru'];
/** Words between the parts of a date, as in "29th of December" and "29 de diciembre de 2026". */
const FILLERS = new Set(['st', 'nd', 'rd', 'th', 'of', 'de', 'er', 'г', '年', '月', '日', '년', '월', '일']);
/** Spreadsheets and POSIX agree on the century of all other two-digit years. */
const DISPUTED_YEARS = { first: 30, last: 68 };

interface Names {
  readonly months: ReadonlyMap<string, number>;
  readonly weekdays: ReadonlySet<string>;
}
let names: Names | undefined;

function loadNames(): Names {
  // Excel abbreviates März in its own way.
  const months = new Map([['mrz', 3]]);
  const weekdays = new Set<string>();
  const word = (text: string): string => text.toLowerCase().replace('.', '');
  for (const locale of LOCALES) {
    for (const width of ['long', 'short'] as const) {
      const alone = new Intl.DateTimeFormat(locale, { month: width, timeZone: 'UTC' });
      const inDate = new Intl.DateTimeFormat(locale, { day: 'numeric', month: width, timeZone: 'UTC' });
      const weekday = new Intl.DateTimeFormat(locale, { weekday: width, timeZone: 'UTC' });
      for (let month = 1; month <= 12; month++) {
        const date = Date.UTC(2001, month - 1, month);
        const inflected = inDate.formatToParts(date).find(({ type }) => type === 'month')?.value ?? '';
        for (const name of [alone.format(date), inflected]) months.set(word(name), month);
        weekdays.add(word(weekday.format(Date.UTC(2001, 0, month))));
      }
    }
  }
  return { months, weekdays };
}

export interface PlainDate {
  readonly text: string;
  /** Whether the text or an option gives the century, or a convention does, or conventions disagree on it. */
  readonly century: 'given' | 'assumed' | 'unknown';
}

/** `centuryStart` is the first of the hundred years to which a two-digit year belongs. */
export function plainDate(text: string, order: DateOrder, centuryStart: number | undefined): PlainDate | undefined {
  const time = TIME.exec(text);
  const [yearText = '', month = 0, day = 0] = partsOf(time === null ? text : text.slice(0, time.index), order) ?? [];
  const clock = time === null ? '' : plainTime(time);
  if ((yearText.length !== 2 && yearText.length !== 4) || clock === undefined) return undefined;
  const start = centuryStart ?? 1900 + DISPUTED_YEARS.first;
  const written = Number(yearText);
  const year = yearText.length === 4 ? written : start + ((written - (start % 100) + 100) % 100);
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  if (date.getUTCMonth() !== month - 1 || date.getUTCDate() !== day) return undefined;
  const isDisputed = written >= DISPUTED_YEARS.first && written <= DISPUTED_YEARS.last;
  const isGiven = yearText.length === 4 || centuryStart !== undefined;
  return {
    text: date.toISOString().slice(0, 10) + clock,
    century: isGiven ? 'given' : isDisputed ? 'unknown' : 'assumed',
  };
}

function partsOf(text: string, order: DateOrder): [year: string, month: number, day: number] | undefined {
  const numeric = /^(\d{1,4})([-/.]) ?(\d\d?)\2 ?(\d{1,4})\.?$/.exec(text) ?? /^([12]\d{3})()(\d\d)(\d\d)$/.exec(text);
  if (numeric !== null) {
    const [, first = '', , second = '', third = ''] = numeric;
    if (first.length === 4 || order === 'ymd') return third.length > 2 ? undefined : [first, +second, +third];
    return order === 'dmy' ? [third, +second, +first] : [third, +first, +second];
  }
  if (!/^[\p{L}\d\s.,/-]{6,60}$/u.test(text)) return undefined;
  names ??= loadNames();
  const { months, weekdays } = names;
  const tokens = (text.toLowerCase().match(/\p{L}+|\d+/gu) ?? []).filter((token) => !FILLERS.has(token));
  if (tokens.length === 4 && weekdays.has(tokens[0] as string)) tokens.shift();
  const [first = '', last = '', third] = tokens.filter((token) => /^\d/.test(token));
  if (tokens.length !== 3) return undefined;
  if (third !== undefined) return first.length === 4 ? [first, +last, +third] : undefined;
  const month = months.get(tokens.find((token) => !/^\d/.test(token)) ?? '');
  if (month === undefined || last === '') return undefined;
  return first.length === 4 || (order === 'ymd' && last.length < 4) ? [first, month, +last] : [last, month, +first];
}

function plainTime([, hours, minutes, seconds = '00', fraction, half, zone = '']: RegExpExecArray): string | undefined {
  if (half !== undefined && !(Number(hours) >= 1 && Number(hours) <= 12)) return undefined;
  const hour = half === undefined ? Number(hours) : (Number(hours) % 12) + (half.toLowerCase() === 'p' ? 12 : 0);
  const rest = `${fraction === undefined ? '' : `.${fraction}`}${zone.replace(/GMT/i, 'Z')}`;
  return `T${String(hour).padStart(2, '0')}:${minutes}:${seconds}${rest}`;
}
