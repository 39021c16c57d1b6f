/**
 * Writes that are durable without a separate sync. They use dedicated descriptors with O_DSYNC, plus O_DIRECT if the
 * buffer and the file offset are aligned. HOT: every commit waits for one.
 *
 * O_DIRECT avoids the copy into the page cache and the search for dirty pages. For 4 to 8 KiB it saves a quarter to a
 * third of the CPU time. For 1 MiB it saves three quarters of the CPU time and half of the latency.
 *
 * Only direct writes run concurrently. A write through the page cache also rewrites its neighbors in the page, possibly
 * with outdated bytes, and the kernel reports a failed writeback to only one of a descriptor's concurrent syncs.
 *
 * This applies only to Linux. On macOS, O_DSYNC does not flush the drive's cache, whereas libuv implements fdatasync
 * with F_FULLFSYNC, which does. Other systems therefore use an ordinary write followed by fdatasync.
 */
import { constants, write, writeSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { errnoOf } from '../faults.ts';
import { InlineSyncs } from './inline-syncs.ts';
import { realMonotonicMs } from './real-timers.ts';
import { syncFile } from './sync-file.ts';

/**
 * The assumed alignment. A device that needs more returns EINVAL, and the file is then written through the page cache.
 */
const SECTOR_BYTES = 512;
const WASM_PAGE_BYTES = 65_536;
const IS_LINUX = process.platform === 'linux';

/** The part of the global that this file uses. Node's types omit it. */
declare const WebAssembly: {
  readonly Memory: new (limits: { readonly initial: number }) => { readonly buffer: ArrayBuffer };
};

/** Buffers of {@link deviceMemory}. */
const aligned = new WeakSet<ArrayBufferLike>();

/**
 * Allocates page-aligned memory, which only WebAssembly guarantees. Falls back to ordinary memory if that fails, as it
 * may when the address space is limited.
 */
export function deviceMemory(bytes: number): Uint8Array {
  try {
    const { buffer } = new WebAssembly.Memory({ initial: Math.ceil(bytes / WASM_PAGE_BYTES) });
    aligned.add(buffer);
    return new Uint8Array(buffer);
  } catch {
    return new Uint8Array(bytes);
  }
}

type Descriptor = FileHandle | 'unavailable';

type WriteTo = (descriptor: number, bytes: Uint8Array, position: number) => boolean | Promise<boolean>;

export class DurableWrites {
  readonly #handle: FileHandle;
  readonly #inline = new InlineSyncs();
  #direct: Promise<Descriptor> | undefined;
  #synced: Promise<Descriptor> | undefined;
  #mayBeDirect = IS_LINUX && constants.O_DIRECT !== undefined;
  /** The number of writes in flight, and whether they are direct. */
  #running = 0;
  #isRunningDirect = false;
  readonly #waiting: (() => void)[] = [];

  constructor(handle: FileHandle) {
    this.#handle = handle;
  }

  async write(bytes: Uint8Array, position: number, mayBlock: boolean): Promise<void> {
    if (!mayBlock || !IS_LINUX) return await this.#write(bytes, position, writeAll);
    const beganMs = realMonotonicMs();
    await this.#write(bytes, position, this.#inline.allows(bytes.length, beganMs) ? writeAllNow : writeAll);
    this.#inline.record(beganMs, realMonotonicMs());
  }

  async #write(bytes: Uint8Array, position: number, writeTo: WriteTo): Promise<void> {
    const isWhole = ((bytes.byteOffset | bytes.length | position) & (SECTOR_BYTES - 1)) === 0;
    if (isWhole && this.#mayBeDirect && aligned.has(bytes.buffer)) {
      const direct = await (this.#direct ??= this.#open(constants.O_DSYNC | constants.O_DIRECT));
      if (direct !== 'unavailable' && (await this.#admit(true, () => writeTo(direct.fd, bytes, position)))) return;
      this.#mayBeDirect = false;
    }
    await this.#admit(false, () => this.#writeCached(bytes, position, writeTo));
  }

  async #admit<T>(isDirect: boolean, write: () => T | Promise<T>): Promise<T> {
    while (this.#running > 0 && !(isDirect && this.#isRunningDirect)) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    this.#running++;
    this.#isRunningDirect = isDirect;
    try {
      return await write();
    } finally {
      if (--this.#running === 0) for (const resolve of this.#waiting.splice(0)) resolve();
    }
  }

  async #writeCached(bytes: Uint8Array, position: number, writeTo: WriteTo): Promise<void> {
    const synced = IS_LINUX ? await (this.#synced ??= this.#open(constants.O_DSYNC)) : 'unavailable';
    const { fd } = synced === 'unavailable' ? this.#handle : synced;
    // Alignment does not matter here, so EINVAL is a failure. Windows reports several kinds of errors that way.
    if (!(await writeTo(fd, bytes, position))) throw Object.assign(new Error('invalid write'), { code: 'EINVAL' });
    if (synced === 'unavailable') await syncFile(this.#handle, 'data');
  }

  /** Reopens the file through its descriptor, because it may have been renamed. It fails if /proc is not mounted. */
  #open(flags: number): Promise<Descriptor> {
    return open(`/proc/self/fd/${this.#handle.fd}`, constants.O_WRONLY | flags).catch(() => 'unavailable' as const);
  }

  async close(): Promise<void> {
    for (const descriptor of [await this.#direct, await this.#synced]) {
      if (typeof descriptor === 'object') await descriptor.close();
    }
  }
}

/**
 * Writes all bytes. Returns false on EINVAL, in which case the caller writes all of them again with other flags. The
 * callback API uses half the CPU time of a file handle's `write`.
 */
function writeAll(descriptor: number, bytes: Uint8Array, position: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    let done = 0;
    const go = (): void => {
      write(descriptor, bytes, done, bytes.length - done, position + done, (error, written) => {
        if (error !== null) {
          if (errnoOf(error, '') === 'EINVAL') resolve(false);
          else reject(error);
          return;
        }
        done += written;
        if (done === bytes.length) resolve(true);
        else go();
      });
    };
    go();
  });
}

/** Like {@link writeAll}, but blocks the thread. */
function writeAllNow(descriptor: number, bytes: Uint8Array, position: number): boolean {
  try {
    for (let done = 0; done < bytes.length;)
      done += writeSync(descriptor, bytes, done, bytes.length - done, position + done);
    return true;
  } catch (error) {
    if (errnoOf(error, '') === 'EINVAL') return false;
    throw error;
  }
}
