/** The step `updateEntries` of migrations. The client runs its batches (`entry-batches.ts`). */
import { isDate } from 'node:util/types';
import { isBytes } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client';
import type { EntryWalk } from '@tessera/client/extension';
import { expiryOf, isLive, type KeyPart } from '@tessera/kv-format';
import { entryOf } from './listing.ts';
import { checkArgument, PREFIX, show } from './options.ts';
import { encodeValid } from './schema.ts';
import { attemptOf, type Context, type TransactionHandle } from './scope.ts';

type Walker = (prefix: unknown, change: (...args: never[]) => unknown) => EntryWalk<TransactionHandle>;

/** The label is part of a step's stored name. It is therefore spelled out here, as `util.inspect` of Node.js 24 prints it. */
export function labelOf(part: unknown): string {
  if (isBytes(part)) return `Uint8Array(${part.length}) ${labelOf([...part])}`;
  if (Array.isArray(part)) return part.length === 0 ? '[]' : `[ ${part.map(labelOf).join(', ')} ]`;
  if (isDate(part)) return part.toISOString();
  if (typeof part !== 'string') return typeof part === 'bigint' ? `${part}n` : String(part);
  const quote = ["'", '"', ...(part.includes('${') ? [] : ['`'])].find((one) => !part.includes(one)) ?? "'";
  const hex = (char: string): string => `\\x${char.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`;
  const escaped = part
    .replace(/[\\\p{Cc}]/gu, (char) => ('\\\b\t\n\f\r'.includes(char) ? JSON.stringify(char).slice(1, -1) : hex(char)))
    .replaceAll(quote, `\\${quote}`);
  return quote + escaped + quote;
}

export function entryWalker(context: Context): Walker {
  const { data } = context.layout;
  return (given, change) => {
    checkArgument('updateEntries', 'the prefix', given, PREFIX);
    const prefix = data.key(given as KeyPart[]);
    const parts = data.parts(prefix);
    return {
      label: labelOf(parts),
      prefix,
      range: data.range(parts),
      describe: (key) => `the entry ${show(data.parts(key))}`,
      async visit(tx, { key, value: record }) {
        const attempt = attemptOf(tx, context);
        if (!isLive(record, attempt.nowMs)) return;
        const result = await change(entryOf(context, data.parts(key), key, record) as never, tx as never);
        await attempt.source.settleWrites();
        if (result === undefined) return;
        if (typeof result !== 'object' || result === null || Object.keys(result).join() !== 'value') {
          throw new InvalidArgumentError(`the callback must return { value } or nothing, not ${show(result)}`);
        }
        const encoded = await encodeValid(undefined, (result as { value: unknown }).value, () => show(data.parts(key)));
        attempt.put(key, encoded, expiryOf(record), record);
      },
    };
  };
}
