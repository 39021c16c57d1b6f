import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Logger, utf8 } from '@tessera/base';
import { createMemoryEnv, ManualClock } from '@tessera/env/memory';
import { Access, Refusal } from './access.ts';
import { Attempts } from './attempts.ts';
import { Caller } from './caller.ts';
import { ClusterTokens } from './cluster.ts';
import { hashSecret, isSecretOf, newToken, parseToken, tokenText } from './token.ts';
import { decodeUsers, encodeUsers, grantsOf, type User, withUser } from './user.ts';

const CLUSTER_TOKEN = 'c'.repeat(32);
const clock = new ManualClock();
const lines: string[] = [];
const log: Logger = { warn: (message, fields) => lines.push(`${message} ${JSON.stringify(fields)}`), child: () => log };
const { random } = createMemoryEnv({ clock });

async function userWithToken(
  name: string,
  commonNames: readonly string[] = [],
): Promise<{ user: User; token: string }> {
  const parts = newToken(random, name);
  const record = { id: parts.id, hash: await hashSecret(random, parts.secret), createdMs: 0 };
  const grants = [{ role: 'read', prefix: utf8('a/') }] as const;
  return { user: { name, grants, commonNames, tokens: [record] }, token: tokenText(parts) };
}

function open(expectsUsers = false): Access {
  return new Access({
    clock,
    random,
    log,
    clusterTokens: { accepted: [CLUSTER_TOKEN], onChange: () => undefined },
    clusterNames: ['store-1'],
    expectsUsers,
  });
}

const from = (authorization: string, commonName?: string, peerAddress = '10.0.0.1:4000') => ({
  authorization,
  commonName,
  peerAddress,
});

test('access: before the initial users exist, their credentials get an error that clients retry', async () => {
  const access = open(true);
  const { user, token } = await userWithToken('ann', ['ann']);
  const outcomes = (): Promise<unknown[]> =>
    Promise.all(
      [from(token), from('', 'ann'), from(CLUSTER_TOKEN), from('', 'bob')].map(async (credentials) => {
        const caller = await access.identify(credentials);
        return caller instanceof Refusal ? caller.mayPass : caller.name;
      }),
    );
  assert.deepEqual(await outcomes(), [true, true, 'cluster', true]);
  access.update(encodeUsers([user]));
  assert.deepEqual(await outcomes(), ['ann', 'ann', 'cluster', false]);
});

test('tokens: a hash matches only its secret and does not contain it', async () => {
  const parts = newToken(random, 'ann');
  assert.deepEqual(parseToken(tokenText(parts)), parts);
  const hash = await hashSecret(random, parts.secret);
  assert.ok(!hash.includes(parts.secret));
  assert.notEqual(await hashSecret(random, parts.secret), hash, 'each has its salt');
  assert.equal(await isSecretOf(hash, parts.secret), true);
  assert.equal(await isSecretOf(hash, `${parts.secret}x`), false);
  for (const broken of ['', 'scrypt$0$a$b', hash.replace('16384', '1e12'), hash.slice(0, -9)]) {
    assert.equal(await isSecretOf(broken, parts.secret), false, broken);
  }
  for (const text of ['', 'ann', 'a.b.c', `ann.${'x'.repeat(20)}.${parts.secret}`])
    assert.equal(parseToken(text), undefined);
});

