/** The CLI's standard streams. Results go to stdout and everything else to stderr. Tests replace these functions. */

import { inertJson, visible } from '@tessera/base';
import { UsageError } from './failure.ts';

/** No store accepts a value of this size. */
const INPUT_BYTES_MAX = 256 * 1024 * 1024;

export const terminal = {
  out(text: string): void {
    process.stdout.write(text);
  },
  err(text: string): void {
    process.stderr.write(text);
  },
  /** Reads standard input to its end. */
  async read(): Promise<Uint8Array> {
    const chunks: Uint8Array[] = [];
    let length = 0;
    for await (const chunk of process.stdin as AsyncIterable<Uint8Array>) {
      length += chunk.length;
      if (length > INPUT_BYTES_MAX)
        throw new UsageError('standard input exceeds the limit of 256 MiB for a key or value');
      chunks.push(chunk);
    }
    return Buffer.concat(chunks);
  },
  /** True if standard output is a terminal that can display only ASCII. */
  asciiOnly: process.stdout.isTTY === true && !isUtf8Locale(process.env),
};

/** Assumes UTF-8 if no locale is set, as in most containers. */
export function isUtf8Locale(env: Readonly<Record<string, string | undefined>>): boolean {
  const locale = env['LC_ALL'] || env['LC_CTYPE'] || env['LANG'] || 'UTF-8';
  return /utf-?8/i.test(locale);
}

/** Prints a result and a newline to standard output. */
export function print(text: string): void {
  terminal.out(`${text}\n`);
}

/** Formats JSON with 64-bit integers as strings, because many parsers would round them. */
export function json(value: unknown): string {
  return inertJson(JSON.stringify(value, (_, item) => (typeof item === 'bigint' ? String(item) : item), 2) ?? 'null');
}

export function printWarning(warning: string): void {
  terminal.err(`warning: ${warning.split('\n').map(visible).join('\n')}\n`);
}

export function printWarnings(warnings: readonly string[] = []): void {
  for (const warning of warnings) printWarning(warning);
}
