/**
 * The raw KV workload: registers, compare-and-swap chains, append-only lists, pairs of keys that are written together,
 * and scans over all of them. Every response is recorded in histories that `judge` checks at the end.
 */
import { type Prng, toHex, utf8 } from '@tessera/base';
import { CheckFailure } from '../checks/check-failure.ts';
import {
  type AppendCall,
  checkList,
  checkRetriedRegister,
  type ListRead,
  type RegisterCall,
} from '../checks/history.ts';
import type { Load } from '../runner/load.ts';
import type { Answer, Page, SimKv, WriteMode } from './kv.ts';

/**
 * Key prefixes: `r` for blind writes and deletes, `c` for swaps and a few blind writes, `l` for lists, and `p` for pairs, which always share a
 * region.
 */
const REGISTERS = ['r0', 'r1', 'r2'];
const CHAINS = ['c0', 'c1', 'c2'];
const LISTS = ['l0/', 'l1/'];
const PAIRS = ['p0', 'p1'];

/** The allowed split keys. A list or pair is never split, because its reads need a single snapshot. */
export const SPLIT_KEYS: readonly string[] = [...CHAINS, ...LISTS, ...PAIRS, ...REGISTERS];
const END = 's';

export type Operation = 'put' | 'delete' | 'get' | 'swap' | 'append' | 'list' | 'pair' | 'scan';
/** The relative frequency of each operation. */
export type Mix = Readonly<Partial<Record<Operation, number>>>;

export const USUAL_MIX: Mix = { put: 20, delete: 2, get: 34, swap: 16, append: 12, list: 8, pair: 5, scan: 4 };

const OPEN = Number.POSITIVE_INFINITY;
/** The maximum fraction of a run's registers whose linearizability search may be abandoned. */
const UNKNOWN_SHARE_MAX = 0.2;

interface Mutable {
  start: number;
  end: number;
}

/** The client that makes the last calls of a run. */
const LAST_CLIENT = 99;

export class Workload implements Load {
  readonly #kv: SimKv;
  readonly #mix: readonly Operation[];
  readonly #chains: readonly string[];
  readonly #registers = new Map<string, RegisterCall[]>();
  readonly #appends = new Map<string, AppendCall[]>(LISTS.map((list) => [list, []]));
  readonly #listReads = new Map<string, ListRead[]>(LISTS.map((list) => [list, []]));
  /** What each client last saw of a chain. */
  readonly #lastSeen = new Map<string, string | undefined>();
  #clock = 0;
  #values = 0;
  readonly counts = { calls: 0, ok: 0, refused: 0, unknown: 0, undecided: 0, resends: 0 };
  #flaw: string | undefined;

  constructor(kv: SimKv, { mix, chains }: { readonly mix: Mix; readonly chains: number }) {
    this.#kv = kv;
    this.#chains = CHAINS.slice(0, chains);
    this.#mix = (Object.keys(mix) as Operation[]).flatMap((one) => Array<Operation>(mix[one] ?? 0).fill(one));
    for (const key of [...REGISTERS, ...CHAINS, ...PAIRS.flatMap((pair) => [`${pair}a`, `${pair}b`])]) {
      this.#registers.set(key, []);
    }
  }

  /** One call of one client. */
  act(prng: Prng, client: number): void {
    const mode = { replica: prng.chance(0.3) };
    switch (prng.pick(this.#mix)) {
      case 'put':
        void this.#write(prng.pick(REGISTERS), client, prng);
        break;
      case 'delete':
        void this.#put(prng.pick(REGISTERS), undefined, client);
        break;
      case 'get':
        void this.#read(prng.pick([...this.#registers.keys()]), client, mode.replica);
        break;
      case 'swap': {
        const key = prng.pick(this.#chains);
        if (prng.chance(0.15)) void this.#put(key, `${++this.#values}`, client);
        void this.#swap(key, client, prng);
        break;
      }
      case 'append':
        void this.#append(prng.pick(LISTS), client);
        break;
      case 'list':
        void this.#readList(prng.pick(LISTS), client, mode.replica);
        break;
      case 'pair':
        void this.#writePair(prng.pick(PAIRS), client);
        break;
      case 'scan':
        void this.#scan(client, mode.replica);
        break;
    }
  }

  /** Reads every key, writes the keys that allow blind writes, and scans all of them. */
  lastCalls(prng: Prng): (() => Promise<boolean>)[] {
    const touch = async (key: string): Promise<boolean> => {
      if (!(await this.#read(key, LAST_CLIENT, false))) return false;
      return REGISTERS.includes(key) ? this.#write(key, LAST_CLIENT, prng) : true;
    };
    const calls = [...this.#registers.keys()].map((key) => () => touch(key));
    return [...calls, () => this.#scan(LAST_CLIENT, false)];
  }

  async #call<T>(times: Mutable, answer: Promise<Answer<T>>): Promise<Answer<T>> {
    this.counts.calls++;
    times.start = ++this.#clock;
    const result = await answer;
    this.counts[result.kind]++;
    if (result.kind === 'ok') times.end = ++this.#clock;
    return result;
  }

  #history(key: string): RegisterCall[] {
    return this.#registers.get(key) as RegisterCall[];
  }

  #forget(key: string, call: RegisterCall): void {
    const history = this.#history(key);
    history.splice(history.indexOf(call), 1);
  }

  #countResends(call: RegisterCall): WriteMode {
    const onResend = (): void => {
      call.resends = (call.resends ?? 0) + 1;
      this.counts.resends++;
    };
    return { onResend };
  }

  #write(key: string, client: number, prng: Prng): Promise<boolean> {
    const length = prng.int(4, 200);
    // Some values are large enough for the Raft log to write them in two parts.
    return this.#put(key, `${++this.#values}`.padEnd(length > 195 ? length * 50 : length, ' '), client);
  }

  async #put(key: string, value: string | undefined, client: number): Promise<boolean> {
    const call: RegisterCall = { kind: 'write', value: value?.trimEnd(), start: 0, end: OPEN, client };
    this.#history(key).push(call);
    const mode = { ...this.#countResends(call), mayIngest: REGISTERS.includes(key) };
    const { kind } = await this.#call(call, this.#kv.put(key, value, mode));
    if (kind === 'refused') this.#forget(key, call);
    return kind === 'ok';
  }

  async #swap(key: string, client: number, prng: Prng): Promise<void> {
    const memory = `${client}/${key}`;
    const expected = prng.chance(0.1) ? undefined : this.#lastSeen.get(memory);
    const value = `${++this.#values}`;
    const call: RegisterCall = { kind: 'swap', expected, value, seen: undefined, start: 0, end: OPEN, client };
    this.#history(key).push(call);
    const answer = await this.#call(call, this.#kv.swap(key, expected, value));
    if (answer.kind === 'refused') this.#forget(key, call);
    if (answer.kind !== 'ok') return;
    call.seen = answer.value;
    this.#lastSeen.set(memory, answer.value === expected ? value : answer.value);
  }

