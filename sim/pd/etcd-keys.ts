/** Reads, writes, deletes and swaps keys through the etcd API on any member, and checks them for linearizability. */
import { fromUtf8, type Prng, utf8 } from '@tessera/base';
import * as etcd from '@tessera/proto/etcdserverpb';
import { CheckFailure } from '../checks/check-failure.ts';
import { checkRegister, type RegisterCall } from '../checks/history.ts';
import type { MemberClients } from './member-clients.ts';
import type { Watcher } from './watcher.ts';

const NAMES = ['sim/a', 'sim/b', 'sim/c'];
const LAST = 'sim/last';
const OPEN = Number.POSITIVE_INFINITY;
const EQUAL = etcd.Compare_CompareResult.EQUAL;

export function compareValue(key: string, value: string | undefined): etcd.CompareInit {
  // A missing key has the create revision 0.
  return value === undefined
    ? { key: utf8(key), result: EQUAL, target: 1, targetUnion: { kind: 'createRevision', value: 0 } }
    : { key: utf8(key), result: EQUAL, target: 3, targetUnion: { kind: 'value', value: utf8(value) } };
}

export class EtcdKeys {
  readonly names = NAMES;
  readonly #clients: MemberClients;
  readonly #histories = new Map<string, RegisterCall[]>(NAMES.map((key) => [key, []]));
  /** The acknowledged writes by revision. */
  readonly #written = new Map<number, string>();
  readonly #lastSeen = new Map<string, string | undefined>();
  #clock = 0;
  #values = 0;

  constructor(clients: MemberClients) {
    this.#clients = clients;
  }

  act(prng: Prng, member: number, client: number): Promise<boolean> {
    const key = prng.pick(NAMES);
    const kind = prng.int(0, 10);
    if (kind < 4) return this.read(key, member, client);
    if (kind < 5) return this.#delete(key, member, client);
    return kind < 7 ? this.#put(key, member, client) : this.#swap(key, member, client);
  }

  #note<C extends RegisterCall>(key: string, call: C): C {
    this.#histories.get(key)?.push(call);
    return call;
  }

  #begin(client: number) {
    return { start: ++this.#clock, end: OPEN, client };
  }

  async read(key: string, member: number, client: number): Promise<boolean> {
    const times = this.#begin(client);
    const answer = await this.#clients.ask(member, etcd.KV.Range, { key: utf8(key) });
    if (answer === undefined) return false;
    const value = textOf(answer);
    this.#lastSeen.set(`${client}/${key}`, value);
    this.#note(key, { ...times, kind: 'read', value, end: ++this.#clock });
    return true;
  }

  async #put(key: string, member: number, client: number): Promise<boolean> {
    const value = `${++this.#values}`;
    const call = this.#note(key, { ...this.#begin(client), kind: 'write', value });
    const answer = await this.#clients.ask(member, etcd.KV.Put, { key: utf8(key), value: utf8(value) });
    if (answer === undefined) return false;
    call.end = ++this.#clock;
    this.#written.set(answer.header?.revision ?? 0, `${key}=${value}`);
    return true;
  }

  async #delete(key: string, member: number, client: number): Promise<boolean> {
    const call = this.#note(key, { ...this.#begin(client), kind: 'write', value: undefined });
    const answer = await this.#clients.ask(member, etcd.KV.DeleteRange, { key: utf8(key) });
    if (answer !== undefined) call.end = ++this.#clock;
    return answer !== undefined;
  }

  async #swap(key: string, member: number, client: number): Promise<boolean> {
    const expected = this.#lastSeen.get(`${client}/${key}`);
    const value = `${++this.#values}`;
    const seen: string | undefined = undefined;
    const call: RegisterCall = { ...this.#begin(client), kind: 'swap', expected, value, seen };
    this.#note(key, call);
    const answer = await this.#clients.ask(member, etcd.KV.Txn, {
      compare: [compareValue(key, expected)],
      success: [{ request: { kind: 'requestPut', value: { key: utf8(key), value: utf8(value) } } }],
      failure: [{ request: { kind: 'requestRange', value: { key: utf8(key) } } }],
    });
    if (answer === undefined) return false;
    const [response] = answer.responses;
    call.seen = answer.succeeded
      ? expected
      : textOf(response?.response?.kind === 'responseRange' ? response.response.value : undefined);
    call.end = ++this.#clock;
    this.#lastSeen.set(`${client}/${key}`, answer.succeeded ? value : call.seen);
    if (answer.succeeded) this.#written.set(answer.header?.revision ?? 0, `${key}=${value}`);
    return true;
  }

  /** Makes a final write and returns its revision, which all watches must reach. */
  async lastWrite(member: number): Promise<number | undefined> {
    const answer = await this.#clients.ask(member, etcd.KV.Put, { key: utf8(LAST), value: utf8('x') });
    return answer?.header?.revision;
  }

  /** Returns an acknowledged write that the watch did not deliver with its revision. */
  missedBy(watcher: Watcher | undefined): string | undefined {
    for (const [revision, text] of this.#written) {
      const seen = watcher?.seen.get(revision);
      if (seen !== text) return `${text} was acknowledged at revision ${revision}, where a watch shows ${seen}`;
    }
    return undefined;
  }

  /** Throws on a violation. Returns the number of histories that were too long to check. */
  checkHistory(): number {
    let undecided = 0;
    for (const [key, calls] of this.#histories) {
      const verdict = checkRegister(calls);
      if (verdict.kind === 'bad') throw new CheckFailure('linearizability', `etcd key ${key}: ${verdict.flaw}`);
      if (verdict.kind === 'unknown') undecided++;
    }
    if (undecided === NAMES.length) throw new CheckFailure('undecided', 'no history of an etcd key could be judged');
    return undecided;
  }
}

function textOf(answer: etcd.RangeResponse | undefined): string | undefined {
  const value = answer?.kvs[0]?.value;
  return value === undefined ? undefined : fromUtf8(value);
}
