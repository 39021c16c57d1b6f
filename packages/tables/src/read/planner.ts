/**
 * Chooses among the candidates of a query by their cost on the data, without statistics. They race in rounds, in each of which
 * every candidate may read four times as many keys as before. The race ends with the first round in which the cost of one is
 * known, so it reads a bounded multiple of the keys of the best plan.
 *
 * A candidate reads its first index entries, which it keeps if it wins. Beyond those, the stores count its keys. If it looks up
 * rows until it reaches a limit, only a trial shows its cost, and the rows of the trial are kept too.
 */
import type { Layout, Values } from '../definition/layout.ts';
import type { Access, RowQuery } from './access.ts';
import type { Candidates } from './candidates.ts';
import { type Entries, openEntries } from './index-scan.ts';
import { LookupReader, UNPLANNED_ROWS_MAX } from './lookup-reader.ts';
import type { RowSource } from './row-source.ts';
import { countKeys } from './store-scan.ts';

/** Costs are in keys of a scan. These are those of a row that is looked up, and of one that the client sorts. */
const LOOKUP_COST = 6;
const SORT_COST = 2;
const FIRST_KEYS = 32; // DRAWN: 1
const GROWTH = 4;
/** Up to this number of lookups, no scan is considered in their place. */
const NARROW_KEYS = UNPLANNED_ROWS_MAX;
/** The first rows of a stream wait for no more keys than this. */
const STREAMED_KEYS_MAX = 32_768; // DRAWN: 4

/**
 * The number of rows that each table is known to have at least. If it has shrunk since, the planner prefers lookups to a scan,
 * which costs at most {@link LOOKUP_COST} times as much.
 */
const ROWS_AT_LEAST = new WeakMap<Layout, number>();

/** An access of the chosen plan, with what the race has already read of it. */
export interface Part {
  readonly access: Access;
  readonly entries?: Entries | undefined;
  readonly trial?: { readonly reader: LookupReader; readonly rows: Values[] } | undefined;
}

export interface Estimate {
  readonly access: Access;
  readonly keys: number;
  /** If it is false, `keys` is a lower bound. */
  readonly isComplete: boolean;
}

interface Contender {
  /** The cost that remains, once it is known. */
  readonly cost: number | undefined;
  /** Whether it can end before its ranges do. */
  readonly stopsEarly: boolean;
  readonly parts: readonly Part[];
  readonly estimates: readonly Estimate[];
  /** Determines the cost, unless the plan reads more than `keys`. */
  advance(keys: number): Promise<void>;
}

/** Returns the parts of the plan at once if there is nothing to compare. Their rows together are those of the query. */
export function choosePlan(
  source: RowSource,
  candidates: Candidates,
  query: RowQuery,
): readonly Part[] | Promise<readonly Part[]> {
  const { accesses, reserves, union } = candidates;
  const [access] = accesses;
  const isAlone = accesses.length === 1 && union === undefined;
  const isSettled = isAlone && (access?.isScanned || access?.arePoints || reserves.length === 0);
  if (access !== undefined && (isSettled || query.sizer !== undefined)) return [{ access }];
  return runRace(source, candidates, query).then(({ parts }) => parts);
}

export async function runRace(
  source: RowSource,
  candidates: Candidates,
  { isStreamed }: RowQuery,
): Promise<Pick<Contender, 'parts' | 'estimates'>> {
  const race = new Race(source, candidates);
  await race.advance(isStreamed === true ? STREAMED_KEYS_MAX : Number.POSITIVE_INFINITY);
  return race;
}

class Race implements Contender {
  readonly #contenders: readonly Contender[];
  readonly #scans: readonly Single[];
  #winner: Contender | undefined;
  #keys = 0;

