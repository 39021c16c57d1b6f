/**
 * The directory that `tessera init` maintains:
 *
 *   cluster.json      the inventory, and the digests of the generated files
 *   ca/               the CA and the cluster token; the CA's key is in no other directory
 *   hosts/HOST/       the bundle of a host
 *   clients/NAME/     the credentials and the connection profile of a client
 *   tidb/tidb-HOST/   the bundle of a TiDB server; the password of TiDB's root user is in tidb/
 *   prometheus/       the credentials and the configuration of Prometheus
 *
 * Secrets are created once, and only the last step of a rotation replaces one. `cluster.json` is written last, so an
 * interrupted command can be run again, and then continues with the secrets that it has already created.
 */
import { createHash, randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { decodeTextFile, describeError, TesseraError } from '@tessera/base';
import { UsageError } from '../common/failure.ts';
import { readInput } from '../common/input.ts';
import { printWarnings } from '../common/terminal.ts';
import { checkBackupDir, type Inventory } from './inventory.ts';

const INVENTORY = 'cluster.json';

export class ClusterDirectory {
  readonly #root: string;
  #digests: Record<string, string> = {};

  constructor(root: string) {
    this.#root = root;
  }

  path(name: string): string {
    return join(this.#root, name);
  }

  has(name: string): boolean {
    return fs.existsSync(this.path(name));
  }

  read(name: string): string {
    return decodeTextFile(readInput('file', this.path(name)), this.path(name));
  }

  /** Fails unless the directory is missing, empty, or left by an interrupted `init`. */
  checkUnused(): void {
    if (this.has(INVENTORY)) {
      throw new UsageError(`${this.#root} already describes a cluster: use init add-host, or choose another --dir`);
    }
    if (
      this.has('.') &&
      !this.has('ca/ca.key') &&
      this.#attempt('.', (path) => fs.readdirSync(path)).some((name) => name !== 'ca')
    ) {
      throw new UsageError(`${this.#root} is not empty: choose another --dir`);
    }
  }

  load(): Inventory {
    if (!this.has(INVENTORY)) {
      throw new UsageError(`there is no ${this.path(INVENTORY)}: pass the directory that init wrote with --dir`);
    }
    try {
      const { digests, ...inventory } = JSON.parse(this.read(INVENTORY)) as Inventory & { digests: object };
      if (inventory.version !== 1) throw new Error('its version is not supported');
      const { hosts, clients, founders, tidbHosts = [], backupDirs = [] } = inventory;
      if (![hosts, clients, founders, tidbHosts, backupDirs].every(Array.isArray)) throw new Error('a list is missing');
      backupDirs.forEach(checkBackupDir);
      this.#digests = { ...digests };
      return inventory;
    } catch (error) {
      throw new UsageError(`cannot use ${this.path(INVENTORY)}: ${describeError(error)}`);
    }
  }

  save(inventory: Inventory): void {
    this.write(INVENTORY, `${JSON.stringify({ ...inventory, digests: this.#digests }, undefined, 2)}\n`);
  }

  /** Returns the secret in the file `name`, which is created with `create` if it does not exist. */
  secret(name: string, create: () => string): string {
    // Unlike a rename, a link fails if the target exists.
    if (!this.has(name)) this.#publish(name, create(), 0o600, fs.linkSync);
    return this.read(name);
  }

  /** Replaces a file that contains no secret. */
  write(name: string, text: string): void {
    this.#publish(name, text, 0o644, fs.renameSync);
  }

  /** Like {@link write}, but keeps a file that was edited after it was generated. */
  generate(name: string, text: string): void {
    const current = this.has(name) ? digestOf(this.read(name)) : undefined;
    const generated = this.#digests[name];
    const wanted = digestOf(text);
    this.#digests[name] = wanted;
    if (current === wanted) return;
    if (current === undefined || generated === undefined || current === generated) this.write(name, text);
    else if (wanted !== generated) {
      this.write(`${name}.new`, text);
      printWarnings([`kept the edited ${this.path(name)}: merge the changes from ${this.path(name)}.new`]);
    }
  }

  /** Whether the file exists with other content than the last command generated. */
  isEdited(name: string): boolean {
    return this.has(name) && digestOf(this.read(name)) !== this.#digests[name];
  }

  /** Writes a private file that is derived from other secrets. */
  generateSecret(name: string, text: string): void {
    this.#digests[name] = digestOf(text);
    if (!this.has(name) || this.read(name) !== text) this.#publish(name, text, 0o600, fs.renameSync);
  }

  /** Removes a file that the inventory no longer describes. An edited file is kept as `NAME.old`. */
  retire(name: string): void {
    if (this.isEdited(name)) {
      this.rename(name, `${name}.old`);
      printWarnings([`${this.path(name)} is no longer part of its bundle, and was renamed to ${this.path(name)}.old`]);
    }
    this.remove(name);
  }

  remove(name: string): void {
    this.#attempt(name, (path) => fs.rmSync(path, { force: true }));
    delete this.#digests[name];
  }

  /** Replaces the file `to`. It does nothing if `from` is missing, as when an interrupted command is repeated. */
  rename(from: string, to: string): void {
    if (this.has(from)) this.#attempt(to, (path) => fs.renameSync(this.path(from), path));
  }

  /** The file appears completely or not at all. */
  #publish(name: string, text: string, mode: number, move: (from: string, to: string) => void): void {
    this.#attempt(name, (path) => {
      fs.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      const temporary = `${path}.${randomBytes(4).toString('hex')}.tmp`;
      try {
        fs.writeFileSync(temporary, text, { mode, flag: 'wx', flush: true });
        move(temporary, path);
      } finally {
        fs.rmSync(temporary, { force: true });
      }
    });
  }

  #attempt<T>(name: string, action: (path: string) => T): T {
    try {
      return action(this.path(name));
    } catch (error) {
      throw new TesseraError('CLI:Init', `cannot write ${this.path(name)}: ${describeError(error)}`);
    }
  }
}

function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('base64url').slice(0, 16);
}
