// Generated from proto/tesserapb.proto by tools/gen-proto. Do not edit: change the .proto file and run npm run gen.
import { EMPTY_BYTES } from '@tessera/base';
import { EMPTY_LIST, encodeWith, type FieldShape, Reader, type Writer } from '../runtime/index.ts';
import type { Service } from '../runtime/types.ts';
import * as errorpb from './errorpb.ts';
import * as kvrpcpb from './kvrpcpb.ts';
import * as metapb from './metapb.ts';
import * as pdpb from './pdpb.ts';

export interface CheckReadsRequestInit {
  readonly context?: kvrpcpb.ContextInit | undefined;
  readonly check?: kvrpcpb.ReadCheckInit | undefined;
  readonly startVersion?: bigint | undefined;
}

export class CheckReadsRequest {
  static readonly typeName = 'tesserapb.CheckReadsRequest';
  declare context: kvrpcpb.Context | undefined;
  declare check: kvrpcpb.ReadCheck | undefined;
  declare startVersion: bigint;

  constructor() {
    this.context = undefined;
    this.check = undefined;
    this.startVersion = 0n;
  }

  static merge(m: CheckReadsRequest, r: Reader): CheckReadsRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.context = kvrpcpb.Context.merge(m.context ?? new kvrpcpb.Context(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); m.check = kvrpcpb.ReadCheck.merge(m.check ?? new kvrpcpb.ReadCheck(), r); r.leave(outer); continue; }
        case 3: { if (tag !== 24) break; m.startVersion = r.uint64Big(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: CheckReadsRequestInit, w: Writer): void {
    { const v = m.context; if (v !== undefined) { w.tag(10); const at = w.begin(); kvrpcpb.Context.write(v, w); w.end(at); } }
    { const v = m.check; if (v !== undefined) { w.tag(18); const at = w.begin(); kvrpcpb.ReadCheck.write(v, w); w.end(at); } }
    { const v = m.startVersion; if (v !== undefined && v !== 0n) { w.tag(24); w.big(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return kvrpcpb.Context;
      case 2: return kvrpcpb.ReadCheck;
      default: return undefined;
    }
  }

  static classOf(field: string): (new () => object) | undefined { switch (field) { case 'context': return kvrpcpb.Context; default: return undefined; } }

  static read(r: Reader): CheckReadsRequest {
    return CheckReadsRequest.merge(new CheckReadsRequest(), r);
  }

  static decode(bytes: Uint8Array): CheckReadsRequest {
    return CheckReadsRequest.merge(new CheckReadsRequest(), new Reader(bytes));
  }

  static encode(m: CheckReadsRequestInit): Uint8Array {
    return encodeWith(CheckReadsRequest.write, m);
  }
}

export interface CheckReadsResponseInit {
  readonly regionError?: errorpb.ErrorInit | undefined;
  readonly error?: kvrpcpb.KeyErrorInit | undefined;
  readonly changedKeys?: readonly Uint8Array[] | undefined;
  readonly hasMore?: boolean | undefined;
}

export class CheckReadsResponse {
  static readonly typeName = 'tesserapb.CheckReadsResponse';
  declare regionError: errorpb.Error | undefined;
  declare error: kvrpcpb.KeyError | undefined;
  declare changedKeys: readonly Uint8Array[];
  declare hasMore: boolean;

  constructor() {
    this.regionError = undefined;
    this.error = undefined;
    this.changedKeys = EMPTY_LIST;
    this.hasMore = false;
  }

  static merge(m: CheckReadsResponse, r: Reader): CheckReadsResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.regionError = errorpb.Error.merge(m.regionError ?? new errorpb.Error(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); m.error = kvrpcpb.KeyError.merge(m.error ?? new kvrpcpb.KeyError(), r); r.leave(outer); continue; }
        case 3: { if (tag !== 26) break; if (m.changedKeys === EMPTY_LIST) m.changedKeys = []; (m.changedKeys as Uint8Array[]).push(r.bytes()); continue; }
        case 4: { if (tag !== 32) break; m.hasMore = r.bool(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: CheckReadsResponseInit, w: Writer): void {
    { const v = m.regionError; if (v !== undefined) { w.tag(10); const at = w.begin(); errorpb.Error.write(v, w); w.end(at); } }
    { const v = m.error; if (v !== undefined) { w.tag(18); const at = w.begin(); kvrpcpb.KeyError.write(v, w); w.end(at); } }
    { const v = m.changedKeys; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(26); w.bytes(v[i] as Uint8Array); } } }
    { const v = m.hasMore; if (v !== undefined && v) { w.tag(32); w.bool(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return errorpb.Error;
      case 2: return kvrpcpb.KeyError;
      case 3: return 'list';
      default: return undefined;
    }
  }

  static read(r: Reader): CheckReadsResponse {
    return CheckReadsResponse.merge(new CheckReadsResponse(), r);
  }

  static decode(bytes: Uint8Array): CheckReadsResponse {
    return CheckReadsResponse.merge(new CheckReadsResponse(), new Reader(bytes));
  }

  static encode(m: CheckReadsResponseInit): Uint8Array {
    return encodeWith(CheckReadsResponse.write, m);
  }
}

export interface FenceRangeRequestInit {
  readonly context?: kvrpcpb.ContextInit | undefined;
  readonly step?: metapb.RangeFenceStepInit | undefined;
}

export class FenceRangeRequest {
  static readonly typeName = 'tesserapb.FenceRangeRequest';
  declare context: kvrpcpb.Context | undefined;
  declare step: metapb.RangeFenceStep | undefined;

  constructor() {
    this.context = undefined;
    this.step = undefined;
  }

  static merge(m: FenceRangeRequest, r: Reader): FenceRangeRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.context = kvrpcpb.Context.merge(m.context ?? new kvrpcpb.Context(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); m.step = metapb.RangeFenceStep.merge(m.step ?? new metapb.RangeFenceStep(), r); r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: FenceRangeRequestInit, w: Writer): void {
    { const v = m.context; if (v !== undefined) { w.tag(10); const at = w.begin(); kvrpcpb.Context.write(v, w); w.end(at); } }
    { const v = m.step; if (v !== undefined) { w.tag(18); const at = w.begin(); metapb.RangeFenceStep.write(v, w); w.end(at); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return kvrpcpb.Context;
      case 2: return metapb.RangeFenceStep;
      default: return undefined;
    }
  }

  static classOf(field: string): (new () => object) | undefined { switch (field) { case 'context': return kvrpcpb.Context; default: return undefined; } }

  static read(r: Reader): FenceRangeRequest {
    return FenceRangeRequest.merge(new FenceRangeRequest(), r);
  }

  static decode(bytes: Uint8Array): FenceRangeRequest {
    return FenceRangeRequest.merge(new FenceRangeRequest(), new Reader(bytes));
  }

  static encode(m: FenceRangeRequestInit): Uint8Array {
    return encodeWith(FenceRangeRequest.write, m);
  }
}

export interface FenceRangeResponseInit {
  readonly regionError?: errorpb.ErrorInit | undefined;
  readonly error?: string | undefined;
}

export class FenceRangeResponse {
  static readonly typeName = 'tesserapb.FenceRangeResponse';
  declare regionError: errorpb.Error | undefined;
  declare error: string;

  constructor() {
    this.regionError = undefined;
    this.error = '';
  }

  static merge(m: FenceRangeResponse, r: Reader): FenceRangeResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.regionError = errorpb.Error.merge(m.regionError ?? new errorpb.Error(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; m.error = r.string(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: FenceRangeResponseInit, w: Writer): void {
    { const v = m.regionError; if (v !== undefined) { w.tag(10); const at = w.begin(); errorpb.Error.write(v, w); w.end(at); } }
    { const v = m.error; if (v !== undefined && v !== '') { w.tag(18); w.string(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return errorpb.Error;
      default: return undefined;
    }
  }

  static read(r: Reader): FenceRangeResponse {
    return FenceRangeResponse.merge(new FenceRangeResponse(), r);
  }

  static decode(bytes: Uint8Array): FenceRangeResponse {
    return FenceRangeResponse.merge(new FenceRangeResponse(), new Reader(bytes));
  }

  static encode(m: FenceRangeResponseInit): Uint8Array {
    return encodeWith(FenceRangeResponse.write, m);
  }
}

export interface ScanRangeLocksRequestInit {
  readonly context?: kvrpcpb.ContextInit | undefined;
  readonly maxTs?: bigint | undefined;
  readonly ranges?: readonly metapb.FencedRangeInit[] | undefined;
  readonly dependents?: boolean | undefined;
}

export class ScanRangeLocksRequest {
  static readonly typeName = 'tesserapb.ScanRangeLocksRequest';
  declare context: kvrpcpb.Context | undefined;
  declare maxTs: bigint;
  declare ranges: readonly metapb.FencedRange[];
  declare dependents: boolean;

  constructor() {
    this.context = undefined;
    this.maxTs = 0n;
    this.ranges = EMPTY_LIST;
    this.dependents = false;
  }

  static merge(m: ScanRangeLocksRequest, r: Reader): ScanRangeLocksRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.context = kvrpcpb.Context.merge(m.context ?? new kvrpcpb.Context(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 16) break; m.maxTs = r.uint64Big(); continue; }
        case 3: { if (tag !== 26) break; const outer = r.enter(); if (m.ranges === EMPTY_LIST) m.ranges = []; (m.ranges as metapb.FencedRange[]).push(metapb.FencedRange.merge(new metapb.FencedRange(), r)); r.leave(outer); continue; }
        case 4: { if (tag !== 32) break; m.dependents = r.bool(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: ScanRangeLocksRequestInit, w: Writer): void {
    { const v = m.context; if (v !== undefined) { w.tag(10); const at = w.begin(); kvrpcpb.Context.write(v, w); w.end(at); } }
    { const v = m.maxTs; if (v !== undefined && v !== 0n) { w.tag(16); w.big(v); } }
    { const v = m.ranges; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(26); const at = w.begin(); metapb.FencedRange.write(v[i] as metapb.FencedRangeInit, w); w.end(at); } } }
    { const v = m.dependents; if (v !== undefined && v) { w.tag(32); w.bool(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return kvrpcpb.Context;
      case 3: return metapb.FencedRange;
      default: return undefined;
    }
  }

  static classOf(field: string): (new () => object) | undefined { switch (field) { case 'context': return kvrpcpb.Context; default: return undefined; } }

  static read(r: Reader): ScanRangeLocksRequest {
    return ScanRangeLocksRequest.merge(new ScanRangeLocksRequest(), r);
  }

  static decode(bytes: Uint8Array): ScanRangeLocksRequest {
    return ScanRangeLocksRequest.merge(new ScanRangeLocksRequest(), new Reader(bytes));
  }

  static encode(m: ScanRangeLocksRequestInit): Uint8Array {
    return encodeWith(ScanRangeLocksRequest.write, m);
  }
}

export interface RefreshWriteFenceRequestInit {
}

export class RefreshWriteFenceRequest {
  static readonly typeName = 'tesserapb.RefreshWriteFenceRequest';

  static merge(m: RefreshWriteFenceRequest, r: Reader): RefreshWriteFenceRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      r.skip(tag);
    }
    return m;
  }

  static write(_m: RefreshWriteFenceRequestInit, _w: Writer): void {
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): RefreshWriteFenceRequest {
    return RefreshWriteFenceRequest.merge(new RefreshWriteFenceRequest(), r);
  }

  static decode(bytes: Uint8Array): RefreshWriteFenceRequest {
    return RefreshWriteFenceRequest.merge(new RefreshWriteFenceRequest(), new Reader(bytes));
  }

  static encode(m: RefreshWriteFenceRequestInit): Uint8Array {
    return encodeWith(RefreshWriteFenceRequest.write, m);
  }
}

export interface RefreshWriteFenceResponseInit {
}

export class RefreshWriteFenceResponse {
  static readonly typeName = 'tesserapb.RefreshWriteFenceResponse';

  static merge(m: RefreshWriteFenceResponse, r: Reader): RefreshWriteFenceResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      r.skip(tag);
    }
    return m;
  }

  static write(_m: RefreshWriteFenceResponseInit, _w: Writer): void {
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): RefreshWriteFenceResponse {
    return RefreshWriteFenceResponse.merge(new RefreshWriteFenceResponse(), r);
  }

  static decode(bytes: Uint8Array): RefreshWriteFenceResponse {
    return RefreshWriteFenceResponse.merge(new RefreshWriteFenceResponse(), new Reader(bytes));
  }

  static encode(m: RefreshWriteFenceResponseInit): Uint8Array {
    return encodeWith(RefreshWriteFenceResponse.write, m);
  }
}

export interface WitnessRequestInit {
  readonly generation?: number | undefined;
  readonly probesPd?: boolean | undefined;
}

export class WitnessRequest {
  static readonly typeName = 'tesserapb.WitnessRequest';
  declare generation: number;
  declare probesPd: boolean;

  constructor() {
    this.generation = 0;
    this.probesPd = false;
  }

  static merge(m: WitnessRequest, r: Reader): WitnessRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.generation = r.uint64(); continue; }
        case 2: { if (tag !== 16) break; m.probesPd = r.bool(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: WitnessRequestInit, w: Writer): void {
    { const v = m.generation; if (v !== undefined && v !== 0) { w.tag(8); w.unsigned(v); } }
    { const v = m.probesPd; if (v !== undefined && v) { w.tag(16); w.bool(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): WitnessRequest {
    return WitnessRequest.merge(new WitnessRequest(), r);
  }

  static decode(bytes: Uint8Array): WitnessRequest {
    return WitnessRequest.merge(new WitnessRequest(), new Reader(bytes));
  }

  static encode(m: WitnessRequestInit): Uint8Array {
    return encodeWith(WitnessRequest.write, m);
  }
}

export interface WitnessResponseInit {
  readonly clusterId?: bigint | undefined;
  readonly generation?: number | undefined;
  readonly lastTs?: bigint | undefined;
  readonly pdAddresses?: readonly string[] | undefined;
  readonly hasPd?: boolean | undefined;
  readonly maxTs?: bigint | undefined;
}

export class WitnessResponse {
  static readonly typeName = 'tesserapb.WitnessResponse';
  declare clusterId: bigint;
  declare generation: number;
  declare lastTs: bigint;
  declare pdAddresses: readonly string[];
  declare hasPd: boolean;
  declare maxTs: bigint;

  constructor() {
    this.clusterId = 0n;
    this.generation = 0;
    this.lastTs = 0n;
    this.pdAddresses = EMPTY_LIST;
    this.hasPd = false;
    this.maxTs = 0n;
  }

  static merge(m: WitnessResponse, r: Reader): WitnessResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.clusterId = r.uint64Big(); continue; }
        case 2: { if (tag !== 16) break; m.generation = r.uint64(); continue; }
        case 3: { if (tag !== 24) break; m.lastTs = r.uint64Big(); continue; }
        case 4: { if (tag !== 34) break; if (m.pdAddresses === EMPTY_LIST) m.pdAddresses = []; (m.pdAddresses as string[]).push(r.string()); continue; }
        case 5: { if (tag !== 40) break; m.hasPd = r.bool(); continue; }
        case 6: { if (tag !== 48) break; m.maxTs = r.uint64Big(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: WitnessResponseInit, w: Writer): void {
    { const v = m.clusterId; if (v !== undefined && v !== 0n) { w.tag(8); w.big(v); } }
    { const v = m.generation; if (v !== undefined && v !== 0) { w.tag(16); w.unsigned(v); } }
    { const v = m.lastTs; if (v !== undefined && v !== 0n) { w.tag(24); w.big(v); } }
    { const v = m.pdAddresses; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(34); w.string(v[i] as string); } } }
    { const v = m.hasPd; if (v !== undefined && v) { w.tag(40); w.bool(v); } }
    { const v = m.maxTs; if (v !== undefined && v !== 0n) { w.tag(48); w.big(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 4: return 'list';
      default: return undefined;
    }
  }

  static read(r: Reader): WitnessResponse {
    return WitnessResponse.merge(new WitnessResponse(), r);
  }

  static decode(bytes: Uint8Array): WitnessResponse {
    return WitnessResponse.merge(new WitnessResponse(), new Reader(bytes));
  }

  static encode(m: WitnessResponseInit): Uint8Array {
    return encodeWith(WitnessResponse.write, m);
  }
}

export interface SurveyRequestInit {
}

export class SurveyRequest {
  static readonly typeName = 'tesserapb.SurveyRequest';

  static merge(m: SurveyRequest, r: Reader): SurveyRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      r.skip(tag);
    }
    return m;
  }

  static write(_m: SurveyRequestInit, _w: Writer): void {
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): SurveyRequest {
    return SurveyRequest.merge(new SurveyRequest(), r);
  }

  static decode(bytes: Uint8Array): SurveyRequest {
    return SurveyRequest.merge(new SurveyRequest(), new Reader(bytes));
  }

  static encode(m: SurveyRequestInit): Uint8Array {
    return encodeWith(SurveyRequest.write, m);
  }
}

export interface StoreSurveyInit {
  readonly clusterId?: bigint | undefined;
  readonly store?: metapb.StoreInit | undefined;
  readonly others?: readonly metapb.StoreInit[] | undefined;
  readonly peerStoreIds?: readonly number[] | undefined;
  readonly maxId?: number | undefined;
  readonly maxTs?: bigint | undefined;
  readonly safePoint?: bigint | undefined;
  readonly knowsSafePoint?: boolean | undefined;
  readonly keyspaceIds?: readonly number[] | undefined;
  readonly generation?: number | undefined;
}

export class StoreSurvey {
  static readonly typeName = 'tesserapb.StoreSurvey';
  declare clusterId: bigint;
  declare store: metapb.Store | undefined;
  declare others: readonly metapb.Store[];
  declare peerStoreIds: readonly number[];
  declare maxId: number;
  declare maxTs: bigint;
  declare safePoint: bigint;
  declare knowsSafePoint: boolean;
  declare keyspaceIds: readonly number[];
  declare generation: number;

  constructor() {
    this.clusterId = 0n;
    this.store = undefined;
    this.others = EMPTY_LIST;
    this.peerStoreIds = EMPTY_LIST;
    this.maxId = 0;
    this.maxTs = 0n;
    this.safePoint = 0n;
    this.knowsSafePoint = false;
    this.keyspaceIds = EMPTY_LIST;
    this.generation = 0;
  }

  static merge(m: StoreSurvey, r: Reader): StoreSurvey {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.clusterId = r.uint64Big(); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); m.store = metapb.Store.merge(m.store ?? new metapb.Store(), r); r.leave(outer); continue; }
        case 3: { if (tag !== 26) break; const outer = r.enter(); if (m.others === EMPTY_LIST) m.others = []; (m.others as metapb.Store[]).push(metapb.Store.merge(new metapb.Store(), r)); r.leave(outer); continue; }
        case 4: {
          if (tag !== 32 && tag !== 34) break;
          if (m.peerStoreIds === EMPTY_LIST) m.peerStoreIds = [];
          if (tag === 32) { (m.peerStoreIds as number[]).push(r.uint64()); continue; }
          const outer = r.enter();
          while (r.position < r.limit) (m.peerStoreIds as number[]).push(r.uint64());
          r.leave(outer);
          continue;
        }
        case 5: { if (tag !== 40) break; m.maxId = r.uint64(); continue; }
        case 6: { if (tag !== 48) break; m.maxTs = r.uint64Big(); continue; }
        case 7: { if (tag !== 56) break; m.safePoint = r.uint64Big(); continue; }
        case 8: { if (tag !== 64) break; m.knowsSafePoint = r.bool(); continue; }
        case 9: {
          if (tag !== 72 && tag !== 74) break;
          if (m.keyspaceIds === EMPTY_LIST) m.keyspaceIds = [];
          if (tag === 72) { (m.keyspaceIds as number[]).push(r.uint32()); continue; }
          const outer = r.enter();
          while (r.position < r.limit) (m.keyspaceIds as number[]).push(r.uint32());
          r.leave(outer);
          continue;
        }
        case 10: { if (tag !== 80) break; m.generation = r.uint64(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: StoreSurveyInit, w: Writer): void {
    { const v = m.clusterId; if (v !== undefined && v !== 0n) { w.tag(8); w.big(v); } }
    { const v = m.store; if (v !== undefined) { w.tag(18); const at = w.begin(); metapb.Store.write(v, w); w.end(at); } }
    { const v = m.others; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(26); const at = w.begin(); metapb.Store.write(v[i] as metapb.StoreInit, w); w.end(at); } } }
    { const v = m.peerStoreIds; if (v !== undefined && v.length > 0) { w.tag(34); const at = w.begin(); for (let i = 0; i < v.length; i++) w.unsigned(v[i] as number); w.end(at); } }
    { const v = m.maxId; if (v !== undefined && v !== 0) { w.tag(40); w.unsigned(v); } }
    { const v = m.maxTs; if (v !== undefined && v !== 0n) { w.tag(48); w.big(v); } }
    { const v = m.safePoint; if (v !== undefined && v !== 0n) { w.tag(56); w.big(v); } }
    { const v = m.knowsSafePoint; if (v !== undefined && v) { w.tag(64); w.bool(v); } }
    { const v = m.keyspaceIds; if (v !== undefined && v.length > 0) { w.tag(74); const at = w.begin(); for (let i = 0; i < v.length; i++) w.unsigned(v[i] as number); w.end(at); } }
    { const v = m.generation; if (v !== undefined && v !== 0) { w.tag(80); w.unsigned(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 2: return metapb.Store;
      case 3: return metapb.Store;
      case 4: return 'varints';
      case 9: return 'varints';
      default: return undefined;
    }
  }

  static read(r: Reader): StoreSurvey {
    return StoreSurvey.merge(new StoreSurvey(), r);
  }

  static decode(bytes: Uint8Array): StoreSurvey {
    return StoreSurvey.merge(new StoreSurvey(), new Reader(bytes));
  }

  static encode(m: StoreSurveyInit): Uint8Array {
    return encodeWith(StoreSurvey.write, m);
  }
}

export interface GetChecksumsRequestInit {
  readonly regionId?: number | undefined;
  readonly index?: number | undefined;
}

export class GetChecksumsRequest {
  static readonly typeName = 'tesserapb.GetChecksumsRequest';
  declare regionId: number;
  declare index: number;

  constructor() {
    this.regionId = 0;
    this.index = 0;
  }

  static merge(m: GetChecksumsRequest, r: Reader): GetChecksumsRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.regionId = r.uint64(); continue; }
        case 2: { if (tag !== 16) break; m.index = r.uint64(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: GetChecksumsRequestInit, w: Writer): void {
    { const v = m.regionId; if (v !== undefined && v !== 0) { w.tag(8); w.unsigned(v); } }
    { const v = m.index; if (v !== undefined && v !== 0) { w.tag(16); w.unsigned(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): GetChecksumsRequest {
    return GetChecksumsRequest.merge(new GetChecksumsRequest(), r);
  }

  static decode(bytes: Uint8Array): GetChecksumsRequest {
    return GetChecksumsRequest.merge(new GetChecksumsRequest(), new Reader(bytes));
  }

  static encode(m: GetChecksumsRequestInit): Uint8Array {
    return encodeWith(GetChecksumsRequest.write, m);
  }
}

export interface GetChecksumsResponseInit {
  readonly families?: readonly FamilyChecksumInit[] | undefined;
}

export class GetChecksumsResponse {
  static readonly typeName = 'tesserapb.GetChecksumsResponse';
  declare families: readonly FamilyChecksum[];

  constructor() {
    this.families = EMPTY_LIST;
  }

  static merge(m: GetChecksumsResponse, r: Reader): GetChecksumsResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); if (m.families === EMPTY_LIST) m.families = []; (m.families as FamilyChecksum[]).push(FamilyChecksum.merge(new FamilyChecksum(), r)); r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: GetChecksumsResponseInit, w: Writer): void {
    { const v = m.families; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(10); const at = w.begin(); FamilyChecksum.write(v[i] as FamilyChecksumInit, w); w.end(at); } } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return FamilyChecksum;
      default: return undefined;
    }
  }

  static read(r: Reader): GetChecksumsResponse {
    return GetChecksumsResponse.merge(new GetChecksumsResponse(), r);
  }

  static decode(bytes: Uint8Array): GetChecksumsResponse {
    return GetChecksumsResponse.merge(new GetChecksumsResponse(), new Reader(bytes));
  }

  static encode(m: GetChecksumsResponseInit): Uint8Array {
    return encodeWith(GetChecksumsResponse.write, m);
  }
}

export interface FamilyChecksumInit {
  readonly crc?: number | undefined;
  readonly entries?: number | undefined;
}

export class FamilyChecksum {
  static readonly typeName = 'tesserapb.FamilyChecksum';
  declare crc: number;
  declare entries: number;

  constructor() {
    this.crc = 0;
    this.entries = 0;
  }

  static merge(m: FamilyChecksum, r: Reader): FamilyChecksum {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.crc = r.uint32(); continue; }
        case 2: { if (tag !== 16) break; m.entries = r.uint64Saturating(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: FamilyChecksumInit, w: Writer): void {
    { const v = m.crc; if (v !== undefined && v !== 0) { w.tag(8); w.unsigned(v); } }
    { const v = m.entries; if (v !== undefined && v !== 0) { w.tag(16); w.unsigned(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): FamilyChecksum {
    return FamilyChecksum.merge(new FamilyChecksum(), r);
  }

  static decode(bytes: Uint8Array): FamilyChecksum {
    return FamilyChecksum.merge(new FamilyChecksum(), new Reader(bytes));
  }

  static encode(m: FamilyChecksumInit): Uint8Array {
    return encodeWith(FamilyChecksum.write, m);
  }
}

export interface FetchRangeRequestInit {
  readonly regionId?: number | undefined;
  readonly regionVersion?: number | undefined;
  readonly minAppliedIndex?: number | undefined;
  readonly start?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
  readonly locks?: boolean | undefined;
}

export class FetchRangeRequest {
  static readonly typeName = 'tesserapb.FetchRangeRequest';
  declare regionId: number;
  declare regionVersion: number;
  declare minAppliedIndex: number;
  declare start: Uint8Array;
  declare end: Uint8Array;
  declare locks: boolean;

  constructor() {
    this.regionId = 0;
    this.regionVersion = 0;
    this.minAppliedIndex = 0;
    this.start = EMPTY_BYTES;
    this.end = EMPTY_BYTES;
    this.locks = false;
  }

  static merge(m: FetchRangeRequest, r: Reader): FetchRangeRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.regionId = r.uint64(); continue; }
        case 2: { if (tag !== 16) break; m.regionVersion = r.uint64Saturating(); continue; }
        case 3: { if (tag !== 24) break; m.minAppliedIndex = r.uint64(); continue; }
        case 4: { if (tag !== 34) break; m.start = r.bytes(); continue; }
        case 5: { if (tag !== 42) break; m.end = r.bytes(); continue; }
        case 6: { if (tag !== 48) break; m.locks = r.bool(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: FetchRangeRequestInit, w: Writer): void {
    { const v = m.regionId; if (v !== undefined && v !== 0) { w.tag(8); w.unsigned(v); } }
    { const v = m.regionVersion; if (v !== undefined && v !== 0) { w.tag(16); w.unsigned(v); } }
    { const v = m.minAppliedIndex; if (v !== undefined && v !== 0) { w.tag(24); w.unsigned(v); } }
    { const v = m.start; if (v !== undefined && v.length > 0) { w.tag(34); w.bytes(v); } }
    { const v = m.end; if (v !== undefined && v.length > 0) { w.tag(42); w.bytes(v); } }
    { const v = m.locks; if (v !== undefined && v) { w.tag(48); w.bool(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): FetchRangeRequest {
    return FetchRangeRequest.merge(new FetchRangeRequest(), r);
  }

  static decode(bytes: Uint8Array): FetchRangeRequest {
    return FetchRangeRequest.merge(new FetchRangeRequest(), new Reader(bytes));
  }

  static encode(m: FetchRangeRequestInit): Uint8Array {
    return encodeWith(FetchRangeRequest.write, m);
  }
}

export interface FetchRangeResponseInit {
  readonly outcome?: FetchRangeResponse_Outcome | undefined;
  readonly quarantined?: boolean | undefined;
  readonly appliedIndex?: number | undefined;
  readonly start?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
  readonly rows?: readonly RangeRowInit[] | undefined;
  readonly gcThreshold?: string | undefined;
}

export class FetchRangeResponse {
  static readonly typeName = 'tesserapb.FetchRangeResponse';
  declare outcome: FetchRangeResponse_Outcome;
  declare quarantined: boolean;
  declare appliedIndex: number;
  declare start: Uint8Array;
  declare end: Uint8Array;
  declare rows: readonly RangeRow[];
  declare gcThreshold: string;

  constructor() {
    this.outcome = 0;
    this.quarantined = false;
    this.appliedIndex = 0;
    this.start = EMPTY_BYTES;
    this.end = EMPTY_BYTES;
    this.rows = EMPTY_LIST;
    this.gcThreshold = '';
  }

  static merge(m: FetchRangeResponse, r: Reader): FetchRangeResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.outcome = r.int32(); continue; }
        case 2: { if (tag !== 16) break; m.quarantined = r.bool(); continue; }
        case 3: { if (tag !== 24) break; m.appliedIndex = r.uint64(); continue; }
        case 4: { if (tag !== 34) break; m.start = r.bytes(); continue; }
        case 5: { if (tag !== 42) break; m.end = r.bytes(); continue; }
        case 6: { if (tag !== 50) break; const outer = r.enter(); if (m.rows === EMPTY_LIST) m.rows = []; (m.rows as RangeRow[]).push(RangeRow.merge(new RangeRow(), r)); r.leave(outer); continue; }
        case 7: { if (tag !== 58) break; m.gcThreshold = r.string(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: FetchRangeResponseInit, w: Writer): void {
    { const v = m.outcome; if (v !== undefined && v !== 0) { w.tag(8); w.signed(v); } }
    { const v = m.quarantined; if (v !== undefined && v) { w.tag(16); w.bool(v); } }
    { const v = m.appliedIndex; if (v !== undefined && v !== 0) { w.tag(24); w.unsigned(v); } }
    { const v = m.start; if (v !== undefined && v.length > 0) { w.tag(34); w.bytes(v); } }
    { const v = m.end; if (v !== undefined && v.length > 0) { w.tag(42); w.bytes(v); } }
    { const v = m.rows; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(50); const at = w.begin(); RangeRow.write(v[i] as RangeRowInit, w); w.end(at); } } }
    { const v = m.gcThreshold; if (v !== undefined && v !== '') { w.tag(58); w.string(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 6: return RangeRow;
      default: return undefined;
    }
  }

  static read(r: Reader): FetchRangeResponse {
    return FetchRangeResponse.merge(new FetchRangeResponse(), r);
  }

  static decode(bytes: Uint8Array): FetchRangeResponse {
    return FetchRangeResponse.merge(new FetchRangeResponse(), new Reader(bytes));
  }

  static encode(m: FetchRangeResponseInit): Uint8Array {
    return encodeWith(FetchRangeResponse.write, m);
  }
}

export const FetchRangeResponse_Outcome = {
  Retry: 0,
  Chunk: 1,
  NoCopy: 2,
  TooLarge: 3,
} as const;
/** Unknown values are kept. */
export type FetchRangeResponse_Outcome = number;

export interface RangeRowInit {
  readonly cf?: number | undefined;
  readonly key?: Uint8Array | undefined;
  readonly value?: Uint8Array | undefined;
}

export class RangeRow {
  static readonly typeName = 'tesserapb.RangeRow';
  declare cf: number;
  declare key: Uint8Array;
  declare value: Uint8Array;

  constructor() {
    this.cf = 0;
    this.key = EMPTY_BYTES;
    this.value = EMPTY_BYTES;
  }

  static merge(m: RangeRow, r: Reader): RangeRow {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.cf = r.uint32(); continue; }
        case 2: { if (tag !== 18) break; m.key = r.bytes(); continue; }
        case 3: { if (tag !== 26) break; m.value = r.bytes(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: RangeRowInit, w: Writer): void {
    { const v = m.cf; if (v !== undefined && v !== 0) { w.tag(8); w.unsigned(v); } }
    { const v = m.key; if (v !== undefined && v.length > 0) { w.tag(18); w.bytes(v); } }
    { const v = m.value; if (v !== undefined && v.length > 0) { w.tag(26); w.bytes(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): RangeRow {
    return RangeRow.merge(new RangeRow(), r);
  }

  static decode(bytes: Uint8Array): RangeRow {
    return RangeRow.merge(new RangeRow(), new Reader(bytes));
  }

  static encode(m: RangeRowInit): Uint8Array {
    return encodeWith(RangeRow.write, m);
  }
}

export interface RawComparisonInit {
  readonly key?: Uint8Array | undefined;
  readonly absent?: boolean | undefined;
  readonly value?: Uint8Array | undefined;
}

export class RawComparison {
  static readonly typeName = 'tesserapb.RawComparison';
  declare key: Uint8Array;
  declare absent: boolean;
  declare value: Uint8Array;

  constructor() {
    this.key = EMPTY_BYTES;
    this.absent = false;
    this.value = EMPTY_BYTES;
  }

  static merge(m: RawComparison, r: Reader): RawComparison {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.key = r.bytes(); continue; }
        case 2: { if (tag !== 16) break; m.absent = r.bool(); continue; }
        case 3: { if (tag !== 26) break; m.value = r.bytes(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: RawComparisonInit, w: Writer): void {
    { const v = m.key; if (v !== undefined && v.length > 0) { w.tag(10); w.bytes(v); } }
    { const v = m.absent; if (v !== undefined && v) { w.tag(16); w.bool(v); } }
    { const v = m.value; if (v !== undefined && v.length > 0) { w.tag(26); w.bytes(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): RawComparison {
    return RawComparison.merge(new RawComparison(), r);
  }

  static decode(bytes: Uint8Array): RawComparison {
    return RawComparison.merge(new RawComparison(), new Reader(bytes));
  }

  static encode(m: RawComparisonInit): Uint8Array {
    return encodeWith(RawComparison.write, m);
  }
}

export interface RawWriteInit {
  readonly key?: Uint8Array | undefined;
  readonly delete?: boolean | undefined;
  readonly value?: Uint8Array | undefined;
  readonly ttl?: number | undefined;
}

export class RawWrite {
  static readonly typeName = 'tesserapb.RawWrite';
  declare key: Uint8Array;
  declare delete: boolean;
  declare value: Uint8Array;
  declare ttl: number;

  constructor() {
    this.key = EMPTY_BYTES;
    this.delete = false;
    this.value = EMPTY_BYTES;
    this.ttl = 0;
  }

  static merge(m: RawWrite, r: Reader): RawWrite {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.key = r.bytes(); continue; }
        case 2: { if (tag !== 16) break; m.delete = r.bool(); continue; }
        case 3: { if (tag !== 26) break; m.value = r.bytes(); continue; }
        case 4: { if (tag !== 32) break; m.ttl = r.uint64Saturating(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: RawWriteInit, w: Writer): void {
    { const v = m.key; if (v !== undefined && v.length > 0) { w.tag(10); w.bytes(v); } }
    { const v = m.delete; if (v !== undefined && v) { w.tag(16); w.bool(v); } }
    { const v = m.value; if (v !== undefined && v.length > 0) { w.tag(26); w.bytes(v); } }
    { const v = m.ttl; if (v !== undefined && v !== 0) { w.tag(32); w.unsignedSaturating(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): RawWrite {
    return RawWrite.merge(new RawWrite(), r);
  }

  static decode(bytes: Uint8Array): RawWrite {
    return RawWrite.merge(new RawWrite(), new Reader(bytes));
  }

  static encode(m: RawWriteInit): Uint8Array {
    return encodeWith(RawWrite.write, m);
  }
}

export interface RawAtomicRequestInit {
  readonly context?: kvrpcpb.ContextInit | undefined;
  readonly comparisons?: readonly RawComparisonInit[] | undefined;
  readonly writes?: readonly RawWriteInit[] | undefined;
  readonly cf?: string | undefined;
}

export class RawAtomicRequest {
  static readonly typeName = 'tesserapb.RawAtomicRequest';
  declare context: kvrpcpb.Context | undefined;
  declare comparisons: readonly RawComparison[];
  declare writes: readonly RawWrite[];
  declare cf: string;

  constructor() {
    this.context = undefined;
    this.comparisons = EMPTY_LIST;
    this.writes = EMPTY_LIST;
    this.cf = '';
  }

  static merge(m: RawAtomicRequest, r: Reader): RawAtomicRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.context = kvrpcpb.Context.merge(m.context ?? new kvrpcpb.Context(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); if (m.comparisons === EMPTY_LIST) m.comparisons = []; (m.comparisons as RawComparison[]).push(RawComparison.merge(new RawComparison(), r)); r.leave(outer); continue; }
        case 3: { if (tag !== 26) break; const outer = r.enter(); if (m.writes === EMPTY_LIST) m.writes = []; (m.writes as RawWrite[]).push(RawWrite.merge(new RawWrite(), r)); r.leave(outer); continue; }
        case 4: { if (tag !== 34) break; m.cf = r.string(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: RawAtomicRequestInit, w: Writer): void {
    { const v = m.context; if (v !== undefined) { w.tag(10); const at = w.begin(); kvrpcpb.Context.write(v, w); w.end(at); } }
    { const v = m.comparisons; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(18); const at = w.begin(); RawComparison.write(v[i] as RawComparisonInit, w); w.end(at); } } }
    { const v = m.writes; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(26); const at = w.begin(); RawWrite.write(v[i] as RawWriteInit, w); w.end(at); } } }
    { const v = m.cf; if (v !== undefined && v !== '') { w.tag(34); w.string(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return kvrpcpb.Context;
      case 2: return RawComparison;
      case 3: return RawWrite;
      default: return undefined;
    }
  }

  static classOf(field: string): (new () => object) | undefined { switch (field) { case 'context': return kvrpcpb.Context; case 'comparisons': return RawComparison; case 'writes': return RawWrite; default: return undefined; } }

  static read(r: Reader): RawAtomicRequest {
    return RawAtomicRequest.merge(new RawAtomicRequest(), r);
  }

  static decode(bytes: Uint8Array): RawAtomicRequest {
    return RawAtomicRequest.merge(new RawAtomicRequest(), new Reader(bytes));
  }

  static encode(m: RawAtomicRequestInit): Uint8Array {
    return encodeWith(RawAtomicRequest.write, m);
  }
}

export interface RawAtomicResponseInit {
  readonly regionError?: errorpb.ErrorInit | undefined;
  readonly error?: string | undefined;
  readonly succeed?: boolean | undefined;
  readonly failed?: number | undefined;
  readonly absent?: boolean | undefined;
  readonly value?: Uint8Array | undefined;
}

export class RawAtomicResponse {
  static readonly typeName = 'tesserapb.RawAtomicResponse';
  declare regionError: errorpb.Error | undefined;
  declare error: string;
  declare succeed: boolean;
  declare failed: number;
  declare absent: boolean;
  declare value: Uint8Array;

  constructor() {
    this.regionError = undefined;
    this.error = '';
    this.succeed = false;
    this.failed = 0;
    this.absent = false;
    this.value = EMPTY_BYTES;
  }

  static merge(m: RawAtomicResponse, r: Reader): RawAtomicResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.regionError = errorpb.Error.merge(m.regionError ?? new errorpb.Error(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; m.error = r.string(); continue; }
        case 3: { if (tag !== 24) break; m.succeed = r.bool(); continue; }
        case 4: { if (tag !== 32) break; m.failed = r.uint32(); continue; }
        case 5: { if (tag !== 40) break; m.absent = r.bool(); continue; }
        case 6: { if (tag !== 50) break; m.value = r.bytes(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: RawAtomicResponseInit, w: Writer): void {
    { const v = m.regionError; if (v !== undefined) { w.tag(10); const at = w.begin(); errorpb.Error.write(v, w); w.end(at); } }
    { const v = m.error; if (v !== undefined && v !== '') { w.tag(18); w.string(v); } }
    { const v = m.succeed; if (v !== undefined && v) { w.tag(24); w.bool(v); } }
    { const v = m.failed; if (v !== undefined && v !== 0) { w.tag(32); w.unsigned(v); } }
    { const v = m.absent; if (v !== undefined && v) { w.tag(40); w.bool(v); } }
    { const v = m.value; if (v !== undefined && v.length > 0) { w.tag(50); w.bytes(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return errorpb.Error;
      default: return undefined;
    }
  }

  static read(r: Reader): RawAtomicResponse {
    return RawAtomicResponse.merge(new RawAtomicResponse(), r);
  }

  static decode(bytes: Uint8Array): RawAtomicResponse {
    return RawAtomicResponse.merge(new RawAtomicResponse(), new Reader(bytes));
  }

  static encode(m: RawAtomicResponseInit): Uint8Array {
    return encodeWith(RawAtomicResponse.write, m);
  }
}

export interface UserListRequestInit {
  readonly header?: pdpb.RequestHeaderInit | undefined;
  readonly revision?: number | undefined;
}

export class UserListRequest {
  static readonly typeName = 'tesserapb.UserListRequest';
  declare header: pdpb.RequestHeader | undefined;
  declare revision: number;

  constructor() {
    this.header = undefined;
    this.revision = 0;
  }

  static merge(m: UserListRequest, r: Reader): UserListRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.header = pdpb.RequestHeader.merge(m.header ?? new pdpb.RequestHeader(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 16) break; m.revision = r.uint64Saturating(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: UserListRequestInit, w: Writer): void {
    { const v = m.header; if (v !== undefined) { w.tag(10); const at = w.begin(); pdpb.RequestHeader.write(v, w); w.end(at); } }
    { const v = m.revision; if (v !== undefined && v !== 0) { w.tag(16); w.unsigned(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return pdpb.RequestHeader;
      default: return undefined;
    }
  }

  static read(r: Reader): UserListRequest {
    return UserListRequest.merge(new UserListRequest(), r);
  }

  static decode(bytes: Uint8Array): UserListRequest {
    return UserListRequest.merge(new UserListRequest(), new Reader(bytes));
  }

  static encode(m: UserListRequestInit): Uint8Array {
    return encodeWith(UserListRequest.write, m);
  }
}

export interface UserListResponseInit {
  readonly header?: pdpb.ResponseHeaderInit | undefined;
  readonly revision?: number | undefined;
  readonly users?: Uint8Array | undefined;
}

export class UserListResponse {
  static readonly typeName = 'tesserapb.UserListResponse';
  declare header: pdpb.ResponseHeader | undefined;
  declare revision: number;
  declare users: Uint8Array;

  constructor() {
    this.header = undefined;
    this.revision = 0;
    this.users = EMPTY_BYTES;
  }

  static merge(m: UserListResponse, r: Reader): UserListResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.header = pdpb.ResponseHeader.merge(m.header ?? new pdpb.ResponseHeader(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 16) break; m.revision = r.uint64Saturating(); continue; }
        case 3: { if (tag !== 26) break; m.users = r.bytes(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: UserListResponseInit, w: Writer): void {
    { const v = m.header; if (v !== undefined) { w.tag(10); const at = w.begin(); pdpb.ResponseHeader.write(v, w); w.end(at); } }
    { const v = m.revision; if (v !== undefined && v !== 0) { w.tag(16); w.unsigned(v); } }
    { const v = m.users; if (v !== undefined && v.length > 0) { w.tag(26); w.bytes(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return pdpb.ResponseHeader;
      default: return undefined;
    }
  }

  static read(r: Reader): UserListResponse {
    return UserListResponse.merge(new UserListResponse(), r);
  }

  static decode(bytes: Uint8Array): UserListResponse {
    return UserListResponse.merge(new UserListResponse(), new Reader(bytes));
  }

  static encode(m: UserListResponseInit): Uint8Array {
    return encodeWith(UserListResponse.write, m);
  }
}

export interface ManifestChecksumInit {
  readonly sha256?: Uint8Array | undefined;
}

export class ManifestChecksum {
  static readonly typeName = 'tesserapb.ManifestChecksum';
  declare sha256: Uint8Array;

  constructor() {
    this.sha256 = EMPTY_BYTES;
  }

  static merge(m: ManifestChecksum, r: Reader): ManifestChecksum {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1010: { if (tag !== 8082) break; m.sha256 = r.bytes(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: ManifestChecksumInit, w: Writer): void {
    { const v = m.sha256; if (v !== undefined && v.length > 0) { w.tag(8082); w.bytes(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): ManifestChecksum {
    return ManifestChecksum.merge(new ManifestChecksum(), r);
  }

  static decode(bytes: Uint8Array): ManifestChecksum {
    return ManifestChecksum.merge(new ManifestChecksum(), new Reader(bytes));
  }

  static encode(m: ManifestChecksumInit): Uint8Array {
    return encodeWith(ManifestChecksum.write, m);
  }
}

export interface ManifestExtrasInit {
  readonly finishedTs?: bigint | undefined;
  readonly deletedRanges?: readonly DeletedRangeInit[] | undefined;
  readonly contentsJson?: string | undefined;
  readonly markTs?: bigint | undefined;
  readonly startId?: number | undefined;
  readonly restarts?: readonly RestartInit[] | undefined;
  readonly state?: readonly RangeChecksumInit[] | undefined;
}

export class ManifestExtras {
  static readonly typeName = 'tesserapb.ManifestExtras';
  declare finishedTs: bigint;
  declare deletedRanges: readonly DeletedRange[];
  declare contentsJson: string;
  declare markTs: bigint;
  declare startId: number;
  declare restarts: readonly Restart[];
  declare state: readonly RangeChecksum[];

  constructor() {
    this.finishedTs = 0n;
    this.deletedRanges = EMPTY_LIST;
    this.contentsJson = '';
    this.markTs = 0n;
    this.startId = 0;
    this.restarts = EMPTY_LIST;
    this.state = EMPTY_LIST;
  }

  static merge(m: ManifestExtras, r: Reader): ManifestExtras {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1011: { if (tag !== 8088) break; m.finishedTs = r.uint64Big(); continue; }
        case 1012: { if (tag !== 8098) break; const outer = r.enter(); if (m.deletedRanges === EMPTY_LIST) m.deletedRanges = []; (m.deletedRanges as DeletedRange[]).push(DeletedRange.merge(new DeletedRange(), r)); r.leave(outer); continue; }
        case 1013: { if (tag !== 8106) break; m.contentsJson = r.string(); continue; }
        case 1014: { if (tag !== 8112) break; m.markTs = r.uint64Big(); continue; }
        case 1016: { if (tag !== 8128) break; m.startId = r.uint32(); continue; }
        case 1015: { if (tag !== 8122) break; const outer = r.enter(); if (m.restarts === EMPTY_LIST) m.restarts = []; (m.restarts as Restart[]).push(Restart.merge(new Restart(), r)); r.leave(outer); continue; }
        case 1030: { if (tag !== 8242) break; const outer = r.enter(); if (m.state === EMPTY_LIST) m.state = []; (m.state as RangeChecksum[]).push(RangeChecksum.merge(new RangeChecksum(), r)); r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: ManifestExtrasInit, w: Writer): void {
    { const v = m.finishedTs; if (v !== undefined && v !== 0n) { w.tag(8088); w.big(v); } }
    { const v = m.deletedRanges; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(8098); const at = w.begin(); DeletedRange.write(v[i] as DeletedRangeInit, w); w.end(at); } } }
    { const v = m.contentsJson; if (v !== undefined && v !== '') { w.tag(8106); w.string(v); } }
    { const v = m.markTs; if (v !== undefined && v !== 0n) { w.tag(8112); w.big(v); } }
    { const v = m.startId; if (v !== undefined && v !== 0) { w.tag(8128); w.unsigned(v); } }
    { const v = m.restarts; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(8122); const at = w.begin(); Restart.write(v[i] as RestartInit, w); w.end(at); } } }
    { const v = m.state; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(8242); const at = w.begin(); RangeChecksum.write(v[i] as RangeChecksumInit, w); w.end(at); } } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1012: return DeletedRange;
      case 1015: return Restart;
      case 1030: return RangeChecksum;
      default: return undefined;
    }
  }

  static read(r: Reader): ManifestExtras {
    return ManifestExtras.merge(new ManifestExtras(), r);
  }

  static decode(bytes: Uint8Array): ManifestExtras {
    return ManifestExtras.merge(new ManifestExtras(), new Reader(bytes));
  }

  static encode(m: ManifestExtrasInit): Uint8Array {
    return encodeWith(ManifestExtras.write, m);
  }
}

export interface RangeChecksumInit {
  readonly startKey?: Uint8Array | undefined;
  readonly endKey?: Uint8Array | undefined;
  readonly pairs?: number | undefined;
  readonly bytes?: number | undefined;
  readonly crc64xor?: bigint | undefined;
  readonly fingerprint?: bigint | undefined;
}

export class RangeChecksum {
  static readonly typeName = 'tesserapb.RangeChecksum';
  declare startKey: Uint8Array;
  declare endKey: Uint8Array;
  declare pairs: number;
  declare bytes: number;
  declare crc64xor: bigint;
  declare fingerprint: bigint;

  constructor() {
    this.startKey = EMPTY_BYTES;
    this.endKey = EMPTY_BYTES;
    this.pairs = 0;
    this.bytes = 0;
    this.crc64xor = 0n;
    this.fingerprint = 0n;
  }

  static merge(m: RangeChecksum, r: Reader): RangeChecksum {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.startKey = r.bytes(); continue; }
        case 2: { if (tag !== 18) break; m.endKey = r.bytes(); continue; }
        case 3: { if (tag !== 24) break; m.pairs = r.uint64Saturating(); continue; }
        case 4: { if (tag !== 32) break; m.bytes = r.uint64Saturating(); continue; }
        case 5: { if (tag !== 41) break; m.crc64xor = r.fixed64Big(); continue; }
        case 6: { if (tag !== 49) break; m.fingerprint = r.fixed64Big(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: RangeChecksumInit, w: Writer): void {
    { const v = m.startKey; if (v !== undefined && v.length > 0) { w.tag(10); w.bytes(v); } }
    { const v = m.endKey; if (v !== undefined && v.length > 0) { w.tag(18); w.bytes(v); } }
    { const v = m.pairs; if (v !== undefined && v !== 0) { w.tag(24); w.unsigned(v); } }
    { const v = m.bytes; if (v !== undefined && v !== 0) { w.tag(32); w.unsigned(v); } }
    { const v = m.crc64xor; if (v !== undefined && v !== 0n) { w.tag(41); w.fixed64(v); } }
    { const v = m.fingerprint; if (v !== undefined && v !== 0n) { w.tag(49); w.fixed64(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): RangeChecksum {
    return RangeChecksum.merge(new RangeChecksum(), r);
  }

  static decode(bytes: Uint8Array): RangeChecksum {
    return RangeChecksum.merge(new RangeChecksum(), new Reader(bytes));
  }

  static encode(m: RangeChecksumInit): Uint8Array {
    return encodeWith(RangeChecksum.write, m);
  }
}

export interface DeletedRangeInit {
  readonly startKey?: Uint8Array | undefined;
  readonly endKey?: Uint8Array | undefined;
}

export class DeletedRange {
  static readonly typeName = 'tesserapb.DeletedRange';
  declare startKey: Uint8Array;
  declare endKey: Uint8Array;

  constructor() {
    this.startKey = EMPTY_BYTES;
    this.endKey = EMPTY_BYTES;
  }

  static merge(m: DeletedRange, r: Reader): DeletedRange {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.startKey = r.bytes(); continue; }
        case 2: { if (tag !== 18) break; m.endKey = r.bytes(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: DeletedRangeInit, w: Writer): void {
    { const v = m.startKey; if (v !== undefined && v.length > 0) { w.tag(10); w.bytes(v); } }
    { const v = m.endKey; if (v !== undefined && v.length > 0) { w.tag(18); w.bytes(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): DeletedRange {
    return DeletedRange.merge(new DeletedRange(), r);
  }

  static decode(bytes: Uint8Array): DeletedRange {
    return DeletedRange.merge(new DeletedRange(), new Reader(bytes));
  }

  static encode(m: DeletedRangeInit): Uint8Array {
    return encodeWith(DeletedRange.write, m);
  }
}

export interface LogChainInit {
  readonly previous?: string | undefined;
  readonly checksum?: Uint8Array | undefined;
}

export class LogChain {
  static readonly typeName = 'tesserapb.LogChain';
  declare previous: string;
  declare checksum: Uint8Array;

  constructor() {
    this.previous = '';
    this.checksum = EMPTY_BYTES;
  }

  static merge(m: LogChain, r: Reader): LogChain {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1000: { if (tag !== 8002) break; m.previous = r.string(); continue; }
        case 1001: { if (tag !== 8010) break; m.checksum = r.bytes(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: LogChainInit, w: Writer): void {
    { const v = m.previous; if (v !== undefined && v !== '') { w.tag(8002); w.string(v); } }
    { const v = m.checksum; if (v !== undefined && v.length > 0) { w.tag(8010); w.bytes(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): LogChain {
    return LogChain.merge(new LogChain(), r);
  }

  static decode(bytes: Uint8Array): LogChain {
    return LogChain.merge(new LogChain(), new Reader(bytes));
  }

  static encode(m: LogChainInit): Uint8Array {
    return encodeWith(LogChain.write, m);
  }
}

export interface LogTablesInit {
  readonly ingestedTs?: bigint | undefined;
}

export class LogTables {
  static readonly typeName = 'tesserapb.LogTables';
  declare ingestedTs: bigint;

  constructor() {
    this.ingestedTs = 0n;
  }

  static merge(m: LogTables, r: Reader): LogTables {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1002: { if (tag !== 8016) break; m.ingestedTs = r.uint64Big(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: LogTablesInit, w: Writer): void {
    { const v = m.ingestedTs; if (v !== undefined && v !== 0n) { w.tag(8016); w.big(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): LogTables {
    return LogTables.merge(new LogTables(), r);
  }

  static decode(bytes: Uint8Array): LogTables {
    return LogTables.merge(new LogTables(), new Reader(bytes));
  }

  static encode(m: LogTablesInit): Uint8Array {
    return encodeWith(LogTables.write, m);
  }
}

export interface RangeDeletionInit {
  readonly startKey?: Uint8Array | undefined;
  readonly endKey?: Uint8Array | undefined;
  readonly ts?: bigint | undefined;
  readonly endTs?: bigint | undefined;
  readonly loggedTs?: bigint | undefined;
  readonly completed?: boolean | undefined;
  readonly emptyUntilTs?: bigint | undefined;
  readonly isGarbage?: boolean | undefined;
}

export class RangeDeletion {
  static readonly typeName = 'tesserapb.RangeDeletion';
  declare startKey: Uint8Array;
  declare endKey: Uint8Array;
  declare ts: bigint;
  declare endTs: bigint;
  declare loggedTs: bigint;
  declare completed: boolean;
  declare emptyUntilTs: bigint;
  declare isGarbage: boolean;

  constructor() {
    this.startKey = EMPTY_BYTES;
    this.endKey = EMPTY_BYTES;
    this.ts = 0n;
    this.endTs = 0n;
    this.loggedTs = 0n;
    this.completed = false;
    this.emptyUntilTs = 0n;
    this.isGarbage = false;
  }

  static merge(m: RangeDeletion, r: Reader): RangeDeletion {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.startKey = r.bytes(); continue; }
        case 2: { if (tag !== 18) break; m.endKey = r.bytes(); continue; }
        case 3: { if (tag !== 24) break; m.ts = r.uint64Big(); continue; }
        case 4: { if (tag !== 32) break; m.endTs = r.uint64Big(); continue; }
        case 5: { if (tag !== 40) break; m.loggedTs = r.uint64Big(); continue; }
        case 6: { if (tag !== 48) break; m.completed = r.bool(); continue; }
        case 7: { if (tag !== 56) break; m.emptyUntilTs = r.uint64Big(); continue; }
        case 8: { if (tag !== 64) break; m.isGarbage = r.bool(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: RangeDeletionInit, w: Writer): void {
    { const v = m.startKey; if (v !== undefined && v.length > 0) { w.tag(10); w.bytes(v); } }
    { const v = m.endKey; if (v !== undefined && v.length > 0) { w.tag(18); w.bytes(v); } }
    { const v = m.ts; if (v !== undefined && v !== 0n) { w.tag(24); w.big(v); } }
    { const v = m.endTs; if (v !== undefined && v !== 0n) { w.tag(32); w.big(v); } }
    { const v = m.loggedTs; if (v !== undefined && v !== 0n) { w.tag(40); w.big(v); } }
    { const v = m.completed; if (v !== undefined && v) { w.tag(48); w.bool(v); } }
    { const v = m.emptyUntilTs; if (v !== undefined && v !== 0n) { w.tag(56); w.big(v); } }
    { const v = m.isGarbage; if (v !== undefined && v) { w.tag(64); w.bool(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): RangeDeletion {
    return RangeDeletion.merge(new RangeDeletion(), r);
  }

  static decode(bytes: Uint8Array): RangeDeletion {
    return RangeDeletion.merge(new RangeDeletion(), new Reader(bytes));
  }

  static encode(m: RangeDeletionInit): Uint8Array {
    return encodeWith(RangeDeletion.write, m);
  }
}

export interface IngestionInit {
  readonly startKey?: Uint8Array | undefined;
  readonly endKey?: Uint8Array | undefined;
  readonly ts?: bigint | undefined;
  readonly endTs?: bigint | undefined;
  readonly oldestTs?: bigint | undefined;
  readonly completed?: boolean | undefined;
  readonly logTaskId?: number | undefined;
  readonly hasDeletes?: boolean | undefined;
}

export class Ingestion {
  static readonly typeName = 'tesserapb.Ingestion';
  declare startKey: Uint8Array;
  declare endKey: Uint8Array;
  declare ts: bigint;
  declare endTs: bigint;
  declare oldestTs: bigint;
  declare completed: boolean;
  declare logTaskId: number;
  declare hasDeletes: boolean;

  constructor() {
    this.startKey = EMPTY_BYTES;
    this.endKey = EMPTY_BYTES;
    this.ts = 0n;
    this.endTs = 0n;
    this.oldestTs = 0n;
    this.completed = false;
    this.logTaskId = 0;
    this.hasDeletes = false;
  }

  static merge(m: Ingestion, r: Reader): Ingestion {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.startKey = r.bytes(); continue; }
        case 2: { if (tag !== 18) break; m.endKey = r.bytes(); continue; }
        case 3: { if (tag !== 24) break; m.ts = r.uint64Big(); continue; }
        case 4: { if (tag !== 32) break; m.endTs = r.uint64Big(); continue; }
        case 5: { if (tag !== 40) break; m.oldestTs = r.uint64Big(); continue; }
        case 6: { if (tag !== 48) break; m.completed = r.bool(); continue; }
        case 7: { if (tag !== 56) break; m.logTaskId = r.uint64(); continue; }
        case 8: { if (tag !== 64) break; m.hasDeletes = r.bool(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: IngestionInit, w: Writer): void {
    { const v = m.startKey; if (v !== undefined && v.length > 0) { w.tag(10); w.bytes(v); } }
    { const v = m.endKey; if (v !== undefined && v.length > 0) { w.tag(18); w.bytes(v); } }
    { const v = m.ts; if (v !== undefined && v !== 0n) { w.tag(24); w.big(v); } }
    { const v = m.endTs; if (v !== undefined && v !== 0n) { w.tag(32); w.big(v); } }
    { const v = m.oldestTs; if (v !== undefined && v !== 0n) { w.tag(40); w.big(v); } }
    { const v = m.completed; if (v !== undefined && v) { w.tag(48); w.bool(v); } }
    { const v = m.logTaskId; if (v !== undefined && v !== 0) { w.tag(56); w.unsigned(v); } }
    { const v = m.hasDeletes; if (v !== undefined && v) { w.tag(64); w.bool(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): Ingestion {
    return Ingestion.merge(new Ingestion(), r);
  }

  static decode(bytes: Uint8Array): Ingestion {
    return Ingestion.merge(new Ingestion(), new Reader(bytes));
  }

  static encode(m: IngestionInit): Uint8Array {
    return encodeWith(Ingestion.write, m);
  }
}

export interface RestartInit {
  readonly lastMarkTs?: bigint | undefined;
  readonly gapStartTs?: bigint | undefined;
  readonly gapEndTs?: bigint | undefined;
  readonly startId?: number | undefined;
}

export class Restart {
  static readonly typeName = 'tesserapb.Restart';
  declare lastMarkTs: bigint;
  declare gapStartTs: bigint;
  declare gapEndTs: bigint;
  declare startId: number;

  constructor() {
    this.lastMarkTs = 0n;
    this.gapStartTs = 0n;
    this.gapEndTs = 0n;
    this.startId = 0;
  }

  static merge(m: Restart, r: Reader): Restart {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.lastMarkTs = r.uint64Big(); continue; }
        case 2: { if (tag !== 16) break; m.gapStartTs = r.uint64Big(); continue; }
        case 3: { if (tag !== 24) break; m.gapEndTs = r.uint64Big(); continue; }
        case 4: { if (tag !== 32) break; m.startId = r.uint32(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: RestartInit, w: Writer): void {
    { const v = m.lastMarkTs; if (v !== undefined && v !== 0n) { w.tag(8); w.big(v); } }
    { const v = m.gapStartTs; if (v !== undefined && v !== 0n) { w.tag(16); w.big(v); } }
    { const v = m.gapEndTs; if (v !== undefined && v !== 0n) { w.tag(24); w.big(v); } }
    { const v = m.startId; if (v !== undefined && v !== 0) { w.tag(32); w.unsigned(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): Restart {
    return Restart.merge(new Restart(), r);
  }

  static decode(bytes: Uint8Array): Restart {
    return Restart.merge(new Restart(), new Reader(bytes));
  }

  static encode(m: RestartInit): Uint8Array {
    return encodeWith(Restart.write, m);
  }
}

export interface LogRangeDeletionsInit {
  readonly deletions?: readonly RangeDeletionInit[] | undefined;
}

export class LogRangeDeletions {
  static readonly typeName = 'tesserapb.LogRangeDeletions';
  declare deletions: readonly RangeDeletion[];

  constructor() {
    this.deletions = EMPTY_LIST;
  }

  static merge(m: LogRangeDeletions, r: Reader): LogRangeDeletions {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1003: { if (tag !== 8026) break; const outer = r.enter(); if (m.deletions === EMPTY_LIST) m.deletions = []; (m.deletions as RangeDeletion[]).push(RangeDeletion.merge(new RangeDeletion(), r)); r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: LogRangeDeletionsInit, w: Writer): void {
    { const v = m.deletions; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(8026); const at = w.begin(); RangeDeletion.write(v[i] as RangeDeletionInit, w); w.end(at); } } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1003: return RangeDeletion;
      default: return undefined;
    }
  }

  static read(r: Reader): LogRangeDeletions {
    return LogRangeDeletions.merge(new LogRangeDeletions(), r);
  }

  static decode(bytes: Uint8Array): LogRangeDeletions {
    return LogRangeDeletions.merge(new LogRangeDeletions(), new Reader(bytes));
  }

  static encode(m: LogRangeDeletionsInit): Uint8Array {
    return encodeWith(LogRangeDeletions.write, m);
  }
}

export const Tessera = {
  RawAtomic: {
    path: '/tesserapb.Tessera/RawAtomic',
    clientStreaming: false,
    serverStreaming: false,
    request: RawAtomicRequest,
    response: RawAtomicResponse,
  },
  RefreshWriteFence: {
    path: '/tesserapb.Tessera/RefreshWriteFence',
    clientStreaming: false,
    serverStreaming: false,
    request: RefreshWriteFenceRequest,
    response: RefreshWriteFenceResponse,
  },
  FenceRange: {
    path: '/tesserapb.Tessera/FenceRange',
    clientStreaming: false,
    serverStreaming: false,
    request: FenceRangeRequest,
    response: FenceRangeResponse,
  },
  ScanRangeLocks: {
    path: '/tesserapb.Tessera/ScanRangeLocks',
    clientStreaming: false,
    serverStreaming: false,
    request: ScanRangeLocksRequest,
    response: kvrpcpb.ScanLockResponse,
  },
  CheckReads: {
    path: '/tesserapb.Tessera/CheckReads',
    clientStreaming: false,
    serverStreaming: false,
    request: CheckReadsRequest,
    response: CheckReadsResponse,
  },
} as const satisfies Service;

export const Repair = {
  FetchRange: {
    path: '/tesserapb.Repair/FetchRange',
    clientStreaming: false,
    serverStreaming: false,
    request: FetchRangeRequest,
    response: FetchRangeResponse,
  },
  GetChecksums: {
    path: '/tesserapb.Repair/GetChecksums',
    clientStreaming: false,
    serverStreaming: false,
    request: GetChecksumsRequest,
    response: GetChecksumsResponse,
  },
  Survey: {
    path: '/tesserapb.Repair/Survey',
    clientStreaming: false,
    serverStreaming: false,
    request: SurveyRequest,
    response: StoreSurvey,
  },
  Witness: {
    path: '/tesserapb.Repair/Witness',
    clientStreaming: false,
    serverStreaming: false,
    request: WitnessRequest,
    response: WitnessResponse,
  },
} as const satisfies Service;

export const UserList = {
  Get: {
    path: '/tesserapb.UserList/Get',
    clientStreaming: false,
    serverStreaming: false,
    request: UserListRequest,
    response: UserListResponse,
  },
} as const satisfies Service;
