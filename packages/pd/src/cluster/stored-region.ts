/**
 * Decodes region metadata directly into its retained form, without an intermediate message or key views. A member may
 * load a million regions at startup. HOT.
 */
import { latin1 } from '@tessera/base';
import type { Reader } from '@tessera/proto';
import * as metapb from '@tessera/proto/metapb';
import { RegionMeta, Voter } from './region-info.ts';

/** The tags (field number and wire type) of `metapb.Region`. */
const ID = 8;
const START = 18;
const END = 26;
const EPOCH = 34;
const PEER = 42;
const IN_FLASHBACK = 56;
const FLASHBACK_START = 64;
const PEER_ID = 8;
const PEER_STORE = 16;

const parts = {
  id: 0,
  regionEpoch: undefined as metapb.RegionEpoch | undefined,
  peers: [] as metapb.Peer[],
  isInFlashback: false,
  flashbackStartTs: 0n,
};

/** Reads up to the limit of `reader`. `shared` interns a key string. */
export function readRegion(reader: Reader, shared: (key: string) => string): RegionMeta {
  parts.id = 0;
  parts.regionEpoch = undefined;
  parts.peers.length = 0;
  parts.isInFlashback = false;
  parts.flashbackStartTs = 0n;
  let start = '';
  let end = '';
  while (reader.position < reader.limit) {
    const tag = reader.tag();
    if (tag === ID) parts.id = reader.uint64();
    else if (tag === START) start = shared(readKey(reader));
    else if (tag === END) end = readKey(reader);
    else if (tag === EPOCH) parts.regionEpoch = readMessage(reader, metapb.RegionEpoch);
    else if (tag === PEER) parts.peers.push(readPeer(reader));
    else if (tag === IN_FLASHBACK) parts.isInFlashback = reader.bool();
    else if (tag === FLASHBACK_START) parts.flashbackStartTs = reader.uint64Big();
    else reader.skip(tag);
  }
  return new RegionMeta(parts, start, end);
}

function readKey(reader: Reader): string {
  const outer = reader.enter();
  const key = latin1(reader.buffer, reader.position, reader.limit);
  reader.position = reader.limit;
  reader.leave(outer);
  return key;
}

/** Reads a peer. Most peers are plain voters, which are created directly in their compact form. */
function readPeer(reader: Reader): metapb.Peer {
  const outer = reader.enter();
  const start = reader.position;
  let [id, storeId] = [0, 0];
  while (reader.position < reader.limit) {
    const tag = reader.tag();
    if (tag === PEER_ID) {
      id = reader.uint64();
    } else if (tag === PEER_STORE) {
      storeId = reader.uint64();
    } else {
      reader.position = start;
      const peer = metapb.Peer.read(reader);
      reader.leave(outer);
      return peer;
    }
  }
  reader.leave(outer);
  return new Voter(id, storeId);
}

function readMessage<T>(reader: Reader, type: { read(reader: Reader): T }): T {
  const outer = reader.enter();
  const message = type.read(reader);
  reader.leave(outer);
  return message;
}
