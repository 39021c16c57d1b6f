/**
 * Reports the data files of a store that are in plaintext or under a retired data key, and rewrites them on request. The
 * engine and the raft log replace their own files. Files that nothing replaces, such as those in `lost+found`, are
 * copied. Snapshots in transit and uploads in progress disappear when their transfers end.
 */
import { describeError, plural, SerialQueue, TesseraError } from '@tessera/base';
import type { EncryptionStatus } from '@tessera/codec/store-report';
import { type PendingFile, PendingFiles, type RewritableDisk } from '@tessera/encryption';
import { LsmEngine } from '@tessera/engine';
import { sleep } from '@tessera/env';
import { family } from '@tessera/profiling/metrics';
import { raftEngineDirectory } from '../../config/effective-config.ts';
import type { ServiceHost } from '../../core/service-host.ts';

/** Reads and transfers get a minute to release their files. */
const ATTEMPTS = 240;
const ATTEMPT_PAUSE_MS = 250;

const DATA_DIRECTORY = /^(db|snap|import)$|\.replaced-/;

export class Reencryption {
  readonly #host: ServiceHost;
  readonly #disk: RewritableDisk;
  readonly #pending: PendingFiles;
  readonly #dataDir: string;
  readonly #logDir: string;
  readonly #queue = new SerialQueue();
  #copying: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** The import files and the cluster state must be changed only through `disk`. */
  constructor(host: ServiceHost, disk: RewritableDisk) {
    this.#host = host;
    this.#disk = disk;
    this.#pending = new PendingFiles(host.env.disk, host.encryption);
    this.#dataDir = host.online.current['storage.data-dir'];
    this.#logDir = raftEngineDirectory(host.online.current);
    host.encryption.afterEachCheck(() => this.#find());
    host.background.more.push(() => this.#metrics());
    const first = this.#find().catch((error: unknown) => {
      host.log.warn?.('failed to check the encryption of the data files', { error: describeError(error) });
    });
    // The engine and the raft log cancel their parts of a rewrite when they close.
    host.parts.defer(async () => {
      this.#isClosed = true;
      await Promise.allSettled([first, this.#copying]);
    });
  }

  /** The status at the last check, which is at most ten minutes old. */
  get lastStatus(): EncryptionStatus {
    return this.#pending.status;
  }

  async status(): Promise<EncryptionStatus> {
    await this.#find();
    return this.lastStatus;
  }

  /** Resolves when every data file uses the current data key, or at once without encryption. */
  run(): Promise<void> {
    return this.#queue.run(() => this.#run());
  }

  async #run(): Promise<void> {
    const handled = new Set<string>();
    for (let attempt = 0; ; attempt++) {
      const paths = (await this.#find()).map(({ path }) => path);
      if (paths.length === 0) return;
      if (attempt === ATTEMPTS || this.#isClosed) {
        throw new TesseraError(
          'KV:Encryption:Crypter',
          `${plural(paths.length, 'file')} in use, such as ${paths[0]}, could not be encrypted with the current data key: try again when long reads, snapshots and imports have ended`,
        );
      }
      // An ingestion or a rotation of the data key can add files meanwhile.
      if (paths.every((path) => handled.has(path))) await sleep(this.#host.env.clock, ATTEMPT_PAUSE_MS);
      else await this.#rewrite(paths);
      for (const path of paths) handled.add(path);
    }
  }

  async #rewrite(paths: readonly string[]): Promise<void> {
    const { engine, raftLog } = this.#host.replication;
    const rest = new Set(paths);
    const take = (directory: string): string[] =>
      paths
        .filter((path) => path.slice(0, path.lastIndexOf('/')) === directory && rest.delete(path))
        .map((path) => path.slice(directory.length + 1));
    const ofEngine = take(`${this.#dataDir}/db`);
    if (ofEngine.length > 0 && engine instanceof LsmEngine) await engine.replaceFiles(ofEngine);
    if (take(this.#logDir).length > 0 && !this.#isClosed) await raftLog.rewriteAll();
    take(`${this.#dataDir}/snap`);
    take(`${this.#dataDir}/import/.temp`);
    for (const path of rest) {
      if (this.#isClosed) return;
      this.#copying = this.#disk.rewrite(path);
      await this.#copying;
    }
  }

  async #find(): Promise<readonly PendingFile[]> {
    const { env, clusterState } = this.#host;
    if (!this.lastStatus.isEnabled) return [];
    const names = (await env.disk.list(this.#dataDir)).filter((name) => DATA_DIRECTORY.test(name));
    const roots = names.map((name) => `${this.#dataDir}/${name}`);
    // The raft log may be configured to share its directory with other files.
    for (const name of await env.disk.list(this.#logDir)) {
      if (/\.raftlog|^lost\+found/.test(name)) roots.push(`${this.#logDir}/${name}`);
    }
    return await this.#pending.find(clusterState.hasUserKeys ? [...roots, clusterState.path] : roots);
  }

  #metrics(): string {
    const { plaintextBytes, retiredKeyBytes } = this.lastStatus;
    const help = 'Size of the data files that are in plaintext or under a retired data key while encryption is enabled';
    return family('tessera_encryption_pending_bytes', 'gauge', help, [
      ['type="plaintext"', plaintextBytes],
      ['type="retired-key"', retiredKeyBytes],
    ]);
  }
}
