/**
 * What a store remembers of its cluster, so that it can start while PD is down: the addresses of the other stores, its
 * own registration and the replication mode. The file `{data-dir}/cluster-state.json` is a cache of PD's data. If it is
 * missing or corrupt, the store waits for PD.
 */
import { crc32c, describeError, fromUtf8, type Logger, SerialQueue, utf8 } from '@tessera/base';
import { physicalMsOf } from '@tessera/codec/timestamp';
import { type Disk, replaceFile, salvageFile } from '@tessera/env';
import type { StoreKind } from '@tessera/raftstore';

const FILE = 'cluster-state.json';
const FORMAT = 1;
/** A rebuilt PD skips a minute anyway, which covers a smaller lead. */
const LEAD_STEP_MS = 20_000;

export interface KnownStore {
  readonly id: number;
  readonly address: string;
  readonly kind: StoreKind;
}

export interface ClusterFacts {
  /** The address with which this store last registered, or an empty string. */
  readonly address: string;
  /** The start time of this store's last registration. It is durable here before PD receives it. */
  readonly startSeconds: number;
  readonly stores: readonly KnownStore[];
  /** Set in DR auto-sync mode. `groups` maps store ids to data centers. */
  readonly replication?:
    | { readonly state: number; readonly stateId: number; readonly groups: readonly (readonly [number, number])[] }
    | undefined;
  /** Why the next start must not proceed without PD. */
  readonly needsPd?: string | undefined;
  /** Why the store rejects writes (`write-fence.ts`). */
  readonly readOnly?: string | undefined;
  /** The cause of a loss of writes that PD's history records do not have yet (`loss-recorder.ts`). */
  readonly unrecordedLoss?: 'corrupt-log' | 'older-copy' | undefined;
  /** An upper bound for how far PD's timestamps were ahead of this store's clock. A rebuilt PD continues after them. */
  readonly timestampLeadMs?: number | undefined;
  /** The highest generation of PD that this store has seen, if PD was ever recovered. */
  readonly pdGeneration?: { readonly clusterId: string; readonly generation: number } | undefined;
  /** A timestamp of PD, in decimal, that was ahead of this store's clock. An outdated PD would issue it again. */
  readonly pdTimestamp?: string | undefined;
  /** How far this store's data may have been garbage-collected (`threshold-keeper.ts`). */
  readonly gcThreshold?: string;
  /** Maps key prefixes in hex to the timestamp before which they have no history (`store-history.ts`). */
  readonly historyStarts?: Readonly<Record<string, string>>;
}

const NO_FACTS: ClusterFacts = { address: '', startSeconds: 0, stores: [] };

export class ClusterState {
  readonly #disk: Disk;
  readonly #encrypted: Disk;
  readonly path: string;
  readonly #log: Logger;
  #facts = NO_FACTS;
  /** The encoding of the facts that are known to be on disk. */
  #saved = '';
  readonly #saves = new SerialQueue();
  #closed = false;

  private constructor(disk: Disk, dataDir: string, log: Logger, encrypted: Disk) {
    this.#encrypted = encrypted;
    this.#disk = disk;
    this.path = `${dataDir}/${FILE}`;
    this.#log = log;
  }

  /** The file is written to `encrypted` only if it has user keys, because earlier releases can read only plaintext. */
  static async open(disk: Disk, dataDir: string, log: Logger, encrypted = disk): Promise<ClusterState> {
    const state = new ClusterState(disk, dataDir, log, encrypted);
    if ((await disk.stat(state.path)) === undefined) return state;
    const facts = parseFacts(fromUtf8((await salvageFile(encrypted, state.path)).bytes));
    if (facts === undefined) log.warn?.('ignoring a corrupt file; PD will supply its contents', { file: state.path });
    else [state.#facts, state.#saved] = [facts, JSON.stringify(facts)];
    return state;
  }

  get hasUserKeys(): boolean {
    return Object.keys(this.#facts.historyStarts ?? {}).some((prefix) => prefix !== '');
  }

  get facts(): ClusterFacts {
    return this.#facts;
  }

  /** Resolves with whether the facts are durable. After a failure, the next call tries again. */
  update(changes: Partial<ClusterFacts>): Promise<boolean> {
    this.#facts = { ...this.#facts, ...changes };
    if (this.#closed) return Promise.resolve(false);
    return this.#saves.run(() => this.#save());
  }

  /** The lead is saved in steps, so a cluster whose timestamps follow its clocks causes no writes. */
  learnTimestamp(ts: bigint, wallMs: number): void {
    const leadMs = physicalMsOf(ts) - wallMs;
    const timestampLeadMs = leadMs > LEAD_STEP_MS ? Math.ceil(leadMs / LEAD_STEP_MS) * LEAD_STEP_MS : undefined;
    const isDue = leadMs > LEAD_STEP_MS && physicalMsOf(ts - BigInt(this.#facts.pdTimestamp ?? 0)) > LEAD_STEP_MS;
    if (timestampLeadMs !== this.#facts.timestampLeadMs || isDue)
      void this.update({ timestampLeadMs, pdTimestamp: timestampLeadMs === undefined ? undefined : `${ts}` });
  }

  learnStore(store: KnownStore): void {
    const stores = [...this.#facts.stores.filter(({ id }) => id !== store.id), store];
    void this.update({ stores: stores.sort((a, b) => a.id - b.id) });
  }

  async #save(): Promise<boolean> {
    const facts = this.#facts;
    const text = JSON.stringify(facts);
    if (text === this.#saved) return true;
    try {
      const content = { format: FORMAT, facts, checksum: crc32c(utf8(text)) };
      await replaceFile(
        this.hasUserKeys ? this.#encrypted : this.#disk,
        this.path,
        utf8(`${JSON.stringify(content)}\n`),
      );
      this.#saved = text;
      return true;
    } catch (error) {
      this.#log.warn?.('failed to save the cluster state', { file: this.path, error: describeError(error) });
      return false;
    }
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#saves.idle();
  }
}

function parseFacts(text: string): ClusterFacts | undefined {
  try {
    const { format, facts, checksum } = JSON.parse(text) ?? {};
    return format === FORMAT && facts !== undefined && checksum === crc32c(utf8(JSON.stringify(facts)))
      ? facts
      : undefined;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return undefined;
  }
}
