/** The storage URL and the encryption key, as the backup commands accept them. */
import type { Place } from '@tessera/backup';
import { fromHex } from '@tessera/base';
import type { Command } from 'commander';
import { UsageError } from '../failure.ts';
import { readInput } from '../input.ts';

export const STORAGE_URL =
  'a directory that all stores can reach, or s3://bucket/prefix?endpoint=URL (credentials: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY)';

export interface StorageFlags {
  readonly crypterKeyFile?: string;
  readonly json?: boolean;
}

export function withStorageOptions(command: Command): Command {
  return command
    .option('--crypter-key-file <file>', 'file with the encryption key of the backup: 32, 48 or 64 hex digits')
    .option('--json', 'print the result as JSON');
}

export async function openStorageUrl(text: string, { crypterKeyFile }: StorageFlags): Promise<Place> {
  const { openPlace } = await import('@tessera/backup');
  return openPlace(text, crypterKeyFile === undefined ? undefined : keyIn(crypterKeyFile));
}

function keyIn(path: string): Uint8Array {
  const text = new TextDecoder().decode(readInput('key', path)).trim();
  const key = fromHex(text);
  if (key === undefined) throw new UsageError(`${path} must contain the encryption key as hex digits`);
  return key;
}
