/** The optional features that a seed enables in a whole-product run, and what servers and clients need for them. */
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { encodeUsers, type Grant } from '@tessera/access';
import { utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import type { Disk } from '@tessera/env';
import { KV } from '@tessera/proto/etcdserverpb';
import { ResourceManager } from '@tessera/proto/resource_manager';
import type { StoreConfig } from '@tessera/store';
import type { Draws } from '../runner/draws.ts';

export const CLUSTER_TOKEN = 'c'.repeat(40);
export const SECURITY = { 'security.users': true, 'security.cluster-token-path': '/token' } as const;
const ENCRYPTION = {
  'security.encryption.data-encryption-method': 'aes256-ctr',
  'security.encryption.master-key.type': 'file',
  'security.encryption.master-key.path': '/master.key',
} as const;
const SECRETS = { '/token': CLUSTER_TOKEN, '/master.key': `${'5a'.repeat(32)}\n` };
const USER_SECRET = 's'.repeat(32);
const GROUPS = ['first', 'second'] as const;

export interface Credentials {
  readonly token?: string;
  readonly resourceGroup?: string;
}

export function tokenOf(user: string): string {
  return `${user}.id.${USER_SECRET}`;
}

/** Returns the request that stores the users. The user API would compute hashes that are slow by design. */
export function putUsers(users: Readonly<Record<string, readonly Grant[]>>): { key: Uint8Array; value: Uint8Array } {
  const salt = Buffer.from('salt');
  const digest = crypto.scryptSync(USER_SECRET, salt, 32, { N: 16 });
  const tokens = [
    { id: 'id', hash: `scrypt$16$${salt.toString('base64url')}$${digest.toString('base64url')}`, createdMs: 0 },
  ];
  const list = Object.entries(users).map(([name, grants]) => ({ name, grants, commonNames: [], tokens }));
  return { key: utf8('/tessera/users'), value: encodeUsers(list) };
}

export async function writeSecrets(disk: Disk): Promise<void> {
  for (const [path, text] of Object.entries(SECRETS)) {
    const file = await disk.open(path, 'create');
    await file.write(utf8(text), 0);
    await file.sync();
    await file.close();
  }
  await disk.syncDirectory('/');
}

/** Makes servers verify tokens on the event loop, because the thread pool runs in real time. */
export function hashInline(): Disposable {
  const { scrypt } = crypto;
  const use = (replacement: unknown): void => {
    Object.assign(crypto, { scrypt: replacement });
    syncBuiltinESMExports();
  };
  use((...[secret, salt, bytes, options, done]: Parameters<typeof scrypt>) =>
    done(null, crypto.scryptSync(secret, salt, bytes, options)),
  );
  return { [Symbol.dispose]: () => use(scrypt) };
}

export class Features {
  readonly encryption: Partial<typeof ENCRYPTION>;
  readonly #draws: Draws;
  readonly #hasUsers: boolean;
  readonly #hasGroups: boolean;

  /** Scenarios that edit the contents of files, or bypass the client, run without these features. */
  constructor(draws: Draws, isEnabled: boolean) {
    this.#draws = draws;
    this.encryption = isEnabled && draws.chance('encryption', 0.25) ? ENCRYPTION : {};
    this.#hasUsers = isEnabled && draws.chance('users', 0.25);
    this.#hasGroups = isEnabled && draws.chance('resource groups', 0.3);
  }

  /** The settings that PD and the stores share. */
  get config(): Partial<typeof ENCRYPTION & typeof SECURITY> {
    return { ...this.encryption, ...(this.#hasUsers && SECURITY) };
  }

  get ofOperator(): Credentials {
    return this.#hasUsers ? { token: CLUSTER_TOKEN } : {};
  }

  ofClient(client: number): Credentials {
    return {
      ...(this.#hasUsers && { token: tokenOf('admin') }),
      ...(this.#hasGroups && { resourceGroup: this.#draws.pick(`group of client ${client}`, GROUPS) }),
    };
  }

  /** Creates the users and the resource groups. */
  async create({ pd }: Client): Promise<void> {
    if (this.#hasUsers) await pd.callWithoutHeader(KV.Put, putUsers({ admin: [{ role: 'admin', prefix: utf8('') }] }));
    for (const name of this.#hasGroups ? GROUPS : []) {
      const settings = { fillRate: this.#draws.pick(`rate of group ${name}`, [200, 100_000]) };
      const priority = this.#draws.pick(`priority of group ${name}`, [1, 8, 16]);
      const group = { name, mode: 1, priority, rUSettings: { rU: { settings } } };
      await pd.callWithoutHeader(ResourceManager.AddResourceGroup, { group });
    }
  }
}

export function drawStoreConfig(draws: Draws): Partial<StoreConfig> {
  return draws.each<StoreConfig>(
    'store',
    {
      'pessimistic-txn.pipelined': [true, true, false],
      'pessimistic-txn.in-memory': [true, true, false],
      'gc.enable-compaction-filter': [true, false],
      'resolved-ts.advance-ts-interval': [500, 2000],
      'storage.flow-control.l0-files-threshold': [4, 20],
      'storage.flow-control.memtables-threshold': [2, 5],
      'cdc.min-ts-interval': [200],
      'log-backup.max-flush-interval': [1000],
      'log-backup.min-ts-interval': [500],
    },
    { 'resolved-ts.advance-ts-interval': 2000 },
  );
}
