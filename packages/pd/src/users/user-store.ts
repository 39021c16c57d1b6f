/**
 * Changes the user list on the leader. This also works while `security.users` is off, so that users can be created
 * before authentication is enabled.
 */

import type { Grant, User } from '@tessera/access';
import { describeError, nameHint } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import type { Clock, Disk, Random } from '@tessera/env';
import { ConfigError } from '../config/config.ts';
import type { PdStorage } from '../state/pd-storage.ts';

export interface NewToken {
  readonly id: string;
  /** The secret token. It is shown only once. */
  readonly token: string;
}

type Code = typeof import('@tessera/access/users');

export class UserStore {
  readonly #storage: PdStorage;
  readonly #clock: Clock;
  readonly #random: Random;

  constructor(storage: PdStorage, clock: Clock, random: Random) {
    this.#storage = storage;
    this.#clock = clock;
    this.#random = random;
  }

  async all(): Promise<readonly User[]> {
    return this.#read(await import('@tessera/access/users'));
  }

  #read(code: Code): readonly User[] {
    return code.decodeUsers(this.#storage.get(PD_KEYS.users));
  }

  /** Stores the user list in the file at `path`, unless the cluster has ever had users. Removed users stay removed. */
  async seed(disk: Pick<Disk, 'readFile'>, path: string): Promise<void> {
    if (path === '' || this.#storage.get(PD_KEYS.users) !== undefined) return;
    await this.#change(async (code) => {
      let users: readonly User[];
      try {
        users = code.decodeUsers(await disk.readFile(path)).reduce(code.withUser, []);
      } catch (error) {
        throw new ConfigError(`security.initial-users-path: cannot use ${path}: ${describeError(error)}`);
      }
      await this.#write(code, users);
    });
  }

  add(name: string, grants: readonly Grant[], commonNames: readonly string[]): Promise<NewToken> {
    return this.#change(async (code, users) => {
      if (users.some((user) => user.name === name)) throw new code.UserError(`user ${name} already exists`);
      const { record, shown } = await this.#newToken(code, name);
      await this.#write(code, code.withUser(users, { name, grants, commonNames, tokens: [record] }));
      return shown;
    });
  }

  /** Replaces the grants and common names of a user. Undefined arguments and the user's tokens remain unchanged. */
  change(name: string, grants?: readonly Grant[], commonNames?: readonly string[]): Promise<void> {
    return this.#change(async (code, users) => {
      const user = find(code, users, name);
      const changed = { ...user, grants: grants ?? user.grants, commonNames: commonNames ?? user.commonNames };
      await this.#write(code, code.withUser(users, changed));
    });
  }

  remove(name: string): Promise<void> {
    return this.#change(async (code, users) => {
      find(code, users, name);
      const others = users.filter((user) => user.name !== name);
      await this.#write(code, others);
    });
  }

  addToken(name: string): Promise<NewToken> {
    return this.#change(async (code, users) => {
      const user = find(code, users, name);
      const { record, shown } = await this.#newToken(code, name);
      await this.#write(code, code.withUser(users, { ...user, tokens: [...user.tokens, record] }));
      return shown;
    });
  }

  removeToken(name: string, id: string): Promise<void> {
    return this.#change(async (code, users) => {
      const user = find(code, users, name);
      const tokens = user.tokens.filter((token) => token.id !== id);
      if (tokens.length === user.tokens.length) {
        const hint = nameHint(
          id,
          tokens.map((token) => token.id),
          'token IDs',
        );
        throw new code.UserError(`user ${name} has no token ${id}; ${hint}`);
      }
      await this.#write(code, code.withUser(users, { ...user, tokens }));
    });
  }

  async #change<T>(work: (code: Code, users: readonly User[]) => Promise<T>): Promise<T> {
    const code = await import('@tessera/access/users');
    return await this.#storage.change(() => work(code, this.#read(code)));
  }

  async #newToken(code: Code, name: string): Promise<{ record: User['tokens'][number]; shown: NewToken }> {
    const parts = code.newToken(this.#random, name);
    const hash = await code.hashSecret(this.#random, parts.secret);
    const record = { id: parts.id, hash, createdMs: this.#clock.wallMs() };
    return { record, shown: { id: parts.id, token: code.tokenText(parts) } };
  }

  async #write(code: Code, users: readonly User[]): Promise<void> {
    await this.#storage.write([{ key: PD_KEYS.users, value: code.encodeUsers(users) }]);
  }
}

function find(code: Code, users: readonly User[], name: string): User {
  const user = users.find((one) => one.name === name);
  if (user === undefined) {
    const hint = nameHint(
      name,
      users.map((one) => one.name),
      'users',
    );
    throw new code.UserError(`user ${name} does not exist; ${hint}`);
  }
  return user;
}
