/** The storage URL and the encryption key, as the backup commands accept them. */
import type { Place } from '@tessera/backup';
import { fromHex, parseSize } from '@tessera/base';
import type { Client } from '@tessera/client';
import type { SentCredentials } from '@tessera/external-storage';
import { type Command, Option } from 'commander';
import { UsageError } from '../common/failure.ts';
import { readInput } from '../common/input.ts';

export const STORAGE_URL =
  'a directory that all stores can reach, s3://bucket/prefix, gcs://bucket/prefix or azure://container/prefix';

export interface StorageFlags {
  readonly crypterKeyFile?: string;
  readonly sendCredentialsToTikv?: string;
  readonly allowPlaintext?: boolean;
  readonly json?: boolean;
}

export function withStorageOptions(command: Command): Command {
  return command
    .option('--crypter-key-file <file>', 'file with the encryption key of the backup: 32, 48 or 64 hex digits')
    .option('--json', 'print the result as JSON');
}

/** The options of a command whose storage the stores access as well. */
export function withSharedStorageOptions(command: Command): Command {
  const about = 'with false, stores reach cloud storage with their own role or environment (default: true)';
  const option = new Option('--send-credentials-to-tikv <boolean>', about).choices(['true', 'false']);
  return withStorageOptions(command.addOption(option));
}

/** The options of a command that writes a backup. It must call {@link checkEncryption}. */
export function withDestinationOptions(command: Command): Command {
  const about = 'allow an unencrypted backup of a database that is encrypted at rest';
  return withSharedStorageOptions(command.option('--allow-plaintext', about));
}

export async function checkEncryption(client: Client, flags: StorageFlags, signal: AbortSignal): Promise<void> {
  if (flags.crypterKeyFile !== undefined || flags.allowPlaintext === true) return;
  const { checkPlaintextAllowed } = await import('@tessera/backup');
  await checkPlaintextAllowed(client, 'pass --crypter-key-file to encrypt the backup, or --allow-plaintext', signal);
}

/** `send` selects the credentials that the stores receive unless the flags forbid it. */
export async function openStorageUrl(text: string, flags: StorageFlags, send: SentCredentials): Promise<Place> {
  const { openBackupStorage } = await import('@tessera/backup');
  const key = flags.crypterKeyFile === undefined ? undefined : keyIn(flags.crypterKeyFile);
  return await openBackupStorage(text, key, flags.sendCredentialsToTikv === 'false' ? 'none' : send);
}

/** Like {@link openStorageUrl}, for a command that writes a backup. */
export async function openDestination(text: string, flags: StorageFlags, send: SentCredentials): Promise<Place> {
  const place = await openStorageUrl(text, flags, send);
  await (await import('@tessera/backup')).checkDestination(place);
  return place;
}

function keyIn(path: string): Uint8Array {
  const text = new TextDecoder().decode(readInput('key', path)).trim();
  const key = fromHex(text);
  if (key === undefined) throw new UsageError(`${path} must contain the encryption key as hex digits`);
  return key;
}

export function bytesOf(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const bytes = parseSize(text);
  if (bytes === undefined || bytes <= 0) throw new UsageError(`${name} must be a size such as 100MB, got "${text}"`);
  return bytes;
}

export const VERIFY_RATE_HELP =
  'bytes per second that are compared with the source, such as 20MB (default: as many as 4 % of one CPU core allows)';
