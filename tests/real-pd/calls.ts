/**
 * Draws a sequence of etcd, meta storage, lease and watch calls, sends it to a PD of three members, and returns one line for
 * each result. The sequence depends only on the seed, so the lines of two PDs can be compared.
 *
 * PD also writes keys of its own, so a line names a revision by the step that made it, as in `@12`. A watch is read up to a
 * marker that is written for that purpose, so no line depends on timing.
 */
import { fromUtf8, must, Prng, prefixEnd, utf8 } from '@tessera/base';
import { type ClientStream, type GrpcClient, GrpcError } from '@tessera/grpc';
import * as etcd from '@tessera/proto/etcdserverpb';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import type { KeyValue } from '@tessera/proto/mvccpb';

const STEPS = 70;
const KEYS = ['a', 'b', 'c', 'd'];
const MARKER = 'marker';
const CALL = { timeoutMs: 20_000 };

export interface Members {
  client(member: number): GrpcClient;
  /** Waits until there is a leader that serves, and returns it. */
  leader(): Promise<number>;
  transferLeader(to: number): Promise<void>;
  /** Kills all members, and starts them again. */
  restart(): Promise<void>;
  /** Lets time pass until the promise settles. */
  during<T>(promise: Promise<T>): Promise<T>;
}

interface Watch {
  readonly name: string;
  readonly stream: Pick<ClientStream<unknown>, 'cancel' | 'halfClose'>;
  readonly seen: string[];
  /** Cancels the watch with a request, which only etcd's API has. */
  cancel?: (() => void) | undefined;
  /** The value of the last marker that has arrived. */
  marker: string;
  isOver: boolean;
}

type Pair = Pick<KeyValue, 'key' | 'value' | 'createRevision' | 'modRevision' | 'version' | 'lease'>;
type Event = { readonly type: number; readonly kv: Pair | undefined; readonly prevKv: Pair | undefined };

export async function runCalls(members: Members, seed: number): Promise<string[]> {
  return await new Calls(members, seed).run();
}

class Calls {
  readonly #members: Members;
  readonly #seed: number;
  readonly #prefix: string;
  readonly #lines: string[] = [];
  /** A revision for each step, which is the latest that the sequence had made by the end of the step. */
  readonly #revisions: number[] = [];
  #revision = 0;
  #watches: Watch[] = [];
  #leader = 0;
  #prng = new Prng(0);
  #changed = Promise.withResolvers<void>();

  constructor(members: Members, seed: number) {
    this.#members = members;
    this.#seed = seed;
    this.#prefix = `/calls/${seed}/`;
  }

