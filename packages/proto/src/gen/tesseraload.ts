// Generated from proto/tesseraload.proto by tools/gen-proto. Do not edit: change the .proto file and run npm run gen.
import { EMPTY_BYTES } from '@tessera/base';
import { EMPTY_LIST, encodeWith, type FieldShape, Reader, type Writer } from '../runtime/index.ts';

export interface StoreLoadInit {
  readonly cpu?: number | undefined;
  readonly otherWork?: number | undefined;
  readonly peers?: readonly PeerLoadInit[] | undefined;
  readonly seconds?: number | undefined;
}

export class StoreLoad {
  static readonly typeName = 'tesseraload.StoreLoad';
  declare cpu: number;
  declare otherWork: number;
  declare peers: readonly PeerLoad[];
  declare seconds: number;

  constructor() {
    this.cpu = 0;
    this.otherWork = 0;
    this.peers = EMPTY_LIST;
    this.seconds = 0;
  }

  static merge(m: StoreLoad, r: Reader): StoreLoad {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 9) break; m.cpu = r.double(); continue; }
        case 2: { if (tag !== 17) break; m.otherWork = r.double(); continue; }
        case 3: { if (tag !== 26) break; const outer = r.enter(); if (m.peers === EMPTY_LIST) m.peers = []; (m.peers as PeerLoad[]).push(PeerLoad.merge(new PeerLoad(), r)); r.leave(outer); continue; }
        case 4: { if (tag !== 33) break; m.seconds = r.double(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: StoreLoadInit, w: Writer): void {
    { const v = m.cpu; if (v !== undefined && v !== 0) { w.tag(9); w.double(v); } }
    { const v = m.otherWork; if (v !== undefined && v !== 0) { w.tag(17); w.double(v); } }
    { const v = m.peers; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(26); const at = w.begin(); PeerLoad.write(v[i] as PeerLoadInit, w); w.end(at); } } }
    { const v = m.seconds; if (v !== undefined && v !== 0) { w.tag(33); w.double(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 3: return PeerLoad;
      default: return undefined;
    }
  }

  static read(r: Reader): StoreLoad {
    return StoreLoad.merge(new StoreLoad(), r);
  }

  static decode(bytes: Uint8Array): StoreLoad {
    return StoreLoad.merge(new StoreLoad(), new Reader(bytes));
  }

  static encode(m: StoreLoadInit): Uint8Array {
    return encodeWith(StoreLoad.write, m);
  }
}

export interface PeerLoadInit {
  readonly regionId?: number | undefined;
  readonly version?: number | undefined;
  readonly isLeader?: boolean | undefined;
  readonly work?: number | undefined;
  readonly isProvisional?: boolean | undefined;
  readonly splitPoints?: readonly SplitPointInit[] | undefined;
}

export class PeerLoad {
  static readonly typeName = 'tesseraload.PeerLoad';
  declare regionId: number;
  declare version: number;
  declare isLeader: boolean;
  declare work: number;
  declare isProvisional: boolean;
  declare splitPoints: readonly SplitPoint[];

  constructor() {
    this.regionId = 0;
    this.version = 0;
    this.isLeader = false;
    this.work = 0;
    this.isProvisional = false;
    this.splitPoints = EMPTY_LIST;
  }

