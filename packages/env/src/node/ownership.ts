/**
 * The ownership of a directory in an application's process, where any code may read the file `LOCK` and thereby drop the
 * POSIX lock on it (lock.ts). The proof of ownership is therefore a listening socket in the directory. It works across
 * containers and while its process is paused, and the kernel closes it however the process exits.
 *
 *   no live socket? -> lock `LOCK` -> publish our socket -> still no other live socket? -> owner
 *
 * Each candidate publishes its socket before it checks for others, so at least one of two candidates sees the other,
 * whatever happened to `LOCK`. The lock breaks ties, and it excludes the processes that cannot see the socket: those on
 * another machine, and all of them on a file system without sockets. For their sake the owner renews it before it writes, and
 * stops writing if one of them has taken the directory meanwhile. That process then reads files that no longer change.
 */

import fs from 'node:fs';
import type { Server } from 'node:net';
import { join } from 'node:path';
import { must } from '@tessera/base';
import { DiskError, errnoOf, NetworkError } from '../faults.ts';
import type { Claim, ClaimEvents, Owner, Ownership } from '../ownership.ts';
import type { Disk, DiskFile, OpenMode, RemoteDisk } from '../ports.ts';
import { nodeDisk } from './disk.ts';
import { guestSocket } from './guest-sockets.ts';
import { type DirectoryLock, lockDirectory } from './lock.ts';
import { GuardedDisk, isReplaced, type OwnedSettings, REPLACED } from './owned-remote-disk.ts';
import { connectIn, isOwnerEntry, listenIn, newSocketName, pidOfSocket, removeEntry } from './owner-socket.ts';
import { realMonotonicMs, realTimers } from './real-timers.ts';
import { NodeSocket } from './socket.ts';

/** The interval of checks while nothing is written. It is shorter than another handle waits for a missing socket. */
const CHECK_MS = 2500;
/** The interval if the lock is the only protection. It is shorter than the start of a process that opens a database. */
const SOCKETLESS_CHECK_MS = 100;
/**
 * A commit relies on a renewal for this long, because renewing takes system calls. Another process needs longer to get
 * from the lock to the Raft log: it first starts PD, which syncs its journal several times.
 */
const COMMIT_TRUST_MS = 5;
/** The minimum interval at which a missing socket is created again. Some file systems never support one. */
const REPUBLISH_MS = 1000;

const INTRUDED = 'was opened by another process after this one had read its LOCK files';

/** The paths of this thread's sockets. Tools such as `fs.cp` reject sockets, so an exit without `close` removes them. */
const published = new Set<string>();

function removePublished(): void {
  for (const path of published) removeEntry(path);
}

/** Returns undefined unless `disk` is the real file system. */
export function nodeOwnership(disk: Disk): Ownership | undefined {
  return disk === nodeDisk
    ? { claim, find: async (directory) => findAmong(directory, entriesOf(directory)) }
    : undefined;
}

function entriesOf(directory: string): string[] {
  try {
    fs.accessSync(directory, fs.constants.W_OK);
    return fs.readdirSync(directory).filter(isOwnerEntry);
  } catch (error) {
    throw new DiskError('lock', directory, errnoOf(error, 'EIO'), error);
  }
}

async function findAmong(directory: string, names: readonly string[]): Promise<Owner | undefined> {
  for (const name of names) {
    const pid = pidOfSocket(name);
    if (pid === undefined || !(await isListening(directory, name))) continue;
    const connect: Owner['connect'] = async () => {
      const socket = await connectIn(directory, name);
      return socket && new NodeSocket(socket);
    };
    return { name: `process ${pid}`, connect };
  }
  return undefined;
}

async function isListening(directory: string, name: string): Promise<boolean> {
  try {
    return (await connectIn(directory, name))?.destroy() !== undefined;
  } catch (error) {
    // The backlog of a paused owner is full.
    if (error instanceof NetworkError && error.errno === 'EAGAIN') return true;
    throw error;
  }
}

async function claim(directory: string, events: ClaimEvents): Promise<Claim | undefined> {
  if ((await findAmong(directory, entriesOf(directory))) !== undefined) return undefined;
  let candidate: NodeClaim;
  try {
    candidate = new NodeClaim(directory, events);
  } catch (error) {
    if (error instanceof DiskError && error.errno === 'ELOCKED') return undefined;
    throw error;
  }
  let isOwner = false;
  try {
    isOwner = await candidate.compete();
    return isOwner ? candidate : undefined;
  } finally {
    if (!isOwner) await candidate.release();
  }
}

class NodeClaim implements Claim {
  readonly disk: Disk;
  readonly #directory: string;
  readonly #events: ClaimEvents;
  readonly #name = newSocketName();
  readonly #path: string;
  readonly #inode: number;
  readonly #lock: DirectoryLock;
  /** The locks of PD, the store and the engine. Unlike the outer lock, a mere candidate never takes them. */
  readonly #innerLocks = new Set<DirectoryLock>();
  #server: Server | undefined;
  #publishing: Promise<void> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #renewedMs = realMonotonicMs();
  #republishMs = this.#renewedMs + REPUBLISH_MS;
  #loss: Error | undefined;

