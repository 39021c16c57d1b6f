/** `ctl raw`: commands for the raw key-value API. `key-text.ts` describes the text forms of keys and values. */
import { prefixEnd, TesseraError } from '@tessera/base';
import { Command, Option } from 'commander';
import { UsageError } from '../common/failure.ts';
import { parsePositive } from '../common/options.ts';
import { json, print, terminal } from '../common/terminal.ts';
import { jsonKey, type KeyForm, readKey, readValue, shownKey, tryDecodeUtf8, withKeyForm } from './key-text.ts';
import { mapped, printJsonArray, printTable } from './listing.ts';
import { isJson, withRawClient } from './session.ts';

interface RawOptions extends KeyForm {
  readonly cf?: string;
}

function rawOptions({ cf }: RawOptions): { cf?: string } {
  return cf === undefined ? {} : { cf };
}

function keyCommand(name: string, description: string): Command {
  return withKeyForm(new Command(name).description(description), 'keys and values').addOption(
    new Option('--cf <name>', 'column family').choices(['default', 'lock', 'write']),
  );
}

export function rawCommand(): Command {
  return new Command('raw')
    .description('read and write keys with the raw key-value API (RawKV)')
    .addCommand(getCommand())
    .addCommand(putCommand())
    .addCommand(scanCommand())
    .addCommand(deleteCommand());
}

const KEY = 'key, or - to read it from standard input';

function getCommand(): Command {
  return keyCommand('get', 'print the value of a key; the exit code is 1 if the key does not exist')
    .argument('<key>', KEY)
    .action(async (key: string, options: RawOptions, command: Command) => {
      const bytes = await readKey(key, options);
      await withRawClient(command, async (client, output) => {
        const value = await client.raw.get(bytes, rawOptions(options));
        if (value === undefined) throw new TesseraError('CLI:NotFound', `key "${shownKey(bytes, options)}" not found`);
        if (!isJson(output)) return printValue(value, options);
        // Echo the key exactly as given, including the case of hex digits.
        const shown = key === '-' ? jsonKey('key', bytes, options) : { key };
        print(json({ ...shown, ...jsonKey('value', value, options) }));
      });
    });
}

/** Matches control and invisible characters, except line endings, tabs and U+200D, which joins emoji. */
const CONTROL = /\r(?!\n)|(?![\r\n\t\u200d])\p{C}/u;

function printValue(value: Uint8Array, options: KeyForm): void {
  const asked = options.hex === true || options.escaped === true;
  const text = asked || terminal.asciiOnly ? undefined : tryDecodeUtf8(value);
  const isPlain = text !== undefined && !CONTROL.test(text);
  print(isPlain ? text : shownKey(value, options));
  if (isPlain || asked) return;
  terminal.err('the value is not plain text, so it is shown escaped (use --hex or --json in scripts)\n');
}

function putCommand(): Command {
  return keyCommand('put', 'set the value of a key')
    .argument('<key>', KEY)
    .argument('<value>', 'value, or - to read it from standard input, including any trailing newline')
    .option('--ttl <seconds>', 'time to live (TTL) in seconds; requires storage.enable-ttl on the stores')
    .action(async (key: string, value: string, options: RawOptions & { ttl?: string }, command: Command) => {
      const ttlSeconds = options.ttl === undefined ? undefined : parsePositive('--ttl', options.ttl);
      const put = { ...rawOptions(options), ...(ttlSeconds === undefined ? {} : { ttlSeconds }) };
      if (key === '-' && value === '-') throw new UsageError('only one of key and value can come from standard input');
      const keyBytes = await readKey(key, options);
      const valueBytes = await readValue(value, options);
      await withRawClient(command, async (client, output) => {
        await client.raw.put(keyBytes, valueBytes, put);
        print(isJson(output) ? json({ message: 'OK' }) : 'OK');
      });
    });
}

function deleteCommand(): Command {
  return keyCommand('delete', 'delete a key; succeeds even if the key does not exist')
    .argument('<key>', KEY)
    .action(async (key: string, options: RawOptions, command: Command) => {
      const bytes = await readKey(key, options);
      await withRawClient(command, async (client, output) => {
        await client.raw.delete(bytes, rawOptions(options));
        print(isJson(output) ? json({ message: 'OK' }) : 'OK');
      });
    });
}

interface ScanFlags extends RawOptions {
  readonly start?: string;
  readonly end?: string;
  readonly prefix?: string;
  readonly limit: string;
  readonly reverse?: boolean;
  readonly keysOnly?: boolean;
}

async function scanRange(options: ScanFlags): Promise<{ start?: Uint8Array; end?: Uint8Array }> {
  const { prefix, start, end } = options;
  if (prefix !== undefined) {
    if (start !== undefined || end !== undefined)
      throw new UsageError('--prefix cannot be combined with --start or --end');
    const first = await readKey(prefix, options);
    const after = prefixEnd(first);
    return after.length === 0 ? { start: first } : { start: first, end: after };
  }
  if (start === '-' && end === '-') throw new UsageError('only one of --start and --end can come from standard input');
  return {
    ...(start === undefined ? {} : { start: await readKey(start, options) }),
    ...(end === undefined ? {} : { end: await readKey(end, options) }),
  };
}

function scanCommand(): Command {
  return keyCommand('scan', 'scan a range of key-value pairs in key order')
    .option('--start <key>', 'start key (inclusive)')
    .option('--end <key>', 'end key (exclusive)')
    .option('--prefix <prefix>', 'scan only the keys with this prefix')
    .option('--limit <count>', 'maximum number of keys to return', '100')
    .option('--reverse', 'scan in descending key order')
    .option('--keys-only', 'print keys without their values')
    .action(async (options: ScanFlags, command: Command) => {
      const keyOnly = options.keysOnly === true;
      const limit = parsePositive('--limit', options.limit);
      const range = await scanRange(options);
      const scan = { ...range, ...rawOptions(options), limit, keyOnly, reverse: options.reverse === true };
      await withRawClient(command, async (client, output) => {
        const pairs = client.raw.scan(scan);
        if (isJson(output)) {
          return await printJsonArray(
            mapped(pairs, ({ key, value }) => ({
              ...jsonKey('key', key, options),
              ...(keyOnly ? {} : jsonKey('value', value, options)),
            })),
          );
        }
        const rows = mapped(pairs, ({ key, value }) =>
          keyOnly ? [shownKey(key, options)] : [shownKey(key, options), shownKey(value, options)],
        );
        print(`${await printTable(keyOnly ? ['KEY'] : ['KEY', 'VALUE'], rows)} found`);
      });
    });
}
