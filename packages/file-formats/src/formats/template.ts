/** A template for keys or values: text with column names in braces, such as `user/{id}`. `{{` is a literal brace. */
import { UsageError } from '@tessera/base';
import type { SourceRecord } from './records.ts';

export class Template {
  readonly columns: readonly string[];
  /** The text before each column, and after the last one. */
  readonly #literals: readonly string[];

  constructor(text: string) {
    const columns: string[] = [];
    const literals = [''];
    for (const [all, column, brace] of text.matchAll(/\{([^{}]+)\}|(\{\{|\}\})|[^{}]+|[{}]/g)) {
      if (all === '{' || all === '}') {
        throw new UsageError(`the template "${text}" has an unmatched brace: write {{ or }} for a literal brace`);
      }
      if (column === undefined) literals[columns.length] += brace?.slice(1) ?? all;
      else literals[columns.push(tidy(column))] = '';
    }
    this.columns = columns;
    this.#literals = literals;
  }

  /** `values` has one entry for each of {@link columns}. */
  fill(values: readonly string[]): string {
    let filled = this.#literals[0] as string;
    for (const [i, value] of values.entries()) filled += value + (this.#literals[i + 1] as string);
    return filled;
  }
}

/** Returns the name under which the record has `column`. Case is ignored if that leaves a single match. */
export function fieldName({ fields }: SourceRecord, column: string): string | undefined {
  if (fields.has(column)) return column;
  const found = [...fields.keys()].filter((name) => isSameName(name, column));
  return found.length === 1 ? found[0] : undefined;
}

export function isSameName(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase();
}

/** Normalizes the whitespace and the Unicode composition of a column name. */
export function tidy(name: string): string {
  return name.normalize('NFC').replace(/\s+/g, ' ').trim();
}
