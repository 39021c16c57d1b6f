/**
 * Corrupts SST and blob files permanently, so that only the cluster itself can repair them. A fault is injected only if
 * every key keeps an intact copy. That is decided from the position of the fault in the file, not from what the store
 * reports, so a store that discards more than necessary fails the liveness check.
 */
import { equalBytes, type KeySpan, latin1, type Prng } from '@tessera/base';
import { CF, LsmEngine, spansWithin, spansWithout } from '@tessera/engine';
import type { Region } from '@tessera/proto/metapb';
import { CheckFailure } from '../checks/check-failure.ts';
import type { StoreView } from '../checks/checkers.ts';
import type { Scheduler } from '../world/scheduler.ts';
import type { SimMachine } from '../world/sim-machine.ts';

/**
 * With `corrupt-store`, only one store has corrupt files at a time. With `corrupt-file`, each key is corrupt on at most
 * one store. With `corrupt-files`, a key may keep only one copy.
 */
export type FileFault = 'corrupt-store' | 'corrupt-file' | 'corrupt-files';

type Store = SimMachine & StoreView;
type TableFile = LsmEngine['version']['levels'][number][number][number];

const KINDS = [
  'bit flip',
  'bit flip',
  'bad sector',
  'lost write',
  'misdirected write',
  'truncation',
  'missing file',
] as const;
const SECTOR_BYTES = 512;
/** All versions of a key share at least the data prefix and one group of its encoding. */
const SHARED_BYTES = 10;

/** A corrupt file that its store has not replaced yet. */
interface Latent {
  readonly store: Store;
  readonly number: number;
  readonly spans: readonly KeySpan<string>[];
}

export class FileFaults {
  readonly counts = { corruptions: 0, allStoresCorrupt: 0 };
  readonly #scheduler: Scheduler;
  readonly #stores: ReadonlyMap<number, Store>;
  readonly #kill: (store: Store, restartMs: number) => void;
  readonly #latent = new Set<Latent>();
  /** The durable lost ranges of each store when it was last seen running. An unflushed repair can still be undone. */
  readonly #lost = new Map<Store, readonly KeySpan<string>[]>();
  /** The engines do not know of these reads, and would close without waiting for them. */
  readonly #reading = new Set<{ readonly store: Store; readonly engine: unknown }>();
  #isOver = false;

  constructor(
    scheduler: Scheduler,
    stores: ReadonlyMap<number, Store>,
    kill: (store: Store, restartMs: number) => void,
  ) {
    this.#scheduler = scheduler;
    this.#stores = stores;
    this.#kill = kill;
  }

  act(fault: FileFault, prng: Prng, note: (text: string) => void): void {
    const stores = [...this.#stores.values()];
    for (const store of stores) engineOf(store)?.setBlobs({ mode: 'normal', minBytes: 150, compression: 'none' });
    for (const store of fault === 'corrupt-files' && prng.chance(0.5) ? stores : [prng.pick(stores)]) {
      // The store may lose power while its index is read.
      this.#inject(fault, store, prng).then(
        (text) => text === undefined || note(text),
        () => {},
      );
    }
  }

  rest(): void {
    this.#isOver = true;
  }