  constructor(directory: string, events: ClaimEvents) {
    this.#directory = directory;
    this.#events = events;
    this.#path = join(directory, this.#name);
    this.#inode = fs.statSync(directory).ino;
    const settings: OwnedSettings = {
      below: must(nodeDisk.remote, 'threads can open the real disk'),
      directory,
      inode: this.#inode,
    };
    this.disk = new OwnedDisk(this, { module: new URL('./owned-remote-disk.ts', import.meta.url).href, settings });
    this.#lock = lockDirectory(directory);
  }

  /** Returns whether this candidate has become the owner. */
  async compete(): Promise<boolean> {
    if (published.size === 0) process.on('exit', removePublished);
    published.add(this.#path);
    await this.#publish();
    const others = entriesOf(this.#directory).filter((name) => !name.startsWith(this.#name));
    if ((await findAmong(this.#directory, others)) !== undefined) return false;
    for (const name of others) removeEntry(join(this.#directory, name));
    this.#scheduleTick();
    return true;
  }

  #scheduleTick(): void {
    const delayMs = this.#server === undefined ? SOCKETLESS_CHECK_MS : CHECK_MS;
    this.#timer = realTimers.setTimeout(() => this.#tick(), delayMs).unref();
  }

  async #publish(): Promise<void> {
    this.#server?.close();
    // On a full disk or a file system without sockets, the database still opens, protected by the lock alone.
    this.#server = await listenIn(this.#directory, this.#name, (socket) =>
      this.#events.onSocket(guestSocket(socket)),
    ).catch(() => undefined);
  }

  #tick(): void {
    this.#scheduleTick();
    this.#renew();
    if (this.#loss !== undefined || this.#renewedMs < this.#republishMs) return;
    this.#republishMs = this.#renewedMs + REPUBLISH_MS;
    // A renewal releases the outer lock for an instant, in which the inner ones must hold.
    if (!this.#renewInner()) this.#lose(INTRUDED);
    else if (!fs.existsSync(this.#path)) this.#publishing = this.#publish();
  }

  #renew(): void {
    this.#renewedMs = realMonotonicMs();
    this.#checkInode();
    if (this.#loss === undefined && !this.#lock.renew() && !this.#renewInner()) this.#lose(INTRUDED);
  }

  /** Tries every lock, because each one that is regained keeps the other process out until our jobs have ended. */
  #renewInner(): boolean {
    return !Array.from(this.#innerLocks, (lock) => lock.renew()).includes(false);
  }

  #checkInode(): void {
    if (isReplaced(this.#directory, this.#inode)) this.#lose(REPLACED);
  }

  findLoss(): Error | undefined {
    this.#checkInode();
    return this.#loss;
  }

  #lose(reason: string): void {
    if (this.#loss !== undefined) return;
    const loss = new Error(`${this.#directory} ${reason}`);
    this.#loss = loss;
    realTimers.setImmediate(() => this.#events.onLost(loss));
  }

  /** Returns a rejection if the directory must no longer be changed. It relies on a renewal for `trustMs`. */
  denyWrite(path: string, trustMs = 0): Promise<never> | undefined {
    if (realMonotonicMs() - this.#renewedMs >= trustMs) this.#renew();
    return this.#loss && Promise.reject(new DiskError('write', path, 'ESTALE', this.#loss));
  }

  lockInner(path: string): DirectoryLock {
    const lock = lockDirectory(path);
    this.#innerLocks.add(lock);
    return lock;
  }

  async release(): Promise<void> {
    realTimers.clearTimeout(this.#timer);
    await this.#publishing;
    this.#server?.close();
    removeEntry(this.#path);
    published.delete(this.#path);
    if (published.size === 0) process.off('exit', removePublished);
    for (const lock of [...this.#innerLocks, this.#lock]) await lock.release();
  }
}

class OwnedDisk extends GuardedDisk {
  readonly remote: RemoteDisk;
  readonly memory = nodeDisk.memory;
  readonly #claim: NodeClaim;

  constructor(claim: NodeClaim, remote: RemoteDisk) {
    super(nodeDisk);
    this.#claim = claim;
    this.remote = remote;
  }

  protected denyPath(path: string): Promise<never> | undefined {
    return this.#claim.denyWrite(path);
  }

  override async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const claim = this.#claim;
    const file = await super.open(path, mode);
    if (mode === 'read') return file;
    const { write, writeDurably, truncate } = file;
    file.write = (bytes, position) => claim.denyWrite(path) ?? write.call(file, bytes, position);
    file.truncate = (sizeBytes) => claim.denyWrite(path) ?? truncate.call(file, sizeBytes);
    if (writeDurably !== undefined) {
      file.writeDurably = (bytes, position, mayBlock = true) =>
        claim.denyWrite(path, COMMIT_TRUST_MS) ?? writeDurably.call(file, bytes, position, mayBlock);
    }
    return file;
  }

  override async lock(path: string): ReturnType<Disk['lock']> {
    return this.#claim.lockInner(path);
  }
}
