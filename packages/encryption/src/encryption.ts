/**
 * Manages encryption at rest for one data directory: opens or creates the key dictionary, provides the encrypted disk,
 * and rotates the data key.
 */
import { describeError, type Logger, SerialQueue } from '@tessera/base';
import { type Disk, type Env, PeriodicTask, replaceFile } from '@tessera/env';
import { type CipherMethod, type DataEncryptionMethod, EncryptionError, keyBytesOf } from './data-key.ts';
import { EncryptedDisk } from './encrypted-disk.ts';
import { FileCensus } from './file-census.ts';
import {
  encodeKeyDictionary,
  KEY_DICTIONARY_NAME,
  markExposed,
  type UnlockedDictionary,
  unlockKeyDictionary,
  wrongMasterKey,
} from './key-dictionary.ts';
import { type ExportedKeys, KeyRing } from './key-ring.ts';
import { createMasterKey, type MasterKey, type MasterKeyConfig, NO_MASTER_KEY } from './master-key.ts';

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
  readonly #master: MasterKey;
  readonly #ring: KeyRing;
  readonly #census: FileCensus;
  readonly #times: DictionaryTime[] = [];
  #checks: PeriodicTask | undefined;
  readonly #rotations = new SerialQueue();
  #afterCheck: (() => Promise<unknown>) | undefined;
  #dictionaryBytes = 0;
  #rotationFailures = 0;

  private constructor(env: Env, directory: string, config: EncryptionConfig, master: MasterKey, ring: KeyRing) {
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
    const { method, masterKey } = config;
    const path = `${directory}/${KEY_DICTIONARY_NAME}`;
    requireMasterKey(directory, method, masterKey.type);
    const startMs = env.clock.monotonicMs();
    const bytes = (await env.disk.stat(path)) === undefined ? undefined : await env.disk.readFile(path);
    const stored = bytes && (await unlock(env, path, bytes, config));
    const master = stored?.isCurrent === true ? stored.master : await createMasterKey(env, masterKey);
    const ring = new KeyRing();
    const encryption = new Encryption(env, directory, config, master, ring);
    if (bytes !== undefined && stored !== undefined) {
      const keys = master === NO_MASTER_KEY ? markExposed(stored.keys) : stored.keys;
      ring.adopt(keys);
      encryption.#took('read', startMs);
      encryption.#dictionaryBytes = bytes.length;
      if (!stored.isCurrent) {
        await encryption.checkComplete();
        // One rename replaces the keys and their wrapped master key, so a crash leaves either the old or the new pair.
        await encryption.#store(keys);
        const log = encryption.#log;
        if (master === NO_MASTER_KEY) log.warn?.('the data keys are now stored without a master key', { path });
        else log.info?.('re-encrypted the key dictionary with the new master key', { path });
      }
    }
    if (encryption.#isRotationDue()) await encryption.checkComplete();
    await encryption.rotateIfDue();
    const check = (): Promise<void> => encryption.#rotations.run(() => encryption.#check());
    if (method !== 'plaintext')
      encryption.#checks = new PeriodicTask(env.clock, ROTATION_CHECK_MS, check, () => true).start();
    return encryption;
  }

  /** Rejects as {@link open} would if the master keys cannot decrypt the directory's dictionary. It writes nothing. */
  static async checkMasterKey(env: Env, directory: string, config: EncryptionConfig): Promise<void> {
    const path = `${directory}/${KEY_DICTIONARY_NAME}`;
    if ((await env.disk.stat(path)) !== undefined) await unlock(env, path, await env.disk.readFile(path), config);
  }

  /**
   * Rejects if a file needs a key that the dictionary lacks. A missing or outdated dictionary must not be written,
   * because a new key would take the ID of the absent one, and no dictionary could then decrypt all files.
   */
  async checkComplete(): Promise<void> {
    // `stat` decodes the file's header.
    for (const path of await this.#census.paths()) await this.disk.stat(path);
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

  /** The ID of the data key for new files, or undefined if they are written in plaintext. All other keys are retired. */
  get currentKeyId(): number | undefined {
    return this.#ring.current?.id;
  }

  /** Runs `task` after each periodic check for a rotation. `close` waits for it, and a failure is logged. */
  afterEachCheck(task: () => Promise<unknown>): void {
    this.#afterCheck = task;
  }

  get keys(): ExportedKeys {
    return this.#ring.export();
  }

  async #check(): Promise<void> {
    await this.#rotate().catch((error) => {
      this.#rotationFailures++;
      this.#log.error?.('data key rotation failed; keeping the current key', { error: describeError(error) });
    });
    await this.#afterCheck?.().catch((error) => {
      this.#log.warn?.('failed to check the encryption of the data files', { error: describeError(error) });
    });
  }

  /** Creates a new data key if the current one is missing, uses another method, is too old or was exposed. */
  rotateIfDue(): Promise<void> {
    return this.#rotations.run(() => this.#rotate());
  }

  #isRotationDue(): boolean {
    const { method, dataKeyRotationPeriodMs } = this.#config;
    const { current } = this.#ring;
    if (method === 'plaintext') return current !== undefined;
    return (
      current?.method !== method ||
      current.exposed ||
      this.#env.clock.wallMs() - current.createdMs >= dataKeyRotationPeriodMs
    );
  }

  async #rotate(): Promise<void> {
    if (!this.#isRotationDue()) return;
    const { method } = this.#config;
    const { keys } = this.#ring.export();
    if (method === 'plaintext') return await this.#install({ currentId: undefined, keys });
    const now = this.#env.clock.wallMs();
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
    const startMs = clock.monotonicMs();
    const bytes = encodeKeyDictionary(keys, this.#master, random);
    await replaceFile(disk, `${this.#directory}/${KEY_DICTIONARY_NAME}`, bytes);
    this.#took('write', startMs);
    this.#dictionaryBytes = bytes.length;
  }

  async close(): Promise<void> {
    this.#checks?.stop();
    await this.#rotations.idle();
  }
}

