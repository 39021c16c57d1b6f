/**
 * An exclusive lock on a data directory, which the kernel releases however the process exits.
 *
 * Node has no flock, and the usual substitutes are unreliable. A pid file mistakes a reused pid for its owner and
 * ignores pid namespaces, and an abstract socket is invisible across network namespaces. Both fail for two containers
 * that share a volume, which is the case that destroys data.
 *
 * SQLite, which is part of Node, takes real POSIX locks on the inode, and also tracks holders within one process
 * (worker threads). `LOCK` is therefore an empty SQLite file with an exclusive transaction that never writes. Closing any
 * descriptor of the file drops the POSIX lock, so an embedded database does not rely on it alone (ownership.ts). On
 * Windows, SQLite uses LockFileEx instead. Bun has its own binding of SQLite, which takes the same locks.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { DiskError } from '../faults.ts';
import { inheritOwner } from './inherit-owner.ts';

const SQLITE_BUSY = 5;
const SQLITE_READONLY = 8;
const SQLITE_FULL = 13;

/** What the bindings of Node and Bun have in common. Neither waits for a lock by default. */
interface Database {
  exec(sql: string): void;
  close(): void;
}

function openDatabase(path: string): Database {
  // The module is loaded on first use, because a client never locks a directory.
  if (!('bun' in process.versions)) return new (process.getBuiltinModule('node:sqlite').DatabaseSync)(path);
  const bun = process.getBuiltinModule('bun:sqlite') as { readonly Database: new (path: string) => Database };
  return new bun.Database(path);
}

/** Keeps holders reachable: a collected database would close itself and drop its lock. */
const held = new Set<Database>();

export interface DirectoryLock {
  /** Takes the lock again in case the kernel has dropped it. Returns false if another process holds it now. */
  renew(): boolean;
  release(): Promise<void>;
}

/** Throws a DiskError with errno `ELOCKED` if the directory is already locked. The directory must exist. */
export function lockDirectory(directory: string): DirectoryLock {
  const path = join(directory, 'LOCK');
  let database: Database | undefined;
  try {
    database = openDatabase(path);
    inheritOwner(path);
    // Without this the transaction would leave a LOCK-journal file behind a killed process.
    database.exec('PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE');
  } catch (error) {
    database?.close();
    throw new DiskError('lock', directory, errnoOfSqlite(error, directory), error);
  }
  const holder = database;
  held.add(holder);
  let isInTransaction = true;
  return {
    renew: () => {
      // Windows never drops a lock.
      if (process.platform === 'win32' || !held.has(holder)) return true;
      try {
        holder.exec(isInTransaction ? 'ROLLBACK; BEGIN EXCLUSIVE' : 'BEGIN EXCLUSIVE');
        isInTransaction = true;
        return true;
      } catch (error) {
        isInTransaction = false;
        return errnoOfSqlite(error, directory) !== 'ELOCKED';
      }
    },
    release: async () => {
      if (held.delete(holder)) holder.close();
    },
  };
}

function errnoOfSqlite(error: unknown, directory: string): string {
  // Node calls the result code `errcode`, and Bun calls it `errno`.
  const { errcode, errno } = error as { readonly errcode?: number; readonly errno?: number };
  switch ((errcode ?? errno ?? 0) & 0xff) {
    case SQLITE_BUSY:
      return 'ELOCKED';
    case SQLITE_READONLY:
      return 'EROFS';
    case SQLITE_FULL:
      return 'ENOSPC';
    default:
      return existsSync(directory) ? 'EACCES' : 'ENOENT';
  }
}