  async run(): Promise<string[]> {
    const steps: readonly (readonly [weight: number, run: () => Promise<string>])[] = [
      [10, () => this.#put()],
      [6, () => this.#range()],
      [3, () => this.#deleteRange()],
      [5, () => this.#txn()],
      [5, () => this.#metaPut()],
      [5, () => this.#metaGet()],
      [3, () => this.#metaDelete()],
      [12, () => this.#lease()],
      [3, () => this.#compact()],
      [8, () => this.#openWatch()],
      [4, () => this.#endWatch()],
      [2, () => this.#transfer()],
      [1, () => this.#restart()],
    ];
    const weighted = steps.flatMap(([weight, run]) => Array.from({ length: weight }, () => run));
    this.#leader = await this.#members.leader();
    await this.#readWatches();
    for (let step = 0; step < STEPS; step++) {
      // An outcome that differs must not change the later draws.
      this.#prng = new Prng(this.#seed * 1000 + step);
      this.#revisions.push(this.#revision);
      const line = await this.#prng.pick(weighted)();
      this.#lines.push(`${step} ${line}`);
      if (this.#prng.chance(0.15)) await this.#readWatches();
    }
    await this.#readWatches();
    for (const { stream } of this.#watches) stream.cancel();
    for (const id of [1, 2, 3])
      await this.#describe(this.#any.unary(etcd.Lease.LeaseRevoke, { id: this.#leaseId(id) }, CALL), () => '');
    // The step after the one that made a revision is the first to have it.
    const stepOf = (revision: string): number =>
      [...this.#revisions, this.#revision].findIndex((one) => one >= Number(revision)) - 1;
    return this.#lines.map((line) =>
      line.replace(/@(\d+)/g, (_, revision) => (revision === '0' ? '@none' : `@${stepOf(revision)}`)),
    );
  }

  /** Any member serves etcd's API. */
  get #any(): GrpcClient {
    return this.#members.client((this.#leader + this.#prng.int(0, 3)) % 3);
  }

  /** Only the leader serves the meta storage. Some calls go to a follower all the same. */
  #meta(): { readonly client: GrpcClient; readonly where: string } {
    const isFollower = this.#prng.chance(0.1);
    return {
      client: this.#members.client((this.#leader + Number(isFollower)) % 3),
      where: isFollower ? ' at a follower' : '',
    };
  }

  #key(): { readonly name: string; readonly key: Uint8Array } {
    const name = this.#prng.pick(KEYS);
    return { name, key: utf8(this.#prefix + name) };
  }

  #keyOrRange(): { readonly name: string; readonly key: Uint8Array; readonly rangeEnd?: Uint8Array } {
    const { name, key } = this.#key();
    return this.#prng.chance(0.5) ? { name, key } : { name: `${name}..`, key, rangeEnd: utf8(`${this.#prefix}e`) };
  }

  #leaseId(number: number): bigint {
    return number === 0 ? 0n : BigInt(this.#seed) * 10n + BigInt(number);
  }

  #pastRevision(): number {
    return this.#prng.pick(this.#revisions);
  }

  #wrote(header: { readonly revision: number } | undefined, isChange = true): void {
    if (isChange) this.#revision = Math.max(this.#revision, header?.revision ?? 0);
  }

  #pair(pair: Pair | undefined): string {
    if (pair === undefined) return '-';
    const { key, value, createRevision, modRevision, version, lease } = pair;
    const meta = modRevision === 0 ? '' : `(@${createRevision} @${modRevision} v${version} l${lease % 10n})`;
    return `${fromUtf8(key).slice(this.#prefix.length)}=${fromUtf8(value)}${meta}`;
  }

  #pairs(pairs: readonly Pair[]): string {
    return `[${pairs.map((pair) => this.#pair(pair)).join(' ')}]`;
  }

  async #describe<R>(call: Promise<R>, describe: (response: R) => string | Promise<string>): Promise<string> {
    try {
      const response = await this.#members.during(call);
      const { error } = (response as { header?: { error?: { type: number } } }).header ?? {};
      return error === undefined ? await describe(response) : `header error ${error.type}`;
    } catch (error) {
      if (!(error instanceof GrpcError)) throw error;
      return failureOf(error);
    }
  }

  #putRequest() {
    const { name, key } = this.#key();
    const [value, lease] = [`${this.#prng.int(0, 3)}`, this.#prng.pick([0, 0, 0, 1, 2])];
    return {
      text: `${name}=${value} l${lease}`,
      request: { key, value: utf8(value), lease: this.#leaseId(lease), prevKv: true },
    };
  }

  async #put(): Promise<string> {
    const { text, request } = this.#putRequest();
    const keeps = this.#prng.pick(['', '', '', '', ' keeping the value', ' keeping the lease']);
    const kept =
      keeps === '' ? {} : keeps.endsWith('value') ? { ignoreValue: true, value: utf8('') } : { ignoreLease: true };
    const result = await this.#describe(
      this.#any.unary(etcd.KV.Put, { ...request, ...kept }, CALL),
      ({ header, prevKv }) => {
        this.#wrote(header);
        return this.#pair(prevKv);
      },
    );
    return `put ${text}${keeps}: ${result}`;
  }

  async #range(): Promise<string> {
    const prng = this.#prng;
    const { name, ...range } = this.#keyOrRange();
    const options = { limit: prng.pick([0, 0, 1, 2]), sortTarget: prng.int(0, 4), sortOrder: prng.pick([0, 0, 1, 2]) };
    const only = prng.pick([{}, {}, {}, { keysOnly: true }, { countOnly: true }]);
    const revision = prng.pick([0, 0, this.#pastRevision(), 2 ** 40]);
    // The order of keys with equal versions is not defined.
    if (options.sortTarget === etcd.RangeRequest_SortTarget.VERSION) options.sortTarget = 0;
    const request = { ...range, ...options, ...only, revision } as etcd.RangeRequestInit;
    const result = await this.#describe(
      this.#any.unary(etcd.KV.Range, request, CALL),
      ({ kvs, count, more }) => `${this.#pairs(kvs)} of ${count}${more ? '+' : ''}`,
    );
    return `range ${name} at ${revisionText(revision)} ${Object.values(options)} ${Object.keys(only)}: ${result}`;
  }

  async #deleteRange(): Promise<string> {
    const { name, ...range } = this.#keyOrRange();
    const result = await this.#describe(
      this.#any.unary(etcd.KV.DeleteRange, { ...range, prevKv: true }, CALL),
      ({ header, deleted, prevKvs }) => {
        this.#wrote(header, deleted > 0);
        return `${deleted} ${this.#pairs(prevKvs)}`;
      },
    );
    return `delete ${name}: ${result}`;
  }

  async #txn(): Promise<string> {
    const prng = this.#prng;
    const { name, ...range } = this.#keyOrRange();
    const { VERSION, CREATE, MOD, VALUE } = etcd.Compare_CompareTarget;
    const [text, comparison] = prng.pick<[string, etcd.CompareInit]>([
      ['version 1', { target: VERSION, targetUnion: { kind: 'version', value: 1 } }],
      ['creation 0', { target: CREATE, targetUnion: { kind: 'createRevision', value: 0 } }],
      ['the last revision', { target: MOD, targetUnion: { kind: 'modRevision', value: this.#revision } }],
      ['value 1', { target: VALUE, targetUnion: { kind: 'value', value: utf8('1') } }],
    ]);
    const operator = prng.int(0, 4) as etcd.Compare_CompareResult;
    const puts = [this.#putRequest(), this.#putRequest()].slice(0, prng.int(1, 3));
    const read = { request: { kind: 'requestRange', value: range } } as const;
    const success = [
      ...puts.map(({ request }) => ({ request: { kind: 'requestPut', value: request } }) as const),
      read,
    ];
    const request = { compare: [{ ...range, ...comparison, result: operator }], success, failure: [read] };
    const result = await this.#describe(
      this.#any.unary(etcd.KV.Txn, request, CALL),
      ({ header, succeeded, responses }) => {
        this.#wrote(header, succeeded);
        const last = responses.at(-1)?.response;
        return `${succeeded} ${last?.kind === 'responseRange' ? this.#pairs(last.value.kvs) : last?.kind}`;
      },
    );
    return `txn if ${name} ${'=><!'[operator]} ${text} put ${puts.map((put) => put.text)}: ${result}`;
  }

  async #metaPut(): Promise<string> {
    const [{ text, request }, { client, where }] = [this.#putRequest(), this.#meta()];
    const result = await this.#describe(client.unary(MetaStorage.Put, request, CALL), ({ header, prevKv }) => {
      this.#wrote(header);
      return this.#pair(prevKv);
    });
    return `meta put ${text}${where}: ${result}`;
  }

  async #metaGet(): Promise<string> {
    const [{ name, ...range }, { client, where }] = [this.#keyOrRange(), this.#meta()];
    const [limit, revision] = [this.#prng.pick([0, 1]), this.#prng.pick([0, 0, this.#pastRevision(), 2 ** 40])];
    const result = await this.#describe(
      client.unary(MetaStorage.Get, { ...range, limit, revision }, CALL),
      ({ header, kvs, count, more }) => {
        return `${this.#pairs(kvs)} of ${count}${more ? '+' : ''}, current ${(header?.revision ?? 0) >= this.#revision}`;
      },
    );
    return `meta get ${name} at ${revisionText(revision)} limit ${limit}${where}: ${result}`;
  }

  /** A range would make the two states diverge, so it covers only a key that this step writes. */
  async #metaDelete(): Promise<string> {
    const { client, where } = this.#meta();
    const outside = `/calls/outside/${this.#seed}/`;
    const isRange = this.#prng.chance(0.4);
    const { name, ...range } = isRange
      ? { name: 'a range', key: utf8(outside), rangeEnd: prefixEnd(utf8(outside)) }
      : this.#key();
    if (isRange) await this.#members.during(this.#any.unary(etcd.KV.Put, { key: utf8(`${outside}key`) }, CALL));
    const result = await this.#describe(
      client.unary(MetaStorage.Delete, { ...range, prevKv: true }, CALL),
      ({ header, prevKvs }) => {
        this.#wrote(header, !isRange && prevKvs.length > 0);
        return isRange ? `${prevKvs.length} deleted` : this.#pairs(prevKvs);
      },
    );
    return `meta delete ${name}${where}: ${result}`;
  }

  async #lease(): Promise<string> {
    const number = this.#prng.int(1, 3);
    const [id, client] = [this.#leaseId(number), this.#any];
    const timeToLive = () => client.unary(etcd.Lease.LeaseTimeToLive, { id, keys: true }, CALL);
    const calls = {
      grant: () => this.#describe(client.unary(etcd.Lease.LeaseGrant, { id, ttl: 3600 }, CALL), ({ ttl }) => `${ttl}`),
      revoke: async () => {
        const { keys } = await this.#members.during(timeToLive());
        return await this.#describe(client.unary(etcd.Lease.LeaseRevoke, { id }, CALL), ({ header }) => {
          this.#wrote(header, keys.length > 0);
          return 'revoked';
        });
      },
      inspect: () =>
        this.#describe(
          timeToLive(),
          ({ ttl, grantedTTL, keys }) =>
            `${Math.sign(ttl)} of ${grantedTTL} ${keys.map((key) => fromUtf8(key).at(-1)).sort()}`,
        ),
      renew: () => {
        const { promise, resolve, reject } = Promise.withResolvers<string>();
        const ttls: number[] = [];
        const stream = client.stream(
          etcd.Lease.LeaseKeepAlive,
          { message: ({ ttl }) => ttls.push(ttl), end: (error) => (error ? reject(error) : resolve(`${ttls}`)) },
          CALL,
        );
        stream.send({ id });
        stream.halfClose();
        return this.#describe(promise, String);
      },
    };
    const name = this.#prng.pick(['grant', 'grant', 'grant', 'revoke', 'inspect', 'renew'] as const);
    return `lease ${number} ${name}: ${await calls[name]()}`;
  }

