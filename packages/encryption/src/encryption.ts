/**
 * Manages encryption at rest for one data directory: opens or creates the key dictionary, provides the encrypted disk,
 * and rotates the data key.
 */
import { describeError, type Logger } from '@tessera/base';
import type { Disk, Env, Timer } from '@tessera/env';
import { type CipherMethod, type DataEncryptionMethod, EncryptionError, keyBytesOf } from './data-key.ts';
import { EncryptedDisk } from './encrypted-disk.ts';
import { FileCensus } from './file-census.ts';
import {
  decodeKeyDictionary,
  encodeKeyDictionary,
  KEY_DICTIONARY_NAME,
  writeKeyDictionary,
  wrongMasterKey,
} from './key-dictionary.ts';
import { type ExportedKeys, KeyRing } from './key-ring.ts';
import { loadMasterKey, type MasterKey, type MasterKeyConfig } from './master-key.ts';

/** Corresponds to TiKV's `security.encryption.*` settings. */
export interface EncryptionConfig {
  readonly method: DataEncryptionMethod;
  readonly dataKeyRotationPeriodMs: number;
  readonly masterKey: MasterKeyConfig;
  readonly previousMasterKey: MasterKeyConfig;
}

/** The interval between rotation checks, which is the same as in TiKV. */
const ROTATION_CHECK_MS = 600_000;

/** The duration of one read or write of the key dictionary. */
export interface DictionaryTime {
  readonly operation: 'read' | 'write';
  readonly ms: number;
}

/** The maximum number of durations kept until they are collected. It covers years of rotations. */
const TIMES_MAX = 1000;

export interface EncryptionStats {
  /** True if new files are encrypted. */
  readonly enabled: boolean;
  readonly dataKeys: number;
  /** The size of the key dictionary, or 0 if there is none. */
  readonly dictionaryBytes: number;
  /** The number of rotations that failed because the new data key could not be stored. */
  readonly rotationFailures: number;
}

export class Encryption {
  /** The disk for all files in the directory that may contain user data. */
  readonly disk: Disk;
  readonly #env: Env;
  readonly #log: Logger;
  readonly #directory: string;
  readonly #config: EncryptionConfig;
  readonly #master: MasterKey | undefined;
  readonly #ring: KeyRing;
  readonly #census: FileCensus;
  readonly #times: DictionaryTime[] = [];
  #timer: Timer | undefined;
  #rotation: Promise<void> = Promise.resolve();
  #dictionaryBytes = 0;
  #rotationFailures = 0;

