/**
 * Waits out a shortage of file descriptors (EMFILE or ENFILE). A call that gets no descriptor has changed nothing, so it
 * is repeated, and the layers above see only a slow disk. They would otherwise have to stop, because they cannot
 * distinguish this error from a failed write.
 */
import { describeError } from '@tessera/base';
import { DiskLayer } from './disk-layer.ts';
import type { Env } from './env.ts';
import { isOutOfDescriptors } from './faults.ts';
import type { Disk, DiskFile, OpenMode } from './ports.ts';
import { sleep } from './sleep.ts';

const RETRY_MS = 50;
/** A server that cannot even start has too low a limit, and must report that instead of hanging. */
const STARTUP_WAIT_MS = 10_000;

/** Starts a server on a disk that waits for descriptors: for a limited time during `start`, and indefinitely after it. */
export async function withDescriptorRetries<T>(env: Env, start: (env: Env) => Promise<T>): Promise<T> {
  const disk = new RetryingDisk(env);
  const server = await start({ ...env, disk, descriptorCaches: disk.caches });
  disk.waitIndefinitely();
  return server;
}

class RetryingDisk extends DiskLayer {
  readonly caches: NonNullable<Env['descriptorCaches']> = new Set();
  readonly memory: Disk['memory'];
  readonly #env: Env;
  #waitMsMax = STARTUP_WAIT_MS;
  #waiting = 0;

  constructor(env: Env) {
    super(env.disk);
    this.memory = env.disk.memory;
    this.#env = env;
  }

  /** A helper thread does not wait. Its job fails, and the engine repeats the job on this disk. */
  get remote(): Disk['remote'] {
    return this.below.remote;
  }

  waitIndefinitely(): void {
    this.#waitMsMax = Number.POSITIVE_INFINITY;
  }

  open(path: string, mode: OpenMode): Promise<DiskFile> {
    return this.#retrying(() => this.below.open(path, mode));
  }

  override readFile(path: string): Promise<Uint8Array> {
    return this.#retrying(() => this.below.readFile(path));
  }

  override list(path: string): Promise<string[]> {
    return this.#retrying(() => this.below.list(path));
  }

  override syncDirectory(path: string): Promise<void> {
    return this.#retrying(() => this.below.syncDirectory(path));
  }

  async #retrying<T>(call: () => Promise<T>): Promise<T> {
    const { clock, log } = this.#env;
    let attempts = 0;
    try {
      for (;;) {
        try {
          return await call();
        } catch (error) {
          if (!isOutOfDescriptors(error) || attempts * RETRY_MS >= this.#waitMsMax) throw error;
          if (attempts++ === 0 && this.#waiting++ === 0) {
            log.warn?.('storage is waiting for a free file descriptor; raise ulimit -n', {
              error: describeError(error),
            });
            for (const cache of this.caches) await cache.giveBack();
          } else await sleep(clock, RETRY_MS);
        }
      }
    } finally {
      if (attempts > 0) this.#waiting--;
    }
  }
}