test('access: a token is hashed once and then cached until it is removed', async () => {
  const access = open();
  const { user, token } = await userWithToken('ann');
  access.update(encodeUsers([user]));
  const first = access.identify(from(`Bearer ${token}`));
  assert.ok(first instanceof Promise);
  const caller = await first;
  assert.ok(caller instanceof Caller);
  assert.equal(caller.name, 'ann');
  assert.equal(access.identify(from(`bearer ${token}`)), caller, 'the second time it is a look-up');
  const grants = grantsOf([{ role: 'write', prefix: '' }]);
  access.update(encodeUsers([{ ...user, grants }]));
  assert.deepEqual([caller.isCurrent, caller.grants], [true, grants], 'new rights hold at once');
  access.update(encodeUsers([{ ...user, tokens: [] }]));
  assert.deepEqual([caller.isCurrent, caller.grants], [false, []]);
  const gone = await access.identify(from(`Bearer ${token}`));
  assert.ok(gone instanceof Refusal);
  assert.equal(gone.why, 'the token is wrong or was removed');
  access.update(encodeUsers([user]));
  assert.ok(
    (await access.identify(from(`Bearer ${token}`))) instanceof Caller,
    'a wrong one is looked at again after a change',
  );
});

test('access: an unknown token refreshes the user list before it is rejected, but a wrong secret does not', async () => {
  const { user, token } = await userWithToken('new');
  let looks = 0;
  const access: Access = new Access({
    clock,
    random,
    log,
    clusterTokens: { accepted: [CLUSTER_TOKEN], onChange: () => undefined },
    clusterNames: [],
    refreshUsers: async () => {
      looks++;
      access.update(encodeUsers([user]));
      return true;
    },
  });
  assert.ok((await access.identify(from(`Bearer ${token}`))) instanceof Caller);
  assert.ok((await access.identify(from(`Bearer ${token}x`))) instanceof Refusal);
  assert.equal(looks, 1);
});

test('access: a new token gets a transient error while the user list cannot be fetched', async () => {
  const { user, token } = await userWithToken('new');
  let [looks, isReachable] = [0, false];
  const access: Access = new Access({
    clock,
    random,
    log,
    clusterTokens: undefined,
    clusterNames: [],
    refreshUsers: async () => {
      looks++;
      if (isReachable) access.update(encodeUsers([user]));
      return isReachable;
    },
  });
  for (const found of await Promise.all(Array.from({ length: 20 }, () => access.identify(from(`Bearer ${token}`)))))
    assert.ok(found instanceof Refusal && found.mayPass);
  assert.equal(looks, 1, 'the queued attempts do not each wait for PD');
  isReachable = true;
  clock.advance(1000);
  assert.ok((await access.identify(from(`Bearer ${token}`))) instanceof Caller);
});

test('access: servers authenticate by token or certificate, and users by certificate', async () => {
  const access = open();
  const { user } = await userWithToken('bob', ['bobs-program']);
  access.update(encodeUsers([user]));
  const name = async (authorization: string, commonName?: string): Promise<string> => {
    const found = await access.identify(from(authorization, commonName));
    return found instanceof Refusal ? found.why : `${found.name} ${found.isCluster}`;
  };
  assert.equal(await name(`Bearer ${CLUSTER_TOKEN}`), 'cluster true');
  assert.equal(await name(CLUSTER_TOKEN), 'cluster true');
  assert.equal(await name('', 'store-1'), 'cluster true');
  assert.equal(await name('', 'bobs-program'), 'bob false');
  assert.equal(await name(''), 'no token: this cluster requires authentication');
  assert.match(await name('', 'store-11'), /no user has the common name "store-11"/, 'names fit whole or not');
  assert.match(
    await name('Basic abc', 'store-1'),
    /must have the form "Bearer TOKEN"/,
    'what is said counts, not the certificate',
  );
});

