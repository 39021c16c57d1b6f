/**
 * Dispatches raftstore events to the store's components, in the order in which they were added. An observer must not
 * call back into raftstore synchronously.
 */
import { describeError, isError, TesseraError } from '@tessera/base';
import type { WriteBatch } from '@tessera/engine';
import type { SSTMeta } from '@tessera/proto/import_sstpb';
import type { LockInfo } from '@tessera/proto/kvrpcpb';
import type { Region } from '@tessera/proto/metapb';
import type { ReadIndexRequest } from '@tessera/proto/raft_cmdpb';
import type { Observer } from '@tessera/raftstore';
import { type Isolated, isolate } from './isolation.ts';

type EndedProposal = Parameters<NonNullable<Observer['proposalApplied']>>[0];

/** The events that an isolated observer can receive. They return nothing, so raftstore does not depend on them. */
const NOTIFICATIONS = [
  'leaderChanged',
  'regionChanged',
  'split',
  'merged',
  'ingested',
  'destroyed',
  'lossAccepted',
  'failed',
] as const;

export class Observers implements Observer {
  readonly #all: Observer[] = [];

  add(observer: Observer): void {
    this.#all.push(observer);
  }

  /** Adds an observer whose exceptions abort the observer instead of stopping the store. */
  addIsolated(observer: Pick<Observer, (typeof NOTIFICATIONS)[number]> & Isolated): void {
    const guarded: Observer = {};
    for (const event of NOTIFICATIONS) {
      const handler = observer[event];
      if (handler === undefined) continue;
      guarded[event] = (...args: unknown[]) => isolate(observer, () => Reflect.apply(handler, observer, args));
    }
    this.add(guarded);
  }

  proposalApplied(proposal: EndedProposal): void {
    for (const one of this.#all) one.proposalApplied?.(proposal);
  }

  leaderChanged(region: Region, peerId: number, leader: number, term: number): void {
    for (const one of this.#all) one.leaderChanged?.(region, peerId, leader, term);
  }

  regionChanged(region: Region): void {
    for (const one of this.#all) one.regionChanged?.(region);
  }

  split(derived: Region, created: readonly Region[]): void {
    for (const one of this.#all) one.split?.(derived, created);
  }

  merged(target: Region, source: Region): void {
    for (const one of this.#all) one.merged?.(target, source);
  }

  ingested(region: Region, tables: readonly SSTMeta[]): void {
    for (const one of this.#all) one.ingested?.(region, tables);
  }

  heartbeatDue(regionId: number): void {
    for (const one of this.#all) one.heartbeatDue?.(regionId);
  }

  splitWanted(region: Region, keys: readonly Uint8Array[]): void {
    for (const one of this.#all) one.splitWanted?.(region, keys);
  }

  splitChecked(durationMs: number, isWanted: boolean): void {
    for (const one of this.#all) one.splitChecked?.(durationMs, isWanted);
  }

  destroyed(regionId: number, peerId: number): void {
    for (const one of this.#all) one.destroyed?.(regionId, peerId);
  }

  leaderMissing(region: Region, peerId: number): void {
    for (const one of this.#all) one.leaderMissing?.(region, peerId);
  }

  /** At most one observer tracks locks. */
  readIndex(regionId: number, request: ReadIndexRequest): LockInfo | undefined {
    for (const one of this.#all) {
      const lock = one.readIndex?.(regionId, request);
      if (lock !== undefined) return lock;
    }
    return undefined;
  }

  /** At most one observer has data to write before a leader transfer. */
  beforeTransfer(regionId: number): WriteBatch | undefined {
    for (const one of this.#all) {
      const batch = one.beforeTransfer?.(regionId);
      if (batch !== undefined) return batch;
    }
    return undefined;
  }

  /** At most one observer has data to write before a merge. */
  beforeMerge(regionId: number): WriteBatch | undefined {
    for (const one of this.#all) {
      const batch = one.beforeMerge?.(regionId);
      if (batch !== undefined) return batch;
    }
    return undefined;
  }

  mergeOver(regionId: number): void {
    for (const one of this.#all) one.mergeOver?.(regionId);
  }

  async writesLost(cause: 'corrupt-log' | 'older-copy'): Promise<void> {
    await Promise.all(this.#all.map((one) => one.writesLost?.(cause)));
  }

  async beforeLossAccepted(): Promise<void> {
    await Promise.all(this.#all.map((one) => one.beforeLossAccepted?.()));
  }

  lossAccepted(): void {
    for (const one of this.#all) one.lossAccepted?.();
  }

  failed(error: unknown): void {
    for (const one of this.#all) one.failed?.(error);
  }
}

/** Resolves with the error when the store stops because of a fatal error. */
export function stopOf(observers: Observers): Promise<Error> {
  const { promise, resolve } = Promise.withResolvers<Error>();
  const asError = (error: unknown): Error =>
    isError(error) ? error : new TesseraError('KV:Raftstore:Stopped', describeError(error));
  observers.add({ failed: (error) => resolve(asError(error)) });
  return promise;
}
