/**
 * The commands of PD's state machine and their encoding: one byte for the kind, then a protobuf message. Raft
 * replicates the encoded commands and the journal stores them. The encoding is a file format
 * (docs/internals/formats/pd-journal.md), so never reuse a kind or a field number.
 */
import { TesseraError } from '@tessera/base';
import { Reader, Writer } from '@tessera/proto';
import * as etcd from '@tessera/proto/etcdserverpb';
import * as metapb from '@tessera/proto/metapb';
import * as pdpeer from '@tessera/proto/pdpeer';

export type Command =
  /** Atomic reads and writes of keys. */
  | { readonly kind: 'txn'; readonly request: etcd.TxnRequestInit }
  /** Discards the history below a revision. */
  | { readonly kind: 'compact'; readonly revision: number }
  | { readonly kind: 'lease-grant'; readonly id: bigint; readonly ttlSeconds: number }
  /** Proposed for a client, or by the leader when the lease expires. */
  | { readonly kind: 'lease-revoke'; readonly id: bigint }
  /** Region metadata. It has no revisions, because it is not watched and changes often. */
  | {
      readonly kind: 'save-regions';
      readonly regions: readonly metapb.RegionInit[];
      readonly removed: readonly number[];
    }
  /** Updates the name, URLs or priority of a member. Proposed by the member itself or by the leader. */
  | { readonly kind: 'put-member'; readonly record: pdpeer.MemberRecordInit };

const KINDS = {
  txn: 1,
  compact: 2,
  'lease-grant': 3,
  'lease-revoke': 4,
  'save-regions': 5,
  'put-member': 6,
} as const;

export function encodeCommand(command: Command): Uint8Array {
  const writer = new Writer(256);
  writer.tag(KINDS[command.kind]);
  switch (command.kind) {
    case 'txn':
      etcd.TxnRequest.write(command.request, writer);
      break;
    case 'compact':
      etcd.CompactionRequest.write({ revision: command.revision }, writer);
      break;
    case 'lease-grant':
      etcd.LeaseGrantRequest.write({ id: command.id, ttl: command.ttlSeconds }, writer);
      break;
    case 'lease-revoke':
      etcd.LeaseRevokeRequest.write({ id: command.id }, writer);
      break;
    case 'save-regions':
      for (const region of command.regions) {
        writer.tag(REGION_TAG);
        const at = writer.begin();
        metapb.Region.write(region, writer);
        writer.end(at);
      }
      for (const id of command.removed) {
        writer.tag(REMOVED_TAG);
        writer.unsigned(id);
      }
      break;
    case 'put-member':
      pdpeer.PutMember.write({ record: command.record }, writer);
  }
  return writer.finish();
}

/** Field 1, length-delimited; field 2, varint. */
const REGION_TAG = (1 << 3) | 2;
const REMOVED_TAG = 2 << 3;

/** The result borrows `bytes`. Throws on an invalid command, which means a newer release or a corrupt file. */
export function decodeCommand(bytes: Uint8Array): Command {
  const reader = new Reader(bytes, 1);
  const kind = bytes[0];
  switch (kind) {
    case KINDS.txn:
      return { kind: 'txn', request: etcd.TxnRequest.read(reader) };
    case KINDS.compact:
      return { kind: 'compact', revision: etcd.CompactionRequest.read(reader).revision };
    case KINDS['lease-grant']: {
      const request = etcd.LeaseGrantRequest.read(reader);
      return { kind: 'lease-grant', id: request.id, ttlSeconds: request.ttl };
    }
    case KINDS['lease-revoke']:
      return { kind: 'lease-revoke', id: etcd.LeaseRevokeRequest.read(reader).id };
    case KINDS['save-regions']:
      return readSaveRegions(reader);
    case KINDS['put-member']:
      return { kind: 'put-member', record: pdpeer.PutMember.read(reader).record ?? {} };
    default:
      throw new TesseraError('PD:storage:ErrUnknownCommand', `command of unknown kind ${kind ?? 'none'}`);
  }
}

function readSaveRegions(reader: Reader): Command {
  const regions: metapb.Region[] = [];
  const removed: number[] = [];
  while (reader.position < reader.limit) {
    const tag = reader.tag();
    if (tag === REGION_TAG) {
      const outer = reader.enter();
      regions.push(metapb.Region.read(reader));
      reader.leave(outer);
    } else if (tag === REMOVED_TAG) {
      removed.push(reader.uint64());
    } else {
      reader.skip(tag);
    }
  }
  return { kind: 'save-regions', regions, removed };
}
