// Generated from proto/pdpeer.proto by tools/gen-proto. Do not edit: change the .proto file and run npm run gen.
import { EMPTY_BYTES } from '@tessera/base';
import { EMPTY_LIST, encodeWith, type FieldShape, Reader, type Writer } from '../runtime/index.ts';
import type { Service } from '../runtime/types.ts';
import * as eraftpb from './eraftpb.ts';
import * as pdpb from './pdpb.ts';

export interface MemberRecordInit {
  readonly member?: pdpb.MemberInit | undefined;
  readonly staysLearner?: boolean | undefined;
}

export class MemberRecord {
  static readonly typeName = 'pdpeer.MemberRecord';
  declare member: pdpb.Member | undefined;
  declare staysLearner: boolean;

  constructor() {
    this.member = undefined;
    this.staysLearner = false;
  }

  static merge(m: MemberRecord, r: Reader): MemberRecord {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.member = pdpb.Member.merge(m.member ?? new pdpb.Member(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 16) break; m.staysLearner = r.bool(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: MemberRecordInit, w: Writer): void {
    { const v = m.member; if (v !== undefined) { w.tag(10); const at = w.begin(); pdpb.Member.write(v, w); w.end(at); } }
    { const v = m.staysLearner; if (v !== undefined && v) { w.tag(16); w.bool(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return pdpb.Member;
      default: return undefined;
    }
  }

  static read(r: Reader): MemberRecord {
    return MemberRecord.merge(new MemberRecord(), r);
  }

  static decode(bytes: Uint8Array): MemberRecord {
    return MemberRecord.merge(new MemberRecord(), new Reader(bytes));
  }

  static encode(m: MemberRecordInit): Uint8Array {
    return encodeWith(MemberRecord.write, m);
  }
}

export interface PutMemberInit {
  readonly record?: MemberRecordInit | undefined;
}

export class PutMember {
  static readonly typeName = 'pdpeer.PutMember';
  declare record: MemberRecord | undefined;

  constructor() {
    this.record = undefined;
  }

  static merge(m: PutMember, r: Reader): PutMember {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.record = MemberRecord.merge(m.record ?? new MemberRecord(), r); r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: PutMemberInit, w: Writer): void {
    { const v = m.record; if (v !== undefined) { w.tag(10); const at = w.begin(); MemberRecord.write(v, w); w.end(at); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return MemberRecord;
      default: return undefined;
    }
  }

  static read(r: Reader): PutMember {
    return PutMember.merge(new PutMember(), r);
  }

  static decode(bytes: Uint8Array): PutMember {
    return PutMember.merge(new PutMember(), new Reader(bytes));
  }

  static encode(m: PutMemberInit): Uint8Array {
    return encodeWith(PutMember.write, m);
  }
}

export interface MemberMarkInit {
  readonly node?: number | undefined;
  readonly start?: number | undefined;
  readonly index?: number | undefined;
}

export class MemberMark {
  static readonly typeName = 'pdpeer.MemberMark';
  declare node: number;
  declare start: number;
  declare index: number;

  constructor() {
    this.node = 0;
    this.start = 0;
    this.index = 0;
  }

  static merge(m: MemberMark, r: Reader): MemberMark {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.node = r.uint64Saturating(); continue; }
        case 2: { if (tag !== 16) break; m.start = r.uint64Saturating(); continue; }
        case 3: { if (tag !== 24) break; m.index = r.uint64(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: MemberMarkInit, w: Writer): void {
    { const v = m.node; if (v !== undefined && v !== 0) { w.tag(8); w.unsigned(v); } }
    { const v = m.start; if (v !== undefined && v !== 0) { w.tag(16); w.unsigned(v); } }
    { const v = m.index; if (v !== undefined && v !== 0) { w.tag(24); w.unsigned(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): MemberMark {
    return MemberMark.merge(new MemberMark(), r);
  }

  static decode(bytes: Uint8Array): MemberMark {
    return MemberMark.merge(new MemberMark(), new Reader(bytes));
  }

  static encode(m: MemberMarkInit): Uint8Array {
    return encodeWith(MemberMark.write, m);
  }
}

export interface StoredMarksInit {
  readonly marks?: readonly MemberMarkInit[] | undefined;
  readonly dataLoss?: string | undefined;
}

export class StoredMarks {
  static readonly typeName = 'pdpeer.StoredMarks';
  declare marks: readonly MemberMark[];
  declare dataLoss: string;

  constructor() {
    this.marks = EMPTY_LIST;
    this.dataLoss = '';
  }

  static merge(m: StoredMarks, r: Reader): StoredMarks {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); if (m.marks === EMPTY_LIST) m.marks = []; (m.marks as MemberMark[]).push(MemberMark.merge(new MemberMark(), r)); r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; m.dataLoss = r.string(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: StoredMarksInit, w: Writer): void {
    { const v = m.marks; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(10); const at = w.begin(); MemberMark.write(v[i] as MemberMarkInit, w); w.end(at); } } }
    { const v = m.dataLoss; if (v !== undefined && v !== '') { w.tag(18); w.string(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return MemberMark;
      default: return undefined;
    }
  }

  static read(r: Reader): StoredMarks {
    return StoredMarks.merge(new StoredMarks(), r);
  }

  static decode(bytes: Uint8Array): StoredMarks {
    return StoredMarks.merge(new StoredMarks(), new Reader(bytes));
  }

  static encode(m: StoredMarksInit): Uint8Array {
    return encodeWith(StoredMarks.write, m);
  }
}

export interface RaftMessagesInit {
  readonly clusterId?: bigint | undefined;
  readonly messages?: readonly eraftpb.MessageInit[] | undefined;
  readonly senderUrl?: string | undefined;
  readonly marks?: readonly MemberMarkInit[] | undefined;
  readonly disk?: DiskStatusInit | undefined;
  readonly generation?: number | undefined;
}

export class RaftMessages {
  static readonly typeName = 'pdpeer.RaftMessages';
  declare clusterId: bigint;
  declare messages: readonly eraftpb.Message[];
  declare senderUrl: string;
  declare marks: readonly MemberMark[];
  declare disk: DiskStatus | undefined;
  declare generation: number;

  constructor() {
    this.clusterId = 0n;
    this.messages = EMPTY_LIST;
    this.senderUrl = '';
    this.marks = EMPTY_LIST;
    this.disk = undefined;
    this.generation = 0;
  }

  static merge(m: RaftMessages, r: Reader): RaftMessages {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.clusterId = r.uint64Big(); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); if (m.messages === EMPTY_LIST) m.messages = []; (m.messages as eraftpb.Message[]).push(eraftpb.Message.merge(new eraftpb.Message(), r)); r.leave(outer); continue; }
        case 3: { if (tag !== 26) break; m.senderUrl = r.string(); continue; }
        case 4: { if (tag !== 34) break; const outer = r.enter(); if (m.marks === EMPTY_LIST) m.marks = []; (m.marks as MemberMark[]).push(MemberMark.merge(new MemberMark(), r)); r.leave(outer); continue; }
        case 5: { if (tag !== 42) break; const outer = r.enter(); m.disk = DiskStatus.merge(m.disk ?? new DiskStatus(), r); r.leave(outer); continue; }
        case 6: { if (tag !== 48) break; m.generation = r.uint64(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: RaftMessagesInit, w: Writer): void {
    { const v = m.clusterId; if (v !== undefined && v !== 0n) { w.tag(8); w.big(v); } }
    { const v = m.messages; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(18); const at = w.begin(); eraftpb.Message.write(v[i] as eraftpb.MessageInit, w); w.end(at); } } }
    { const v = m.senderUrl; if (v !== undefined && v !== '') { w.tag(26); w.string(v); } }
    { const v = m.marks; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(34); const at = w.begin(); MemberMark.write(v[i] as MemberMarkInit, w); w.end(at); } } }
    { const v = m.disk; if (v !== undefined) { w.tag(42); const at = w.begin(); DiskStatus.write(v, w); w.end(at); } }
    { const v = m.generation; if (v !== undefined && v !== 0) { w.tag(48); w.unsigned(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 2: return eraftpb.Message;
      case 4: return MemberMark;
      case 5: return DiskStatus;
      default: return undefined;
    }
  }

  static read(r: Reader): RaftMessages {
    return RaftMessages.merge(new RaftMessages(), r);
  }

  static decode(bytes: Uint8Array): RaftMessages {
    return RaftMessages.merge(new RaftMessages(), new Reader(bytes));
  }

  static encode(m: RaftMessagesInit): Uint8Array {
    return encodeWith(RaftMessages.write, m);
  }
}

export interface DiskStatusInit {
  readonly delayMs?: number | undefined;
  readonly isStalled?: boolean | undefined;
  readonly problem?: string | undefined;
}

export class DiskStatus {
  static readonly typeName = 'pdpeer.DiskStatus';
  declare delayMs: number;
  declare isStalled: boolean;
  declare problem: string;

  constructor() {
    this.delayMs = 0;
    this.isStalled = false;
    this.problem = '';
  }

  static merge(m: DiskStatus, r: Reader): DiskStatus {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.delayMs = r.uint64Saturating(); continue; }
        case 2: { if (tag !== 16) break; m.isStalled = r.bool(); continue; }
        case 3: { if (tag !== 26) break; m.problem = r.string(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: DiskStatusInit, w: Writer): void {
    { const v = m.delayMs; if (v !== undefined && v !== 0) { w.tag(8); w.unsignedSaturating(v); } }
    { const v = m.isStalled; if (v !== undefined && v) { w.tag(16); w.bool(v); } }
    { const v = m.problem; if (v !== undefined && v !== '') { w.tag(26); w.string(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): DiskStatus {
    return DiskStatus.merge(new DiskStatus(), r);
  }

  static decode(bytes: Uint8Array): DiskStatus {
    return DiskStatus.merge(new DiskStatus(), new Reader(bytes));
  }

  static encode(m: DiskStatusInit): Uint8Array {
    return encodeWith(DiskStatus.write, m);
  }
}

export interface SnapshotChunkInit {
  readonly clusterId?: bigint | undefined;
  readonly data?: Uint8Array | undefined;
  readonly generation?: number | undefined;
}

export class SnapshotChunk {
  static readonly typeName = 'pdpeer.SnapshotChunk';
  declare clusterId: bigint;
  declare data: Uint8Array;
  declare generation: number;

  constructor() {
    this.clusterId = 0n;
    this.data = EMPTY_BYTES;
    this.generation = 0;
  }

  static merge(m: SnapshotChunk, r: Reader): SnapshotChunk {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.clusterId = r.uint64Big(); continue; }
        case 2: { if (tag !== 18) break; m.data = r.bytes(); continue; }
        case 3: { if (tag !== 24) break; m.generation = r.uint64(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: SnapshotChunkInit, w: Writer): void {
    { const v = m.clusterId; if (v !== undefined && v !== 0n) { w.tag(8); w.big(v); } }
    { const v = m.data; if (v !== undefined && v.length > 0) { w.tag(18); w.bytes(v); } }
    { const v = m.generation; if (v !== undefined && v !== 0) { w.tag(24); w.unsigned(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): SnapshotChunk {
    return SnapshotChunk.merge(new SnapshotChunk(), r);
  }

  static decode(bytes: Uint8Array): SnapshotChunk {
    return SnapshotChunk.merge(new SnapshotChunk(), new Reader(bytes));
  }

  static encode(m: SnapshotChunkInit): Uint8Array {
    return encodeWith(SnapshotChunk.write, m);
  }
}

export interface SnapshotDoneInit {
}

export class SnapshotDone {
  static readonly typeName = 'pdpeer.SnapshotDone';

  static merge(m: SnapshotDone, r: Reader): SnapshotDone {
    while (r.position < r.limit) {
      const tag = r.tag();
      r.skip(tag);
    }
    return m;
  }

  static write(_m: SnapshotDoneInit, _w: Writer): void {
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): SnapshotDone {
    return SnapshotDone.merge(new SnapshotDone(), r);
  }

  static decode(bytes: Uint8Array): SnapshotDone {
    return SnapshotDone.merge(new SnapshotDone(), new Reader(bytes));
  }

  static encode(m: SnapshotDoneInit): Uint8Array {
    return encodeWith(SnapshotDone.write, m);
  }
}

export interface MembersRequestInit {
}

export class MembersRequest {
  static readonly typeName = 'pdpeer.MembersRequest';

  static merge(m: MembersRequest, r: Reader): MembersRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      r.skip(tag);
    }
    return m;
  }

  static write(_m: MembersRequestInit, _w: Writer): void {
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): MembersRequest {
    return MembersRequest.merge(new MembersRequest(), r);
  }

  static decode(bytes: Uint8Array): MembersRequest {
    return MembersRequest.merge(new MembersRequest(), new Reader(bytes));
  }

  static encode(m: MembersRequestInit): Uint8Array {
    return encodeWith(MembersRequest.write, m);
  }
}

export interface MembersResponseInit {
  readonly clusterId?: bigint | undefined;
  readonly leaderMemberId?: bigint | undefined;
  readonly members?: readonly MemberRecordInit[] | undefined;
  readonly removedMemberId?: readonly bigint[] | undefined;
  readonly marks?: readonly MemberMarkInit[] | undefined;
  readonly node?: number | undefined;
  readonly term?: number | undefined;
  readonly lastIndex?: number | undefined;
  readonly lastTerm?: number | undefined;
  readonly generation?: number | undefined;
}

export class MembersResponse {
  static readonly typeName = 'pdpeer.MembersResponse';
  declare clusterId: bigint;
  declare leaderMemberId: bigint;
  declare members: readonly MemberRecord[];
  declare removedMemberId: readonly bigint[];
  declare marks: readonly MemberMark[];
  declare node: number;
  declare term: number;
  declare lastIndex: number;
  declare lastTerm: number;
  declare generation: number;

  constructor() {
    this.clusterId = 0n;
    this.leaderMemberId = 0n;
    this.members = EMPTY_LIST;
    this.removedMemberId = EMPTY_LIST;
    this.marks = EMPTY_LIST;
    this.node = 0;
    this.term = 0;
    this.lastIndex = 0;
    this.lastTerm = 0;
    this.generation = 0;
  }

  static merge(m: MembersResponse, r: Reader): MembersResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.clusterId = r.uint64Big(); continue; }
        case 2: { if (tag !== 16) break; m.leaderMemberId = r.uint64Big(); continue; }
        case 3: { if (tag !== 26) break; const outer = r.enter(); if (m.members === EMPTY_LIST) m.members = []; (m.members as MemberRecord[]).push(MemberRecord.merge(new MemberRecord(), r)); r.leave(outer); continue; }
        case 4: {
          if (tag !== 32 && tag !== 34) break;
          if (m.removedMemberId === EMPTY_LIST) m.removedMemberId = [];
          if (tag === 32) { (m.removedMemberId as bigint[]).push(r.uint64Big()); continue; }
          const outer = r.enter();
          while (r.position < r.limit) (m.removedMemberId as bigint[]).push(r.uint64Big());
          r.leave(outer);
          continue;
        }
        case 5: { if (tag !== 42) break; const outer = r.enter(); if (m.marks === EMPTY_LIST) m.marks = []; (m.marks as MemberMark[]).push(MemberMark.merge(new MemberMark(), r)); r.leave(outer); continue; }
        case 6: { if (tag !== 48) break; m.node = r.uint64Saturating(); continue; }
        case 7: { if (tag !== 56) break; m.term = r.uint64(); continue; }
        case 8: { if (tag !== 64) break; m.lastIndex = r.uint64(); continue; }
        case 9: { if (tag !== 72) break; m.lastTerm = r.uint64(); continue; }
        case 10: { if (tag !== 80) break; m.generation = r.uint64(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: MembersResponseInit, w: Writer): void {
    { const v = m.clusterId; if (v !== undefined && v !== 0n) { w.tag(8); w.big(v); } }
    { const v = m.leaderMemberId; if (v !== undefined && v !== 0n) { w.tag(16); w.big(v); } }
    { const v = m.members; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(26); const at = w.begin(); MemberRecord.write(v[i] as MemberRecordInit, w); w.end(at); } } }
    { const v = m.removedMemberId; if (v !== undefined && v.length > 0) { w.tag(34); const at = w.begin(); for (let i = 0; i < v.length; i++) w.big(v[i] as bigint); w.end(at); } }
    { const v = m.marks; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(42); const at = w.begin(); MemberMark.write(v[i] as MemberMarkInit, w); w.end(at); } } }
    { const v = m.node; if (v !== undefined && v !== 0) { w.tag(48); w.unsigned(v); } }
    { const v = m.term; if (v !== undefined && v !== 0) { w.tag(56); w.unsigned(v); } }
    { const v = m.lastIndex; if (v !== undefined && v !== 0) { w.tag(64); w.unsigned(v); } }
    { const v = m.lastTerm; if (v !== undefined && v !== 0) { w.tag(72); w.unsigned(v); } }
    { const v = m.generation; if (v !== undefined && v !== 0) { w.tag(80); w.unsigned(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 3: return MemberRecord;
      case 4: return 'varints';
      case 5: return MemberMark;
      default: return undefined;
    }
  }

  static read(r: Reader): MembersResponse {
    return MembersResponse.merge(new MembersResponse(), r);
  }

  static decode(bytes: Uint8Array): MembersResponse {
    return MembersResponse.merge(new MembersResponse(), new Reader(bytes));
  }

  static encode(m: MembersResponseInit): Uint8Array {
    return encodeWith(MembersResponse.write, m);
  }
}

export interface NoticesRequestInit {
}

export class NoticesRequest {
  static readonly typeName = 'pdpeer.NoticesRequest';

  static merge(m: NoticesRequest, r: Reader): NoticesRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      r.skip(tag);
    }
    return m;
  }

  static write(_m: NoticesRequestInit, _w: Writer): void {
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): NoticesRequest {
    return NoticesRequest.merge(new NoticesRequest(), r);
  }

  static decode(bytes: Uint8Array): NoticesRequest {
    return NoticesRequest.merge(new NoticesRequest(), new Reader(bytes));
  }

  static encode(m: NoticesRequestInit): Uint8Array {
    return encodeWith(NoticesRequest.write, m);
  }
}

export interface NoticesResponseInit {
  readonly values?: readonly pdpb.RecordPairInit[] | undefined;
}

export class NoticesResponse {
  static readonly typeName = 'pdpeer.NoticesResponse';
  declare values: readonly pdpb.RecordPair[];

  constructor() {
    this.values = EMPTY_LIST;
  }

  static merge(m: NoticesResponse, r: Reader): NoticesResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); if (m.values === EMPTY_LIST) m.values = []; (m.values as pdpb.RecordPair[]).push(pdpb.RecordPair.merge(new pdpb.RecordPair(), r)); r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: NoticesResponseInit, w: Writer): void {
    { const v = m.values; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(10); const at = w.begin(); pdpb.RecordPair.write(v[i] as pdpb.RecordPairInit, w); w.end(at); } } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return pdpb.RecordPair;
      default: return undefined;
    }
  }

  static read(r: Reader): NoticesResponse {
    return NoticesResponse.merge(new NoticesResponse(), r);
  }

  static decode(bytes: Uint8Array): NoticesResponse {
    return NoticesResponse.merge(new NoticesResponse(), new Reader(bytes));
  }

  static encode(m: NoticesResponseInit): Uint8Array {
    return encodeWith(NoticesResponse.write, m);
  }
}

export const TakeoverPhase = {
  STANDBY: 0,
  COPYING: 1,
  COPIED: 2,
  LISTENING: 3,
  SERVING: 4,
} as const;
/** Unknown values are kept. */
export type TakeoverPhase = number;

export interface TakeoverRequestInit {
}

export class TakeoverRequest {
  static readonly typeName = 'pdpeer.TakeoverRequest';

  static merge(m: TakeoverRequest, r: Reader): TakeoverRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      r.skip(tag);
    }
    return m;
  }

  static write(_m: TakeoverRequestInit, _w: Writer): void {
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): TakeoverRequest {
    return TakeoverRequest.merge(new TakeoverRequest(), r);
  }

  static decode(bytes: Uint8Array): TakeoverRequest {
    return TakeoverRequest.merge(new TakeoverRequest(), new Reader(bytes));
  }

  static encode(m: TakeoverRequestInit): Uint8Array {
    return encodeWith(TakeoverRequest.write, m);
  }
}

export interface TakeoverStatusInit {
  readonly name?: string | undefined;
  readonly phase?: TakeoverPhase | undefined;
  readonly clientUrls?: readonly string[] | undefined;
  readonly peerUrls?: readonly string[] | undefined;
  readonly release?: string | undefined;
  readonly checksum?: number | undefined;
  readonly problem?: string | undefined;
}

export class TakeoverStatus {
  static readonly typeName = 'pdpeer.TakeoverStatus';
  declare name: string;
  declare phase: TakeoverPhase;
  declare clientUrls: readonly string[];
  declare peerUrls: readonly string[];
  declare release: string;
  declare checksum: number;
  declare problem: string;

  constructor() {
    this.name = '';
    this.phase = 0;
    this.clientUrls = EMPTY_LIST;
    this.peerUrls = EMPTY_LIST;
    this.release = '';
    this.checksum = 0;
    this.problem = '';
  }

  static merge(m: TakeoverStatus, r: Reader): TakeoverStatus {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.name = r.string(); continue; }
        case 2: { if (tag !== 16) break; m.phase = r.int32(); continue; }
        case 3: { if (tag !== 26) break; if (m.clientUrls === EMPTY_LIST) m.clientUrls = []; (m.clientUrls as string[]).push(r.string()); continue; }
        case 4: { if (tag !== 34) break; if (m.peerUrls === EMPTY_LIST) m.peerUrls = []; (m.peerUrls as string[]).push(r.string()); continue; }
        case 5: { if (tag !== 42) break; m.release = r.string(); continue; }
        case 6: { if (tag !== 48) break; m.checksum = r.uint32(); continue; }
        case 7: { if (tag !== 58) break; m.problem = r.string(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: TakeoverStatusInit, w: Writer): void {
    { const v = m.name; if (v !== undefined && v !== '') { w.tag(10); w.string(v); } }
    { const v = m.phase; if (v !== undefined && v !== 0) { w.tag(16); w.signed(v); } }
    { const v = m.clientUrls; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(26); w.string(v[i] as string); } } }
    { const v = m.peerUrls; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(34); w.string(v[i] as string); } } }
    { const v = m.release; if (v !== undefined && v !== '') { w.tag(42); w.string(v); } }
    { const v = m.checksum; if (v !== undefined && v !== 0) { w.tag(48); w.unsigned(v); } }
    { const v = m.problem; if (v !== undefined && v !== '') { w.tag(58); w.string(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 3: return 'list';
      case 4: return 'list';
      default: return undefined;
    }
  }

  static read(r: Reader): TakeoverStatus {
    return TakeoverStatus.merge(new TakeoverStatus(), r);
  }

  static decode(bytes: Uint8Array): TakeoverStatus {
    return TakeoverStatus.merge(new TakeoverStatus(), new Reader(bytes));
  }

  static encode(m: TakeoverStatusInit): Uint8Array {
    return encodeWith(TakeoverStatus.write, m);
  }
}

export interface TakeoverFindingInit {
  readonly check?: string | undefined;
  readonly isError?: boolean | undefined;
  readonly message?: string | undefined;
}

export class TakeoverFinding {
  static readonly typeName = 'pdpeer.TakeoverFinding';
  declare check: string;
  declare isError: boolean;
  declare message: string;

  constructor() {
    this.check = '';
    this.isError = false;
    this.message = '';
  }

  static merge(m: TakeoverFinding, r: Reader): TakeoverFinding {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.check = r.string(); continue; }
        case 2: { if (tag !== 16) break; m.isError = r.bool(); continue; }
        case 3: { if (tag !== 26) break; m.message = r.string(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: TakeoverFindingInit, w: Writer): void {
    { const v = m.check; if (v !== undefined && v !== '') { w.tag(10); w.string(v); } }
    { const v = m.isError; if (v !== undefined && v) { w.tag(16); w.bool(v); } }
    { const v = m.message; if (v !== undefined && v !== '') { w.tag(26); w.string(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): TakeoverFinding {
    return TakeoverFinding.merge(new TakeoverFinding(), r);
  }

  static decode(bytes: Uint8Array): TakeoverFinding {
    return TakeoverFinding.merge(new TakeoverFinding(), new Reader(bytes));
  }

  static encode(m: TakeoverFindingInit): Uint8Array {
    return encodeWith(TakeoverFinding.write, m);
  }
}

export interface TakeoverRehearsalInit {
  readonly findings?: readonly TakeoverFindingInit[] | undefined;
  readonly predecessors?: readonly pdpb.MemberInit[] | undefined;
}

export class TakeoverRehearsal {
  static readonly typeName = 'pdpeer.TakeoverRehearsal';
  declare findings: readonly TakeoverFinding[];
  declare predecessors: readonly pdpb.Member[];

  constructor() {
    this.findings = EMPTY_LIST;
    this.predecessors = EMPTY_LIST;
  }

  static merge(m: TakeoverRehearsal, r: Reader): TakeoverRehearsal {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); if (m.findings === EMPTY_LIST) m.findings = []; (m.findings as TakeoverFinding[]).push(TakeoverFinding.merge(new TakeoverFinding(), r)); r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); if (m.predecessors === EMPTY_LIST) m.predecessors = []; (m.predecessors as pdpb.Member[]).push(pdpb.Member.merge(new pdpb.Member(), r)); r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: TakeoverRehearsalInit, w: Writer): void {
    { const v = m.findings; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(10); const at = w.begin(); TakeoverFinding.write(v[i] as TakeoverFindingInit, w); w.end(at); } } }
    { const v = m.predecessors; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(18); const at = w.begin(); pdpb.Member.write(v[i] as pdpb.MemberInit, w); w.end(at); } } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return TakeoverFinding;
      case 2: return pdpb.Member;
      default: return undefined;
    }
  }

