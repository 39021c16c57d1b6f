/**
 * The network between stores in runs without gRPC. It delays, loses, duplicates and reorders messages, partitions links
 * in one direction, and slows links down. Messages are encoded and decoded, so stores share no objects.
 */
import { copyBytes, type Prng } from '@tessera/base';
import { RaftMessage } from '@tessera/proto/raft_serverpb';
import { FetchRangeRequest, FetchRangeResponse } from '@tessera/proto/tesserapb';
import type { Transport } from '@tessera/raftstore';
import type { SimStore } from '../clusters/sim-store.ts';
import type { Links } from './links.ts';
import type { Scheduler } from './scheduler.ts';

export interface NetFaults {
  loss: number;
  duplication: number;
  /** The probability that a snapshot stream breaks during the receiver's last checks. */
  lateBreaks: number;
}

const FETCH_RANGE_MS = 3000;

export class SimNet {
  readonly #scheduler: Scheduler;
  readonly #prng: Prng;
  readonly #stores: ReadonlyMap<number, SimStore>;
  readonly #links: Links;
  faults: NetFaults;
  readonly counts = { delivered: 0, lost: 0, snapshots: 0 };

  constructor(
    scheduler: Scheduler,
    prng: Prng,
    stores: ReadonlyMap<number, SimStore>,
    links: Links,
    faults: NetFaults,
  ) {
    this.#scheduler = scheduler;
    this.#prng = prng;
    this.#stores = stores;
    this.#links = links;
    this.faults = faults;
  }

  transport(from: number): Transport {
    return {
      send: (to, messages) => {
        for (const message of messages) this.#send(from, to, RaftMessage.encode(message));
      },
      sendSnapshot: (to, head, chunks, done) => {
        const sender = this.#stores.get(from)?.process;
        const reportDelivery = (delivered: boolean): void =>
          sender?.after(this.#links.delayMs(to, from), 'net', () => done(delivered));
        void this.#sendSnapshot(from, to, RaftMessage.encode(head), chunks).then(reportDelivery, () =>
          reportDelivery(false),
        );
      },
      fetchRange: (to, request) => this.#fetchRange(from, to, FetchRangeRequest.encode(request)),
    };
  }

  #fetchRange(from: number, to: number, request: Uint8Array): Promise<FetchRangeResponse> {
    const { promise, resolve, reject } = Promise.withResolvers<FetchRangeResponse>();
    const caller = this.#stores.get(from)?.process;
    const travel = (source: number, target: number, arrive: () => void): void => {
      this.#scheduler.after(this.#links.delayMs(source, target), () => {
        if (this.#links.reaches(source, target) && !this.#prng.chance(this.faults.loss)) arrive();
      });
    };
    const respond = (response: Uint8Array): void =>
      travel(to, from, () => caller?.after(0, 'net', () => resolve(FetchRangeResponse.decode(response))));
    travel(from, to, () => {
      const node = this.#stores.get(to);
      node?.process?.after(0, 'net', () => {
        node.store?.repairs.serve(FetchRangeRequest.decode(request)).then(
          (response) => respond(FetchRangeResponse.encode(response)),
          () => {},
        );
      });
    });
    this.#scheduler.after(FETCH_RANGE_MS, () => caller?.after(0, 'net', () => reject(new Error('timed out'))));
    return promise;
  }

  #send(from: number, to: number, bytes: Uint8Array): void {
    const copies = this.#prng.chance(this.faults.duplication) ? 2 : 1;
    for (let copy = 0; copy < copies; copy++) {
      if (this.#prng.chance(this.faults.loss)) {
        this.counts.lost++;
        continue;
      }
      this.#scheduler.after(this.#links.delayMs(from, to), () => {
        if (!this.#links.reaches(from, to)) return;
        const node = this.#stores.get(to);
        node?.process?.after(0, 'net', () => {
          if (node.store === undefined) return;
          this.counts.delivered++;
          node.store.commands.receiveMessages([RaftMessage.decode(copyBytes(bytes))]);
        });
      });
    }
  }

  async #sendSnapshot(from: number, to: number, head: Uint8Array, chunks: AsyncIterable<Uint8Array>): Promise<boolean> {
    const node = this.#stores.get(to);
    const store = node?.store;
    await this.#scheduler.sleep(this.#links.delayMs(from, to));
    const reaches = (): boolean => node?.store === store && !isPaused(node) && this.#links.reaches(from, to);
    if (store === undefined || !reaches()) return false;
    const message = RaftMessage.decode(copyBytes(head));
    const receiver = store.commands.openSnapshot(message);
    if (receiver === undefined) return false;
    const broken = (): false => {
      void receiver.abandon();
      return false;
    };
    try {
      for await (const chunk of chunks) {
        // Some streams break midway. The link's latency applies per window, not per chunk.
        if (this.#prng.chance(this.faults.loss / 4)) return broken();
        if (this.#prng.chance(0.1)) await this.#scheduler.sleep(this.#links.delayMs(from, to));
        if (!reaches()) return broken();
        await receiver.chunk(chunk);
      }
    } catch {
      // The sender's or the receiver's disk failed.
      return broken();
    }
    await this.#scheduler.sleep(this.#links.delayMs(from, to));
    if (!reaches()) return broken();
    if (this.faults.lateBreaks > 0 && this.#prng.chance(this.faults.lateBreaks)) {
      this.#scheduler.after(this.#prng.int(0, 20), () => {
        if (reaches() && !receiver.complete) void receiver.abandon();
      });
    }
    if (!(await store.commands.finishSnapshot(message, receiver))) return false;
    this.counts.snapshots++;
    return true;
  }
}

function isPaused(node: SimStore | undefined): boolean {
  return node?.paused === true;
}