  constructor(source: RowSource, { accesses, reserves, union }: Candidates) {
    const singles = accesses.map((access) => new Single(source, access));
    const branches = union?.map((branch) => new Race(source, branch));
    this.#contenders = branches === undefined ? singles : [...singles, new Union(branches)];
    this.#scans = [...singles, ...reserves.map((access) => new Single(source, access))].filter(
      ({ isCheap }) => isCheap,
    );
  }

  get cost(): number | undefined {
    return this.#winner?.cost;
  }

  get stopsEarly(): boolean {
    return this.#contenders.some(({ stopsEarly }) => stopsEarly);
  }

  get parts(): readonly Part[] {
    return (this.#winner ?? (this.#contenders[0] as Contender)).parts;
  }

  get estimates(): readonly Estimate[] {
    return [...new Set([...this.#contenders, ...this.#scans])].flatMap(({ estimates }) => estimates);
  }

  async advance(most: number): Promise<void> {
    const isAlone = this.#contenders.length === 1;
    while (this.#winner === undefined && this.#keys < most) {
      const first = isAlone ? NARROW_KEYS : FIRST_KEYS;
      const next = this.#keys === 0 ? first : isAlone && !this.stopsEarly ? most : GROWTH * this.#keys;
      const keys = (this.#keys = Math.min(next, most));
      await Promise.all(this.#contenders.map((contender) => contender.advance(keys)));
      this.#winner = cheapest(this.#contenders);
      // A scan may read several times as many keys as the lookups that it replaces.
      const cost = this.#winner?.cost ?? (this.stopsEarly ? LOOKUP_COST * keys : 0);
      if (cost <= LOOKUP_COST * NARROW_KEYS || (this.#winner instanceof Single && this.#winner.isCheap)) continue;
      await Promise.all(this.#scans.map((scan) => scan.advance(Math.ceil(cost / scan.costOfKey))));
      this.#winner = cheapest([...this.#contenders, ...this.#scans]);
    }
  }
}

function cheapest(contenders: readonly Contender[]): Contender | undefined {
  let best: Contender | undefined;
  for (const one of contenders) if (one.cost !== undefined && one.cost < (best?.cost ?? Infinity)) best = one;
  return best;
}

class Union implements Contender {
  readonly #branches: readonly Race[];

  constructor(branches: readonly Race[]) {
    this.#branches = branches;
  }

  get cost(): number | undefined {
    const sum = this.#branches.reduce((before, { cost }) => before + (cost ?? Number.NaN), 0);
    return Number.isNaN(sum) ? undefined : sum;
  }

  get stopsEarly(): boolean {
    return this.#branches.some(({ stopsEarly }) => stopsEarly);
  }

  get parts(): readonly Part[] {
    return this.#branches.flatMap(({ parts }) => parts);
  }

  get estimates(): readonly Estimate[] {
    return this.#branches.flatMap(({ estimates }) => estimates);
  }

  async advance(keys: number): Promise<void> {
    await Promise.all(this.#branches.map((branch) => branch.advance(keys)));
  }
}

class Single implements Contender, Part {
  readonly access: Access;
  cost: number | undefined;
  entries: Entries | undefined;
  trial: Part['trial'];
  readonly #source: RowSource;
  /** The number of keys that it is known to read. */
  #keys = 0;

  constructor(source: RowSource, access: Access) {
    this.#source = source;
    this.access = access;
  }

  /** With writes, the client itself runs a scan, for about the cost of lookups. */
  get isCheap(): boolean {
    return this.access.isScanned && !this.#source.hasWrites;
  }

  get costOfKey(): number {
    const { order, wanted } = this.access;
    return (
      (this.isCheap ? 1 : LOOKUP_COST) + (order === 'sort' && !Number.isFinite(wanted.query.limit) ? SORT_COST : 0)
    );
  }

  get stopsEarly(): boolean {
    return this.access.stopsEarly;
  }

  get parts(): readonly Part[] {
    return [this];
  }

  get estimates(): readonly Estimate[] {
    const isComplete = this.cost !== undefined;
    return isComplete || this.#keys > 0 ? [{ access: this.access, keys: this.#keys, isComplete }] : [];
  }

  async advance(most: number): Promise<void> {
    const { access } = this;
    const { index, rangeCount, order } = access;
    const { limit } = access.wanted.query;
    if (this.cost !== undefined || this.#keys >= most || rangeCount > most) return;
    const isTestedInKey = index !== undefined && order === 'scan' && access.keyTerms.length === access.terms.length;
    if (access.arePoints && !access.stopsEarly) this.#finish(rangeCount);
    else if (order === 'scan' && access.isExact && limit <= most && access.stopsEarly) this.#finish(limit);
    else if (
      access.isScanned ||
      (most > NARROW_KEYS && (!access.stopsEarly || (isTestedInKey && access.terms.length > 0)))
    )
      await this.#count(most);
    else if (access.stopsEarly) await this.#try(most);
    else {
      this.entries ??= openEntries(this.#source, access, false);
      await this.entries.fill(most);
      this.#keys = this.entries.found.length;
      if (this.entries.isExhausted) this.#finish(this.#keys);
    }
  }

  #finish(keys: number, cost = keys * this.costOfKey): void {
    this.#keys = keys;
    this.cost = cost + this.access.rangeCount;
  }

  async #count(most: number): Promise<void> {
    const { access } = this;
    const { layout, query } = access.wanted;
    const isWholeTable = access.index === undefined && access.touched.length === 0 && !access.stopsEarly;
    this.#keys = Math.max(this.#keys, isWholeTable ? (ROWS_AT_LEAST.get(layout) ?? 0) : 0);
    if (this.#keys >= most) return;
    const terms = access.stopsEarly || !access.isScanned ? access.keyTerms : [];
    // Entries that have not been filtered would all be looked up.
    if (terms.length > 0) this.entries = this.trial = undefined;
    const { keys, matches } = await countKeys(this.#source, access, terms, most);
    this.#keys = keys;
    if (isWholeTable) ROWS_AT_LEAST.set(layout, keys);
    const share = access.stopsEarly && matches >= query.limit ? query.limit / matches : undefined;
    if (share === undefined && keys >= most) return;
    const cost = access.isScanned || terms.length === 0 ? keys * this.costOfKey : keys + matches * this.costOfKey;
    this.#finish(Math.ceil(keys * (share ?? 1)), cost * (share ?? 1));
  }

  async #try(most: number): Promise<void> {
    const { access } = this;
    const entries = (this.entries ??= openEntries(this.#source, access, false));
    const { reader, rows } = (this.trial ??= { reader: new LookupReader(this.#source, access, entries), rows: [] });
    // The first round looks up only one batch, because a rival with few keys makes further ones needless.
    const isFirst = most <= FIRST_KEYS;
    if (isFirst && access.order !== 'merge') await entries.fill(most);
    do rows.push(...(await reader.next(most - reader.lookups)));
    while (!reader.isDone && reader.lookups < most && !isFirst);
    this.#keys = reader.lookups;
    if (reader.isDone) this.cost = 0;
    else if (entries.isExhausted) this.cost = entries.found.length * this.costOfKey;
  }
}