/** Throws {@link EncryptionError} if encryption is enabled without a master key. It reads nothing. */
export function requireMasterKey(directory: string, method: string, masterKeyType: string): void {
  if (masterKeyType !== 'plaintext' || method === 'plaintext') return;
  throw missingMasterKey(`${directory}/${KEY_DICTIONARY_NAME}`, `data-encryption-method is ${method}`);
}

/**
 * Throws {@link EncryptionError} if a directory that is about to be created has a master key, but no method. It would be
 * in plaintext, although its operator expects encryption. An existing directory keeps working as it is.
 */
export function requireMethod(directory: string, masterKeyType: string, isMethodSet: boolean): void {
  if (isMethodSet || masterKeyType === 'plaintext') return;
  throw new EncryptionError(
    'KV:Encryption:UnknownEncryption',
    `the new directory ${directory} has a master key, but would not be encrypted: ` +
      'set security.encryption.data-encryption-method to "aes256-ctr", or to "plaintext" if that is intended',
  );
}

function missingMasterKey(path: string, why: string): EncryptionError {
  const what = `${why}, but security.encryption.master-key is "plaintext": configure the master key file or KMS key`;
  return new EncryptionError('KV:Encryption:WrongMasterKey', what, { details: { path } });
}

/** Decrypts the dictionary with the master key or the previous one. Unless `isCurrent`, it must be encrypted again. */
async function unlock(
  env: Env,
  path: string,
  bytes: Uint8Array,
  { masterKey, previousMasterKey }: EncryptionConfig,
): Promise<UnlockedDictionary & { readonly isCurrent: boolean }> {
  const hasPrevious = previousMasterKey.type !== 'plaintext';
  let kmsError: EncryptionError | undefined;
  const current = await unlockKeyDictionary(env, path, bytes, masterKey).catch((error) => {
    // KMS may answer "access denied" instead of "wrong key" for a ciphertext of the previous key.
    if (!hasPrevious || !(error instanceof EncryptionError) || error.code !== 'KV:Encryption:Kms') throw error;
    kmsError = error;
    return undefined;
  });
  if (current !== undefined) {
    const { master } = current;
    return { ...current, isCurrent: master === NO_MASTER_KEY ? masterKey.type === 'plaintext' : !master.isSuperseded };
  }
  if (!hasPrevious) {
    throw masterKey.type === 'plaintext' ? missingMasterKey(path, `${path} is encrypted`) : wrongMasterKey(path);
  }
  const previous = await unlockKeyDictionary(env, path, bytes, previousMasterKey).catch((error) => {
    throw kmsError ?? error;
  });
  if (previous !== undefined) return { ...previous, isCurrent: false };
  const what = `${path} cannot be decrypted with security.encryption.master-key or previous-master-key: configure the key that encrypted it`;
  throw kmsError ?? new EncryptionError('KV:Encryption:BothMasterKeyFail', what, { details: { path } });
}
