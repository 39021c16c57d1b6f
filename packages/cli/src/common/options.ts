/** Option parsers shared by the commands. Commander adds the option name to an `InvalidArgumentError`. */
import { nearestKey } from '@tessera/base';
import { InvalidArgumentError, Option } from 'commander';
import { UsageError } from './failure.ts';

export function parsePort(text: string): number {
  const port = Number(text);
  if (!/^\d+$/.test(text) || port > 65535) throw new InvalidArgumentError('A port is a number from 0 to 65535.');
  return port;
}

/** Returns a parser for integers from 1 to `max`. */
export function parseCount(max: number): (text: string) => number {
  return (text) => {
    const count = Number(text);
    if (!/^\d+$/.test(text) || count < 1 || count > max)
      throw new InvalidArgumentError(`Expected a number from 1 to ${max}.`);
    return count;
  };
}

/** Returns a parser that accepts only the words in `known`. */
export function parseWord(known: readonly string[]): (text: string) => string {
  return (text) => {
    if (known.includes(text)) return text;
    const near = nearestKey(text, known);
    throw new InvalidArgumentError(
      `${near === undefined ? '' : `Did you mean ${near}? `}Valid values: ${known.join(', ')}.`,
    );
  };
}

/** Parses `a=1,b=2` into an object. */
export function parseLabels(text: string): Record<string, string> {
  const labels: Record<string, string> = {};
  for (const pair of text.split(',').filter((part) => part !== '')) {
    const at = pair.indexOf('=');
    if (at <= 0) throw new InvalidArgumentError(`"${pair}" is not of the form key=value.`);
    labels[pair.slice(0, at)] = pair.slice(at + 1);
  }
  return labels;
}

export function parseEndpoints(text: string): string[] {
  const endpoints = text
    .replace(/^(?:tessera|tikv):\/\/(.*?)\/?$/, '$1')
    .split(',')
    .map((part) => part.trim());
  if (endpoints.some((part) => part === '')) throw new InvalidArgumentError('An address is missing between commas.');
  return endpoints;
}

/** Parses a positive integer. `name` is the option, for the error message. */
export function parsePositive(name: string, text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value <= 0)
    throw new UsageError(`${name} must be a positive number, got "${text}"`);
  return value;
}

/** Parses a store or region ID. */
export function parseId(name: string, text: string): number {
  if (!/^\d{1,15}$/.test(text) || Number(text) === 0)
    throw new UsageError(`${name} must be a numeric ID, got "${text}"`);
  return Number(text);
}

/** Parses a non-negative number. */
export function parseNumber(name: string, text: string): number {
  const value = Number(text);
  if (text.trim() === '' || !Number.isFinite(value) || value < 0) {
    throw new UsageError(`${name} must be a number, got "${text}"`);
  }
  return value;
}

export const KEYSPACE_HELP = 'keyspace to use; implies --api-version 2 (default: DEFAULT)';

export function storeConfigOption(): Option {
  return new Option(
    '--store-config <file>',
    "TOML file with the storeConfig of an embedded database, such as an encrypted one's master key",
  );
}

export function apiVersionOption(): Option {
  return new Option('--api-version <n>', 'API version of the keys (default: detected)').choices(['1', '2']);
}

/** Returns the client's API version and keyspace. A keyspace implies API V2, the only version that has keyspaces. */
export function keysOf({ apiVersion, keyspace }: { readonly apiVersion?: string; readonly keyspace?: string }): {
  readonly apiVersion: 1 | 2;
  readonly keyspace?: string;
} {
  return {
    apiVersion: apiVersion === '2' || keyspace !== undefined ? 2 : 1,
    ...(keyspace !== undefined && { keyspace }),
  };
}

/** Converts a name to a valid value of a store label. */
export function labelOf(name: string): string {
  return name.replace(/[^a-zA-Z0-9-_./]/g, '-').replace(/^[^a-zA-Z0-9]+|[^a-zA-Z0-9]+$/g, '') || 'localhost';
}

/** Returns a parser for the number of stores of a process, which is `auto` or a count up to `max`. */
export function parseThreads(max: number): (text: string) => number | 'auto' {
  return (text) => {
    if (text === 'auto') return text;
    if (!/^\d+$/.test(text)) throw new InvalidArgumentError(`Expected a number from 1 to ${max}, or auto.`);
    return parseCount(max)(text);
  };
}
