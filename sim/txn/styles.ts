/**
 * The transaction modes, which must all give the same results: Tessera's client and the bare protocol, each with every
 * locking and commit mode.
 */
import { fromUtf8, type Prng, utf8 } from '@tessera/base';
import { type BeginOptions, ClientError, DeadlockError, type Transaction, UndeterminedError } from '@tessera/client';
import { type CommitMode, type CommitTerms, Coordinator } from './coordinator.ts';
import type { Session } from './fleet.ts';
import { TxnAborted, TxnDeadlock, TxnUnknown } from './region-calls.ts';
import type { Locked, TxnClient } from './txn-client.ts';

export interface Style {
  readonly driver: 'client' | 'protocol';
  readonly pessimistic: boolean;
  readonly mode: CommitMode;
  /** Whether the client is given the option for snapshot isolation, which the bare protocol always has. */
  readonly optsOut?: boolean;
}

export const isSerializable = ({ driver, optsOut }: Style): boolean => driver === 'client' && optsOut !== true;

const DRIVERS = ['client', 'protocol'] as const;
const MODES = ['two-phase', 'async', 'one-phase'] as const;

export function drawStyle(prng: Prng, pessimisticShare: number): Style {
  const [driver, pessimistic] = [prng.pick(DRIVERS), prng.chance(pessimisticShare)];
  return { driver, pessimistic, mode: prng.pick(MODES), optsOut: prng.chance(0.3) };
}

export const ALL_STYLES: readonly Style[] = DRIVERS.flatMap((driver) =>
  [false, true].flatMap((pessimistic) => MODES.map((mode) => ({ driver, pessimistic, mode }))),
);

/** A transaction in any of the styles. Rejects with {@link TxnAborted} or, from `commit`, {@link TxnUnknown}. */
export interface SimTxn {
  readonly startTs: bigint;
  /** Reads at the start timestamp. */
  get(key: string): Promise<string | undefined>;
  /**
   * A pessimistic transaction locks the key and reads its newest version. An optimistic one reads at its start
   * timestamp.
   */
  getForUpdate(key: string): Promise<string | undefined>;
  /**
   * Like {@link getForUpdate}, but takes a shared lock. The key must not be written afterwards. The first lock of a
   * transaction is never shared.
   */
  getForShare(key: string): Promise<string | undefined>;
  /** `undefined` deletes. */
  put(key: string, value: string | undefined): Promise<void>;
  /** Resolves with the commit timestamp. */
  commit(): Promise<bigint>;
  rollback(): Promise<void>;
}

/** The client's call timeout. It is short enough to allow further calls within a run. */
const CALL_MS = 3000;
/**
 * Without faults every call must succeed, even if a tiny memtable rejects it as busy several times, 2 s or more apart.
 */
const CALM_CALL_MS = 20_000;

export async function beginTxn(
  session: Session,
  style: Style,
  prng: Prng,
  timeoutMs: number = session.protocol.calm ? CALM_CALL_MS : CALL_MS,
): Promise<SimTxn> {
  if (style.driver === 'protocol') {
    return new ProtocolTxn(session.protocol, await session.protocol.timestamp(), style, prng);
  }
  const options: BeginOptions = {
    ...(style.optsOut === true && { isolation: 'snapshot' }),
    pessimistic: style.pessimistic,
    asyncCommit: style.mode !== 'two-phase',
    onePc: style.mode === 'one-phase',
    priority: prng.pick(['low', 'normal', 'high']),
    causalConsistency: prng.chance(0.3),
    replicaRead: prng.pick(['leader', 'leader', 'any', 'follower']),
    timeoutMs: CALL_MS,
  };
  return new ClientTxn(await ended(session.client.begin(options)), timeoutMs);
}

/** Classifies the client's errors. Any error other than an undetermined one guarantees that the call had no effect. */
export async function ended<T>(answer: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof UndeterminedError) throw new TxnUnknown(error.message, { cause: error });
    if (error instanceof DeadlockError) throw new TxnDeadlock(error);
    if (error instanceof ClientError) throw new TxnAborted(`${error.name}: ${error.message}`, { cause: error });
    throw error;
  }
}

export function textOf(bytes: Uint8Array | undefined): string | undefined {
  return bytes === undefined ? undefined : fromUtf8(bytes);
}

