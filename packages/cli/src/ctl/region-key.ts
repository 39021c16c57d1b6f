/**
 * Converts user keys to region keys. Raw keys of API V1 are region keys as they are. All other keys are encoded in
 * memcomparable form, in API V2 after the prefix of their keyspace.
 */
import { concatBytes, EMPTY_BYTES, toHex } from '@tessera/base';
import { encodeBytes, keyspacePrefix } from '@tessera/codec';
import { isV1KeyInV2 } from '../common/connect-detecting.ts';
import { UsageError } from '../common/failure.ts';
import { keysOf } from '../common/options.ts';
import type { PdApi } from './pd-api.ts';
import type { CtlOptions } from './session.ts';

/** Returns the prefix of raw or transactional keys in the keyspace that the options name. It is empty in API V1. */
export async function keyspacePrefixOf(api: PdApi, options: CtlOptions, isTxn: boolean): Promise<Uint8Array> {
  const { apiVersion, keyspace = 'DEFAULT' } = keysOf(options);
  if (apiVersion === 1) return EMPTY_BYTES;
  const { id } = await api.get<{ readonly id: number }>(`/pd/api/v2/keyspaces/${encodeURIComponent(keyspace)}`);
  return keyspacePrefix(isTxn ? 'txn' : 'raw', id);
}

/**
 * Returns the options with the API version of the stores, if the command line names none. Keys that could also be those
 * of an API V1 client, or complete keys in hex, leave the choice to the user.
 */
export async function withDetectedVersion(
  api: PdApi,
  options: CtlOptions,
  keys: readonly Uint8Array[],
  { hex, txn }: { readonly hex?: boolean; readonly txn?: boolean },
): Promise<CtlOptions> {
  if (options.apiVersion !== undefined || options.keyspace !== undefined) return options;
  if (hex === true || (txn === true && keys.every(isV1KeyInV2))) return options;
  return (await api.apiVersionOfStores()) === 2 ? { ...options, apiVersion: '2' } : options;
}

/** Returns the region keys in hex. */
export async function regionKeysOf(
  api: PdApi,
  options: CtlOptions,
  keys: readonly Uint8Array[],
  isTxn: boolean,
): Promise<string[]> {
  const prefix = await keyspacePrefixOf(api, options, isTxn);
  return keys.map((key) => toHex(prefix.length === 0 && !isTxn ? key : encodeBytes(concatBytes(prefix, key))));
}

/**
 * Rejects options that do not match the API version of the stores. PD accepts any region boundary, but one in the wrong
 * form separates nothing and breaks backups. If no store reports its version, the options are trusted.
 */
export async function checkApiVersion(api: PdApi, options: CtlOptions): Promise<void> {
  const actual = await api.apiVersionOfStores();
  if (actual === undefined || actual === keysOf(options).apiVersion) return;
  const todo = actual === 2 ? 'add --api-version 2 or --keyspace NAME' : 'remove --api-version and --keyspace';
  throw new UsageError(`the stores use API version ${actual}, so nothing was done: ${todo}`);
}