  static read(r: Reader): TakeoverRehearsal {
    return TakeoverRehearsal.merge(new TakeoverRehearsal(), r);
  }

  static decode(bytes: Uint8Array): TakeoverRehearsal {
    return TakeoverRehearsal.merge(new TakeoverRehearsal(), new Reader(bytes));
  }

  static encode(m: TakeoverRehearsalInit): Uint8Array {
    return encodeWith(TakeoverRehearsal.write, m);
  }
}

export const Peer = {
  Raft: {
    path: '/pdpeer.Peer/Raft',
    clientStreaming: true,
    serverStreaming: true,
    request: RaftMessages,
    response: RaftMessages,
  },
  Snapshot: {
    path: '/pdpeer.Peer/Snapshot',
    clientStreaming: true,
    serverStreaming: false,
    request: SnapshotChunk,
    response: SnapshotDone,
  },
  Members: {
    path: '/pdpeer.Peer/Members',
    clientStreaming: false,
    serverStreaming: false,
    request: MembersRequest,
    response: MembersResponse,
  },
  Notices: {
    path: '/pdpeer.Peer/Notices',
    clientStreaming: false,
    serverStreaming: false,
    request: NoticesRequest,
    response: NoticesResponse,
  },
} as const satisfies Service;

export const Takeover = {
  Status: {
    path: '/pdpeer.Takeover/Status',
    clientStreaming: false,
    serverStreaming: false,
    request: TakeoverRequest,
    response: TakeoverStatus,
  },
  Rehearse: {
    path: '/pdpeer.Takeover/Rehearse',
    clientStreaming: false,
    serverStreaming: false,
    request: TakeoverRequest,
    response: TakeoverRehearsal,
  },
  Commit: {
    path: '/pdpeer.Takeover/Commit',
    clientStreaming: false,
    serverStreaming: false,
    request: TakeoverRequest,
    response: TakeoverStatus,
  },
} as const satisfies Service;
