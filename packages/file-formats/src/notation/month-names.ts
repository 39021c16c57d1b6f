/** The month names of one file. A name that is another month in another language is decided by the file's other names. */
import { type Locale, monthNames } from './locale.ts';

/** The major European languages, whose names are read without `--locale`. */
export const LANGUAGES = [
  'en',
  'en-GB',
  'de',
  'de-AT',
  'fr',
  'es',
  'it',
  'pt',
  'nl',
  'sv',
  'da',
  'nb',
  'pl',
  'tr',
  'ru',
];
/** The other languages that use one of those names, unless it is English, for another month. They only cast doubt. */
const RIVALS = ['hr', 'dav', 'lu', 'mfe'];

interface Language {
  readonly tag: string;
  readonly months: ReadonlyMap<string, number>;
}

let builtIn: readonly Language[] | undefined;

function languageOf(tag: string): Language {
  const months = monthNames(tag);
  // Excel abbreviates März in its own way.
  if (tag.startsWith('de')) months.set('mrz', 3);
  return { tag, months };
}

export class MonthNames {
  readonly #locale: Locale | undefined;
  #loaded: readonly Language[] | undefined;
  #weekdays: ReadonlySet<string> | undefined;
  /** The names in the file, each with the languages that have it. */
  readonly #seen = new Map<string, readonly Language[]>();

  constructor(locale: Locale | undefined) {
    this.#locale = locale;
  }

  get #languages(): readonly Language[] {
    if (this.#locale === undefined) return (builtIn ??= [...LANGUAGES, ...RIVALS].map(languageOf));
    return (this.#loaded ??= [languageOf(this.#locale.tag)]);
  }

  isWeekday(word: string): boolean {
    this.#weekdays ??= new Set(
      this.#languages.flatMap(({ tag }) =>
        (['long', 'short'] as const).flatMap((weekday) => {
          const format = new Intl.DateTimeFormat(tag, { weekday, timeZone: 'UTC' });
          return [0, 1, 2, 3, 4, 5, 6].map((day) =>
            format
              .format(day * 86_400_000)
              .toLowerCase()
              .replace('.', ''),
          );
        }),
      ),
    );
    return this.#weekdays.has(word);
  }

  /** Records a name, and returns its month. A name that is still undecided counts as January, which has every day. */
  month(name: string): number | undefined {
    if (!this.#seen.has(name)) {
      const languages = this.#languages.filter(({ months }) => months.has(name));
      if (languages.every(({ tag }) => this.#locale === undefined && RIVALS.includes(tag))) return undefined;
      this.#seen.set(name, languages);
    }
    const meanings = this.#meanings(name);
    return meanings.size === 1 ? [...meanings.keys()][0] : 1;
  }

  /** Returns a name in the file that has several meanings, and a locale for each of its months. */
  undecided(): { readonly name: string; readonly locales: ReadonlyMap<number, string> } | undefined {
    const name = [...this.#seen.keys()].find((one) => this.#meanings(one).size > 1);
    return name === undefined ? undefined : { name, locales: this.#meanings(name) };
  }

  #meanings(name: string): Map<number, string> {
    const byMonth = (languages: readonly Language[]): Map<number, string> =>
      new Map(languages.map(({ tag, months }) => [months.get(name) as number, tag]));
    const languages = this.#seen.get(name) ?? [];
    const all = byMonth(languages);
    if (all.size === 1) return all;
    const fitting = languages.filter(({ months }) => [...this.#seen.keys()].every((one) => months.has(one)));
    return fitting.length === 0 ? all : byMonth(fitting);
  }
}
