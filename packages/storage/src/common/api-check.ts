/**
 * Checks that a request uses the store's API version and that its keys have the matching key mode:
 *
 *   store   request   raw commands   transactional commands
 *   V1      V1        any key        any key
 *   V1ttl   V1        any key        rejected
 *   V2      V1        rejected       TiDB's keys ('m', 't')
 *   V2      V2        keys in 'r'    keys in 'x'
 *
 * A failed check returns TiKV's error message, and the command decides which response field carries it. In
 * `KeyError.abort`, TiKV prints the debug form of its error. We return the debug form followed by the readable message.
 */

import { toHex } from '@tessera/base';
import { type KeyMode, keyModeOf, type RawApi, rangeModeOf } from '@tessera/codec';
import { WRONG_API_VERSION, WRONG_KEY_MODE } from '@tessera/codec/error-texts';
import type { kvrpcpb } from './messages.ts';

/** Determined by `storage.api-version` and `storage.enable-ttl`. */
export type StorageApi = RawApi;

const V1 = 0;
const V2 = 2;
const REQUEST_NAMES: readonly string[] = ['V1', 'V1ttl', 'V2', 'V3'];

/**
 * Returns the key mode that the request may use: 'any' for all modes, or undefined if the versions are incompatible.
 */
function allowedMode(api: StorageApi, requested: number, isRaw: boolean): KeyMode | 'any' | undefined {
  if (api !== 'V2') return requested === V1 && (isRaw || api === 'V1') ? 'any' : undefined;
  if (requested === V2) return isRaw ? 'raw' : 'txn';
  return requested === V1 && !isRaw ? 'tidb' : undefined;
}

/** Whether an error is formatted for a plain string field or for `KeyError.abort`. */
export type RejectionForm = 'text' | 'abort';

function formed(form: RejectionForm, variant: string, fields: string, sentence: string): string {
  return form === 'text' ? sentence : `Error(${variant} { ${fields} }): ${sentence}`;
}

/** Returns TiKV's message for a key that exceeds the size limit. */
export function keyTooLarge(form: RejectionForm, size: number, limit: number): string {
  const fields = `size: ${size}, limit: ${limit}`;
  return formed(form, 'KeyTooLarge', fields, `max key size exceeded, ${fields}`);
}

/** The API checks for either raw or transactional commands. */
export class ApiCheck {
  readonly #isRaw: boolean;
  /** Converts a key to the form that TiKV prints in errors. */
  readonly #shown: (key: Uint8Array) => Uint8Array;
  readonly #form: RejectionForm;

  constructor(isRaw: boolean, shown: (key: Uint8Array) => Uint8Array, form: RejectionForm) {
    this.#isRaw = isRaw;
    this.#shown = shown;
    this.#form = form;
  }

  /** Checks only the version, for commands whose keys TiKV does not check. */
  version(command: string, context: kvrpcpb.Context | undefined, api: StorageApi): string | undefined {
    const requested = context?.apiVersion ?? V1;
    return allowedMode(api, requested, this.#isRaw) === undefined ? this.#mismatch(command, api, requested) : undefined;
  }

  // HOT
  key(command: string, context: kvrpcpb.Context | undefined, api: StorageApi, key: Uint8Array): string | undefined {
    const requested = context?.apiVersion ?? V1;
    const mode = allowedMode(api, requested, this.#isRaw);
    if (mode === 'any') return undefined;
    if (mode === undefined) return this.#mismatch(command, api, requested);
    return keyModeOf(key) === mode ? undefined : this.#wrongKey(command, api, toHex(this.#shown(key)));
  }

  /** Returns the error for the first invalid key. If there are no keys, only the version is checked. */
  keys(
    command: string,
    context: kvrpcpb.Context | undefined,
    api: StorageApi,
    keys: readonly Uint8Array[],
  ): string | undefined {
    const wrong = this.version(command, context, api);
    if (wrong !== undefined || api !== 'V2') return wrong;
    for (let i = 0; i < keys.length; i++) {
      const failure = this.key(command, context, api, keys[i] as Uint8Array);
      if (failure !== undefined) return failure;
    }
    return undefined;
  }

  /** An undefined `end` means an unbounded range, which no key mode allows. */
  range(
    command: string,
    context: kvrpcpb.Context | undefined,
    api: StorageApi,
    start: Uint8Array,
    end: Uint8Array | undefined,
  ): string | undefined {
    const requested = context?.apiVersion ?? V1;
    const mode = allowedMode(api, requested, this.#isRaw);
    if (mode === 'any') return undefined;
    if (mode === undefined) return this.#mismatch(command, api, requested);
    const [first, last] = [this.#shown(start), end === undefined ? undefined : this.#shown(end)];
    if (last !== undefined && rangeModeOf(first, last) === mode) return undefined;
    const text = last === undefined ? 'None' : `Some("${toHex(last)}")`;
    const range = `range: (Some("${toHex(first)}"), ${text})`;
    const fields = `cmd: ${command}, storage_api_version: ${api}, ${range}`;
    return formed(
      this.#form,
      'InvalidKeyRangeMode',
      fields,
      `${WRONG_KEY_MODE.text}, cmd: ${command}, storage: ${api}, ${range}`,
    );
  }

  #mismatch(command: string, api: StorageApi, requested: number): string {
    const name = REQUEST_NAMES[requested] ?? String(requested);
    const fields = `cmd: ${command}, storage_api_version: ${api}, req_api_version: ${name}`;
    const sentence = `${WRONG_API_VERSION.text}, cmd: ${command}, storage: ${api}, request: ${name}`;
    return formed(this.#form, 'ApiVersionNotMatched', fields, sentence);
  }

  #wrongKey(command: string, api: StorageApi, key: string): string {
    const fields = `cmd: ${command}, storage_api_version: ${api}, key: "${key}"`;
    return formed(
      this.#form,
      'InvalidKeyMode',
      fields,
      `${WRONG_KEY_MODE.text}, cmd: ${command}, storage: ${api}, key: ${key}`,
    );
  }
}