  private constructor(
    env: Env,
    directory: string,
    config: EncryptionConfig,
    master: MasterKey | undefined,
    ring: KeyRing,
  ) {
    this.#env = env;
    this.#log = env.log.child({ name: 'encryption' });
    this.#directory = directory;
    this.#config = config;
    this.#master = master;
    this.#ring = ring;
    this.#census = new FileCensus(env.disk, directory);
    this.disk = new EncryptedDisk(env.disk, ring, env.random, this.#log);
  }

  /**
   * Rejects with {@link EncryptionError} if the master key is missing, malformed or wrong. A missing key never causes a
   * fallback to plaintext.
   */
  static async open(env: Env, directory: string, config: EncryptionConfig): Promise<Encryption> {
    const { method, masterKey, previousMasterKey } = config;
    const master = await loadMasterKey(env.disk, masterKey);
    const path = `${directory}/${KEY_DICTIONARY_NAME}`;
    const exists = (await env.disk.stat(path)) !== undefined;
    if (master === undefined && (exists || method !== 'plaintext')) {
      const why = exists ? `${path} is encrypted` : `data-encryption-method is ${method}`;
      const what = `${why}, but security.encryption.master-key is "plaintext": configure the master key file`;
      throw new EncryptionError('KV:Encryption:WrongMasterKey', what, { details: { path } });
    }
    const ring = new KeyRing();
    const encryption = new Encryption(env, directory, config, master, ring);
    if (exists && master !== undefined) {
      const startMs = env.clock.monotonicMs();
      const bytes = await env.disk.readFile(path);
      let keys = decodeKeyDictionary(path, bytes, master);
      const resealed = keys === undefined;
      keys ??= await openWithPrevious(env.disk, path, bytes, previousMasterKey);
      ring.adopt(keys);
      encryption.#took('read', startMs);
      encryption.#dictionaryBytes = bytes.length;
      if (resealed) {
        await encryption.#store(keys);
        encryption.#log.info?.('re-encrypted the key dictionary with the new master key', { path });
      }
    }
    await encryption.rotateIfDue();
    if (method !== 'plaintext') encryption.#arm();
    return encryption;
  }

  stats(): EncryptionStats {
    return {
      enabled: this.#ring.current !== undefined,
      dataKeys: this.#ring.size,
      dictionaryBytes: this.#dictionaryBytes,
      rotationFailures: this.#rotationFailures,
    };
  }

  /** Returns and clears the durations of the dictionary operations since the last call. */
  takeDictionaryTimes(): DictionaryTime[] {
    return this.#times.splice(0);
  }

  #took(operation: DictionaryTime['operation'], startMs: number): void {
    if (this.#times.length < TIMES_MAX) this.#times.push({ operation, ms: this.#env.clock.monotonicMs() - startMs });
  }

  /**
   * Counts the encrypted files in the directory. It reads the headers only of files that are new since the last call.
   */
  async countFiles(): Promise<number> {
    return this.#ring.size === 0 ? 0 : await this.#census.count();
  }

  get keys(): ExportedKeys {
    return this.#ring.export();
  }

  #arm(): void {
    this.#timer = this.#env.clock.setTimer(ROTATION_CHECK_MS, () => {
      this.rotateIfDue().catch((error) => {
        this.#rotationFailures++;
        this.#log.error?.('data key rotation failed; keeping the current key', { error: describeError(error) });
      });
      this.#arm();
    });
  }

  /** Creates a new data key if the current one is missing, uses another method, is too old or was exposed. */
  rotateIfDue(): Promise<void> {
    // Rotations run one at a time.
    this.#rotation = this.#rotation.catch(() => undefined).then(() => this.#rotate());
    return this.#rotation;
  }

  async #rotate(): Promise<void> {
    const { method, dataKeyRotationPeriodMs } = this.#config;
    const { currentId, keys } = this.#ring.export();
    if (method === 'plaintext') {
      if (currentId !== undefined) await this.#install({ currentId: undefined, keys });
      return;
    }
    const current = this.#ring.current;
    const now = this.#env.clock.wallMs();
    const age = current === undefined ? 0 : now - current.createdMs;
    if (current?.method === method && !current.exposed && age < dataKeyRotationPeriodMs) return;
    const id = 1 + Math.max(0, ...keys.map((key) => key.id));
    await this.#install({ currentId: id, keys: [...keys, this.#newKey(id, method, now)] });
    this.#log.info?.('new data key', { id, method });
  }

  #newKey(id: number, method: CipherMethod, createdMs: number): ExportedKeys['keys'][number] {
    const key = this.#env.random.fill(new Uint8Array(keyBytesOf(method)));
    return { id, method, key, createdMs, exposed: false };
  }

  /** Makes the dictionary durable before the new key is used. */
  async #install(keys: ExportedKeys): Promise<void> {
    await this.#store(keys);
    this.#ring.adopt(keys);
  }

  async #store(keys: ExportedKeys): Promise<void> {
    const { clock, disk, random } = this.#env;
    if (this.#master === undefined) throw wrongMasterKey(`${this.#directory}/${KEY_DICTIONARY_NAME}`);
    const startMs = clock.monotonicMs();
    const bytes = encodeKeyDictionary(keys, this.#master, random);
    await writeKeyDictionary(disk, this.#directory, bytes);
    this.#took('write', startMs);
    this.#dictionaryBytes = bytes.length;
  }

  async close(): Promise<void> {
    this.#timer?.cancel();
    await this.#rotation.catch(() => undefined);
    this.#timer?.cancel();
  }
}

async function openWithPrevious(
  disk: Disk,
  path: string,
  bytes: Uint8Array,
  config: MasterKeyConfig,
): Promise<ExportedKeys> {
  const previous = await loadMasterKey(disk, config);
  if (previous === undefined) throw wrongMasterKey(path);
  const keys = decodeKeyDictionary(path, bytes, previous);
  if (keys === undefined) {
    const what = `${path} cannot be decrypted with security.encryption.master-key or previous-master-key: configure the key that encrypted it`;
    throw new EncryptionError('KV:Encryption:BothMasterKeyFail', what, { details: { path } });
  }
  return keys;
}