class ClientTxn implements SimTxn {
  readonly #txn: Transaction;
  readonly #options: { readonly timeoutMs: number };
  #hasPrimary = false;

  constructor(txn: Transaction, timeoutMs: number) {
    this.#txn = txn;
    this.#options = { timeoutMs };
  }

  get startTs(): bigint {
    return this.#txn.startTs;
  }

  async get(key: string): Promise<string | undefined> {
    return textOf(await ended(this.#txn.get(key, this.#options)));
  }

  async getForUpdate(key: string): Promise<string | undefined> {
    const value = textOf(await ended(this.#txn.getForUpdate(key, this.#options)));
    this.#hasPrimary = true;
    return value;
  }

  async getForShare(key: string): Promise<string | undefined> {
    if (!this.#hasPrimary) return await this.getForUpdate(key);
    return textOf(await ended(this.#txn.getForShare(key, this.#options)));
  }

  async put(key: string, value: string | undefined): Promise<void> {
    await ended(value === undefined ? this.#txn.delete(key, this.#options) : this.#txn.put(key, value, this.#options));
  }

  async commit(): Promise<bigint> {
    return await ended(this.#txn.commit(this.#options));
  }

  async rollback(): Promise<void> {
    await ended(this.#txn.rollback());
  }
}

/** A transaction over the bare protocol, whose coordinator may crash or pause between two requests. */
class ProtocolTxn implements SimTxn {
  readonly startTs: bigint;
  readonly #client: TxnClient;
  readonly #style: Style;
  readonly #prng: Prng;
  readonly #writes = new Map<string, Uint8Array | undefined>();
  readonly #locks = new Map<string, Locked>();

  constructor(client: TxnClient, startTs: bigint, style: Style, prng: Prng) {
    this.#client = client;
    this.startTs = startTs;
    this.#style = style;
    this.#prng = prng;
  }

  async get(key: string): Promise<string | undefined> {
    if (this.#writes.has(key)) return textOf(this.#writes.get(key));
    return textOf(await this.#client[this.#prng.chance(0.2) ? 'getAndInspect' : 'get'](utf8(key), this.startTs));
  }

  getForUpdate(key: string): Promise<string | undefined> {
    return this.#lock(key, false);
  }

  getForShare(key: string): Promise<string | undefined> {
    return this.#lock(key, this.#locks.size > 0);
  }

  async #lock(key: string, shared: boolean): Promise<string | undefined> {
    if (!this.#style.pessimistic) return await this.get(key);
    const [primary = key] = this.#locks.keys();
    const fair = !shared && this.#prng.chance(0.5);
    const terms = { startTs: this.startTs, primary, fair, shared };
    const locked = this.#locks.get(key) ?? (await this.#client.lock(key, terms));
    this.#locks.set(key, locked);
    return textOf(this.#writes.has(key) ? this.#writes.get(key) : locked.value);
  }

  async put(key: string, value: string | undefined): Promise<void> {
    if (this.#style.pessimistic && !this.#locks.has(key)) await this.getForUpdate(key);
    this.#writes.set(key, value === undefined ? undefined : utf8(value));
  }

  async commit(): Promise<bigint> {
    const { startTs } = this;
    if (this.#writes.size === 0) {
      await this.rollback();
      return startTs;
    }
    const at = (share: number): number =>
      this.#prng.chance(share * this.#client.mishaps) ? this.#prng.int(1, 7) : Number.POSITIVE_INFINITY;
    const slow = (): number => (!this.#client.calm && this.#prng.chance(0.3) ? this.#prng.int(1, 600) : 0);
    const terms: CommitTerms = {
      startTs,
      // Stores do not choose commit timestamps for keys with shared locks.
      mode: [...this.#locks.values()].some(({ shared }) => shared) ? 'two-phase' : this.#style.mode,
      diesAfter: at(0.15),
      stallsAt: at(0.15),
      stallMs: this.#prng.int(1, 4000),
      beginsAfterMs: slow(),
      commitsAfterMs: slow(),
      primaryFirst: this.#prng.chance(0.7),
    };
    return await new Coordinator(this.#client, terms).commit(this.#writes, this.#locks);
  }

  async rollback(): Promise<void> {
    await this.#client.unlock([...this.#locks.keys()], this.startTs);
  }
}