  /** A watch that has not caught up would fail or not, depending on timing. */
  async #compact(): Promise<string> {
    await this.#readWatches();
    const revision = this.#prng.chance(0.1) ? 2 ** 40 : this.#pastRevision();
    const result = await this.#describe(
      this.#any.unary(etcd.KV.Compact, { revision, physical: true }, CALL),
      () => 'done',
    );
    await this.#awaitAllMembers();
    return `compact to ${revisionText(revision)}: ${result}`;
  }

  /** A linearizable read returns when its member has applied all that is committed. Ours forwards it, and needs a moment. */
  async #awaitAllMembers(): Promise<void> {
    for (const member of [0, 1, 2, 0, 1, 2])
      await this.#members.during(this.#members.client(member).unary(etcd.KV.Range, { key: utf8(this.#prefix) }, CALL));
  }

  async #openWatch(): Promise<string> {
    const isMeta = this.#prng.chance(0.5);
    const startRevision = this.#prng.chance(0.4) ? this.#revision + 1 : this.#pastRevision();
    const request = { key: utf8(this.#prefix), rangeEnd: prefixEnd(utf8(this.#prefix)), startRevision };
    const name = `${isMeta ? 'meta ' : ''}watch ${this.#revisions.length - 1}`;
    const note = (text: string): void => {
      watch.seen.push(text);
      this.#changed.resolve();
    };
    const take = (events: readonly Event[]): void => {
      for (const { type, kv } of events) {
        const pair = must(kv, 'an event has a key');
        if (fromUtf8(pair.key).endsWith(MARKER)) watch.marker = fromUtf8(pair.value);
        else note(`${type === 0 ? 'put' : 'delete'} ${this.#pair(pair)}`);
      }
      this.#changed.resolve();
    };
    const end = (error: GrpcError | undefined): void => {
      if (watch.isOver) return;
      watch.isOver = true;
      // The text of a broken connection depends on the transport.
      note(
        error === undefined
          ? 'end'
          : `end with ${/etcdserver|not leader/.test(error.message) ? failureOf(error) : `status ${error.status}`}`,
      );
    };
    const common = { name, seen: [], marker: '', isOver: false };
    let watch: Watch;
    if (isMeta) {
      const stream = this.#meta().client.stream(MetaStorage.Watch, {
        message: ({ header, events, compactRevision }) =>
          header?.error ? note(`header error ${header.error.type} at @${compactRevision}`) : take(events),
        end,
      });
      watch = { ...common, stream };
      stream.send(request);
      stream.halfClose();
    } else {
      const stream = this.#any.stream(etcd.Watch.Watch, {
        message: ({ events, created, canceled, compactRevision }) => {
          if (created) note('created');
          take(events);
          watch.isOver ||= canceled;
          if (canceled) note(`cancelled at @${compactRevision}`);
        },
        end,
      });
      watch = {
        ...common,
        stream,
        cancel: () => stream.send({ requestUnion: { kind: 'cancelRequest', value: { watchId: 0 } } }),
      };
      stream.send({ requestUnion: { kind: 'createRequest', value: request } });
    }
    this.#watches.push(watch);
    const from = startRevision > this.#revision ? 'now' : `@${startRevision}`;
    await this.#readWatches();
    return `${name} was opened from ${from}`;
  }

  async #endWatch(): Promise<string> {
    await this.#readWatches();
    const how = this.#prng.pick(['a request', 'a half-close', 'a reset'] as const);
    const watch = this.#watches[this.#prng.int(0, 1000) % this.#watches.length];
    if (watch === undefined) return 'no watch is open';
    if (how === 'a half-close') {
      if (watch.cancel !== undefined) watch.stream.halfClose();
      watch.cancel = undefined;
    } else if (how === 'a request' && watch.cancel !== undefined) {
      watch.cancel();
      await this.#until(() => watch.isOver);
    } else {
      watch.isOver = true;
      watch.stream.cancel();
    }
    await this.#readWatches();
    return `${watch.name} was sent ${how}`;
  }

  async #transfer(): Promise<string> {
    await this.#readWatches();
    await this.#members.transferLeader((this.#leader + 1) % 3);
    this.#leader = await this.#members.leader();
    return 'the leader has changed';
  }

  async #restart(): Promise<string> {
    await this.#readWatches();
    await this.#members.restart();
    this.#leader = await this.#members.leader();
    await this.#awaitAllMembers();
    return 'all members have restarted';
  }

  async #until(isDone: () => boolean): Promise<void> {
    while (!isDone()) {
      this.#changed = Promise.withResolvers();
      await this.#members.during(this.#changed.promise);
    }
  }

  async #readWatches(): Promise<void> {
    const marker = `${this.#lines.length}.${this.#revision}`;
    const request = { key: utf8(this.#prefix + MARKER), value: utf8(marker) };
    this.#wrote(
      (await this.#members.during(this.#members.client(this.#leader).unary(etcd.KV.Put, request, CALL))).header,
    );
    await this.#until(() => this.#watches.every((watch) => watch.isOver || watch.marker === marker));
    for (const { name, seen, isOver, stream } of this.#watches) {
      if (seen.length > 0) this.#lines.push(`  ${name}: ${seen.splice(0).join(', ')}`);
      if (isOver) stream.cancel();
    }
    this.#watches = this.#watches.filter(({ isOver }) => !isOver);
  }
}

function revisionText(revision: number): string {
  return revision === 2 ** 40 ? 'a future revision' : `@${revision}`;
}

function failureOf({ status, message }: GrpcError): string {
  return `status ${status} (${message.replace(/^[A-Z_]+: /, '')})`;
}
