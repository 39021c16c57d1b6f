/** Formats values in every locale of `Intl`. An import must return them, or refuse and name an option that decides. */
// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a column value here, not the clock
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, UsageError } from '@tessera/base';
import { parseValue } from '../formats/table-values.ts';
import { TextFile } from '../formats/text-file.ts';
import { FileNotation, type NotationOptions } from './file-notation.ts';
import { Locale } from './locale.ts';
import { LANGUAGES } from './month-names.ts';

const LETTERS = [...'abcdefghijklmnopqrstuvwxyz'];
const PAIRS = LETTERS.flatMap((first) => LETTERS.map((second) => first + second));
const FILE = new TextFile('data.csv', {});
const REFUSAL = /--(decimal-separator|trailing-minus|date-order|century-start|locale)/;

/** `Intl` cannot list its locales, so this tries every language code, and the regions and scripts of those that exist. */
function allLocales(): string[] {
  const codes = [...PAIRS, ...PAIRS.flatMap((pair) => LETTERS.map((third) => pair + third))];
  const languages = Intl.DateTimeFormat.supportedLocalesOf(codes).filter((tag) => !tag.includes('-'));
  const regionNames = new Intl.DisplayNames('en', { type: 'region', fallback: 'none' });
  const regions = [...PAIRS.map((pair) => pair.toUpperCase()), '001', '150', '419'].filter((one) =>
    regionNames.of(one),
  );
  const subtags = [...regions, 'Latn', 'Cyrl', 'Arab', 'Hans', 'Hant', 'Deva', 'Adlm', 'Guru'];
  const variants = languages.flatMap((language) => subtags.map((subtag) => `${language}-${subtag}`));
  const existing = variants.filter((tag) => new Intl.ListFormat(tag).resolvedOptions().locale === tag);
  return [...new Set([...languages, ...existing])];
}

/** Returns the values of a column, or the message of the refusal. */
function read(type: string, separator: string, cells: readonly string[], options: NotationOptions): unknown[] | string {
  const notation = new FileNotation(FILE, options);
  notation.setLayout({ hasCr: true, hasQuotedHeader: false, separator });
  try {
    for (const [i, cell] of cells.entries()) notation.observe({ column: 'v', line: i + 2, text: cell }, type, false);
    const problems = notation.decide();
    if (problems.length > 0) return problems.join('\n');
    return cells.map((cell) => parseValue('v', type, notation.plain(type, cell, false), assert.fail));
  } catch (error) {
    if (error instanceof UsageError) return error.message;
    throw error;
  }
}

interface Column {
  readonly type: string;
  readonly cells: readonly string[];
  readonly values: readonly unknown[];
}

function numberColumns(tag: string, random: Prng): Column[] {
  const currencies = Intl.supportedValuesOf('currency');
  const currency = random.pick(currencies);
  const formats: Intl.NumberFormatOptions[] = [
    {},
    { minimumFractionDigits: 3 },
    { style: 'currency', currency: 'EUR', maximumFractionDigits: 3 },
    { style: 'currency', currency: 'USD', currencySign: 'accounting', maximumFractionDigits: 3 },
    { style: 'currency', currency, currencyDisplay: 'narrowSymbol', maximumFractionDigits: 3 },
  ];
  const values = [1234, -1.234, 5, -0.5, 1_234_567.5, random.int(-9_999_999, 9_999_999) / 1000];
  return formats.map((options) => {
    const format = new Intl.NumberFormat(tag, options);
    return { type: 'real', values, cells: values.map((value) => format.format(value)) };
  });
}

const DATE_FORMATS: readonly Intl.DateTimeFormatOptions[] = [
  {},
  { dateStyle: 'short' },
  { dateStyle: 'medium' },
  { dateStyle: 'long' },
  { day: 'numeric', month: 'short', year: 'numeric' },
];

function dateColumns(tag: string, random: Prng): Column[] {
  const dates = Array.from({ length: 12 }, (_, i) => new Date(Date.UTC(random.int(1960, 2040), i, random.int(1, 28))));
  const values = dates.map((date) => date.toISOString().slice(0, 10));
  return DATE_FORMATS.map((options) => {
    const format = new Intl.DateTimeFormat(tag, { ...options, timeZone: 'UTC' });
    return { type: 'date', values, cells: dates.map((date) => format.format(date)) };
  });
}

/** Whether the text is exactly how ISO 8601 or a major European language writes the day, which is then its only meaning. */
function isStandardText(text: string, day: unknown): boolean {
  const writes = (tag: string, options: Intl.DateTimeFormatOptions): boolean =>
    new Intl.DateTimeFormat(tag, { ...options, timeZone: 'UTC' }).format(new Date(`${day}`)) === text;
  return text === day || (/\p{L}/u.test(text) && LANGUAGES.some((tag) => DATE_FORMATS.some((one) => writes(tag, one))));
}

const LOCALES = allLocales();

function isRight(result: unknown[] | string, values: readonly unknown[]): boolean {
  return typeof result === 'string' ? REFUSAL.test(result) : `${result}` === `${values}`;
}

test('import: a value of any locale is read correctly, or refused with the option that decides', () => {
  assert.ok(LOCALES.length > 500 && LOCALES.includes('de-CH'), `${LOCALES.length} locales`);
  const wrong: string[] = [];
  const counts = { read: 0, refused: 0 };
  const tried = new Set<string>();
  for (const tag of LOCALES) {
    const random = new Prng(1);
    for (const { type, cells, values } of [...numberColumns(tag, random), ...dateColumns(tag, random)]) {
      // A single value has the least evidence for its notation.
      for (const rows of [[...cells.keys()], ...cells.map((_, i) => [i])]) {
        const column = rows.map((i) => cells[i] as string);
        const expected = rows.map((i) => values[i]);
        if (tried.size === tried.add(`${column} ${expected}`).size) continue;
        for (const separator of type === 'date' ? [','] : [',', ';']) {
          const result = read(type, separator, column, {});
          counts[typeof result === 'string' ? 'refused' : 'read']++;
          if (isRight(result, expected)) continue;
          const isStandard =
            type === 'date' && Array.isArray(result) && column.every((cell, i) => isStandardText(cell, result[i]));
          if (!isStandard) wrong.push(`${tag} ${column}: ${result}`);
        }
      }
    }
  }
  assert.deepEqual(wrong, []);
  assert.ok(counts.read > 1000, JSON.stringify(counts));
});

test('import: --locale reads nearly all columns of its locale, and misreads none', () => {
  const random = new Prng(2);
  // Loading the currencies of a locale takes as long as thousands of imported values.
  const sample = LOCALES.filter((_, i) => i % 12 === 0);
  const results = [...sample, 'ar-EG', 'fa', 'th', 'ky', 'ug', 'mt', 'fy', 'hr', 'he', 'ja', 'de-AT'].flatMap((tag) => {
    const locale = new Locale(tag);
    const options = { locale, centuryStart: 1950 + (locale.yearOffset ?? 0) };
    return [...numberColumns(tag, random), ...dateColumns(tag, random)].map(({ type, cells, values }) => {
      const result = read(type, ';', cells, options);
      assert.ok(isRight(result, values), `${tag} ${cells}: ${result}`);
      return result;
    });
  });
  const refusals = results.filter((result) => typeof result === 'string');
  assert.ok(refusals.length < results.length / 30, refusals.join('\n'));
});
