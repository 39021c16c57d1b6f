/**
 * pdpb.PD.SyncRegions: the leader sends all regions to its followers and then streams changes, using TiKV PD's
 * messages.
 *
 * A follower requests changes from the history index that it has reached (cluster/region-history.ts). If the leader's
 * history includes that index, the sync is incremental. Otherwise the leader sends all regions in key order, numbered
 * from 0, and then the changes made in the meantime. A message without regions carries the index up to which the sync
 * is complete. A region without peers means that the region was removed.
 */
import type { ServerCall, StreamReceiver } from '@tessera/grpc';
import type * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import type { RegionInfo } from '../cluster/region-info.ts';
import { take } from '../cluster/region-scan.ts';
import type { PdContext } from '../context.ts';
import type { Rpc } from './rpc.ts';

/** The maximum number of regions per message. Encoding them takes about half a millisecond. */
const BATCH = 128;
/** The delay before changes are sent to followers. */
const SEND_DELAY_MS = 100;
/** The interval of keepalive messages on an idle stream, as in TiKV PD. */
const KEEP_ALIVE_MS = 10_000;

export function registerRegionSync(rpc: Rpc, pd: PdContext): void {
  const streams = new Set<SyncStream>();
  let isArmed = false;
  const sendLater = (delayMs: number): void => {
    if (isArmed || streams.size === 0) return;
    isArmed = true;
    pd.clock.setTimer(delayMs, () => {
      isArmed = false;
      let isBehind = false;
      for (const stream of streams) {
        if (stream.isOver) streams.delete(stream);
        else if (stream.sendNext()) isBehind = true;
      }
      if (isBehind) sendLater(0);
    });
  };
  pd.regions.history.onChange = () => sendLater(SEND_DELAY_MS);
  pd.every(KEEP_ALIVE_MS, () => sendLater(0));
  rpc.stream(pdpb.PD.SyncRegions, (call) => {
    const stream = new SyncStream(rpc, pd, call, () => sendLater(0));
    streams.add(stream);
    return stream;
  });
}

class SyncStream implements StreamReceiver {
  readonly #rpc: Rpc;
  readonly #pd: PdContext;
  readonly #call: ServerCall;
  /** Schedules sending, when there is new data or the stream is writable again. */
  readonly #wake: () => void;
  /**
   * All changes before this index have been sent, or are covered by the rest of the full sync. Undefined until the
   * follower has sent its request.
   */
  #index: number | undefined;
  /** The next key of a full sync, or undefined if none is in progress. */
  #cursor: string | undefined;
  #sentRegions = 0;
  /** Whether regions were sent since the last message that carried the sync index. */
  #owesIndex = true;
  #lastSentMs = 0;

  constructor(rpc: Rpc, pd: PdContext, call: ServerCall, wake: () => void) {
    this.#wake = wake;
    this.#rpc = rpc;
    this.#pd = pd;
    this.#call = call;
  }

  get isOver(): boolean {
    return this.#call.closed;
  }

  message(bytes: Uint8Array): void {
    const { header, startIndex } = pdpb.SyncRegionRequest.decode(bytes);
    if (this.#rpc.rejectsCluster(this.#call, header)) return;
    const { history } = this.#pd.regions;
    if (startIndex > 0 && history.reaches(startIndex)) this.#index = startIndex;
    else this.#startFullSync();
    this.#wake();
  }

  drained(): void {
    this.#wake();
  }

  #startFullSync(): void {
    this.#index = this.#pd.regions.history.next;
    this.#cursor = '';
    this.#sentRegions = 0;
  }

  halfClosed(): void {
    this.#call.finish();
  }

  /** Sends at most one message. Returns true if there may be more to send. */
  sendNext(): boolean {
    if (this.#index === undefined || !this.#call.writable) return false;
    if (this.#cursor !== undefined) this.#sendFullSyncBatch(this.#cursor);
    else if (this.#index < this.#pd.regions.history.next) this.#sendChanges(this.#index);
    else if (this.#owesIndex || this.#pd.clock.monotonicMs() - this.#lastSentMs >= KEEP_ALIVE_MS / 2) this.#sendIndex();
    else return false;
    return true;
  }

  #sendFullSyncBatch(cursor: string): void {
    const regions = take(this.#pd.regions.tree.scan(cursor), BATCH);
    this.#cursor = regions.length === BATCH ? regions.at(-1)?.endKey || undefined : undefined;
    if (regions.length > 0) this.#send(this.#sentRegions, regions);
    this.#sentRegions += regions.length;
  }

  #sendChanges(index: number): void {
    const { history, tree } = this.#pd.regions;
    if (!history.reaches(index)) {
      this.#startFullSync();
      return;
    }
    const { ids, next } = history.from(index, BATCH);
    const regions = ids.filter((id) => id !== 0).map((id) => tree.byId(id) ?? id);
    // The indexes in a message are consecutive and belong to one term. The first index of a term represents no region.
    if (regions.length > 0) this.#send(next - regions.length, regions);
    this.#index = next;
  }

  #sendIndex(): void {
    this.#owesIndex = false;
    this.#send(this.#index ?? 0, []);
  }

  #send(startIndex: number, regions: readonly (RegionInfo | number)[]): void {
    if (regions.length > 0) this.#owesIndex = true;
    this.#lastSentMs = this.#pd.clock.monotonicMs();
    this.#call.send(pdpb.SyncRegionResponse, { header: this.#rpc.header, startIndex, ...columnsOf(regions) });
  }
}

const NONE: metapb.PeerInit = {};

/** Returns parallel lists with one entry per region. A list is empty if no region has a value for it. */
function columnsOf(regions: readonly (RegionInfo | number)[]): Omit<pdpb.SyncRegionResponseInit, 'header'> {
  const known = regions.map((region) => (typeof region === 'number' ? undefined : region));
  const some = (has: (region: RegionInfo) => boolean): boolean => known.some((one) => one !== undefined && has(one));
  return {
    regions: regions.map((region) => (typeof region === 'number' ? { id: region } : region.meta)),
    regionStats: known.map((region) => {
      const { writtenBytes = 0, readBytes = 0, writtenKeys = 0, readKeys = 0 } = region?.stats ?? {};
      return { bytesWritten: writtenBytes, bytesRead: readBytes, keysWritten: writtenKeys, keysRead: readKeys };
    }),
    regionLeaders: known.map((region) => region?.leader ?? NONE),
    buckets: some(({ buckets }) => buckets !== undefined) ? known.map((region) => region?.buckets ?? {}) : [],
    downPeers: some(({ downPeers }) => downPeers.length > 0)
      ? known.map((region) => ({ peers: region?.downPeers ?? [] }))
      : [],
    pendingPeers: some(({ pendingPeers }) => pendingPeers.length > 0)
      ? known.map((region) => ({ peers: region?.pendingPeers ?? [] }))
      : [],
  };
}
