/**
 * Creates a directory and its parents. Node's recursive mkdir loops forever, and blocks exit on a signal, if the system
 * returns ENOENT although the parent exists. That happens under /proc and in a deleted working directory.
 */
import { mkdirSync, statSync } from 'node:fs';
import { mkdir, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { errnoOf } from '../faults.ts';
import { DIRECTORY_MODE } from './file-modes.ts';
import { inheritOwner } from './inherit-owner.ts';

export async function makeDirectory(path: string): Promise<void> {
  try {
    await mkdir(path, DIRECTORY_MODE);
  } catch (error) {
    const parent = dirname(path);
    if (errnoOf(error, '') !== 'ENOENT' || parent === path) {
      // Another process may have created it, and an existing directory needs no write permission.
      if ((await stat(path).catch(() => undefined))?.isDirectory() === true) return;
      throw error;
    }
    await makeDirectory(parent);
    await mkdir(path, DIRECTORY_MODE).catch((again) => {
      if (errnoOf(again, '') !== 'EEXIST') throw again;
    });
  }
  inheritOwner(path);
}

/** The synchronous version of {@link makeDirectory}, for threads that may block. */
export function makeDirectorySync(path: string, mode: number = DIRECTORY_MODE): void {
  try {
    mkdirSync(path, mode);
  } catch (error) {
    const parent = dirname(path);
    if (errnoOf(error, '') !== 'ENOENT' || parent === path) {
      if (isDirectory(path)) return;
      throw error;
    }
    makeDirectorySync(parent, mode);
    try {
      mkdirSync(path, mode);
    } catch (again) {
      if (errnoOf(again, '') !== 'EEXIST') throw again;
    }
  }
  inheritOwner(path);
}

function isDirectory(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}
