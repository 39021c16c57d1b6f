/**
 * Clients that call peers without gRPC. An encoded request goes through the raw commands of `storage` on any store that
 * claims it can serve it, including a stale leader or a paused store.
 */
import { fromUtf8, ignoreFault, type Prng, utf8 } from '@tessera/base';
import { SSTMeta } from '@tessera/proto/import_sstpb';
import { Context } from '@tessera/proto/kvrpcpb';
import { keyInRegion, type RegionError } from '@tessera/storage';
import type { SimStore } from '../clusters/sim-store.ts';
import { type Answer, type Page, REFUSED, type ReadMode, type SimKv, UNKNOWN, type WriteMode } from './kv.ts';
import { BATCH_PUT, DELETE, GET, PUT, type RawCall, SCAN, SWAP } from './raw-calls.ts';
import { uploadPath, writeTable } from './uploads.ts';

interface Target {
  readonly node: SimStore;
  readonly context: Context;
  /** The region's exclusive end key. Empty means unbounded. */
  readonly endKey: Uint8Array;
  readonly storeIds: readonly number[];
}

/** The typical one-way latency of a request or response. */
const DELAY_MS = 2;
const ROWS_MAX = 1000;
const UUID_BYTES = 16;

/** The error fields that all raw responses share. */
type Raw = { readonly regionError: RegionError | undefined; readonly error?: string };

export class DirectKv implements SimKv {
  readonly #prng: Prng;
  readonly #stores: ReadonlyMap<number, SimStore>;
  /** The previous target, which is reused to simulate stale routes. */
  #last: Target | undefined;

  readonly #ingestions: number;
  #uploads = 0;

  /** `ingestions` is the share of the blind writes that ingest an SST file. */
  constructor(prng: Prng, stores: ReadonlyMap<number, SimStore>, ingestions = 0) {
    this.#ingestions = ingestions;
    this.#prng = prng;
    this.#stores = stores;
  }

  async get(key: string, { replica }: ReadMode): Promise<Answer<string | undefined>> {
    const answer = await this.#call(GET, { key: utf8(key) }, utf8(key), replica);
    if (answer.kind !== 'ok') return answer;
    return { kind: 'ok', value: answer.value.notFound ? undefined : fromUtf8(answer.value.value) };
  }

  async scan(start: string, end: string, { replica }: ReadMode): Promise<Answer<readonly Page[]>> {
    const pages: Page[] = [];
    let from: Uint8Array = utf8(start);
    for (;;) {
      const target = this.#target(from, replica);
      if (target === undefined) return REFUSED;
      const init = { startKey: from, endKey: utf8(end), limit: ROWS_MAX };
      const answer = await this.#callAt(target, SCAN, init);
      if (answer.kind !== 'ok') return answer;
      if (answer.value.kvs.some(({ error }) => error !== undefined)) return UNKNOWN;
      pages.push(answer.value.kvs.map(({ key, value }) => [fromUtf8(key), fromUtf8(value)]));
      if (target.endKey.length === 0 || fromUtf8(target.endKey) >= end) return { kind: 'ok', value: pages };
      from = target.endKey;
    }
  }