  async #read(key: string, client: number, replica: boolean): Promise<boolean> {
    const times = { start: 0, end: OPEN };
    const answer = await this.#call(times, this.#kv.get(key, { replica }));
    if (answer.kind !== 'ok') return false;
    const value = answer.value?.trimEnd();
    if (CHAINS.includes(key)) this.#lastSeen.set(`${client}/${key}`, value);
    this.#history(key).push({ kind: 'read', value, client, ...times });
    return true;
  }

  async #append(list: string, client: number): Promise<void> {
    const value = `${++this.#values}`;
    const call = { value, start: 0, end: OPEN, client, refused: false };
    (this.#appends.get(list) as AppendCall[]).push(call);
    const answer = await this.#call(call, this.#kv.put(`${list}${value}`, value, {}));
    call.refused = answer.kind === 'refused';
  }

  async #readList(list: string, client: number, replica: boolean): Promise<void> {
    const times = { start: 0, end: OPEN };
    const answer = await this.#call(times, this.#kv.scan(list, `${list.slice(0, -1)}0`, { replica }));
    if (answer.kind === 'ok') this.#sawList(list, client, times, answer.value);
  }

  #sawList(list: string, client: number, times: Mutable, pages: readonly Page[]): void {
    const valuesOf = (page: Page): string[] => page.filter(([key]) => key.startsWith(list)).map(([, value]) => value);
    const values = pages.flatMap(valuesOf);
    const pageEnds = pages.flatMap((page) => valuesOf(page).slice(-1)).slice(0, -1);
    (this.#listReads.get(list) as ListRead[]).push({ client, values: new Set(values), pageEnds, ...times });
  }

  async #writePair(pair: string, client: number): Promise<void> {
    const value = `${++this.#values}`;
    const keys = [`${pair}a`, `${pair}b`];
    const call: RegisterCall = { kind: 'write', value, start: 0, end: OPEN, client };
    for (const key of keys) this.#history(key).push(call);
    const pairs = new Map(keys.map((key) => [key, value]));
    const { kind } = await this.#call(call, this.#kv.putAll(pairs, this.#countResends(call)));
    if (kind === 'refused') for (const key of keys) this.#forget(key, call);
  }

  /** Scans the whole key space. It counts as a read of each key at some point during the scan. */
  async #scan(client: number, replica: boolean): Promise<boolean> {
    const times = { start: 0, end: OPEN };
    const answer = await this.#call(times, this.#kv.scan('', END, { replica }));
    if (answer.kind !== 'ok') return false;
    const found = new Map(answer.value.flat());
    for (const [key, history] of this.#registers) {
      history.push({ kind: 'read', value: found.get(key)?.trimEnd(), client, ...times });
    }
    for (const list of LISTS) this.#sawList(list, client, times, answer.value);
    for (const pair of PAIRS) {
      // A page that is full after the first key leaves the second one to a later snapshot.
      if (answer.value.some((page) => page.at(-1)?.[0] === `${pair}a`) && found.has(`${pair}b`)) continue;
      const [a, b] = [found.get(`${pair}a`), found.get(`${pair}b`)];
      if (a !== b) this.#flaw ??= `pair ${pair}: ${a} and ${b} in one scan of client ${client} [${times.start}]`;
    }
    const strange = [...found.keys()].find((key) => !this.#registers.has(key) && !/^l[01]\/\d+$/.test(key));
    if (strange !== undefined) this.#flaw ??= `a scan shows the key ${toHex(utf8(strange))}`;
    return true;
  }

  /** Throws if the observed results violate a guarantee. */
  checkHistory(): void {
    if (this.#flaw !== undefined) throw new CheckFailure('pair', this.#flaw);
    for (const [key, calls] of this.#registers) {
      const verdict = checkRetriedRegister(calls);
      if (verdict.kind === 'bad') throw new CheckFailure('linearizability', `${key}: ${verdict.flaw}`);
      if (verdict.kind === 'unknown') this.counts.undecided++;
    }
    if (this.counts.undecided > this.#registers.size * UNKNOWN_SHARE_MAX) {
      throw new CheckFailure(
        'undecided',
        `${this.counts.undecided} of ${this.#registers.size} histories were too long`,
      );
    }
    for (const [list, appends] of this.#appends) {
      const flaw = checkList(appends, this.#listReads.get(list) as ListRead[]);
      if (flaw !== undefined) throw new CheckFailure('list', `${list}: ${flaw}`);
    }
  }
}
