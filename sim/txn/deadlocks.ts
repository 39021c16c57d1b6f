/**
 * Deadlock storms, in which transactions lock keys in random order. Every transaction must either commit or fail with a
 * real deadlock: a cycle in which each transaction requested a key that the next one had requested earlier.
 */
import { fromUtf8, type Prng } from '@tessera/base';
import { sleep } from '@tessera/env';
import { TxnDeadlock } from './region-calls.ts';
import { drawStyle } from './styles.ts';
import { type NotedTxn, TxnLoad } from './txn-load.ts';

const KEYS = ['da', 'db', 'dc', 'dd', 'de'];
/** No wait in a healed cluster takes this long, even for the locks of two clients that crashed in succession. */
const WAIT_MS_MAX = 45_000;
/** The timeout in the final storms. It exceeds any legitimate wait, so that no timeout can resolve a deadlock. */
const WAIT_LIMIT_MS = 60_000;

export class Deadlocks extends TxnLoad {
  override readonly keys = KEYS;
  /** The keys that each transaction has requested, by start timestamp. */
  readonly #wanted = new Map<bigint, Set<string>>();
  deadlocks = 0;

  protected override async work(prng: Prng, client: number): Promise<void> {
    const keys = shuffled(prng, KEYS).slice(0, prng.int(2, 5));
    await this.#storm(prng, client, keys, undefined);
  }

  async #storm(prng: Prng, client: number, keys: readonly string[], waitLimitMs: number | undefined): Promise<void> {
    let startTs = 0n;
    const thinkMs = prng.int(0, 60);
    try {
      await this.transact(
        prng,
        client,
        { ...drawStyle(prng, 1), ...(waitLimitMs === undefined ? {} : { driver: 'client' }) },
        async (txn, { env }) => {
          startTs = txn.startTs;
          for (const key of keys) {
            await this.#take(txn, key);
            if (thinkMs > 0) await sleep(env.clock, thinkMs);
          }
        },
        waitLimitMs,
      );
    } catch (error) {
      if (error instanceof TxnDeadlock) this.#checkChain(error, startTs);
      throw error;
    }
  }

  async #take(txn: NotedTxn, key: string): Promise<void> {
    const wanted = this.#wanted.get(txn.startTs) ?? new Set();
    wanted.add(key);
    this.#wanted.set(txn.startTs, wanted);
    const value = await txn.getForUpdate(key);
    await txn.put(key, `${Number(value ?? 0) + 1}`);
  }

  #checkChain({ deadlock: { waitChain, lockTs } }: TxnDeadlock, startTs: bigint): void {
    this.deadlocks++;
    const text = waitChain
      .map(({ txn, waitsFor, key }) => `${txn} waits for ${waitsFor} at ${fromUtf8(key)}`)
      .join(', ');
    const flaw = (what: string): void => this.flaw(`deadlock of ${startTs} with ${lockTs}: ${what}: ${text}`);
    if (waitChain.at(-1)?.txn !== startTs) flaw('the wait chain does not end with the notified transaction');
    for (const [at, { txn, waitsFor, key }] of waitChain.entries()) {
      const next = waitChain[(at + 1) % waitChain.length];
      if (next?.txn !== waitsFor) flaw(`link ${at} leads nowhere`);
      const wanted = fromUtf8(key);
      if (this.#wanted.get(txn)?.has(wanted) !== true) flaw(`${txn} never wanted ${wanted}`);
      if (this.#wanted.get(waitsFor)?.has(wanted) !== true) flaw(`${waitsFor} never held ${wanted}`);
    }
  }

  /** Runs all clients concurrently in the healed cluster. */
  override lastCalls(prng: Prng): (() => Promise<boolean>)[] {
    const storms = this.lastWork(async (client) => {
      const begunMs = this.fleet.nowMs;
      try {
        await this.#storm(prng, client, shuffled(prng, KEYS), WAIT_LIMIT_MS);
      } catch (error) {
        if (!(error instanceof TxnDeadlock)) throw error;
      } finally {
        const tookMs = this.fleet.nowMs - begunMs;
        if (tookMs > WAIT_MS_MAX) this.flaw(`client ${client} waited ${tookMs} ms for locks`);
      }
    });
    return [...super.lastCalls(prng), ...storms, ...storms, ...storms];
  }
}

export function shuffled<T>(prng: Prng, items: readonly T[]): T[] {
  const left = [...items];
  const out: T[] = [];
  while (left.length > 0) out.push(...left.splice(prng.int(0, left.length), 1));
  return out;
}