  /** Describes a fault that has not been repaired yet. */
  unrest(): string | undefined {
    if ([...this.#reading].some(({ store, engine }) => engineOf(store) === engine)) return 'an index is being read';
    const [latent] = this.#latent;
    if (latent !== undefined) return `store ${latent.store.id} keeps the corrupt file ${latent.number}`;
    for (const store of this.#stores.values()) {
      const [lost] = engineOf(store)?.damage.lostRanges() ?? [];
      if (lost !== undefined) return `store ${store.id} has not repaired ${lost.file}`;
    }
    return undefined;
  }

  /** After all repairs, a scrub must find nothing: neither a forgotten fault nor a false alarm. */
  async checkIntact(): Promise<void> {
    if (this.counts.corruptions === 0) return;
    for (const store of this.#stores.values()) {
      const damage = engineOf(store)?.damage;
      for (const { number } of damage?.files() ?? []) {
        if (await damage?.verify(number, async () => {})) continue;
        throw new CheckFailure('disk', `store ${store.id} reports file ${number} as corrupt after all repairs`);
      }
    }
  }

  async #inject(fault: FileFault, store: Store, prng: Prng): Promise<string | undefined> {
    const engine = engineOf(store);
    const tables = [...(engine?.version.files() ?? [])];
    if (engine === undefined || tables.length === 0) return undefined;
    const file = prng.pick(tables);
    const reading = { store, engine };
    this.#reading.add(reading);
    const { index } = await file.table.loadMeta().finally(() => this.#reading.delete(reading));
    const { version } = engine;
    if (this.#isOver || engineOf(store) !== engine || ![...version.files()].includes(file)) return undefined;
    const blob =
      file.blobs.length > 0 && prng.chance(0.3) ? version.blobs.get(prng.pick(file.blobs).number) : undefined;
    const number = blob?.file.number ?? file.number;
    const { disk } = store;
    let path = blob?.file.path ?? file.table.path;
    const bytes = disk.durableContents(path);
    const isCorrupt = [...this.#latent].some((latent) => latent.store === store && latent.number === number);
    if (bytes === undefined || isCorrupt) return undefined;
    const kind = prng.pick(KINDS);
    // Ingested files have no positional checksums, so blocks with the same keys in two of them are interchangeable.
    const sources = tables.filter((one) => one === file || one.globalSequence === 0);
    const other = disk.durableContents(prng.pick(sources).table.path) ?? bytes;
    const { from, to, result } = corrupt(kind, bytes, other, prng);
    let spans: KeySpan<string>[] = [];
    if (file.cf === CF.raft) {
      // The store's metadata has its second copy on the same disk.
      if (!equalBytes(bytes, disk.durableContents(`${path}.copy`) ?? new Uint8Array(0))) return undefined;
      if (prng.chance(0.3)) path += '.copy';
    } else if (blob !== undefined) {
      spans = [...version.files()].filter((one) => one.blobs.some((use) => use.number === number)).map(boundsOf);
    } else spans = [affectedBy(file, index, from, to)];
    spans = spans.map(widened);
    if (!spans.every((span) => this.#keepsCopy(fault, store, span))) return undefined;
    if (kind === 'bad sector') disk.addBadSector(path, from);
    else disk.corrupt(path, result);
    const latent = { store, number, spans };
    this.#latent.add(latent);
    this.counts.corruptions++;
    if ([...this.#stores.values()].every((one) => this.#damageOf(one).length > 0)) this.counts.allStoresCorrupt++;
    // Reads and compactions get a chance to find it first.
    this.#scheduler.after(prng.int(0, 4000), () => this.#scrub(latent));
    if (prng.chance(0.1)) this.#kill(store, prng.int(20, 1000));
    return `${kind} in ${path} of store ${store.id} at ${from}`;
  }

  /** Has the store verify the file, until it is replaced or the fault turns out to be harmless. */
  #scrub(latent: Latent): void {
    const { store, number } = latent;
    const engine = engineOf(store);
    if (!this.#latent.has(latent)) return;
    this.#scheduler.after(500, () => this.#scrub(latent));
    engine?.damage
      .verify(number, async () => {})
      .then(
        (isIntact) => {
          if (!isIntact || engineOf(store) !== engine) return;
          this.#lost.set(store, engine.version.lost);
          this.#latent.delete(latent);
        },
        () => {},
      );
  }

  #damageOf(store: Store): KeySpan<string>[] {
    const engine = engineOf(store);
    if (engine !== undefined) this.#lost.set(store, engine.version.lost);
    const latent = [...this.#latent].filter((one) => one.store === store).flatMap(({ spans }) => spans);
    return [...latent, ...(this.#lost.get(store) ?? []).map(widened)];
  }

  #keepsCopy(fault: FileFault, victim: Store, span: KeySpan<string>): boolean {
    const others = [...this.#stores.values()].filter((store) => store !== victim);
    if (fault === 'corrupt-store' && others.some((store) => this.#damageOf(store).length > 0)) return false;
    if (fault === 'corrupt-file' && others.some((store) => spansWithin(this.#damageOf(store), span).length > 0)) {
      return false;
    }
    for (const { region, initialized } of victim.store?.peers.values() ?? []) {
      const parts = initialized ? spansWithin([span], spanOf(region)) : [];
      const holders = others.filter(({ up, store }) => {
        const peer = store?.peers.get(region.id);
        return up && peer?.initialized === true && region.peers.some(({ id }) => id === peer.peerId);
      });
      if (parts.length > 0 && holders.length < (fault === 'corrupt-files' ? 1 : 2)) return false;
      const intact = holders.flatMap((store) => spansWithout(parts, this.#damageOf(store)));
      if (spansWithout(parts, intact).length > 0) return false;
    }
    return true;
  }
}

function engineOf({ up, paused, store }: Store): LsmEngine | undefined {
  return up && !paused && store?.engine instanceof LsmEngine ? store.engine : undefined;
}

/** Returns the new contents, which are undefined for a missing file, and the byte range that has changed. */
function corrupt(
  kind: (typeof KINDS)[number],
  bytes: Uint8Array,
  other: Uint8Array,
  prng: Prng,
): { from: number; to: number; result: Uint8Array | undefined } {
  const result = new Uint8Array(bytes);
  // In files this small, the index and properties would otherwise get most of the faults.
  const at = prng.int(0, prng.chance(0.6) ? Math.max(1, bytes.length - 1000) : bytes.length);
  const sector = {
    from: at - (at % SECTOR_BYTES),
    to: Math.min(bytes.length, at - (at % SECTOR_BYTES) + SECTOR_BYTES),
  };
  switch (kind) {
    case 'bit flip':
      result[at] = (bytes[at] as number) ^ (1 << prng.int(0, 8));
      return { from: at, to: at + 1, result };
    case 'bad sector':
      return { ...sector, result };
    case 'lost write':
      return { ...sector, result: result.fill(0, sector.from, sector.to) };
    case 'misdirected write': {
      // The blocks at the same offset of another file are intact, and often have the same size.
      const source = prng.chance(0.5) ? sector.from : prng.int(0, other.length);
      result.set(other.subarray(source, source + sector.to - sector.from), sector.from);
      return { ...sector, result };
    }
    case 'truncation':
      return { from: at, to: bytes.length, result: result.subarray(0, at) };
    case 'missing file':
      return { from: 0, to: bytes.length, result: undefined };
  }
}

/** Returns the keys of the blocks in `[from, to)` and of their neighbors, or of the whole file if its tail is hit. */
function affectedBy(
  file: TableFile,
  { offsets, separators }: Awaited<ReturnType<TableFile['table']['loadMeta']>>['index'],
  from: number,
  to: number,
): KeySpan<string> {
  const whole = boundsOf(file);
  const last = offsets.length - 1;
  if (last < 0 || to > file.table.offsetOf(last) + file.table.storedBytes(last)) return whole;
  const blockAt = (offset: number): number => offsets.findLastIndex((start) => start <= offset);
  const [before, after] = [blockAt(from) - 2, blockAt(to - 1) + 1];
  return {
    start: before < 0 ? whole.start : separators.at(before),
    end: after > last ? whole.end : `${separators.at(after)}\0`,
  };
}

function boundsOf({ smallest, largest }: TableFile): KeySpan<string> {
  return { start: smallest, end: `${largest}\0` };
}

function widened({ start, end }: KeySpan<string>): KeySpan<string> {
  const afterVersions = end.length > SHARED_BYTES ? end.slice(0, SHARED_BYTES) + '\xff'.repeat(64) : end;
  return { start: start.slice(0, SHARED_BYTES), end: afterVersions };
}

function spanOf({ startKey, endKey }: Region): KeySpan<string> {
  return { start: `z${latin1(startKey)}`, end: endKey.length === 0 ? '{' : `z${latin1(endKey)}` };
}
