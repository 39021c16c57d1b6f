/**
 * The socket of a directory's owner: a Unix socket in the directory, named `owner-<pid>-<random>.sock`. On Windows, that
 * entry is an empty file, and the owner listens on the named pipe of the same name.
 *
 * Connecting to a Unix socket requires write permission on it, so the socket gets the directory's user, group and write
 * permissions. Where the mode of a socket cannot be changed, as on a bind mount of Docker Desktop, the socket stays in a
 * private directory and the entry is a symbolic link to it. By default, only its creator and administrators can write to a named pipe.
 */
import fs from 'node:fs';
import { connect, createServer, type Socket as NetSocket, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { errnoOf, NetworkError } from '../faults.ts';
import { nodeRandom } from './clock.ts';

const IS_WINDOWS = process.platform === 'win32';
/** `sun_path` has 104 bytes on macOS and 108 on Linux. Some versions of libuv silently truncate longer paths. */
const PATH_BYTES_MAX = 100;
const NAME = /^owner-(\d+)-[\da-f]+\.sock$/;
const STAGING = /^owner-\d+-[\da-f]+\.sock\.new$/;

/** A name is never reused, so a socket that has refused a connection stays dead and can safely be removed. */
export function newSocketName(): string {
  return `owner-${process.pid}-${nodeRandom.u32().toString(16)}${nodeRandom.u32().toString(16)}.sock`;
}

/** Returns undefined if `name` is not the name of an owner's socket. */
export function pidOfSocket(name: string): string | undefined {
  return NAME.exec(name)?.[1];
}

/** Whether an owner creates entries with this name. */
export function isOwnerEntry(name: string): boolean {
  return NAME.test(name) || STAGING.test(name);
}

/** Also removes the entry's private directory. An entry that remains is harmless, and the next owner tries again. */
export function removeEntry(path: string): void {
  try {
    for (const one of [path, `${path}.new`]) fs.rmSync(one, { recursive: true, force: true });
  } catch {
    // The directory may have become read-only, or have the sticky bit.
  }
}

/** The entry appears in the directory only once the socket is listening and has its final permissions. */
export async function listenIn(directory: string, name: string, accept: (socket: NetSocket) => void): Promise<Server> {
  const server = createServer({ allowHalfOpen: true, pauseOnConnect: true }, accept).unref();
  const listen = (path: string): Promise<void> =>
    new Promise((done, reject) => {
      // The handler stays, because a later error, such as a lack of descriptors, loses only one connection.
      server.on('error', reject);
      // Without `exclusive`, a worker of node:cluster would let the primary process listen.
      server.listen({ path, exclusive: true }, done);
    });
  const staging = `${name}.new`;
  try {
    if (IS_WINDOWS) {
      await withAddress(directory, name, listen);
      fs.writeFileSync(join(directory, name), '');
    } else {
      const staged = join(staging, 's');
      removeEntry(join(directory, name));
      fs.mkdirSync(join(directory, staging), 0o700);
      await withAddress(directory, staged, listen);
      if (copyWritePermissions(directory, join(directory, staged))) {
        fs.renameSync(join(directory, staged), join(directory, name));
        fs.rmdirSync(join(directory, staging));
      } else fs.symlinkSync(staged, join(directory, name));
    }
    return server.unref();
  } catch (error) {
    server.close();
    removeEntry(join(directory, staging));
    throw new NetworkError('listen on', join(directory, name), errnoOf(error, 'EIO'), error);
  }
}

/** Returns false if the file system does not support that. */
function copyWritePermissions(directory: string, path: string): boolean {
  const { uid, gid, mode } = fs.statSync(directory);
  const own = fs.lstatSync(path);
  let writers = mode & 0o022;
  try {
    if (own.uid !== uid || own.gid !== gid) fs.lchownSync(path, own.uid === 0 ? uid : own.uid, gid);
  } catch {
    // This process is not in the directory's group, and its own group must not get that group's permission.
    if (writers !== 0o022) writers = 0;
  }
  try {
    fs.chmodSync(path, 0o600 | writers | (writers << 1));
    return true;
  } catch {
    return false;
  }
}

/** Resolves with a paused socket, or with undefined if nothing listens there. Rejects if that cannot be determined. */
export async function connectIn(directory: string, name: string): Promise<NetSocket | undefined> {
  const dial = (path: string): Promise<NetSocket> =>
    new Promise((done, reject) => {
      const socket: NetSocket = connect({ path, allowHalfOpen: true }, () => done(socket.pause().unref()));
      socket.on('error', reject);
    });
  try {
    return await withAddress(directory, name, dial);
  } catch (error) {
    const errno = errnoOf(error, 'EIO');
    if (['ECONNREFUSED', 'ECONNRESET', 'ENOENT', 'ENOTSOCK'].includes(errno)) return undefined;
    throw new NetworkError('connect to', join(directory, name), errno, error);
  }
}

/** Calls `use` with an address of the entry that is short enough for the kernel. */
async function withAddress<T>(directory: string, name: string, use: (path: string) => Promise<T>): Promise<T> {
  if (IS_WINDOWS) return await use(`\\\\.\\pipe\\tessera-${name}`);
  const path = resolve(directory, name);
  if (Buffer.byteLength(path) <= PATH_BYTES_MAX) return await use(path);
  if (process.platform === 'linux' && fs.existsSync('/proc/self/fd')) {
    const descriptor = fs.openSync(directory, 'r');
    return await use(`/proc/self/fd/${descriptor}/${name}`).finally(() => fs.closeSync(descriptor));
  }
  const isShort = Buffer.byteLength(join(tmpdir(), 'XXXXXXX/d', name)) <= PATH_BYTES_MAX;
  const alias = fs.mkdtempSync(join(isShort ? tmpdir() : '/tmp', 't'));
  const link = join(alias, 'd');
  try {
    fs.symlinkSync(resolve(directory), link);
    return await use(join(link, name)).finally(() => fs.unlinkSync(link));
  } finally {
    fs.rmdirSync(alias);
  }
}