test('access: repeated wrong tokens are throttled per source, and logs contain no token', async () => {
  lines.length = 0;
  const access = open();
  const { user, token } = await userWithToken('eve');
  access.update(encodeUsers([user]));
  const attempt = async (text: string, address = '10.0.0.9:1'): Promise<string> => {
    const found = await access.identify(from(`Bearer ${text}`, undefined, address));
    return found instanceof Refusal ? found.why : 'in';
  };
  const [secret = ''] = token.split('.').slice(-1);
  const wrong = (i: number): string => token.replace(secret, String(i).padStart(32, 'x'));
  for (let i = 0; i < 5; i++) assert.match(await attempt(wrong(i)), /wrong or was removed/);
  assert.equal(await attempt(wrong(5)), 'too many wrong tokens from your address: try again in 1 s');
  assert.match(await attempt(token), /too many/, 'a right one is not tried either');
  assert.equal(await attempt(token, '10.0.0.8:1'), 'in');
  assert.equal(await attempt(token), 'in', 'what is known by now is not held up');
  clock.advance(1000);
  assert.match(await attempt(wrong(6)), /wrong or was removed/);
  assert.match(await attempt(wrong(7)), /in 2 s/);
  assert.equal(lines[0], 'wrong token {"user":"eve","address":"10.0.0.9"}');
  assert.ok(!lines.join().includes(secret) && !lines.join().includes('xxxx'));
});

test('attempts: sources expire, and their number is bounded', () => {
  const attempts = new Attempts();
  for (let i = 0; i < 40; i++) attempts.failed('a', 0);
  assert.equal(attempts.waitMs('a', 0), 60_000);
  assert.equal(attempts.waitMs('b', 0), 0);
  attempts.failed('a', 700_000);
  assert.equal(attempts.waitMs('a', 700_000), 0);
  for (let i = 0; i < 5; i++) attempts.failed('old', 0);
  for (let i = 0; i < 10_000; i++) attempts.failed(`s${i}`, 0);
  assert.equal(attempts.waitMs('old', 0), 0);
});

test('users: invalid users and a list with a newer format version are rejected', () => {
  const user: User = { name: 'ann', grants: grantsOf([{ role: 'read', prefix: '' }]), commonNames: ['x'], tokens: [] };
  assert.deepEqual(decodeUsers(encodeUsers([user])), [user]);
  assert.deepEqual(decodeUsers(undefined), []);
  assert.throws(() => decodeUsers(utf8('{"version":2,"users":[]}')), /has unsupported format version 2/);
  assert.throws(() => withUser([], { ...user, name: 'a.b' }), /invalid user name "a\.b"/);
  assert.throws(() => withUser([user], { ...user, name: 'bob' }), /the common name x belongs to user ann/);
  assert.throws(() => grantsOf([{ role: 'admin', prefix: '61' }]), /takes no prefix/);
  assert.throws(() => grantsOf([{ role: 'root', prefix: '' }]), /one of read, write, admin/);
  assert.throws(() => grantsOf([{ role: 'read', prefix: 'xyz' }]), /must be in hex/);
  assert.throws(() => grantsOf([]), /must have 1 to 100 grants/);
});

test('cluster token: every line of the file is accepted, the first is sent, and an invalid file changes nothing', async () => {
  const env = createMemoryEnv({ clock });
  const write = async (text: string): Promise<void> => {
    const file = await env.disk.open('token', 'open-or-create');
    await file.truncate(0);
    await file.write(utf8(text), 0);
    await file.close();
  };
  const next = 'n'.repeat(32);
  await write(`${CLUSTER_TOKEN}\r\n${next}\r\n`);
  const clusterTokens = (await ClusterTokens.open(env, 'token')) ?? assert.fail();
  const access = new Access({ clock, random, log, clusterTokens, clusterNames: [] });
  const [before, after] = [access.identify(from(CLUSTER_TOKEN)), access.identify(from(next))];
  assert.ok(before instanceof Caller && after instanceof Caller);
  assert.equal(clusterTokens.current(), CLUSTER_TOKEN);

  await write('short');
  await clusterTokens.refresh();
  assert.deepEqual(clusterTokens.accepted, [CLUSTER_TOKEN, next]);

  await write(next);
  await clusterTokens.refresh();
  assert.deepEqual([clusterTokens.current(), before.isCurrent, after.isCurrent], [next, false, true]);
  assert.ok((await access.identify(from(CLUSTER_TOKEN))) instanceof Refusal);
});