  static merge(m: PeerLoad, r: Reader): PeerLoad {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.regionId = r.uint64(); continue; }
        case 2: { if (tag !== 16) break; m.version = r.uint64Saturating(); continue; }
        case 3: { if (tag !== 24) break; m.isLeader = r.bool(); continue; }
        case 4: { if (tag !== 33) break; m.work = r.double(); continue; }
        case 5: { if (tag !== 40) break; m.isProvisional = r.bool(); continue; }
        case 6: { if (tag !== 50) break; const outer = r.enter(); if (m.splitPoints === EMPTY_LIST) m.splitPoints = []; (m.splitPoints as SplitPoint[]).push(SplitPoint.merge(new SplitPoint(), r)); r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: PeerLoadInit, w: Writer): void {
    { const v = m.regionId; if (v !== undefined && v !== 0) { w.tag(8); w.unsigned(v); } }
    { const v = m.version; if (v !== undefined && v !== 0) { w.tag(16); w.unsigned(v); } }
    { const v = m.isLeader; if (v !== undefined && v) { w.tag(24); w.bool(v); } }
    { const v = m.work; if (v !== undefined && v !== 0) { w.tag(33); w.double(v); } }
    { const v = m.isProvisional; if (v !== undefined && v) { w.tag(40); w.bool(v); } }
    { const v = m.splitPoints; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(50); const at = w.begin(); SplitPoint.write(v[i] as SplitPointInit, w); w.end(at); } } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 6: return SplitPoint;
      default: return undefined;
    }
  }

  static read(r: Reader): PeerLoad {
    return PeerLoad.merge(new PeerLoad(), r);
  }

  static decode(bytes: Uint8Array): PeerLoad {
    return PeerLoad.merge(new PeerLoad(), new Reader(bytes));
  }

  static encode(m: PeerLoadInit): Uint8Array {
    return encodeWith(PeerLoad.write, m);
  }
}

export interface SplitPointInit {
  readonly key?: Uint8Array | undefined;
  readonly share?: number | undefined;
}

export class SplitPoint {
  static readonly typeName = 'tesseraload.SplitPoint';
  declare key: Uint8Array;
  declare share: number;

  constructor() {
    this.key = EMPTY_BYTES;
    this.share = 0;
  }

  static merge(m: SplitPoint, r: Reader): SplitPoint {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.key = r.bytes(); continue; }
        case 2: { if (tag !== 17) break; m.share = r.double(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: SplitPointInit, w: Writer): void {
    { const v = m.key; if (v !== undefined && v.length > 0) { w.tag(10); w.bytes(v); } }
    { const v = m.share; if (v !== undefined && v !== 0) { w.tag(17); w.double(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): SplitPoint {
    return SplitPoint.merge(new SplitPoint(), r);
  }

  static decode(bytes: Uint8Array): SplitPoint {
    return SplitPoint.merge(new SplitPoint(), new Reader(bytes));
  }

  static encode(m: SplitPointInit): Uint8Array {
    return encodeWith(SplitPoint.write, m);
  }
}

export interface SplitLimitsInit {
  readonly maxBytes?: number | undefined;
  readonly splitBytes?: number | undefined;
  readonly maxKeys?: number | undefined;
  readonly splitKeys?: number | undefined;
}

export class SplitLimits {
  static readonly typeName = 'tesseraload.SplitLimits';
  declare maxBytes: number;
  declare splitBytes: number;
  declare maxKeys: number;
  declare splitKeys: number;

  constructor() {
    this.maxBytes = 0;
    this.splitBytes = 0;
    this.maxKeys = 0;
    this.splitKeys = 0;
  }

  static merge(m: SplitLimits, r: Reader): SplitLimits {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.maxBytes = r.uint64Saturating(); continue; }
        case 2: { if (tag !== 16) break; m.splitBytes = r.uint64Saturating(); continue; }
        case 3: { if (tag !== 24) break; m.maxKeys = r.uint64Saturating(); continue; }
        case 4: { if (tag !== 32) break; m.splitKeys = r.uint64Saturating(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: SplitLimitsInit, w: Writer): void {
    { const v = m.maxBytes; if (v !== undefined && v !== 0) { w.tag(8); w.unsigned(v); } }
    { const v = m.splitBytes; if (v !== undefined && v !== 0) { w.tag(16); w.unsigned(v); } }
    { const v = m.maxKeys; if (v !== undefined && v !== 0) { w.tag(24); w.unsigned(v); } }
    { const v = m.splitKeys; if (v !== undefined && v !== 0) { w.tag(32); w.unsigned(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): SplitLimits {
    return SplitLimits.merge(new SplitLimits(), r);
  }

  static decode(bytes: Uint8Array): SplitLimits {
    return SplitLimits.merge(new SplitLimits(), new Reader(bytes));
  }

  static encode(m: SplitLimitsInit): Uint8Array {
    return encodeWith(SplitLimits.write, m);
  }
}