  async put(key: string, value: string | undefined, { atomic = false, mayIngest }: WriteMode): Promise<Answer<void>> {
    if (mayIngest === true && this.#ingestions > 0 && this.#prng.chance(this.#ingestions))
      return await this.#ingest(key, value);
    const bytes = utf8(key);
    const answer =
      value === undefined
        ? await this.#call(DELETE, { key: bytes, forCas: atomic }, bytes, false)
        : await this.#call(PUT, { key: bytes, value: utf8(value), forCas: atomic }, bytes, false);
    return answer.kind === 'ok' ? { kind: 'ok', value: undefined } : answer;
  }

  /** Uploads a file to the members of the region as the target knows them. The region may change before it is applied. */
  async #ingest(key: string, value: string | undefined): Promise<Answer<void>> {
    const target = this.#target(utf8(key), false);
    if (target === undefined) return REFUSED;
    const { node, context, storeIds } = target;
    const { regionId, regionEpoch } = context;
    const uuid = utf8(`${++this.#uploads}`.padStart(UUID_BYTES, '0'));
    const range = { start: utf8(key), end: utf8(key) };
    const meta = SSTMeta.decode(SSTMeta.encode({ uuid, cfName: 'default', regionId, regionEpoch, range }));
    for (const id of storeIds) {
      const member = this.#stores.get(id);
      if (member?.up !== true) return REFUSED;
      try {
        await writeTable(member.disk, uploadPath(meta), new Map([[`z${key}`, value]]));
      } catch (error) {
        ignoreFault(error);
        return REFUSED;
      }
    }
    const { process, kv } = node;
    if (process === undefined || kv === undefined) return REFUSED;
    await process.sleep(DELAY_MS * this.#prng.float(), 'net');
    const regionError = await new Promise<RegionError | undefined>((written) =>
      kv.ingest(context, [meta], { written }),
    );
    const answer = classifyResponse(node.process === process ? { regionError } : undefined);
    return answer.kind === 'ok' ? { kind: 'ok', value: undefined } : answer;
  }

  async putAll(pairs: ReadonlyMap<string, string>): Promise<Answer<void>> {
    const list = [...pairs].map(([key, value]) => ({ key: utf8(key), value: utf8(value) }));
    const answer = await this.#call(BATCH_PUT, { pairs: list }, list[0]?.key ?? new Uint8Array(0), false);
    return answer.kind === 'ok' ? { kind: 'ok', value: undefined } : answer;
  }

  async swap(key: string, expected: string | undefined, value: string): Promise<Answer<string | undefined>> {
    const previous = expected === undefined ? { previousNotExist: true } : { previousValue: utf8(expected) };
    const answer = await this.#call(SWAP, { key: utf8(key), value: utf8(value), ...previous }, utf8(key), false);
    if (answer.kind !== 'ok') return answer;
    const { previousNotExist, previousValue } = answer.value;
    return { kind: 'ok', value: previousNotExist ? undefined : fromUtf8(previousValue) };
  }

  async #call<QI, R extends Raw>(
    command: RawCall<QI, R>,
    init: QI,
    key: Uint8Array,
    replica: boolean,
  ): Promise<Answer<R>> {
    const target = this.#target(key, replica);
    return target === undefined ? REFUSED : await this.#callAt(target, command, init);
  }

  #callAt<QI, R extends Raw>(target: Target, command: RawCall<QI, R>, init: QI): Promise<Answer<R>> {
    const { node, context } = target;
    const bytes = command.encode({ ...init, context });
    return new Promise((resolve) => {
      const incarnation = node.process;
      if (incarnation === undefined || !incarnation.alive) {
        resolve(REFUSED);
        return;
      }
      const answer = (response: Uint8Array | undefined): void => {
        const decoded = response === undefined ? undefined : command.decode(response);
        incarnation.scheduler.after(DELAY_MS * this.#prng.float(), () => resolve(classifyResponse(decoded)));
      };
      incarnation.after(DELAY_MS * this.#prng.float(), 'net', () => node.serve(command, bytes, answer));
    });
  }

  /** Picks a store that may serve `key`. Unless `replica` is set, it is usually a leader. */
  #target(key: Uint8Array, replica: boolean): Target | undefined {
    const last = this.#last;
    if (last !== undefined && this.#prng.chance(0.05)) return last;
    const anyPeer = replica || this.#prng.chance(0.03);
    const found: Target[] = [];
    for (const node of this.#stores.values()) {
      for (const peer of node.up ? (node.store?.peers.values() ?? []) : []) {
        if (!peer.initialized || !keyInRegion(key, peer.region) || !(anyPeer || peer.isLeader)) continue;
        const context = new Context();
        context.regionId = peer.region.id;
        context.regionEpoch = peer.region.regionEpoch;
        context.peer = peer.region.peers.find(({ id }) => id === peer.peerId);
        context.replicaRead = replica;
        const { endKey, peers } = peer.region;
        found.push({ node, context, endKey, storeIds: peers.map(({ storeId }) => storeId) });
      }
    }
    this.#last = found.length === 0 ? undefined : this.#prng.pick(found);
    return this.#last;
  }
}

function classifyResponse<R extends Raw>(response: R | undefined): Answer<R> {
  if (response === undefined) return UNKNOWN;
  if (response.regionError !== undefined) return isRefusal(response.regionError) ? REFUSED : UNKNOWN;
  return response.error === undefined || response.error === '' ? { kind: 'ok', value: response } : UNKNOWN;
}

/** Returns true if the error guarantees that the write was not applied. */
function isRefusal(error: RegionError): boolean {
  return (
    error.notLeader !== undefined ||
    error.epochNotMatch !== undefined ||
    error.staleCommand !== undefined ||
    error.serverIsBusy !== undefined ||
    error.keyNotInRegion !== undefined ||
    error.raftEntryTooLarge !== undefined ||
    error.proposalInMergingMode !== undefined ||
    error.readIndexNotReady !== undefined ||
    error.mismatchPeerId !== undefined ||
    error.regionNotFound !== undefined
  );
}
