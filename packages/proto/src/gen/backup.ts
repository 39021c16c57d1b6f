// Generated from proto/backup.proto by tools/gen-proto. Do not edit: change the .proto file and run npm run gen.
import { EMPTY_BYTES } from '@tessera/base';
import { EMPTY_LIST, EMPTY_MAP, encodeWith, type FieldShape, Reader, type Writer } from '../runtime/index.ts';
import type { Service } from '../runtime/types.ts';
import * as encryptionpb from './encryptionpb.ts';
import * as errorpb from './errorpb.ts';
import * as kvrpcpb from './kvrpcpb.ts';
import * as metapb from './metapb.ts';

export const PrepareSnapshotBackupRequestType = {
  UpdateLease: 0,
  WaitApply: 1,
  Finish: 2,
} as const;
/** Unknown values are kept. */
export type PrepareSnapshotBackupRequestType = number;

export const PrepareSnapshotBackupEventType = {
  WaitApplyDone: 0,
  UpdateLeaseResult: 1,
} as const;
/** Unknown values are kept. */
export type PrepareSnapshotBackupEventType = number;

export const CompressionType = {
  UNKNOWN: 0,
  LZ4: 1,
  SNAPPY: 2,
  ZSTD: 3,
} as const;
/** Unknown values are kept. */
export type CompressionType = number;

export const BackupMode = {
  SCAN: 0,
  FILE: 1,
} as const;
/** Unknown values are kept. */
export type BackupMode = number;

export const MetaVersion = {
  V1: 0,
  V2: 1,
} as const;
/** Unknown values are kept. */
export type MetaVersion = number;

export const FileType = {
  Delete: 0,
  Put: 1,
} as const;
/** Unknown values are kept. */
export type FileType = number;

export interface PrepareSnapshotBackupRequestInit {
  readonly ty?: PrepareSnapshotBackupRequestType | undefined;
  readonly regions?: readonly metapb.RegionInit[] | undefined;
  readonly leaseInSeconds?: number | undefined;
}

export class PrepareSnapshotBackupRequest {
  static readonly typeName = 'backup.PrepareSnapshotBackupRequest';
  declare ty: PrepareSnapshotBackupRequestType;
  declare regions: readonly metapb.Region[];
  declare leaseInSeconds: number;

  constructor() {
    this.ty = 0;
    this.regions = EMPTY_LIST;
    this.leaseInSeconds = 0;
  }

  static merge(m: PrepareSnapshotBackupRequest, r: Reader): PrepareSnapshotBackupRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.ty = r.int32(); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); if (m.regions === EMPTY_LIST) m.regions = []; (m.regions as metapb.Region[]).push(metapb.Region.merge(new metapb.Region(), r)); r.leave(outer); continue; }
        case 3: { if (tag !== 24) break; m.leaseInSeconds = r.uint64Saturating(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: PrepareSnapshotBackupRequestInit, w: Writer): void {
    { const v = m.ty; if (v !== undefined && v !== 0) { w.tag(8); w.signed(v); } }
    { const v = m.regions; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(18); const at = w.begin(); metapb.Region.write(v[i] as metapb.RegionInit, w); w.end(at); } } }
    { const v = m.leaseInSeconds; if (v !== undefined && v !== 0) { w.tag(24); w.unsignedSaturating(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 2: return metapb.Region;
      default: return undefined;
    }
  }

  static read(r: Reader): PrepareSnapshotBackupRequest {
    return PrepareSnapshotBackupRequest.merge(new PrepareSnapshotBackupRequest(), r);
  }

  static decode(bytes: Uint8Array): PrepareSnapshotBackupRequest {
    return PrepareSnapshotBackupRequest.merge(new PrepareSnapshotBackupRequest(), new Reader(bytes));
  }

  static encode(m: PrepareSnapshotBackupRequestInit): Uint8Array {
    return encodeWith(PrepareSnapshotBackupRequest.write, m);
  }
}

export interface PrepareSnapshotBackupResponseInit {
  readonly ty?: PrepareSnapshotBackupEventType | undefined;
  readonly region?: metapb.RegionInit | undefined;
  readonly error?: errorpb.ErrorInit | undefined;
  readonly lastLeaseIsValid?: boolean | undefined;
}

export class PrepareSnapshotBackupResponse {
  static readonly typeName = 'backup.PrepareSnapshotBackupResponse';
  declare ty: PrepareSnapshotBackupEventType;
  declare region: metapb.Region | undefined;
  declare error: errorpb.Error | undefined;
  declare lastLeaseIsValid: boolean;

  constructor() {
    this.ty = 0;
    this.region = undefined;
    this.error = undefined;
    this.lastLeaseIsValid = false;
  }

  static merge(m: PrepareSnapshotBackupResponse, r: Reader): PrepareSnapshotBackupResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.ty = r.int32(); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); m.region = metapb.Region.merge(m.region ?? new metapb.Region(), r); r.leave(outer); continue; }
        case 3: { if (tag !== 26) break; const outer = r.enter(); m.error = errorpb.Error.merge(m.error ?? new errorpb.Error(), r); r.leave(outer); continue; }
        case 4: { if (tag !== 32) break; m.lastLeaseIsValid = r.bool(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: PrepareSnapshotBackupResponseInit, w: Writer): void {
    { const v = m.ty; if (v !== undefined && v !== 0) { w.tag(8); w.signed(v); } }
    { const v = m.region; if (v !== undefined) { w.tag(18); const at = w.begin(); metapb.Region.write(v, w); w.end(at); } }
    { const v = m.error; if (v !== undefined) { w.tag(26); const at = w.begin(); errorpb.Error.write(v, w); w.end(at); } }
    { const v = m.lastLeaseIsValid; if (v !== undefined && v) { w.tag(32); w.bool(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 2: return metapb.Region;
      case 3: return errorpb.Error;
      default: return undefined;
    }
  }

  static read(r: Reader): PrepareSnapshotBackupResponse {
    return PrepareSnapshotBackupResponse.merge(new PrepareSnapshotBackupResponse(), r);
  }

  static decode(bytes: Uint8Array): PrepareSnapshotBackupResponse {
    return PrepareSnapshotBackupResponse.merge(new PrepareSnapshotBackupResponse(), new Reader(bytes));
  }

  static encode(m: PrepareSnapshotBackupResponseInit): Uint8Array {
    return encodeWith(PrepareSnapshotBackupResponse.write, m);
  }
}

export interface BackupMetaInit {
  readonly clusterId?: bigint | undefined;
  readonly clusterVersion?: string | undefined;
  readonly brVersion?: string | undefined;
  readonly version?: number | undefined;
  readonly files?: readonly FileInit[] | undefined;
  readonly fileIndex?: MetaFileInit | undefined;
  readonly startVersion?: bigint | undefined;
  readonly endVersion?: bigint | undefined;
  readonly schemas?: readonly SchemaInit[] | undefined;
  readonly schemaIndex?: MetaFileInit | undefined;
  readonly backupSchemaVersion?: number | undefined;
  readonly isRawKv?: boolean | undefined;
  readonly rawRanges?: readonly RawRangeInit[] | undefined;
  readonly rawRangeIndex?: MetaFileInit | undefined;
  readonly ddls?: Uint8Array | undefined;
  readonly ddlIndexes?: MetaFileInit | undefined;
  readonly backupResult?: string | undefined;
  readonly apiVersion?: kvrpcpb.APIVersion | undefined;
  readonly policies?: readonly PlacementPolicyInit[] | undefined;
  readonly newCollationsEnabled?: string | undefined;
  readonly isTxnKv?: boolean | undefined;
  readonly dbMaps?: readonly PitrDBMapInit[] | undefined;
  readonly mode?: BackupMode | undefined;
  readonly ranges?: readonly BackupRangeInit[] | undefined;
  readonly backupSize?: number | undefined;
}

export class BackupMeta {
  static readonly typeName = 'backup.BackupMeta';
  declare clusterId: bigint;
  declare clusterVersion: string;
  declare brVersion: string;
  declare version: number;
  declare files: readonly File[];
  declare fileIndex: MetaFile | undefined;
  declare startVersion: bigint;
  declare endVersion: bigint;
  declare schemas: readonly Schema[];
  declare schemaIndex: MetaFile | undefined;
  declare backupSchemaVersion: number;
  declare isRawKv: boolean;
  declare rawRanges: readonly RawRange[];
  declare rawRangeIndex: MetaFile | undefined;
  declare ddls: Uint8Array;
  declare ddlIndexes: MetaFile | undefined;
  declare backupResult: string;
  declare apiVersion: kvrpcpb.APIVersion;
  declare policies: readonly PlacementPolicy[];
  declare newCollationsEnabled: string;
  declare isTxnKv: boolean;
  declare dbMaps: readonly PitrDBMap[];
  declare mode: BackupMode;
  declare ranges: readonly BackupRange[];
  declare backupSize: number;

  constructor() {
    this.clusterId = 0n;
    this.clusterVersion = '';
    this.brVersion = '';
    this.version = 0;
    this.files = EMPTY_LIST;
    this.fileIndex = undefined;
    this.startVersion = 0n;
    this.endVersion = 0n;
    this.schemas = EMPTY_LIST;
    this.schemaIndex = undefined;
    this.backupSchemaVersion = 0;
    this.isRawKv = false;
    this.rawRanges = EMPTY_LIST;
    this.rawRangeIndex = undefined;
    this.ddls = EMPTY_BYTES;
    this.ddlIndexes = undefined;
    this.backupResult = '';
    this.apiVersion = 0;
    this.policies = EMPTY_LIST;
    this.newCollationsEnabled = '';
    this.isTxnKv = false;
    this.dbMaps = EMPTY_LIST;
    this.mode = 0;
    this.ranges = EMPTY_LIST;
    this.backupSize = 0;
  }

  static merge(m: BackupMeta, r: Reader): BackupMeta {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.clusterId = r.uint64Big(); continue; }
        case 2: { if (tag !== 18) break; m.clusterVersion = r.string(); continue; }
        case 11: { if (tag !== 90) break; m.brVersion = r.string(); continue; }
        case 12: { if (tag !== 96) break; m.version = r.int32(); continue; }
        case 4: { if (tag !== 34) break; const outer = r.enter(); if (m.files === EMPTY_LIST) m.files = []; (m.files as File[]).push(File.merge(new File(), r)); r.leave(outer); continue; }
        case 13: { if (tag !== 106) break; const outer = r.enter(); m.fileIndex = MetaFile.merge(m.fileIndex ?? new MetaFile(), r); r.leave(outer); continue; }
        case 5: { if (tag !== 40) break; m.startVersion = r.uint64Big(); continue; }
        case 6: { if (tag !== 48) break; m.endVersion = r.uint64Big(); continue; }
        case 7: { if (tag !== 58) break; const outer = r.enter(); if (m.schemas === EMPTY_LIST) m.schemas = []; (m.schemas as Schema[]).push(Schema.merge(new Schema(), r)); r.leave(outer); continue; }
        case 14: { if (tag !== 114) break; const outer = r.enter(); m.schemaIndex = MetaFile.merge(m.schemaIndex ?? new MetaFile(), r); r.leave(outer); continue; }
        case 26: { if (tag !== 208) break; m.backupSchemaVersion = r.uint32(); continue; }
        case 8: { if (tag !== 64) break; m.isRawKv = r.bool(); continue; }
        case 9: { if (tag !== 74) break; const outer = r.enter(); if (m.rawRanges === EMPTY_LIST) m.rawRanges = []; (m.rawRanges as RawRange[]).push(RawRange.merge(new RawRange(), r)); r.leave(outer); continue; }
        case 15: { if (tag !== 122) break; const outer = r.enter(); m.rawRangeIndex = MetaFile.merge(m.rawRangeIndex ?? new MetaFile(), r); r.leave(outer); continue; }
        case 10: { if (tag !== 82) break; m.ddls = r.bytes(); continue; }
        case 16: { if (tag !== 130) break; const outer = r.enter(); m.ddlIndexes = MetaFile.merge(m.ddlIndexes ?? new MetaFile(), r); r.leave(outer); continue; }
        case 17: { if (tag !== 138) break; m.backupResult = r.string(); continue; }
        case 18: { if (tag !== 144) break; m.apiVersion = r.int32(); continue; }
        case 19: { if (tag !== 154) break; const outer = r.enter(); if (m.policies === EMPTY_LIST) m.policies = []; (m.policies as PlacementPolicy[]).push(PlacementPolicy.merge(new PlacementPolicy(), r)); r.leave(outer); continue; }
        case 20: { if (tag !== 162) break; m.newCollationsEnabled = r.string(); continue; }
        case 21: { if (tag !== 168) break; m.isTxnKv = r.bool(); continue; }
        case 22: { if (tag !== 178) break; const outer = r.enter(); if (m.dbMaps === EMPTY_LIST) m.dbMaps = []; (m.dbMaps as PitrDBMap[]).push(PitrDBMap.merge(new PitrDBMap(), r)); r.leave(outer); continue; }
        case 23: { if (tag !== 184) break; m.mode = r.int32(); continue; }
        case 24: { if (tag !== 194) break; const outer = r.enter(); if (m.ranges === EMPTY_LIST) m.ranges = []; (m.ranges as BackupRange[]).push(BackupRange.merge(new BackupRange(), r)); r.leave(outer); continue; }
        case 25: { if (tag !== 200) break; m.backupSize = r.uint64Saturating(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: BackupMetaInit, w: Writer): void {
    { const v = m.clusterId; if (v !== undefined && v !== 0n) { w.tag(8); w.big(v); } }
    { const v = m.clusterVersion; if (v !== undefined && v !== '') { w.tag(18); w.string(v); } }
    { const v = m.brVersion; if (v !== undefined && v !== '') { w.tag(90); w.string(v); } }
    { const v = m.version; if (v !== undefined && v !== 0) { w.tag(96); w.signed(v); } }
    { const v = m.files; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(34); const at = w.begin(); File.write(v[i] as FileInit, w); w.end(at); } } }
    { const v = m.fileIndex; if (v !== undefined) { w.tag(106); const at = w.begin(); MetaFile.write(v, w); w.end(at); } }
    { const v = m.startVersion; if (v !== undefined && v !== 0n) { w.tag(40); w.big(v); } }
    { const v = m.endVersion; if (v !== undefined && v !== 0n) { w.tag(48); w.big(v); } }
    { const v = m.schemas; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(58); const at = w.begin(); Schema.write(v[i] as SchemaInit, w); w.end(at); } } }
    { const v = m.schemaIndex; if (v !== undefined) { w.tag(114); const at = w.begin(); MetaFile.write(v, w); w.end(at); } }
    { const v = m.backupSchemaVersion; if (v !== undefined && v !== 0) { w.tag(208); w.unsigned(v); } }
    { const v = m.isRawKv; if (v !== undefined && v) { w.tag(64); w.bool(v); } }
    { const v = m.rawRanges; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(74); const at = w.begin(); RawRange.write(v[i] as RawRangeInit, w); w.end(at); } } }
    { const v = m.rawRangeIndex; if (v !== undefined) { w.tag(122); const at = w.begin(); MetaFile.write(v, w); w.end(at); } }
    { const v = m.ddls; if (v !== undefined && v.length > 0) { w.tag(82); w.bytes(v); } }
    { const v = m.ddlIndexes; if (v !== undefined) { w.tag(130); const at = w.begin(); MetaFile.write(v, w); w.end(at); } }
    { const v = m.backupResult; if (v !== undefined && v !== '') { w.tag(138); w.string(v); } }
    { const v = m.apiVersion; if (v !== undefined && v !== 0) { w.tag(144); w.signed(v); } }
    { const v = m.policies; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(154); const at = w.begin(); PlacementPolicy.write(v[i] as PlacementPolicyInit, w); w.end(at); } } }
    { const v = m.newCollationsEnabled; if (v !== undefined && v !== '') { w.tag(162); w.string(v); } }
    { const v = m.isTxnKv; if (v !== undefined && v) { w.tag(168); w.bool(v); } }
    { const v = m.dbMaps; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(178); const at = w.begin(); PitrDBMap.write(v[i] as PitrDBMapInit, w); w.end(at); } } }
    { const v = m.mode; if (v !== undefined && v !== 0) { w.tag(184); w.signed(v); } }
    { const v = m.ranges; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(194); const at = w.begin(); BackupRange.write(v[i] as BackupRangeInit, w); w.end(at); } } }
    { const v = m.backupSize; if (v !== undefined && v !== 0) { w.tag(200); w.unsigned(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 4: return File;
      case 13: return MetaFile;
      case 7: return Schema;
      case 14: return MetaFile;
      case 9: return RawRange;
      case 15: return MetaFile;
      case 16: return MetaFile;
      case 19: return PlacementPolicy;
      case 22: return PitrDBMap;
      case 24: return BackupRange;
      default: return undefined;
    }
  }

  static read(r: Reader): BackupMeta {
    return BackupMeta.merge(new BackupMeta(), r);
  }

  static decode(bytes: Uint8Array): BackupMeta {
    return BackupMeta.merge(new BackupMeta(), new Reader(bytes));
  }

  static encode(m: BackupMetaInit): Uint8Array {
    return encodeWith(BackupMeta.write, m);
  }
}

export interface BackupRangeInit {
  readonly startKey?: Uint8Array | undefined;
  readonly endKey?: Uint8Array | undefined;
  readonly files?: readonly FileInit[] | undefined;
}

export class BackupRange {
  static readonly typeName = 'backup.BackupRange';
  declare startKey: Uint8Array;
  declare endKey: Uint8Array;
  declare files: readonly File[];

  constructor() {
    this.startKey = EMPTY_BYTES;
    this.endKey = EMPTY_BYTES;
    this.files = EMPTY_LIST;
  }

  static merge(m: BackupRange, r: Reader): BackupRange {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.startKey = r.bytes(); continue; }
        case 2: { if (tag !== 18) break; m.endKey = r.bytes(); continue; }
        case 3: { if (tag !== 26) break; const outer = r.enter(); if (m.files === EMPTY_LIST) m.files = []; (m.files as File[]).push(File.merge(new File(), r)); r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: BackupRangeInit, w: Writer): void {
    { const v = m.startKey; if (v !== undefined && v.length > 0) { w.tag(10); w.bytes(v); } }
    { const v = m.endKey; if (v !== undefined && v.length > 0) { w.tag(18); w.bytes(v); } }
    { const v = m.files; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(26); const at = w.begin(); File.write(v[i] as FileInit, w); w.end(at); } } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 3: return File;
      default: return undefined;
    }
  }

  static read(r: Reader): BackupRange {
    return BackupRange.merge(new BackupRange(), r);
  }

  static decode(bytes: Uint8Array): BackupRange {
    return BackupRange.merge(new BackupRange(), new Reader(bytes));
  }

  static encode(m: BackupRangeInit): Uint8Array {
    return encodeWith(BackupRange.write, m);
  }
}

export interface TableMetaInit {
  readonly physicalId?: number | undefined;
  readonly crc64xor?: bigint | undefined;
  readonly totalKvs?: number | undefined;
  readonly totalBytes?: number | undefined;
}

export class TableMeta {
  static readonly typeName = 'backup.TableMeta';
  declare physicalId: number;
  declare crc64xor: bigint;
  declare totalKvs: number;
  declare totalBytes: number;

  constructor() {
    this.physicalId = 0;
    this.crc64xor = 0n;
    this.totalKvs = 0;
    this.totalBytes = 0;
  }

  static merge(m: TableMeta, r: Reader): TableMeta {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.physicalId = r.int64(); continue; }
        case 2: { if (tag !== 16) break; m.crc64xor = r.uint64Big(); continue; }
        case 3: { if (tag !== 24) break; m.totalKvs = r.uint64Saturating(); continue; }
        case 4: { if (tag !== 32) break; m.totalBytes = r.uint64Saturating(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: TableMetaInit, w: Writer): void {
    { const v = m.physicalId; if (v !== undefined && v !== 0) { w.tag(8); w.signed(v); } }
    { const v = m.crc64xor; if (v !== undefined && v !== 0n) { w.tag(16); w.big(v); } }
    { const v = m.totalKvs; if (v !== undefined && v !== 0) { w.tag(24); w.unsigned(v); } }
    { const v = m.totalBytes; if (v !== undefined && v !== 0) { w.tag(32); w.unsigned(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): TableMeta {
    return TableMeta.merge(new TableMeta(), r);
  }

  static decode(bytes: Uint8Array): TableMeta {
    return TableMeta.merge(new TableMeta(), new Reader(bytes));
  }

  static encode(m: TableMetaInit): Uint8Array {
    return encodeWith(TableMeta.write, m);
  }
}

export interface FileInit {
  readonly name?: string | undefined;
  readonly sha256?: Uint8Array | undefined;
  readonly startKey?: Uint8Array | undefined;
  readonly endKey?: Uint8Array | undefined;
  readonly startVersion?: bigint | undefined;
  readonly endVersion?: bigint | undefined;
  readonly crc64xor?: bigint | undefined;
  readonly totalKvs?: number | undefined;
  readonly totalBytes?: number | undefined;
  readonly tableMetas?: readonly TableMetaInit[] | undefined;
  readonly cf?: string | undefined;
  readonly size?: number | undefined;
  readonly cipherIv?: Uint8Array | undefined;
  readonly fingerprint?: bigint | undefined;
}

export class File {
  static readonly typeName = 'backup.File';
  declare name: string;
  declare sha256: Uint8Array;
  declare startKey: Uint8Array;
  declare endKey: Uint8Array;
  declare startVersion: bigint;
  declare endVersion: bigint;
  declare crc64xor: bigint;
  declare totalKvs: number;
  declare totalBytes: number;
  declare tableMetas: readonly TableMeta[];
  declare cf: string;
  declare size: number;
  declare cipherIv: Uint8Array;
  declare fingerprint: bigint;

  constructor() {
    this.name = '';
    this.sha256 = EMPTY_BYTES;
    this.startKey = EMPTY_BYTES;
    this.endKey = EMPTY_BYTES;
    this.startVersion = 0n;
    this.endVersion = 0n;
    this.crc64xor = 0n;
    this.totalKvs = 0;
    this.totalBytes = 0;
    this.tableMetas = EMPTY_LIST;
    this.cf = '';
    this.size = 0;
    this.cipherIv = EMPTY_BYTES;
    this.fingerprint = 0n;
  }

  static merge(m: File, r: Reader): File {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.name = r.string(); continue; }
        case 2: { if (tag !== 18) break; m.sha256 = r.bytes(); continue; }
        case 3: { if (tag !== 26) break; m.startKey = r.bytes(); continue; }
        case 4: { if (tag !== 34) break; m.endKey = r.bytes(); continue; }
        case 5: { if (tag !== 40) break; m.startVersion = r.uint64Big(); continue; }
        case 6: { if (tag !== 48) break; m.endVersion = r.uint64Big(); continue; }
        case 7: { if (tag !== 56) break; m.crc64xor = r.uint64Big(); continue; }
        case 8: { if (tag !== 64) break; m.totalKvs = r.uint64Saturating(); continue; }
        case 9: { if (tag !== 72) break; m.totalBytes = r.uint64Saturating(); continue; }
        case 13: { if (tag !== 106) break; const outer = r.enter(); if (m.tableMetas === EMPTY_LIST) m.tableMetas = []; (m.tableMetas as TableMeta[]).push(TableMeta.merge(new TableMeta(), r)); r.leave(outer); continue; }
        case 10: { if (tag !== 82) break; m.cf = r.string(); continue; }
        case 11: { if (tag !== 88) break; m.size = r.uint64Saturating(); continue; }
        case 12: { if (tag !== 98) break; m.cipherIv = r.bytes(); continue; }
        case 10001: { if (tag !== 80009) break; m.fingerprint = r.fixed64Big(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: FileInit, w: Writer): void {
    { const v = m.name; if (v !== undefined && v !== '') { w.tag(10); w.string(v); } }
    { const v = m.sha256; if (v !== undefined && v.length > 0) { w.tag(18); w.bytes(v); } }
    { const v = m.startKey; if (v !== undefined && v.length > 0) { w.tag(26); w.bytes(v); } }
    { const v = m.endKey; if (v !== undefined && v.length > 0) { w.tag(34); w.bytes(v); } }
    { const v = m.startVersion; if (v !== undefined && v !== 0n) { w.tag(40); w.big(v); } }
    { const v = m.endVersion; if (v !== undefined && v !== 0n) { w.tag(48); w.big(v); } }
    { const v = m.crc64xor; if (v !== undefined && v !== 0n) { w.tag(56); w.big(v); } }
    { const v = m.totalKvs; if (v !== undefined && v !== 0) { w.tag(64); w.unsigned(v); } }
    { const v = m.totalBytes; if (v !== undefined && v !== 0) { w.tag(72); w.unsigned(v); } }
    { const v = m.tableMetas; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(106); const at = w.begin(); TableMeta.write(v[i] as TableMetaInit, w); w.end(at); } } }
    { const v = m.cf; if (v !== undefined && v !== '') { w.tag(82); w.string(v); } }
    { const v = m.size; if (v !== undefined && v !== 0) { w.tag(88); w.unsigned(v); } }
    { const v = m.cipherIv; if (v !== undefined && v.length > 0) { w.tag(98); w.bytes(v); } }
    { const v = m.fingerprint; if (v !== undefined && v !== 0n) { w.tag(80009); w.fixed64(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 13: return TableMeta;
      default: return undefined;
    }
  }

  static read(r: Reader): File {
    return File.merge(new File(), r);
  }

  static decode(bytes: Uint8Array): File {
    return File.merge(new File(), new Reader(bytes));
  }

  static encode(m: FileInit): Uint8Array {
    return encodeWith(File.write, m);
  }
}

export interface MetaFileInit {
  readonly metaFiles?: readonly FileInit[] | undefined;
  readonly dataFiles?: readonly FileInit[] | undefined;
  readonly schemas?: readonly SchemaInit[] | undefined;
  readonly rawRanges?: readonly RawRangeInit[] | undefined;
  readonly backupRanges?: readonly BackupRangeInit[] | undefined;
  readonly ddls?: readonly Uint8Array[] | undefined;
}

export class MetaFile {
  static readonly typeName = 'backup.MetaFile';
  declare metaFiles: readonly File[];
  declare dataFiles: readonly File[];
  declare schemas: readonly Schema[];
  declare rawRanges: readonly RawRange[];
  declare backupRanges: readonly BackupRange[];
  declare ddls: readonly Uint8Array[];

  constructor() {
    this.metaFiles = EMPTY_LIST;
    this.dataFiles = EMPTY_LIST;
    this.schemas = EMPTY_LIST;
    this.rawRanges = EMPTY_LIST;
    this.backupRanges = EMPTY_LIST;
    this.ddls = EMPTY_LIST;
  }

  static merge(m: MetaFile, r: Reader): MetaFile {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); if (m.metaFiles === EMPTY_LIST) m.metaFiles = []; (m.metaFiles as File[]).push(File.merge(new File(), r)); r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); if (m.dataFiles === EMPTY_LIST) m.dataFiles = []; (m.dataFiles as File[]).push(File.merge(new File(), r)); r.leave(outer); continue; }
        case 3: { if (tag !== 26) break; const outer = r.enter(); if (m.schemas === EMPTY_LIST) m.schemas = []; (m.schemas as Schema[]).push(Schema.merge(new Schema(), r)); r.leave(outer); continue; }
        case 4: { if (tag !== 34) break; const outer = r.enter(); if (m.rawRanges === EMPTY_LIST) m.rawRanges = []; (m.rawRanges as RawRange[]).push(RawRange.merge(new RawRange(), r)); r.leave(outer); continue; }
        case 6: { if (tag !== 50) break; const outer = r.enter(); if (m.backupRanges === EMPTY_LIST) m.backupRanges = []; (m.backupRanges as BackupRange[]).push(BackupRange.merge(new BackupRange(), r)); r.leave(outer); continue; }
        case 5: { if (tag !== 42) break; if (m.ddls === EMPTY_LIST) m.ddls = []; (m.ddls as Uint8Array[]).push(r.bytes()); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: MetaFileInit, w: Writer): void {
    { const v = m.metaFiles; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(10); const at = w.begin(); File.write(v[i] as FileInit, w); w.end(at); } } }
    { const v = m.dataFiles; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(18); const at = w.begin(); File.write(v[i] as FileInit, w); w.end(at); } } }
    { const v = m.schemas; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(26); const at = w.begin(); Schema.write(v[i] as SchemaInit, w); w.end(at); } } }
    { const v = m.rawRanges; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(34); const at = w.begin(); RawRange.write(v[i] as RawRangeInit, w); w.end(at); } } }
    { const v = m.backupRanges; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(50); const at = w.begin(); BackupRange.write(v[i] as BackupRangeInit, w); w.end(at); } } }
    { const v = m.ddls; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(42); w.bytes(v[i] as Uint8Array); } } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return File;
      case 2: return File;
      case 3: return Schema;
      case 4: return RawRange;
      case 6: return BackupRange;
      case 5: return 'list';
      default: return undefined;
    }
  }

  static read(r: Reader): MetaFile {
    return MetaFile.merge(new MetaFile(), r);
  }

  static decode(bytes: Uint8Array): MetaFile {
    return MetaFile.merge(new MetaFile(), new Reader(bytes));
  }

  static encode(m: MetaFileInit): Uint8Array {
    return encodeWith(MetaFile.write, m);
  }
}

export interface PlacementPolicyInit {
  readonly info?: Uint8Array | undefined;
}

export class PlacementPolicy {
  static readonly typeName = 'backup.PlacementPolicy';
  declare info: Uint8Array;

  constructor() {
    this.info = EMPTY_BYTES;
  }

  static merge(m: PlacementPolicy, r: Reader): PlacementPolicy {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.info = r.bytes(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: PlacementPolicyInit, w: Writer): void {
    { const v = m.info; if (v !== undefined && v.length > 0) { w.tag(10); w.bytes(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): PlacementPolicy {
    return PlacementPolicy.merge(new PlacementPolicy(), r);
  }

  static decode(bytes: Uint8Array): PlacementPolicy {
    return PlacementPolicy.merge(new PlacementPolicy(), new Reader(bytes));
  }

  static encode(m: PlacementPolicyInit): Uint8Array {
    return encodeWith(PlacementPolicy.write, m);
  }
}

export interface StatsFileIndexInit {
  readonly name?: string | undefined;
  readonly sha256?: Uint8Array | undefined;
  readonly sizeEnc?: number | undefined;
  readonly sizeOri?: number | undefined;
  readonly cipherIv?: Uint8Array | undefined;
  readonly inlineData?: Uint8Array | undefined;
}

export class StatsFileIndex {
  static readonly typeName = 'backup.StatsFileIndex';
  declare name: string;
  declare sha256: Uint8Array;
  declare sizeEnc: number;
  declare sizeOri: number;
  declare cipherIv: Uint8Array;
  declare inlineData: Uint8Array;

  constructor() {
    this.name = '';
    this.sha256 = EMPTY_BYTES;
    this.sizeEnc = 0;
    this.sizeOri = 0;
    this.cipherIv = EMPTY_BYTES;
    this.inlineData = EMPTY_BYTES;
  }

  static merge(m: StatsFileIndex, r: Reader): StatsFileIndex {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.name = r.string(); continue; }
        case 2: { if (tag !== 18) break; m.sha256 = r.bytes(); continue; }
        case 3: { if (tag !== 24) break; m.sizeEnc = r.uint64Saturating(); continue; }
        case 4: { if (tag !== 32) break; m.sizeOri = r.uint64Saturating(); continue; }
        case 5: { if (tag !== 42) break; m.cipherIv = r.bytes(); continue; }
        case 6: { if (tag !== 50) break; m.inlineData = r.bytes(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: StatsFileIndexInit, w: Writer): void {
    { const v = m.name; if (v !== undefined && v !== '') { w.tag(10); w.string(v); } }
    { const v = m.sha256; if (v !== undefined && v.length > 0) { w.tag(18); w.bytes(v); } }
    { const v = m.sizeEnc; if (v !== undefined && v !== 0) { w.tag(24); w.unsigned(v); } }
    { const v = m.sizeOri; if (v !== undefined && v !== 0) { w.tag(32); w.unsigned(v); } }
    { const v = m.cipherIv; if (v !== undefined && v.length > 0) { w.tag(42); w.bytes(v); } }
    { const v = m.inlineData; if (v !== undefined && v.length > 0) { w.tag(50); w.bytes(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): StatsFileIndex {
    return StatsFileIndex.merge(new StatsFileIndex(), r);
  }

  static decode(bytes: Uint8Array): StatsFileIndex {
    return StatsFileIndex.merge(new StatsFileIndex(), new Reader(bytes));
  }

  static encode(m: StatsFileIndexInit): Uint8Array {
    return encodeWith(StatsFileIndex.write, m);
  }
}

export interface SchemaInit {
  readonly db?: Uint8Array | undefined;
  readonly table?: Uint8Array | undefined;
  readonly crc64xor?: bigint | undefined;
  readonly totalKvs?: number | undefined;
  readonly totalBytes?: number | undefined;
  readonly tiflashReplicas?: number | undefined;
  readonly stats?: Uint8Array | undefined;
  readonly statsIndex?: readonly StatsFileIndexInit[] | undefined;
  readonly isMergeOptionAllowed?: boolean | undefined;
  readonly partitionMergeOptionAllowed?: ReadonlyMap<string, boolean> | undefined;
}

export class Schema {
  static readonly typeName = 'backup.Schema';
  declare db: Uint8Array;
  declare table: Uint8Array;
  declare crc64xor: bigint;
  declare totalKvs: number;
  declare totalBytes: number;
  declare tiflashReplicas: number;
  declare stats: Uint8Array;
  declare statsIndex: readonly StatsFileIndex[];
  declare isMergeOptionAllowed: boolean;
  declare partitionMergeOptionAllowed: ReadonlyMap<string, boolean>;

  constructor() {
    this.db = EMPTY_BYTES;
    this.table = EMPTY_BYTES;
    this.crc64xor = 0n;
    this.totalKvs = 0;
    this.totalBytes = 0;
    this.tiflashReplicas = 0;
    this.stats = EMPTY_BYTES;
    this.statsIndex = EMPTY_LIST;
    this.isMergeOptionAllowed = false;
    this.partitionMergeOptionAllowed = EMPTY_MAP;
  }

  static merge(m: Schema, r: Reader): Schema {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.db = r.bytes(); continue; }
        case 2: { if (tag !== 18) break; m.table = r.bytes(); continue; }
        case 3: { if (tag !== 24) break; m.crc64xor = r.uint64Big(); continue; }
        case 4: { if (tag !== 32) break; m.totalKvs = r.uint64Saturating(); continue; }
        case 5: { if (tag !== 40) break; m.totalBytes = r.uint64Saturating(); continue; }
        case 6: { if (tag !== 48) break; m.tiflashReplicas = r.uint32(); continue; }
        case 7: { if (tag !== 58) break; m.stats = r.bytes(); continue; }
        case 8: { if (tag !== 66) break; const outer = r.enter(); if (m.statsIndex === EMPTY_LIST) m.statsIndex = []; (m.statsIndex as StatsFileIndex[]).push(StatsFileIndex.merge(new StatsFileIndex(), r)); r.leave(outer); continue; }
        case 9: { if (tag !== 72) break; m.isMergeOptionAllowed = r.bool(); continue; }
        case 10: {
          if (tag !== 82) break;
          if (m.partitionMergeOptionAllowed === EMPTY_MAP) m.partitionMergeOptionAllowed = new Map();
          const outer = r.enter();
          let k: string = '';
          let v: boolean = false;
          while (r.position < r.limit) {
            const entry = r.tag();
            if (entry === 10) k = r.string();
            else if (entry === 16) v = r.bool();
            else r.skip(entry);
          }
          r.leave(outer);
          (m.partitionMergeOptionAllowed as Map<string, boolean>).set(k, v);
          continue;
        }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: SchemaInit, w: Writer): void {
    { const v = m.db; if (v !== undefined && v.length > 0) { w.tag(10); w.bytes(v); } }
    { const v = m.table; if (v !== undefined && v.length > 0) { w.tag(18); w.bytes(v); } }
    { const v = m.crc64xor; if (v !== undefined && v !== 0n) { w.tag(24); w.big(v); } }
    { const v = m.totalKvs; if (v !== undefined && v !== 0) { w.tag(32); w.unsigned(v); } }
    { const v = m.totalBytes; if (v !== undefined && v !== 0) { w.tag(40); w.unsigned(v); } }
    { const v = m.tiflashReplicas; if (v !== undefined && v !== 0) { w.tag(48); w.unsigned(v); } }
    { const v = m.stats; if (v !== undefined && v.length > 0) { w.tag(58); w.bytes(v); } }
    { const v = m.statsIndex; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(66); const at = w.begin(); StatsFileIndex.write(v[i] as StatsFileIndexInit, w); w.end(at); } } }
    { const v = m.isMergeOptionAllowed; if (v !== undefined && v) { w.tag(72); w.bool(v); } }
    { const v = m.partitionMergeOptionAllowed; if (v !== undefined) { for (const [key, value] of v) { w.tag(82); const entry = w.begin(); w.tag(10); w.string(key); w.tag(16); w.bool(value); w.end(entry); } } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 8: return StatsFileIndex;
      case 10: return { typeName: 'map entry' };
      default: return undefined;
    }
  }

  static read(r: Reader): Schema {
    return Schema.merge(new Schema(), r);
  }

  static decode(bytes: Uint8Array): Schema {
    return Schema.merge(new Schema(), new Reader(bytes));
  }

  static encode(m: SchemaInit): Uint8Array {
    return encodeWith(Schema.write, m);
  }
}

export interface IDMapInit {
  readonly upstreamId?: number | undefined;
  readonly downstreamId?: number | undefined;
}

export class IDMap {
  static readonly typeName = 'backup.IDMap';
  declare upstreamId: number;
  declare downstreamId: number;

  constructor() {
    this.upstreamId = 0;
    this.downstreamId = 0;
  }

  static merge(m: IDMap, r: Reader): IDMap {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.upstreamId = r.int64(); continue; }
        case 2: { if (tag !== 16) break; m.downstreamId = r.int64(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: IDMapInit, w: Writer): void {
    { const v = m.upstreamId; if (v !== undefined && v !== 0) { w.tag(8); w.signed(v); } }
    { const v = m.downstreamId; if (v !== undefined && v !== 0) { w.tag(16); w.signed(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): IDMap {
    return IDMap.merge(new IDMap(), r);
  }

  static decode(bytes: Uint8Array): IDMap {
    return IDMap.merge(new IDMap(), new Reader(bytes));
  }

  static encode(m: IDMapInit): Uint8Array {
    return encodeWith(IDMap.write, m);
  }
}

export interface PitrTableMapInit {
  readonly name?: string | undefined;
  readonly idMap?: IDMapInit | undefined;
  readonly partitions?: readonly IDMapInit[] | undefined;
  readonly filteredOut?: boolean | undefined;
}

export class PitrTableMap {
  static readonly typeName = 'backup.PitrTableMap';
  declare name: string;
  declare idMap: IDMap | undefined;
  declare partitions: readonly IDMap[];
  declare filteredOut: boolean;

  constructor() {
    this.name = '';
    this.idMap = undefined;
    this.partitions = EMPTY_LIST;
    this.filteredOut = false;
  }

  static merge(m: PitrTableMap, r: Reader): PitrTableMap {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.name = r.string(); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); m.idMap = IDMap.merge(m.idMap ?? new IDMap(), r); r.leave(outer); continue; }
        case 3: { if (tag !== 26) break; const outer = r.enter(); if (m.partitions === EMPTY_LIST) m.partitions = []; (m.partitions as IDMap[]).push(IDMap.merge(new IDMap(), r)); r.leave(outer); continue; }
        case 4: { if (tag !== 32) break; m.filteredOut = r.bool(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: PitrTableMapInit, w: Writer): void {
    { const v = m.name; if (v !== undefined && v !== '') { w.tag(10); w.string(v); } }
    { const v = m.idMap; if (v !== undefined) { w.tag(18); const at = w.begin(); IDMap.write(v, w); w.end(at); } }
    { const v = m.partitions; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(26); const at = w.begin(); IDMap.write(v[i] as IDMapInit, w); w.end(at); } } }
    { const v = m.filteredOut; if (v !== undefined && v) { w.tag(32); w.bool(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 2: return IDMap;
      case 3: return IDMap;
      default: return undefined;
    }
  }

  static read(r: Reader): PitrTableMap {
    return PitrTableMap.merge(new PitrTableMap(), r);
  }

  static decode(bytes: Uint8Array): PitrTableMap {
    return PitrTableMap.merge(new PitrTableMap(), new Reader(bytes));
  }

  static encode(m: PitrTableMapInit): Uint8Array {
    return encodeWith(PitrTableMap.write, m);
  }
}

export interface PitrDBMapInit {
  readonly name?: string | undefined;
  readonly idMap?: IDMapInit | undefined;
  readonly tables?: readonly PitrTableMapInit[] | undefined;
  readonly filteredOut?: boolean | undefined;
  readonly reused?: boolean | undefined;
}

export class PitrDBMap {
  static readonly typeName = 'backup.PitrDBMap';
  declare name: string;
  declare idMap: IDMap | undefined;
  declare tables: readonly PitrTableMap[];
  declare filteredOut: boolean;
  declare reused: boolean;

  constructor() {
    this.name = '';
    this.idMap = undefined;
    this.tables = EMPTY_LIST;
    this.filteredOut = false;
    this.reused = false;
  }

  static merge(m: PitrDBMap, r: Reader): PitrDBMap {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.name = r.string(); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); m.idMap = IDMap.merge(m.idMap ?? new IDMap(), r); r.leave(outer); continue; }
        case 3: { if (tag !== 26) break; const outer = r.enter(); if (m.tables === EMPTY_LIST) m.tables = []; (m.tables as PitrTableMap[]).push(PitrTableMap.merge(new PitrTableMap(), r)); r.leave(outer); continue; }
        case 4: { if (tag !== 32) break; m.filteredOut = r.bool(); continue; }
        case 5: { if (tag !== 40) break; m.reused = r.bool(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: PitrDBMapInit, w: Writer): void {
    { const v = m.name; if (v !== undefined && v !== '') { w.tag(10); w.string(v); } }
    { const v = m.idMap; if (v !== undefined) { w.tag(18); const at = w.begin(); IDMap.write(v, w); w.end(at); } }
    { const v = m.tables; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(26); const at = w.begin(); PitrTableMap.write(v[i] as PitrTableMapInit, w); w.end(at); } } }
    { const v = m.filteredOut; if (v !== undefined && v) { w.tag(32); w.bool(v); } }
    { const v = m.reused; if (v !== undefined && v) { w.tag(40); w.bool(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 2: return IDMap;
      case 3: return PitrTableMap;
      default: return undefined;
    }
  }

  static read(r: Reader): PitrDBMap {
    return PitrDBMap.merge(new PitrDBMap(), r);
  }

  static decode(bytes: Uint8Array): PitrDBMap {
    return PitrDBMap.merge(new PitrDBMap(), new Reader(bytes));
  }

  static encode(m: PitrDBMapInit): Uint8Array {
    return encodeWith(PitrDBMap.write, m);
  }
}

export interface RawRangeInit {
  readonly startKey?: Uint8Array | undefined;
  readonly endKey?: Uint8Array | undefined;
  readonly cf?: string | undefined;
}

export class RawRange {
  static readonly typeName = 'backup.RawRange';
  declare startKey: Uint8Array;
  declare endKey: Uint8Array;
  declare cf: string;

  constructor() {
    this.startKey = EMPTY_BYTES;
    this.endKey = EMPTY_BYTES;
    this.cf = '';
  }

  static merge(m: RawRange, r: Reader): RawRange {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.startKey = r.bytes(); continue; }
        case 2: { if (tag !== 18) break; m.endKey = r.bytes(); continue; }
        case 3: { if (tag !== 26) break; m.cf = r.string(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: RawRangeInit, w: Writer): void {
    { const v = m.startKey; if (v !== undefined && v.length > 0) { w.tag(10); w.bytes(v); } }
    { const v = m.endKey; if (v !== undefined && v.length > 0) { w.tag(18); w.bytes(v); } }
    { const v = m.cf; if (v !== undefined && v !== '') { w.tag(26); w.string(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): RawRange {
    return RawRange.merge(new RawRange(), r);
  }

  static decode(bytes: Uint8Array): RawRange {
    return RawRange.merge(new RawRange(), new Reader(bytes));
  }

  static encode(m: RawRangeInit): Uint8Array {
    return encodeWith(RawRange.write, m);
  }
}

export interface ClusterIDErrorInit {
  readonly current?: bigint | undefined;
  readonly request?: bigint | undefined;
}

export class ClusterIDError {
  static readonly typeName = 'backup.ClusterIDError';
  declare current: bigint;
  declare request: bigint;

  constructor() {
    this.current = 0n;
    this.request = 0n;
  }

  static merge(m: ClusterIDError, r: Reader): ClusterIDError {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.current = r.uint64Big(); continue; }
        case 2: { if (tag !== 16) break; m.request = r.uint64Big(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: ClusterIDErrorInit, w: Writer): void {
    { const v = m.current; if (v !== undefined && v !== 0n) { w.tag(8); w.big(v); } }
    { const v = m.request; if (v !== undefined && v !== 0n) { w.tag(16); w.big(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): ClusterIDError {
    return ClusterIDError.merge(new ClusterIDError(), r);
  }

  static decode(bytes: Uint8Array): ClusterIDError {
    return ClusterIDError.merge(new ClusterIDError(), new Reader(bytes));
  }

  static encode(m: ClusterIDErrorInit): Uint8Array {
    return encodeWith(ClusterIDError.write, m);
  }
}

export interface ErrorInit {
  readonly msg?: string | undefined;
  readonly detail?: { readonly kind: 'clusterIdError'; readonly value: ClusterIDErrorInit } | { readonly kind: 'kvError'; readonly value: kvrpcpb.KeyErrorInit } | { readonly kind: 'regionError'; readonly value: errorpb.ErrorInit } | undefined;
}

export class Error {
  static readonly typeName = 'backup.Error';
  declare msg: string;
  declare detail: { readonly kind: 'clusterIdError'; readonly value: ClusterIDError } | { readonly kind: 'kvError'; readonly value: kvrpcpb.KeyError } | { readonly kind: 'regionError'; readonly value: errorpb.Error } | undefined;

  constructor() {
    this.msg = '';
    this.detail = undefined;
  }

  static merge(m: Error, r: Reader): Error {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.msg = r.string(); continue; }
        case 3: { if (tag !== 26) break; const outer = r.enter(); const v = m.detail?.kind === 'clusterIdError' ? m.detail.value : new ClusterIDError(); m.detail = { kind: 'clusterIdError', value: ClusterIDError.merge(v, r) }; r.leave(outer); continue; }
        case 4: { if (tag !== 34) break; const outer = r.enter(); const v = m.detail?.kind === 'kvError' ? m.detail.value : new kvrpcpb.KeyError(); m.detail = { kind: 'kvError', value: kvrpcpb.KeyError.merge(v, r) }; r.leave(outer); continue; }
        case 5: { if (tag !== 42) break; const outer = r.enter(); const v = m.detail?.kind === 'regionError' ? m.detail.value : new errorpb.Error(); m.detail = { kind: 'regionError', value: errorpb.Error.merge(v, r) }; r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: ErrorInit, w: Writer): void {
    { const v = m.msg; if (v !== undefined && v !== '') { w.tag(10); w.string(v); } }
    const detail_ = m.detail;
    if (detail_ !== undefined) {
      switch (detail_.kind) {
        case 'clusterIdError': { w.tag(26); const at = w.begin(); ClusterIDError.write(detail_.value, w); w.end(at); break; }
        case 'kvError': { w.tag(34); const at = w.begin(); kvrpcpb.KeyError.write(detail_.value, w); w.end(at); break; }
        case 'regionError': { w.tag(42); const at = w.begin(); errorpb.Error.write(detail_.value, w); w.end(at); break; }
      }
    }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 3: return ClusterIDError;
      case 4: return kvrpcpb.KeyError;
      case 5: return errorpb.Error;
      default: return undefined;
    }
  }

  static read(r: Reader): Error {
    return Error.merge(new Error(), r);
  }

  static decode(bytes: Uint8Array): Error {
    return Error.merge(new Error(), new Reader(bytes));
  }

  static encode(m: ErrorInit): Uint8Array {
    return encodeWith(Error.write, m);
  }
}

export interface StreamBackupTaskSecurityConfigInit {
  readonly encryption?: { readonly kind: 'plaintextDataKey'; readonly value: CipherInfoInit } | { readonly kind: 'masterKeyConfig'; readonly value: MasterKeyConfigInit } | undefined;
}

export class StreamBackupTaskSecurityConfig {
  static readonly typeName = 'backup.StreamBackupTaskSecurityConfig';
  declare encryption: { readonly kind: 'plaintextDataKey'; readonly value: CipherInfo } | { readonly kind: 'masterKeyConfig'; readonly value: MasterKeyConfig } | undefined;

  constructor() {
    this.encryption = undefined;
  }

  static merge(m: StreamBackupTaskSecurityConfig, r: Reader): StreamBackupTaskSecurityConfig {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); const v = m.encryption?.kind === 'plaintextDataKey' ? m.encryption.value : new CipherInfo(); m.encryption = { kind: 'plaintextDataKey', value: CipherInfo.merge(v, r) }; r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); const v = m.encryption?.kind === 'masterKeyConfig' ? m.encryption.value : new MasterKeyConfig(); m.encryption = { kind: 'masterKeyConfig', value: MasterKeyConfig.merge(v, r) }; r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: StreamBackupTaskSecurityConfigInit, w: Writer): void {
    const encryption_ = m.encryption;
    if (encryption_ !== undefined) {
      switch (encryption_.kind) {
        case 'plaintextDataKey': { w.tag(10); const at = w.begin(); CipherInfo.write(encryption_.value, w); w.end(at); break; }
        case 'masterKeyConfig': { w.tag(18); const at = w.begin(); MasterKeyConfig.write(encryption_.value, w); w.end(at); break; }
      }
    }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return CipherInfo;
      case 2: return MasterKeyConfig;
      default: return undefined;
    }
  }

  static read(r: Reader): StreamBackupTaskSecurityConfig {
    return StreamBackupTaskSecurityConfig.merge(new StreamBackupTaskSecurityConfig(), r);
  }

  static decode(bytes: Uint8Array): StreamBackupTaskSecurityConfig {
    return StreamBackupTaskSecurityConfig.merge(new StreamBackupTaskSecurityConfig(), new Reader(bytes));
  }

  static encode(m: StreamBackupTaskSecurityConfigInit): Uint8Array {
    return encodeWith(StreamBackupTaskSecurityConfig.write, m);
  }
}

export interface CipherInfoInit {
  readonly cipherType?: encryptionpb.EncryptionMethod | undefined;
  readonly cipherKey?: Uint8Array | undefined;
}

export class CipherInfo {
  static readonly typeName = 'backup.CipherInfo';
  declare cipherType: encryptionpb.EncryptionMethod;
  declare cipherKey: Uint8Array;

  constructor() {
    this.cipherType = 0;
    this.cipherKey = EMPTY_BYTES;
  }

  static merge(m: CipherInfo, r: Reader): CipherInfo {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.cipherType = r.int32(); continue; }
        case 2: { if (tag !== 18) break; m.cipherKey = r.bytes(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: CipherInfoInit, w: Writer): void {
    { const v = m.cipherType; if (v !== undefined && v !== 0) { w.tag(8); w.signed(v); } }
    { const v = m.cipherKey; if (v !== undefined && v.length > 0) { w.tag(18); w.bytes(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): CipherInfo {
    return CipherInfo.merge(new CipherInfo(), r);
  }

  static decode(bytes: Uint8Array): CipherInfo {
    return CipherInfo.merge(new CipherInfo(), new Reader(bytes));
  }

  static encode(m: CipherInfoInit): Uint8Array {
    return encodeWith(CipherInfo.write, m);
  }
}

export interface MasterKeyConfigInit {
  readonly encryptionType?: encryptionpb.EncryptionMethod | undefined;
  readonly masterKeys?: readonly encryptionpb.MasterKeyInit[] | undefined;
}

export class MasterKeyConfig {
  static readonly typeName = 'backup.MasterKeyConfig';
  declare encryptionType: encryptionpb.EncryptionMethod;
  declare masterKeys: readonly encryptionpb.MasterKey[];

  constructor() {
    this.encryptionType = 0;
    this.masterKeys = EMPTY_LIST;
  }

  static merge(m: MasterKeyConfig, r: Reader): MasterKeyConfig {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.encryptionType = r.int32(); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); if (m.masterKeys === EMPTY_LIST) m.masterKeys = []; (m.masterKeys as encryptionpb.MasterKey[]).push(encryptionpb.MasterKey.merge(new encryptionpb.MasterKey(), r)); r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: MasterKeyConfigInit, w: Writer): void {
    { const v = m.encryptionType; if (v !== undefined && v !== 0) { w.tag(8); w.signed(v); } }
    { const v = m.masterKeys; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(18); const at = w.begin(); encryptionpb.MasterKey.write(v[i] as encryptionpb.MasterKeyInit, w); w.end(at); } } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 2: return encryptionpb.MasterKey;
      default: return undefined;
    }
  }

  static read(r: Reader): MasterKeyConfig {
    return MasterKeyConfig.merge(new MasterKeyConfig(), r);
  }

  static decode(bytes: Uint8Array): MasterKeyConfig {
    return MasterKeyConfig.merge(new MasterKeyConfig(), new Reader(bytes));
  }

  static encode(m: MasterKeyConfigInit): Uint8Array {
    return encodeWith(MasterKeyConfig.write, m);
  }
}

export interface SortedSubRangesInit {
  readonly subRanges?: readonly kvrpcpb.KeyRangeInit[] | undefined;
}

export class SortedSubRanges {
  static readonly typeName = 'backup.SortedSubRanges';
  declare subRanges: readonly kvrpcpb.KeyRange[];

  constructor() {
    this.subRanges = EMPTY_LIST;
  }

  static merge(m: SortedSubRanges, r: Reader): SortedSubRanges {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); if (m.subRanges === EMPTY_LIST) m.subRanges = []; (m.subRanges as kvrpcpb.KeyRange[]).push(kvrpcpb.KeyRange.merge(new kvrpcpb.KeyRange(), r)); r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: SortedSubRangesInit, w: Writer): void {
    { const v = m.subRanges; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(10); const at = w.begin(); kvrpcpb.KeyRange.write(v[i] as kvrpcpb.KeyRangeInit, w); w.end(at); } } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return kvrpcpb.KeyRange;
      default: return undefined;
    }
  }

  static read(r: Reader): SortedSubRanges {
    return SortedSubRanges.merge(new SortedSubRanges(), r);
  }

  static decode(bytes: Uint8Array): SortedSubRanges {
    return SortedSubRanges.merge(new SortedSubRanges(), new Reader(bytes));
  }

  static encode(m: SortedSubRangesInit): Uint8Array {
    return encodeWith(SortedSubRanges.write, m);
  }
}

export interface BackupRequestInit {
  readonly clusterId?: bigint | undefined;
  readonly startKey?: Uint8Array | undefined;
  readonly endKey?: Uint8Array | undefined;
  readonly startVersion?: bigint | undefined;
  readonly endVersion?: bigint | undefined;
  readonly rateLimit?: number | undefined;
  readonly concurrency?: number | undefined;
  readonly storageBackend?: StorageBackendInit | undefined;
  readonly isRawKv?: boolean | undefined;
  readonly cf?: string | undefined;
  readonly compressionType?: CompressionType | undefined;
  readonly compressionLevel?: number | undefined;
  readonly cipherInfo?: CipherInfoInit | undefined;
  readonly dstApiVersion?: kvrpcpb.APIVersion | undefined;
  readonly subRanges?: readonly kvrpcpb.KeyRangeInit[] | undefined;
  readonly sortedSubRangesGroups?: readonly SortedSubRangesInit[] | undefined;
  readonly replicaRead?: boolean | undefined;
  readonly mode?: BackupMode | undefined;
  readonly uniqueId?: string | undefined;
  readonly context?: kvrpcpb.ContextInit | undefined;
  readonly checksumOnly?: boolean | undefined;
  readonly rawTs?: bigint | undefined;
  readonly rawExpirySeconds?: number | undefined;
}

export class BackupRequest {
  static readonly typeName = 'backup.BackupRequest';
  declare clusterId: bigint;
  declare startKey: Uint8Array;
  declare endKey: Uint8Array;
  declare startVersion: bigint;
  declare endVersion: bigint;
  declare rateLimit: number;
  declare concurrency: number;
  declare storageBackend: StorageBackend | undefined;
  declare isRawKv: boolean;
  declare cf: string;
  declare compressionType: CompressionType;
  declare compressionLevel: number;
  declare cipherInfo: CipherInfo | undefined;
  declare dstApiVersion: kvrpcpb.APIVersion;
  declare subRanges: readonly kvrpcpb.KeyRange[];
  declare sortedSubRangesGroups: readonly SortedSubRanges[];
  declare replicaRead: boolean;
  declare mode: BackupMode;
  declare uniqueId: string;
  declare context: kvrpcpb.Context | undefined;
  declare checksumOnly: boolean;
  declare rawTs: bigint;
  declare rawExpirySeconds: number;

  constructor() {
    this.clusterId = 0n;
    this.startKey = EMPTY_BYTES;
    this.endKey = EMPTY_BYTES;
    this.startVersion = 0n;
    this.endVersion = 0n;
    this.rateLimit = 0;
    this.concurrency = 0;
    this.storageBackend = undefined;
    this.isRawKv = false;
    this.cf = '';
    this.compressionType = 0;
    this.compressionLevel = 0;
    this.cipherInfo = undefined;
    this.dstApiVersion = 0;
    this.subRanges = EMPTY_LIST;
    this.sortedSubRangesGroups = EMPTY_LIST;
    this.replicaRead = false;
    this.mode = 0;
    this.uniqueId = '';
    this.context = undefined;
    this.checksumOnly = false;
    this.rawTs = 0n;
    this.rawExpirySeconds = 0;
  }

  static merge(m: BackupRequest, r: Reader): BackupRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.clusterId = r.uint64Big(); continue; }
        case 2: { if (tag !== 18) break; m.startKey = r.bytes(); continue; }
        case 3: { if (tag !== 26) break; m.endKey = r.bytes(); continue; }
        case 4: { if (tag !== 32) break; m.startVersion = r.uint64Big(); continue; }
        case 5: { if (tag !== 40) break; m.endVersion = r.uint64Big(); continue; }
        case 7: { if (tag !== 56) break; m.rateLimit = r.uint64Saturating(); continue; }
        case 8: { if (tag !== 64) break; m.concurrency = r.uint32(); continue; }
        case 9: { if (tag !== 74) break; const outer = r.enter(); m.storageBackend = StorageBackend.merge(m.storageBackend ?? new StorageBackend(), r); r.leave(outer); continue; }
        case 10: { if (tag !== 80) break; m.isRawKv = r.bool(); continue; }
        case 11: { if (tag !== 90) break; m.cf = r.string(); continue; }
        case 12: { if (tag !== 96) break; m.compressionType = r.int32(); continue; }
        case 13: { if (tag !== 104) break; m.compressionLevel = r.int32(); continue; }
        case 14: { if (tag !== 114) break; const outer = r.enter(); m.cipherInfo = CipherInfo.merge(m.cipherInfo ?? new CipherInfo(), r); r.leave(outer); continue; }
        case 15: { if (tag !== 120) break; m.dstApiVersion = r.int32(); continue; }
        case 16: { if (tag !== 130) break; const outer = r.enter(); if (m.subRanges === EMPTY_LIST) m.subRanges = []; (m.subRanges as kvrpcpb.KeyRange[]).push(kvrpcpb.KeyRange.merge(new kvrpcpb.KeyRange(), r)); r.leave(outer); continue; }
        case 21: { if (tag !== 170) break; const outer = r.enter(); if (m.sortedSubRangesGroups === EMPTY_LIST) m.sortedSubRangesGroups = []; (m.sortedSubRangesGroups as SortedSubRanges[]).push(SortedSubRanges.merge(new SortedSubRanges(), r)); r.leave(outer); continue; }
        case 17: { if (tag !== 136) break; m.replicaRead = r.bool(); continue; }
        case 18: { if (tag !== 144) break; m.mode = r.int32(); continue; }
        case 19: { if (tag !== 154) break; m.uniqueId = r.string(); continue; }
        case 20: { if (tag !== 162) break; const outer = r.enter(); m.context = kvrpcpb.Context.merge(m.context ?? new kvrpcpb.Context(), r); r.leave(outer); continue; }
        case 10001: { if (tag !== 80008) break; m.checksumOnly = r.bool(); continue; }
        case 10002: { if (tag !== 80016) break; m.rawTs = r.uint64Big(); continue; }
        case 10003: { if (tag !== 80024) break; m.rawExpirySeconds = r.uint64Saturating(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: BackupRequestInit, w: Writer): void {
    { const v = m.clusterId; if (v !== undefined && v !== 0n) { w.tag(8); w.big(v); } }
    { const v = m.startKey; if (v !== undefined && v.length > 0) { w.tag(18); w.bytes(v); } }
    { const v = m.endKey; if (v !== undefined && v.length > 0) { w.tag(26); w.bytes(v); } }
    { const v = m.startVersion; if (v !== undefined && v !== 0n) { w.tag(32); w.big(v); } }
    { const v = m.endVersion; if (v !== undefined && v !== 0n) { w.tag(40); w.big(v); } }
    { const v = m.rateLimit; if (v !== undefined && v !== 0) { w.tag(56); w.unsignedSaturating(v); } }
    { const v = m.concurrency; if (v !== undefined && v !== 0) { w.tag(64); w.unsigned(v); } }
    { const v = m.storageBackend; if (v !== undefined) { w.tag(74); const at = w.begin(); StorageBackend.write(v, w); w.end(at); } }
    { const v = m.isRawKv; if (v !== undefined && v) { w.tag(80); w.bool(v); } }
    { const v = m.cf; if (v !== undefined && v !== '') { w.tag(90); w.string(v); } }
    { const v = m.compressionType; if (v !== undefined && v !== 0) { w.tag(96); w.signed(v); } }
    { const v = m.compressionLevel; if (v !== undefined && v !== 0) { w.tag(104); w.signed(v); } }
    { const v = m.cipherInfo; if (v !== undefined) { w.tag(114); const at = w.begin(); CipherInfo.write(v, w); w.end(at); } }
    { const v = m.dstApiVersion; if (v !== undefined && v !== 0) { w.tag(120); w.signed(v); } }
    { const v = m.subRanges; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(130); const at = w.begin(); kvrpcpb.KeyRange.write(v[i] as kvrpcpb.KeyRangeInit, w); w.end(at); } } }
    { const v = m.sortedSubRangesGroups; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(170); const at = w.begin(); SortedSubRanges.write(v[i] as SortedSubRangesInit, w); w.end(at); } } }
    { const v = m.replicaRead; if (v !== undefined && v) { w.tag(136); w.bool(v); } }
    { const v = m.mode; if (v !== undefined && v !== 0) { w.tag(144); w.signed(v); } }
    { const v = m.uniqueId; if (v !== undefined && v !== '') { w.tag(154); w.string(v); } }
    { const v = m.context; if (v !== undefined) { w.tag(162); const at = w.begin(); kvrpcpb.Context.write(v, w); w.end(at); } }
    { const v = m.checksumOnly; if (v !== undefined && v) { w.tag(80008); w.bool(v); } }
    { const v = m.rawTs; if (v !== undefined && v !== 0n) { w.tag(80016); w.big(v); } }
    { const v = m.rawExpirySeconds; if (v !== undefined && v !== 0) { w.tag(80024); w.unsignedSaturating(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 9: return StorageBackend;
      case 14: return CipherInfo;
      case 16: return kvrpcpb.KeyRange;
      case 21: return SortedSubRanges;
      case 20: return kvrpcpb.Context;
      default: return undefined;
    }
  }

  static read(r: Reader): BackupRequest {
    return BackupRequest.merge(new BackupRequest(), r);
  }

  static decode(bytes: Uint8Array): BackupRequest {
    return BackupRequest.merge(new BackupRequest(), new Reader(bytes));
  }

  static encode(m: BackupRequestInit): Uint8Array {
    return encodeWith(BackupRequest.write, m);
  }
}

export interface StreamBackupTaskInfoInit {
  readonly storage?: StorageBackendInit | undefined;
  readonly startTs?: bigint | undefined;
  readonly endTs?: bigint | undefined;
  readonly name?: string | undefined;
  readonly tableFilter?: readonly string[] | undefined;
  readonly compressionType?: CompressionType | undefined;
  readonly securityConfig?: StreamBackupTaskSecurityConfigInit | undefined;
}

export class StreamBackupTaskInfo {
  static readonly typeName = 'backup.StreamBackupTaskInfo';
  declare storage: StorageBackend | undefined;
  declare startTs: bigint;
  declare endTs: bigint;
  declare name: string;
  declare tableFilter: readonly string[];
  declare compressionType: CompressionType;
  declare securityConfig: StreamBackupTaskSecurityConfig | undefined;

  constructor() {
    this.storage = undefined;
    this.startTs = 0n;
    this.endTs = 0n;
    this.name = '';
    this.tableFilter = EMPTY_LIST;
    this.compressionType = 0;
    this.securityConfig = undefined;
  }

  static merge(m: StreamBackupTaskInfo, r: Reader): StreamBackupTaskInfo {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.storage = StorageBackend.merge(m.storage ?? new StorageBackend(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 16) break; m.startTs = r.uint64Big(); continue; }
        case 3: { if (tag !== 24) break; m.endTs = r.uint64Big(); continue; }
        case 4: { if (tag !== 34) break; m.name = r.string(); continue; }
        case 5: { if (tag !== 42) break; if (m.tableFilter === EMPTY_LIST) m.tableFilter = []; (m.tableFilter as string[]).push(r.string()); continue; }
        case 6: { if (tag !== 48) break; m.compressionType = r.int32(); continue; }
        case 7: { if (tag !== 58) break; const outer = r.enter(); m.securityConfig = StreamBackupTaskSecurityConfig.merge(m.securityConfig ?? new StreamBackupTaskSecurityConfig(), r); r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: StreamBackupTaskInfoInit, w: Writer): void {
    { const v = m.storage; if (v !== undefined) { w.tag(10); const at = w.begin(); StorageBackend.write(v, w); w.end(at); } }
    { const v = m.startTs; if (v !== undefined && v !== 0n) { w.tag(16); w.big(v); } }
    { const v = m.endTs; if (v !== undefined && v !== 0n) { w.tag(24); w.big(v); } }
    { const v = m.name; if (v !== undefined && v !== '') { w.tag(34); w.string(v); } }
    { const v = m.tableFilter; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(42); w.string(v[i] as string); } } }
    { const v = m.compressionType; if (v !== undefined && v !== 0) { w.tag(48); w.signed(v); } }
    { const v = m.securityConfig; if (v !== undefined) { w.tag(58); const at = w.begin(); StreamBackupTaskSecurityConfig.write(v, w); w.end(at); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return StorageBackend;
      case 5: return 'list';
      case 7: return StreamBackupTaskSecurityConfig;
      default: return undefined;
    }
  }

  static read(r: Reader): StreamBackupTaskInfo {
    return StreamBackupTaskInfo.merge(new StreamBackupTaskInfo(), r);
  }

  static decode(bytes: Uint8Array): StreamBackupTaskInfo {
    return StreamBackupTaskInfo.merge(new StreamBackupTaskInfo(), new Reader(bytes));
  }

  static encode(m: StreamBackupTaskInfoInit): Uint8Array {
    return encodeWith(StreamBackupTaskInfo.write, m);
  }
}

export interface StorageBackendInit {
  readonly backend?: { readonly kind: 'noop'; readonly value: NoopInit } | { readonly kind: 'local'; readonly value: LocalInit } | { readonly kind: 's3'; readonly value: S3Init } | { readonly kind: 'gcs'; readonly value: GCSInit } | { readonly kind: 'cloudDynamic'; readonly value: CloudDynamicInit } | { readonly kind: 'hdfs'; readonly value: HDFSInit } | { readonly kind: 'azureBlobStorage'; readonly value: AzureBlobStorageInit } | undefined;
}

export class StorageBackend {
  static readonly typeName = 'backup.StorageBackend';
  declare backend: { readonly kind: 'noop'; readonly value: Noop } | { readonly kind: 'local'; readonly value: Local } | { readonly kind: 's3'; readonly value: S3 } | { readonly kind: 'gcs'; readonly value: GCS } | { readonly kind: 'cloudDynamic'; readonly value: CloudDynamic } | { readonly kind: 'hdfs'; readonly value: HDFS } | { readonly kind: 'azureBlobStorage'; readonly value: AzureBlobStorage } | undefined;

  constructor() {
    this.backend = undefined;
  }

  static merge(m: StorageBackend, r: Reader): StorageBackend {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); const v = m.backend?.kind === 'noop' ? m.backend.value : new Noop(); m.backend = { kind: 'noop', value: Noop.merge(v, r) }; r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); const v = m.backend?.kind === 'local' ? m.backend.value : new Local(); m.backend = { kind: 'local', value: Local.merge(v, r) }; r.leave(outer); continue; }
        case 3: { if (tag !== 26) break; const outer = r.enter(); const v = m.backend?.kind === 's3' ? m.backend.value : new S3(); m.backend = { kind: 's3', value: S3.merge(v, r) }; r.leave(outer); continue; }
        case 4: { if (tag !== 34) break; const outer = r.enter(); const v = m.backend?.kind === 'gcs' ? m.backend.value : new GCS(); m.backend = { kind: 'gcs', value: GCS.merge(v, r) }; r.leave(outer); continue; }
        case 5: { if (tag !== 42) break; const outer = r.enter(); const v = m.backend?.kind === 'cloudDynamic' ? m.backend.value : new CloudDynamic(); m.backend = { kind: 'cloudDynamic', value: CloudDynamic.merge(v, r) }; r.leave(outer); continue; }
        case 6: { if (tag !== 50) break; const outer = r.enter(); const v = m.backend?.kind === 'hdfs' ? m.backend.value : new HDFS(); m.backend = { kind: 'hdfs', value: HDFS.merge(v, r) }; r.leave(outer); continue; }
        case 7: { if (tag !== 58) break; const outer = r.enter(); const v = m.backend?.kind === 'azureBlobStorage' ? m.backend.value : new AzureBlobStorage(); m.backend = { kind: 'azureBlobStorage', value: AzureBlobStorage.merge(v, r) }; r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: StorageBackendInit, w: Writer): void {
    const backend_ = m.backend;
    if (backend_ !== undefined) {
      switch (backend_.kind) {
        case 'noop': { w.tag(10); const at = w.begin(); Noop.write(backend_.value, w); w.end(at); break; }
        case 'local': { w.tag(18); const at = w.begin(); Local.write(backend_.value, w); w.end(at); break; }
        case 's3': { w.tag(26); const at = w.begin(); S3.write(backend_.value, w); w.end(at); break; }
        case 'gcs': { w.tag(34); const at = w.begin(); GCS.write(backend_.value, w); w.end(at); break; }
        case 'cloudDynamic': { w.tag(42); const at = w.begin(); CloudDynamic.write(backend_.value, w); w.end(at); break; }
        case 'hdfs': { w.tag(50); const at = w.begin(); HDFS.write(backend_.value, w); w.end(at); break; }
        case 'azureBlobStorage': { w.tag(58); const at = w.begin(); AzureBlobStorage.write(backend_.value, w); w.end(at); break; }
      }
    }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return Noop;
      case 2: return Local;
      case 3: return S3;
      case 4: return GCS;
      case 5: return CloudDynamic;
      case 6: return HDFS;
      case 7: return AzureBlobStorage;
      default: return undefined;
    }
  }

  static read(r: Reader): StorageBackend {
    return StorageBackend.merge(new StorageBackend(), r);
  }

  static decode(bytes: Uint8Array): StorageBackend {
    return StorageBackend.merge(new StorageBackend(), new Reader(bytes));
  }

  static encode(m: StorageBackendInit): Uint8Array {
    return encodeWith(StorageBackend.write, m);
  }
}

export interface NoopInit {
}

export class Noop {
  static readonly typeName = 'backup.Noop';

  static merge(m: Noop, r: Reader): Noop {
    while (r.position < r.limit) {
      const tag = r.tag();
      r.skip(tag);
    }
    return m;
  }

  static write(_m: NoopInit, _w: Writer): void {
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): Noop {
    return Noop.merge(new Noop(), r);
  }

  static decode(bytes: Uint8Array): Noop {
    return Noop.merge(new Noop(), new Reader(bytes));
  }

  static encode(m: NoopInit): Uint8Array {
    return encodeWith(Noop.write, m);
  }
}

export interface LocalInit {
  readonly path?: string | undefined;
}

export class Local {
  static readonly typeName = 'backup.Local';
  declare path: string;

  constructor() {
    this.path = '';
  }

  static merge(m: Local, r: Reader): Local {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.path = r.string(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: LocalInit, w: Writer): void {
    { const v = m.path; if (v !== undefined && v !== '') { w.tag(10); w.string(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): Local {
    return Local.merge(new Local(), r);
  }

  static decode(bytes: Uint8Array): Local {
    return Local.merge(new Local(), new Reader(bytes));
  }

  static encode(m: LocalInit): Uint8Array {
    return encodeWith(Local.write, m);
  }
}

export interface S3Init {
  readonly endpoint?: string | undefined;
  readonly region?: string | undefined;
  readonly bucket?: string | undefined;
  readonly prefix?: string | undefined;
  readonly storageClass?: string | undefined;
  readonly sse?: string | undefined;
  readonly acl?: string | undefined;
  readonly accessKey?: string | undefined;
  readonly secretAccessKey?: string | undefined;
  readonly forcePathStyle?: boolean | undefined;
  readonly sseKmsKeyId?: string | undefined;
  readonly roleArn?: string | undefined;
  readonly externalId?: string | undefined;
  readonly objectLockEnabled?: boolean | undefined;
  readonly sessionToken?: string | undefined;
  readonly provider?: string | undefined;
  readonly profile?: string | undefined;
  readonly sseKmsEncryptionContext?: string | undefined;
}

export class S3 {
  static readonly typeName = 'backup.S3';
  declare endpoint: string;
  declare region: string;
  declare bucket: string;
  declare prefix: string;
  declare storageClass: string;
  declare sse: string;
  declare acl: string;
  declare accessKey: string;
  declare secretAccessKey: string;
  declare forcePathStyle: boolean;
  declare sseKmsKeyId: string;
  declare roleArn: string;
  declare externalId: string;
  declare objectLockEnabled: boolean;
  declare sessionToken: string;
  declare provider: string;
  declare profile: string;
  declare sseKmsEncryptionContext: string;

  constructor() {
    this.endpoint = '';
    this.region = '';
    this.bucket = '';
    this.prefix = '';
    this.storageClass = '';
    this.sse = '';
    this.acl = '';
    this.accessKey = '';
    this.secretAccessKey = '';
    this.forcePathStyle = false;
    this.sseKmsKeyId = '';
    this.roleArn = '';
    this.externalId = '';
    this.objectLockEnabled = false;
    this.sessionToken = '';
    this.provider = '';
    this.profile = '';
    this.sseKmsEncryptionContext = '';
  }

  static merge(m: S3, r: Reader): S3 {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.endpoint = r.string(); continue; }
        case 2: { if (tag !== 18) break; m.region = r.string(); continue; }
        case 3: { if (tag !== 26) break; m.bucket = r.string(); continue; }
        case 4: { if (tag !== 34) break; m.prefix = r.string(); continue; }
        case 5: { if (tag !== 42) break; m.storageClass = r.string(); continue; }
        case 6: { if (tag !== 50) break; m.sse = r.string(); continue; }
        case 7: { if (tag !== 58) break; m.acl = r.string(); continue; }
        case 8: { if (tag !== 66) break; m.accessKey = r.string(); continue; }
        case 9: { if (tag !== 74) break; m.secretAccessKey = r.string(); continue; }
        case 10: { if (tag !== 80) break; m.forcePathStyle = r.bool(); continue; }
        case 11: { if (tag !== 90) break; m.sseKmsKeyId = r.string(); continue; }
        case 12: { if (tag !== 98) break; m.roleArn = r.string(); continue; }
        case 13: { if (tag !== 106) break; m.externalId = r.string(); continue; }
        case 14: { if (tag !== 112) break; m.objectLockEnabled = r.bool(); continue; }
        case 15: { if (tag !== 122) break; m.sessionToken = r.string(); continue; }
        case 16: { if (tag !== 130) break; m.provider = r.string(); continue; }
        case 17: { if (tag !== 138) break; m.profile = r.string(); continue; }
        case 18: { if (tag !== 146) break; m.sseKmsEncryptionContext = r.string(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: S3Init, w: Writer): void {
    { const v = m.endpoint; if (v !== undefined && v !== '') { w.tag(10); w.string(v); } }
    { const v = m.region; if (v !== undefined && v !== '') { w.tag(18); w.string(v); } }
    { const v = m.bucket; if (v !== undefined && v !== '') { w.tag(26); w.string(v); } }
    { const v = m.prefix; if (v !== undefined && v !== '') { w.tag(34); w.string(v); } }
    { const v = m.storageClass; if (v !== undefined && v !== '') { w.tag(42); w.string(v); } }
    { const v = m.sse; if (v !== undefined && v !== '') { w.tag(50); w.string(v); } }
    { const v = m.acl; if (v !== undefined && v !== '') { w.tag(58); w.string(v); } }
    { const v = m.accessKey; if (v !== undefined && v !== '') { w.tag(66); w.string(v); } }
    { const v = m.secretAccessKey; if (v !== undefined && v !== '') { w.tag(74); w.string(v); } }
    { const v = m.forcePathStyle; if (v !== undefined && v) { w.tag(80); w.bool(v); } }
    { const v = m.sseKmsKeyId; if (v !== undefined && v !== '') { w.tag(90); w.string(v); } }
    { const v = m.roleArn; if (v !== undefined && v !== '') { w.tag(98); w.string(v); } }
    { const v = m.externalId; if (v !== undefined && v !== '') { w.tag(106); w.string(v); } }
    { const v = m.objectLockEnabled; if (v !== undefined && v) { w.tag(112); w.bool(v); } }
    { const v = m.sessionToken; if (v !== undefined && v !== '') { w.tag(122); w.string(v); } }
    { const v = m.provider; if (v !== undefined && v !== '') { w.tag(130); w.string(v); } }
    { const v = m.profile; if (v !== undefined && v !== '') { w.tag(138); w.string(v); } }
    { const v = m.sseKmsEncryptionContext; if (v !== undefined && v !== '') { w.tag(146); w.string(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): S3 {
    return S3.merge(new S3(), r);
  }

  static decode(bytes: Uint8Array): S3 {
    return S3.merge(new S3(), new Reader(bytes));
  }

  static encode(m: S3Init): Uint8Array {
    return encodeWith(S3.write, m);
  }
}

export interface GCSInit {
  readonly endpoint?: string | undefined;
  readonly bucket?: string | undefined;
  readonly prefix?: string | undefined;
  readonly storageClass?: string | undefined;
  readonly predefinedAcl?: string | undefined;
  readonly credentialsBlob?: string | undefined;
}

export class GCS {
  static readonly typeName = 'backup.GCS';
  declare endpoint: string;
  declare bucket: string;
  declare prefix: string;
  declare storageClass: string;
  declare predefinedAcl: string;
  declare credentialsBlob: string;

  constructor() {
    this.endpoint = '';
    this.bucket = '';
    this.prefix = '';
    this.storageClass = '';
    this.predefinedAcl = '';
    this.credentialsBlob = '';
  }

  static merge(m: GCS, r: Reader): GCS {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.endpoint = r.string(); continue; }
        case 2: { if (tag !== 18) break; m.bucket = r.string(); continue; }
        case 3: { if (tag !== 26) break; m.prefix = r.string(); continue; }
        case 4: { if (tag !== 34) break; m.storageClass = r.string(); continue; }
        case 5: { if (tag !== 42) break; m.predefinedAcl = r.string(); continue; }
        case 6: { if (tag !== 50) break; m.credentialsBlob = r.string(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: GCSInit, w: Writer): void {
    { const v = m.endpoint; if (v !== undefined && v !== '') { w.tag(10); w.string(v); } }
    { const v = m.bucket; if (v !== undefined && v !== '') { w.tag(18); w.string(v); } }
    { const v = m.prefix; if (v !== undefined && v !== '') { w.tag(26); w.string(v); } }
    { const v = m.storageClass; if (v !== undefined && v !== '') { w.tag(34); w.string(v); } }
    { const v = m.predefinedAcl; if (v !== undefined && v !== '') { w.tag(42); w.string(v); } }
    { const v = m.credentialsBlob; if (v !== undefined && v !== '') { w.tag(50); w.string(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): GCS {
    return GCS.merge(new GCS(), r);
  }

  static decode(bytes: Uint8Array): GCS {
    return GCS.merge(new GCS(), new Reader(bytes));
  }

  static encode(m: GCSInit): Uint8Array {
    return encodeWith(GCS.write, m);
  }
}

export interface AzureCustomerKeyInit {
  readonly encryptionKey?: string | undefined;
  readonly encryptionKeySha256?: string | undefined;
}

export class AzureCustomerKey {
  static readonly typeName = 'backup.AzureCustomerKey';
  declare encryptionKey: string;
  declare encryptionKeySha256: string;

  constructor() {
    this.encryptionKey = '';
    this.encryptionKeySha256 = '';
  }

  static merge(m: AzureCustomerKey, r: Reader): AzureCustomerKey {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.encryptionKey = r.string(); continue; }
        case 2: { if (tag !== 18) break; m.encryptionKeySha256 = r.string(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: AzureCustomerKeyInit, w: Writer): void {
    { const v = m.encryptionKey; if (v !== undefined && v !== '') { w.tag(10); w.string(v); } }
    { const v = m.encryptionKeySha256; if (v !== undefined && v !== '') { w.tag(18); w.string(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): AzureCustomerKey {
    return AzureCustomerKey.merge(new AzureCustomerKey(), r);
  }

  static decode(bytes: Uint8Array): AzureCustomerKey {
    return AzureCustomerKey.merge(new AzureCustomerKey(), new Reader(bytes));
  }

  static encode(m: AzureCustomerKeyInit): Uint8Array {
    return encodeWith(AzureCustomerKey.write, m);
  }
}

export interface AzureBlobStorageInit {
  readonly endpoint?: string | undefined;
  readonly bucket?: string | undefined;
  readonly prefix?: string | undefined;
  readonly storageClass?: string | undefined;
  readonly accountName?: string | undefined;
  readonly sharedKey?: string | undefined;
  readonly accessSig?: string | undefined;
  readonly encryptionScope?: string | undefined;
  readonly encryptionKey?: AzureCustomerKeyInit | undefined;
}

export class AzureBlobStorage {
  static readonly typeName = 'backup.AzureBlobStorage';
  declare endpoint: string;
  declare bucket: string;
  declare prefix: string;
  declare storageClass: string;
  declare accountName: string;
  declare sharedKey: string;
  declare accessSig: string;
  declare encryptionScope: string;
  declare encryptionKey: AzureCustomerKey | undefined;

  constructor() {
    this.endpoint = '';
    this.bucket = '';
    this.prefix = '';
    this.storageClass = '';
    this.accountName = '';
    this.sharedKey = '';
    this.accessSig = '';
    this.encryptionScope = '';
    this.encryptionKey = undefined;
  }

  static merge(m: AzureBlobStorage, r: Reader): AzureBlobStorage {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.endpoint = r.string(); continue; }
        case 2: { if (tag !== 18) break; m.bucket = r.string(); continue; }
        case 3: { if (tag !== 26) break; m.prefix = r.string(); continue; }
        case 4: { if (tag !== 34) break; m.storageClass = r.string(); continue; }
        case 5: { if (tag !== 42) break; m.accountName = r.string(); continue; }
        case 6: { if (tag !== 50) break; m.sharedKey = r.string(); continue; }
        case 8: { if (tag !== 66) break; m.accessSig = r.string(); continue; }
        case 9: { if (tag !== 74) break; m.encryptionScope = r.string(); continue; }
        case 10: { if (tag !== 82) break; const outer = r.enter(); m.encryptionKey = AzureCustomerKey.merge(m.encryptionKey ?? new AzureCustomerKey(), r); r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: AzureBlobStorageInit, w: Writer): void {
    { const v = m.endpoint; if (v !== undefined && v !== '') { w.tag(10); w.string(v); } }
    { const v = m.bucket; if (v !== undefined && v !== '') { w.tag(18); w.string(v); } }
    { const v = m.prefix; if (v !== undefined && v !== '') { w.tag(26); w.string(v); } }
    { const v = m.storageClass; if (v !== undefined && v !== '') { w.tag(34); w.string(v); } }
    { const v = m.accountName; if (v !== undefined && v !== '') { w.tag(42); w.string(v); } }
    { const v = m.sharedKey; if (v !== undefined && v !== '') { w.tag(50); w.string(v); } }
    { const v = m.accessSig; if (v !== undefined && v !== '') { w.tag(66); w.string(v); } }
    { const v = m.encryptionScope; if (v !== undefined && v !== '') { w.tag(74); w.string(v); } }
    { const v = m.encryptionKey; if (v !== undefined) { w.tag(82); const at = w.begin(); AzureCustomerKey.write(v, w); w.end(at); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 10: return AzureCustomerKey;
      default: return undefined;
    }
  }

  static read(r: Reader): AzureBlobStorage {
    return AzureBlobStorage.merge(new AzureBlobStorage(), r);
  }

  static decode(bytes: Uint8Array): AzureBlobStorage {
    return AzureBlobStorage.merge(new AzureBlobStorage(), new Reader(bytes));
  }

  static encode(m: AzureBlobStorageInit): Uint8Array {
    return encodeWith(AzureBlobStorage.write, m);
  }
}

export interface BucketInit {
  readonly endpoint?: string | undefined;
  readonly region?: string | undefined;
  readonly bucket?: string | undefined;
  readonly prefix?: string | undefined;
  readonly storageClass?: string | undefined;
}

export class Bucket {
  static readonly typeName = 'backup.Bucket';
  declare endpoint: string;
  declare region: string;
  declare bucket: string;
  declare prefix: string;
  declare storageClass: string;

  constructor() {
    this.endpoint = '';
    this.region = '';
    this.bucket = '';
    this.prefix = '';
    this.storageClass = '';
  }

  static merge(m: Bucket, r: Reader): Bucket {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.endpoint = r.string(); continue; }
        case 3: { if (tag !== 26) break; m.region = r.string(); continue; }
        case 4: { if (tag !== 34) break; m.bucket = r.string(); continue; }
        case 5: { if (tag !== 42) break; m.prefix = r.string(); continue; }
        case 6: { if (tag !== 50) break; m.storageClass = r.string(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: BucketInit, w: Writer): void {
    { const v = m.endpoint; if (v !== undefined && v !== '') { w.tag(10); w.string(v); } }
    { const v = m.region; if (v !== undefined && v !== '') { w.tag(26); w.string(v); } }
    { const v = m.bucket; if (v !== undefined && v !== '') { w.tag(34); w.string(v); } }
    { const v = m.prefix; if (v !== undefined && v !== '') { w.tag(42); w.string(v); } }
    { const v = m.storageClass; if (v !== undefined && v !== '') { w.tag(50); w.string(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): Bucket {
    return Bucket.merge(new Bucket(), r);
  }

  static decode(bytes: Uint8Array): Bucket {
    return Bucket.merge(new Bucket(), new Reader(bytes));
  }

  static encode(m: BucketInit): Uint8Array {
    return encodeWith(Bucket.write, m);
  }
}

export interface CloudDynamicInit {
  readonly bucket?: BucketInit | undefined;
  readonly providerName?: string | undefined;
  readonly attrs?: ReadonlyMap<string, string> | undefined;
}

export class CloudDynamic {
  static readonly typeName = 'backup.CloudDynamic';
  declare bucket: Bucket | undefined;
  declare providerName: string;
  declare attrs: ReadonlyMap<string, string>;

  constructor() {
    this.bucket = undefined;
    this.providerName = '';
    this.attrs = EMPTY_MAP;
  }

  static merge(m: CloudDynamic, r: Reader): CloudDynamic {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.bucket = Bucket.merge(m.bucket ?? new Bucket(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; m.providerName = r.string(); continue; }
        case 3: {
          if (tag !== 26) break;
          if (m.attrs === EMPTY_MAP) m.attrs = new Map();
          const outer = r.enter();
          let k: string = '';
          let v: string = '';
          while (r.position < r.limit) {
            const entry = r.tag();
            if (entry === 10) k = r.string();
            else if (entry === 18) v = r.string();
            else r.skip(entry);
          }
          r.leave(outer);
          (m.attrs as Map<string, string>).set(k, v);
          continue;
        }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: CloudDynamicInit, w: Writer): void {
    { const v = m.bucket; if (v !== undefined) { w.tag(10); const at = w.begin(); Bucket.write(v, w); w.end(at); } }
    { const v = m.providerName; if (v !== undefined && v !== '') { w.tag(18); w.string(v); } }
    { const v = m.attrs; if (v !== undefined) { for (const [key, value] of v) { w.tag(26); const entry = w.begin(); w.tag(10); w.string(key); w.tag(18); w.string(value); w.end(entry); } } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return Bucket;
      case 3: return { typeName: 'map entry' };
      default: return undefined;
    }
  }

  static read(r: Reader): CloudDynamic {
    return CloudDynamic.merge(new CloudDynamic(), r);
  }

  static decode(bytes: Uint8Array): CloudDynamic {
    return CloudDynamic.merge(new CloudDynamic(), new Reader(bytes));
  }

  static encode(m: CloudDynamicInit): Uint8Array {
    return encodeWith(CloudDynamic.write, m);
  }
}

export interface HDFSInit {
  readonly remote?: string | undefined;
}

export class HDFS {
  static readonly typeName = 'backup.HDFS';
  declare remote: string;

  constructor() {
    this.remote = '';
  }

  static merge(m: HDFS, r: Reader): HDFS {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.remote = r.string(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: HDFSInit, w: Writer): void {
    { const v = m.remote; if (v !== undefined && v !== '') { w.tag(10); w.string(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): HDFS {
    return HDFS.merge(new HDFS(), r);
  }

  static decode(bytes: Uint8Array): HDFS {
    return HDFS.merge(new HDFS(), new Reader(bytes));
  }

  static encode(m: HDFSInit): Uint8Array {
    return encodeWith(HDFS.write, m);
  }
}

export interface BackupResponseInit {
  readonly error?: ErrorInit | undefined;
  readonly startKey?: Uint8Array | undefined;
  readonly endKey?: Uint8Array | undefined;
  readonly files?: readonly FileInit[] | undefined;
  readonly apiVersion?: kvrpcpb.APIVersion | undefined;
}

export class BackupResponse {
  static readonly typeName = 'backup.BackupResponse';
  declare error: Error | undefined;
  declare startKey: Uint8Array;
  declare endKey: Uint8Array;
  declare files: readonly File[];
  declare apiVersion: kvrpcpb.APIVersion;

  constructor() {
    this.error = undefined;
    this.startKey = EMPTY_BYTES;
    this.endKey = EMPTY_BYTES;
    this.files = EMPTY_LIST;
    this.apiVersion = 0;
  }

  static merge(m: BackupResponse, r: Reader): BackupResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.error = Error.merge(m.error ?? new Error(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; m.startKey = r.bytes(); continue; }
        case 3: { if (tag !== 26) break; m.endKey = r.bytes(); continue; }
        case 4: { if (tag !== 34) break; const outer = r.enter(); if (m.files === EMPTY_LIST) m.files = []; (m.files as File[]).push(File.merge(new File(), r)); r.leave(outer); continue; }
        case 5: { if (tag !== 40) break; m.apiVersion = r.int32(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: BackupResponseInit, w: Writer): void {
    { const v = m.error; if (v !== undefined) { w.tag(10); const at = w.begin(); Error.write(v, w); w.end(at); } }
    { const v = m.startKey; if (v !== undefined && v.length > 0) { w.tag(18); w.bytes(v); } }
    { const v = m.endKey; if (v !== undefined && v.length > 0) { w.tag(26); w.bytes(v); } }
    { const v = m.files; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(34); const at = w.begin(); File.write(v[i] as FileInit, w); w.end(at); } } }
    { const v = m.apiVersion; if (v !== undefined && v !== 0) { w.tag(40); w.signed(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return Error;
      case 4: return File;
      default: return undefined;
    }
  }

  static read(r: Reader): BackupResponse {
    return BackupResponse.merge(new BackupResponse(), r);
  }

  static decode(bytes: Uint8Array): BackupResponse {
    return BackupResponse.merge(new BackupResponse(), new Reader(bytes));
  }

  static encode(m: BackupResponseInit): Uint8Array {
    return encodeWith(BackupResponse.write, m);
  }
}

export interface CleanupRequestInit {
  readonly uniqueId?: string | undefined;
}

export class CleanupRequest {
  static readonly typeName = 'backup.CleanupRequest';
  declare uniqueId: string;

  constructor() {
    this.uniqueId = '';
  }

  static merge(m: CleanupRequest, r: Reader): CleanupRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.uniqueId = r.string(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: CleanupRequestInit, w: Writer): void {
    { const v = m.uniqueId; if (v !== undefined && v !== '') { w.tag(10); w.string(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): CleanupRequest {
    return CleanupRequest.merge(new CleanupRequest(), r);
  }

  static decode(bytes: Uint8Array): CleanupRequest {
    return CleanupRequest.merge(new CleanupRequest(), new Reader(bytes));
  }

  static encode(m: CleanupRequestInit): Uint8Array {
    return encodeWith(CleanupRequest.write, m);
  }
}

export interface CleanupResponseInit {
  readonly error?: ErrorInit | undefined;
  readonly success?: boolean | undefined;
}

export class CleanupResponse {
  static readonly typeName = 'backup.CleanupResponse';
  declare error: Error | undefined;
  declare success: boolean;

  constructor() {
    this.error = undefined;
    this.success = false;
  }

  static merge(m: CleanupResponse, r: Reader): CleanupResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.error = Error.merge(m.error ?? new Error(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 16) break; m.success = r.bool(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: CleanupResponseInit, w: Writer): void {
    { const v = m.error; if (v !== undefined) { w.tag(10); const at = w.begin(); Error.write(v, w); w.end(at); } }
    { const v = m.success; if (v !== undefined && v) { w.tag(16); w.bool(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return Error;
      default: return undefined;
    }
  }

  static read(r: Reader): CleanupResponse {
    return CleanupResponse.merge(new CleanupResponse(), r);
  }

  static decode(bytes: Uint8Array): CleanupResponse {
    return CleanupResponse.merge(new CleanupResponse(), new Reader(bytes));
  }

  static encode(m: CleanupResponseInit): Uint8Array {
    return encodeWith(CleanupResponse.write, m);
  }
}

export interface PrepareRequestInit {
  readonly saveToStorage?: boolean | undefined;
}

export class PrepareRequest {
  static readonly typeName = 'backup.PrepareRequest';
  declare saveToStorage: boolean;

  constructor() {
    this.saveToStorage = false;
  }

  static merge(m: PrepareRequest, r: Reader): PrepareRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.saveToStorage = r.bool(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: PrepareRequestInit, w: Writer): void {
    { const v = m.saveToStorage; if (v !== undefined && v) { w.tag(8); w.bool(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): PrepareRequest {
    return PrepareRequest.merge(new PrepareRequest(), r);
  }

  static decode(bytes: Uint8Array): PrepareRequest {
    return PrepareRequest.merge(new PrepareRequest(), new Reader(bytes));
  }

  static encode(m: PrepareRequestInit): Uint8Array {
    return encodeWith(PrepareRequest.write, m);
  }
}

export interface PrepareResponseInit {
  readonly error?: ErrorInit | undefined;
  readonly uniqueId?: string | undefined;
  readonly collectFileCount?: number | undefined;
  readonly collectFileSize?: number | undefined;
}

export class PrepareResponse {
  static readonly typeName = 'backup.PrepareResponse';
  declare error: Error | undefined;
  declare uniqueId: string;
  declare collectFileCount: number;
  declare collectFileSize: number;

  constructor() {
    this.error = undefined;
    this.uniqueId = '';
    this.collectFileCount = 0;
    this.collectFileSize = 0;
  }

  static merge(m: PrepareResponse, r: Reader): PrepareResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.error = Error.merge(m.error ?? new Error(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; m.uniqueId = r.string(); continue; }
        case 3: { if (tag !== 24) break; m.collectFileCount = r.uint64Saturating(); continue; }
        case 4: { if (tag !== 32) break; m.collectFileSize = r.uint64Saturating(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: PrepareResponseInit, w: Writer): void {
    { const v = m.error; if (v !== undefined) { w.tag(10); const at = w.begin(); Error.write(v, w); w.end(at); } }
    { const v = m.uniqueId; if (v !== undefined && v !== '') { w.tag(18); w.string(v); } }
    { const v = m.collectFileCount; if (v !== undefined && v !== 0) { w.tag(24); w.unsigned(v); } }
    { const v = m.collectFileSize; if (v !== undefined && v !== 0) { w.tag(32); w.unsigned(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return Error;
      default: return undefined;
    }
  }

  static read(r: Reader): PrepareResponse {
    return PrepareResponse.merge(new PrepareResponse(), r);
  }

  static decode(bytes: Uint8Array): PrepareResponse {
    return PrepareResponse.merge(new PrepareResponse(), new Reader(bytes));
  }

  static encode(m: PrepareResponseInit): Uint8Array {
    return encodeWith(PrepareResponse.write, m);
  }
}

export interface CheckAdminRequestInit {
}

export class CheckAdminRequest {
  static readonly typeName = 'backup.CheckAdminRequest';

  static merge(m: CheckAdminRequest, r: Reader): CheckAdminRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      r.skip(tag);
    }
    return m;
  }

  static write(_m: CheckAdminRequestInit, _w: Writer): void {
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): CheckAdminRequest {
    return CheckAdminRequest.merge(new CheckAdminRequest(), r);
  }

  static decode(bytes: Uint8Array): CheckAdminRequest {
    return CheckAdminRequest.merge(new CheckAdminRequest(), new Reader(bytes));
  }

  static encode(m: CheckAdminRequestInit): Uint8Array {
    return encodeWith(CheckAdminRequest.write, m);
  }
}

export interface CheckAdminResponseInit {
  readonly error?: ErrorInit | undefined;
  readonly region?: metapb.RegionInit | undefined;
  readonly hasPendingAdmin?: boolean | undefined;
}

export class CheckAdminResponse {
  static readonly typeName = 'backup.CheckAdminResponse';
  declare error: Error | undefined;
  declare region: metapb.Region | undefined;
  declare hasPendingAdmin: boolean;

  constructor() {
    this.error = undefined;
    this.region = undefined;
    this.hasPendingAdmin = false;
  }

  static merge(m: CheckAdminResponse, r: Reader): CheckAdminResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.error = Error.merge(m.error ?? new Error(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); m.region = metapb.Region.merge(m.region ?? new metapb.Region(), r); r.leave(outer); continue; }
        case 3: { if (tag !== 24) break; m.hasPendingAdmin = r.bool(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: CheckAdminResponseInit, w: Writer): void {
    { const v = m.error; if (v !== undefined) { w.tag(10); const at = w.begin(); Error.write(v, w); w.end(at); } }
    { const v = m.region; if (v !== undefined) { w.tag(18); const at = w.begin(); metapb.Region.write(v, w); w.end(at); } }
    { const v = m.hasPendingAdmin; if (v !== undefined && v) { w.tag(24); w.bool(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return Error;
      case 2: return metapb.Region;
      default: return undefined;
    }
  }

  static read(r: Reader): CheckAdminResponse {
    return CheckAdminResponse.merge(new CheckAdminResponse(), r);
  }

  static decode(bytes: Uint8Array): CheckAdminResponse {
    return CheckAdminResponse.merge(new CheckAdminResponse(), new Reader(bytes));
  }

  static encode(m: CheckAdminResponseInit): Uint8Array {
    return encodeWith(CheckAdminResponse.write, m);
  }
}

export interface ExternalStorageRestoreRequestInit {
  readonly storageBackend?: StorageBackendInit | undefined;
  readonly objectName?: string | undefined;
  readonly restoreName?: string | undefined;
  readonly contentLength?: number | undefined;
}

export class ExternalStorageRestoreRequest {
  static readonly typeName = 'backup.ExternalStorageRestoreRequest';
  declare storageBackend: StorageBackend | undefined;
  declare objectName: string;
  declare restoreName: string;
  declare contentLength: number;

  constructor() {
    this.storageBackend = undefined;
    this.objectName = '';
    this.restoreName = '';
    this.contentLength = 0;
  }

  static merge(m: ExternalStorageRestoreRequest, r: Reader): ExternalStorageRestoreRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.storageBackend = StorageBackend.merge(m.storageBackend ?? new StorageBackend(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; m.objectName = r.string(); continue; }
        case 3: { if (tag !== 26) break; m.restoreName = r.string(); continue; }
        case 4: { if (tag !== 32) break; m.contentLength = r.uint64Saturating(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: ExternalStorageRestoreRequestInit, w: Writer): void {
    { const v = m.storageBackend; if (v !== undefined) { w.tag(10); const at = w.begin(); StorageBackend.write(v, w); w.end(at); } }
    { const v = m.objectName; if (v !== undefined && v !== '') { w.tag(18); w.string(v); } }
    { const v = m.restoreName; if (v !== undefined && v !== '') { w.tag(26); w.string(v); } }
    { const v = m.contentLength; if (v !== undefined && v !== 0) { w.tag(32); w.unsigned(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return StorageBackend;
      default: return undefined;
    }
  }

  static read(r: Reader): ExternalStorageRestoreRequest {
    return ExternalStorageRestoreRequest.merge(new ExternalStorageRestoreRequest(), r);
  }

  static decode(bytes: Uint8Array): ExternalStorageRestoreRequest {
    return ExternalStorageRestoreRequest.merge(new ExternalStorageRestoreRequest(), new Reader(bytes));
  }

  static encode(m: ExternalStorageRestoreRequestInit): Uint8Array {
    return encodeWith(ExternalStorageRestoreRequest.write, m);
  }
}

export interface ExternalStorageRestoreResponseInit {
}

export class ExternalStorageRestoreResponse {
  static readonly typeName = 'backup.ExternalStorageRestoreResponse';

  static merge(m: ExternalStorageRestoreResponse, r: Reader): ExternalStorageRestoreResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      r.skip(tag);
    }
    return m;
  }

  static write(_m: ExternalStorageRestoreResponseInit, _w: Writer): void {
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): ExternalStorageRestoreResponse {
    return ExternalStorageRestoreResponse.merge(new ExternalStorageRestoreResponse(), r);
  }

  static decode(bytes: Uint8Array): ExternalStorageRestoreResponse {
    return ExternalStorageRestoreResponse.merge(new ExternalStorageRestoreResponse(), new Reader(bytes));
  }

  static encode(m: ExternalStorageRestoreResponseInit): Uint8Array {
    return encodeWith(ExternalStorageRestoreResponse.write, m);
  }
}

export interface ExternalStorageSaveRequestInit {
  readonly storageBackend?: StorageBackendInit | undefined;
  readonly objectName?: string | undefined;
  readonly contentLength?: number | undefined;
}

export class ExternalStorageSaveRequest {
  static readonly typeName = 'backup.ExternalStorageSaveRequest';
  declare storageBackend: StorageBackend | undefined;
  declare objectName: string;
  declare contentLength: number;

  constructor() {
    this.storageBackend = undefined;
    this.objectName = '';
    this.contentLength = 0;
  }

  static merge(m: ExternalStorageSaveRequest, r: Reader): ExternalStorageSaveRequest {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); m.storageBackend = StorageBackend.merge(m.storageBackend ?? new StorageBackend(), r); r.leave(outer); continue; }
        case 2: { if (tag !== 18) break; m.objectName = r.string(); continue; }
        case 3: { if (tag !== 24) break; m.contentLength = r.uint64Saturating(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: ExternalStorageSaveRequestInit, w: Writer): void {
    { const v = m.storageBackend; if (v !== undefined) { w.tag(10); const at = w.begin(); StorageBackend.write(v, w); w.end(at); } }
    { const v = m.objectName; if (v !== undefined && v !== '') { w.tag(18); w.string(v); } }
    { const v = m.contentLength; if (v !== undefined && v !== 0) { w.tag(24); w.unsigned(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return StorageBackend;
      default: return undefined;
    }
  }

  static read(r: Reader): ExternalStorageSaveRequest {
    return ExternalStorageSaveRequest.merge(new ExternalStorageSaveRequest(), r);
  }

  static decode(bytes: Uint8Array): ExternalStorageSaveRequest {
    return ExternalStorageSaveRequest.merge(new ExternalStorageSaveRequest(), new Reader(bytes));
  }

  static encode(m: ExternalStorageSaveRequestInit): Uint8Array {
    return encodeWith(ExternalStorageSaveRequest.write, m);
  }
}

export interface ExternalStorageSaveResponseInit {
}

export class ExternalStorageSaveResponse {
  static readonly typeName = 'backup.ExternalStorageSaveResponse';

  static merge(m: ExternalStorageSaveResponse, r: Reader): ExternalStorageSaveResponse {
    while (r.position < r.limit) {
      const tag = r.tag();
      r.skip(tag);
    }
    return m;
  }

  static write(_m: ExternalStorageSaveResponseInit, _w: Writer): void {
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): ExternalStorageSaveResponse {
    return ExternalStorageSaveResponse.merge(new ExternalStorageSaveResponse(), r);
  }

  static decode(bytes: Uint8Array): ExternalStorageSaveResponse {
    return ExternalStorageSaveResponse.merge(new ExternalStorageSaveResponse(), new Reader(bytes));
  }

  static encode(m: ExternalStorageSaveResponseInit): Uint8Array {
    return encodeWith(ExternalStorageSaveResponse.write, m);
  }
}

export interface MetadataInit {
  readonly files?: readonly DataFileInfoInit[] | undefined;
  readonly fileGroups?: readonly DataFileGroupInit[] | undefined;
  readonly storeId?: number | undefined;
  readonly resolvedTs?: bigint | undefined;
  readonly maxTs?: bigint | undefined;
  readonly minTs?: bigint | undefined;
  readonly metaVersion?: MetaVersion | undefined;
}

export class Metadata {
  static readonly typeName = 'backup.Metadata';
  declare files: readonly DataFileInfo[];
  declare fileGroups: readonly DataFileGroup[];
  declare storeId: number;
  declare resolvedTs: bigint;
  declare maxTs: bigint;
  declare minTs: bigint;
  declare metaVersion: MetaVersion;

  constructor() {
    this.files = EMPTY_LIST;
    this.fileGroups = EMPTY_LIST;
    this.storeId = 0;
    this.resolvedTs = 0n;
    this.maxTs = 0n;
    this.minTs = 0n;
    this.metaVersion = 0;
  }

  static merge(m: Metadata, r: Reader): Metadata {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; const outer = r.enter(); if (m.files === EMPTY_LIST) m.files = []; (m.files as DataFileInfo[]).push(DataFileInfo.merge(new DataFileInfo(), r)); r.leave(outer); continue; }
        case 6: { if (tag !== 50) break; const outer = r.enter(); if (m.fileGroups === EMPTY_LIST) m.fileGroups = []; (m.fileGroups as DataFileGroup[]).push(DataFileGroup.merge(new DataFileGroup(), r)); r.leave(outer); continue; }
        case 2: { if (tag !== 16) break; m.storeId = r.int64(); continue; }
        case 3: { if (tag !== 24) break; m.resolvedTs = r.uint64Big(); continue; }
        case 4: { if (tag !== 32) break; m.maxTs = r.uint64Big(); continue; }
        case 5: { if (tag !== 40) break; m.minTs = r.uint64Big(); continue; }
        case 7: { if (tag !== 56) break; m.metaVersion = r.int32(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: MetadataInit, w: Writer): void {
    { const v = m.files; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(10); const at = w.begin(); DataFileInfo.write(v[i] as DataFileInfoInit, w); w.end(at); } } }
    { const v = m.fileGroups; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(50); const at = w.begin(); DataFileGroup.write(v[i] as DataFileGroupInit, w); w.end(at); } } }
    { const v = m.storeId; if (v !== undefined && v !== 0) { w.tag(16); w.signed(v); } }
    { const v = m.resolvedTs; if (v !== undefined && v !== 0n) { w.tag(24); w.big(v); } }
    { const v = m.maxTs; if (v !== undefined && v !== 0n) { w.tag(32); w.big(v); } }
    { const v = m.minTs; if (v !== undefined && v !== 0n) { w.tag(40); w.big(v); } }
    { const v = m.metaVersion; if (v !== undefined && v !== 0) { w.tag(56); w.signed(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 1: return DataFileInfo;
      case 6: return DataFileGroup;
      default: return undefined;
    }
  }

  static read(r: Reader): Metadata {
    return Metadata.merge(new Metadata(), r);
  }

  static decode(bytes: Uint8Array): Metadata {
    return Metadata.merge(new Metadata(), new Reader(bytes));
  }

  static encode(m: MetadataInit): Uint8Array {
    return encodeWith(Metadata.write, m);
  }
}

export interface DataFileGroupInit {
  readonly path?: string | undefined;
  readonly dataFilesInfo?: readonly DataFileInfoInit[] | undefined;
  readonly minTs?: bigint | undefined;
  readonly maxTs?: bigint | undefined;
  readonly minResolvedTs?: bigint | undefined;
  readonly length?: number | undefined;
}

export class DataFileGroup {
  static readonly typeName = 'backup.DataFileGroup';
  declare path: string;
  declare dataFilesInfo: readonly DataFileInfo[];
  declare minTs: bigint;
  declare maxTs: bigint;
  declare minResolvedTs: bigint;
  declare length: number;

  constructor() {
    this.path = '';
    this.dataFilesInfo = EMPTY_LIST;
    this.minTs = 0n;
    this.maxTs = 0n;
    this.minResolvedTs = 0n;
    this.length = 0;
  }

  static merge(m: DataFileGroup, r: Reader): DataFileGroup {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.path = r.string(); continue; }
        case 2: { if (tag !== 18) break; const outer = r.enter(); if (m.dataFilesInfo === EMPTY_LIST) m.dataFilesInfo = []; (m.dataFilesInfo as DataFileInfo[]).push(DataFileInfo.merge(new DataFileInfo(), r)); r.leave(outer); continue; }
        case 3: { if (tag !== 24) break; m.minTs = r.uint64Big(); continue; }
        case 4: { if (tag !== 32) break; m.maxTs = r.uint64Big(); continue; }
        case 5: { if (tag !== 40) break; m.minResolvedTs = r.uint64Big(); continue; }
        case 6: { if (tag !== 48) break; m.length = r.uint64Saturating(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: DataFileGroupInit, w: Writer): void {
    { const v = m.path; if (v !== undefined && v !== '') { w.tag(10); w.string(v); } }
    { const v = m.dataFilesInfo; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(18); const at = w.begin(); DataFileInfo.write(v[i] as DataFileInfoInit, w); w.end(at); } } }
    { const v = m.minTs; if (v !== undefined && v !== 0n) { w.tag(24); w.big(v); } }
    { const v = m.maxTs; if (v !== undefined && v !== 0n) { w.tag(32); w.big(v); } }
    { const v = m.minResolvedTs; if (v !== undefined && v !== 0n) { w.tag(40); w.big(v); } }
    { const v = m.length; if (v !== undefined && v !== 0) { w.tag(48); w.unsigned(v); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 2: return DataFileInfo;
      default: return undefined;
    }
  }

  static read(r: Reader): DataFileGroup {
    return DataFileGroup.merge(new DataFileGroup(), r);
  }

  static decode(bytes: Uint8Array): DataFileGroup {
    return DataFileGroup.merge(new DataFileGroup(), new Reader(bytes));
  }

  static encode(m: DataFileGroupInit): Uint8Array {
    return encodeWith(DataFileGroup.write, m);
  }
}

export interface DataFileInfoInit {
  readonly sha256?: Uint8Array | undefined;
  readonly path?: string | undefined;
  readonly numberOfEntries?: number | undefined;
  readonly minTs?: bigint | undefined;
  readonly maxTs?: bigint | undefined;
  readonly resolvedTs?: bigint | undefined;
  readonly regionId?: number | undefined;
  readonly startKey?: Uint8Array | undefined;
  readonly endKey?: Uint8Array | undefined;
  readonly cf?: string | undefined;
  readonly type?: FileType | undefined;
  readonly isMeta?: boolean | undefined;
  readonly tableId?: number | undefined;
  readonly length?: number | undefined;
  readonly minBeginTsInDefaultCf?: bigint | undefined;
  readonly rangeOffset?: number | undefined;
  readonly rangeLength?: number | undefined;
  readonly compressionType?: CompressionType | undefined;
  readonly crc64xor?: bigint | undefined;
  readonly regionStartKey?: Uint8Array | undefined;
  readonly regionEndKey?: Uint8Array | undefined;
  readonly regionEpoch?: readonly metapb.RegionEpochInit[] | undefined;
  readonly fileEncryptionInfo?: encryptionpb.FileEncryptionInfoInit | undefined;
}

export class DataFileInfo {
  static readonly typeName = 'backup.DataFileInfo';
  declare sha256: Uint8Array;
  declare path: string;
  declare numberOfEntries: number;
  declare minTs: bigint;
  declare maxTs: bigint;
  declare resolvedTs: bigint;
  declare regionId: number;
  declare startKey: Uint8Array;
  declare endKey: Uint8Array;
  declare cf: string;
  declare type: FileType;
  declare isMeta: boolean;
  declare tableId: number;
  declare length: number;
  declare minBeginTsInDefaultCf: bigint;
  declare rangeOffset: number;
  declare rangeLength: number;
  declare compressionType: CompressionType;
  declare crc64xor: bigint;
  declare regionStartKey: Uint8Array;
  declare regionEndKey: Uint8Array;
  declare regionEpoch: readonly metapb.RegionEpoch[];
  declare fileEncryptionInfo: encryptionpb.FileEncryptionInfo | undefined;

  constructor() {
    this.sha256 = EMPTY_BYTES;
    this.path = '';
    this.numberOfEntries = 0;
    this.minTs = 0n;
    this.maxTs = 0n;
    this.resolvedTs = 0n;
    this.regionId = 0;
    this.startKey = EMPTY_BYTES;
    this.endKey = EMPTY_BYTES;
    this.cf = '';
    this.type = 0;
    this.isMeta = false;
    this.tableId = 0;
    this.length = 0;
    this.minBeginTsInDefaultCf = 0n;
    this.rangeOffset = 0;
    this.rangeLength = 0;
    this.compressionType = 0;
    this.crc64xor = 0n;
    this.regionStartKey = EMPTY_BYTES;
    this.regionEndKey = EMPTY_BYTES;
    this.regionEpoch = EMPTY_LIST;
    this.fileEncryptionInfo = undefined;
  }

  static merge(m: DataFileInfo, r: Reader): DataFileInfo {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 10) break; m.sha256 = r.bytes(); continue; }
        case 2: { if (tag !== 18) break; m.path = r.string(); continue; }
        case 3: { if (tag !== 24) break; m.numberOfEntries = r.int64Saturating(); continue; }
        case 4: { if (tag !== 32) break; m.minTs = r.uint64Big(); continue; }
        case 5: { if (tag !== 40) break; m.maxTs = r.uint64Big(); continue; }
        case 6: { if (tag !== 48) break; m.resolvedTs = r.uint64Big(); continue; }
        case 7: { if (tag !== 56) break; m.regionId = r.int64(); continue; }
        case 8: { if (tag !== 66) break; m.startKey = r.bytes(); continue; }
        case 9: { if (tag !== 74) break; m.endKey = r.bytes(); continue; }
        case 10: { if (tag !== 82) break; m.cf = r.string(); continue; }
        case 11: { if (tag !== 88) break; m.type = r.int32(); continue; }
        case 12: { if (tag !== 96) break; m.isMeta = r.bool(); continue; }
        case 13: { if (tag !== 104) break; m.tableId = r.int64(); continue; }
        case 14: { if (tag !== 112) break; m.length = r.uint64Saturating(); continue; }
        case 15: { if (tag !== 120) break; m.minBeginTsInDefaultCf = r.uint64Big(); continue; }
        case 16: { if (tag !== 128) break; m.rangeOffset = r.uint64Saturating(); continue; }
        case 17: { if (tag !== 136) break; m.rangeLength = r.uint64Saturating(); continue; }
        case 18: { if (tag !== 144) break; m.compressionType = r.int32(); continue; }
        case 19: { if (tag !== 152) break; m.crc64xor = r.uint64Big(); continue; }
        case 20: { if (tag !== 162) break; m.regionStartKey = r.bytes(); continue; }
        case 21: { if (tag !== 170) break; m.regionEndKey = r.bytes(); continue; }
        case 22: { if (tag !== 178) break; const outer = r.enter(); if (m.regionEpoch === EMPTY_LIST) m.regionEpoch = []; (m.regionEpoch as metapb.RegionEpoch[]).push(metapb.RegionEpoch.merge(new metapb.RegionEpoch(), r)); r.leave(outer); continue; }
        case 23: { if (tag !== 186) break; const outer = r.enter(); m.fileEncryptionInfo = encryptionpb.FileEncryptionInfo.merge(m.fileEncryptionInfo ?? new encryptionpb.FileEncryptionInfo(), r); r.leave(outer); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: DataFileInfoInit, w: Writer): void {
    { const v = m.sha256; if (v !== undefined && v.length > 0) { w.tag(10); w.bytes(v); } }
    { const v = m.path; if (v !== undefined && v !== '') { w.tag(18); w.string(v); } }
    { const v = m.numberOfEntries; if (v !== undefined && v !== 0) { w.tag(24); w.signed(v); } }
    { const v = m.minTs; if (v !== undefined && v !== 0n) { w.tag(32); w.big(v); } }
    { const v = m.maxTs; if (v !== undefined && v !== 0n) { w.tag(40); w.big(v); } }
    { const v = m.resolvedTs; if (v !== undefined && v !== 0n) { w.tag(48); w.big(v); } }
    { const v = m.regionId; if (v !== undefined && v !== 0) { w.tag(56); w.signed(v); } }
    { const v = m.startKey; if (v !== undefined && v.length > 0) { w.tag(66); w.bytes(v); } }
    { const v = m.endKey; if (v !== undefined && v.length > 0) { w.tag(74); w.bytes(v); } }
    { const v = m.cf; if (v !== undefined && v !== '') { w.tag(82); w.string(v); } }
    { const v = m.type; if (v !== undefined && v !== 0) { w.tag(88); w.signed(v); } }
    { const v = m.isMeta; if (v !== undefined && v) { w.tag(96); w.bool(v); } }
    { const v = m.tableId; if (v !== undefined && v !== 0) { w.tag(104); w.signed(v); } }
    { const v = m.length; if (v !== undefined && v !== 0) { w.tag(112); w.unsigned(v); } }
    { const v = m.minBeginTsInDefaultCf; if (v !== undefined && v !== 0n) { w.tag(120); w.big(v); } }
    { const v = m.rangeOffset; if (v !== undefined && v !== 0) { w.tag(128); w.unsigned(v); } }
    { const v = m.rangeLength; if (v !== undefined && v !== 0) { w.tag(136); w.unsigned(v); } }
    { const v = m.compressionType; if (v !== undefined && v !== 0) { w.tag(144); w.signed(v); } }
    { const v = m.crc64xor; if (v !== undefined && v !== 0n) { w.tag(152); w.big(v); } }
    { const v = m.regionStartKey; if (v !== undefined && v.length > 0) { w.tag(162); w.bytes(v); } }
    { const v = m.regionEndKey; if (v !== undefined && v.length > 0) { w.tag(170); w.bytes(v); } }
    { const v = m.regionEpoch; if (v !== undefined) { for (let i = 0; i < v.length; i++) { w.tag(178); const at = w.begin(); metapb.RegionEpoch.write(v[i] as metapb.RegionEpochInit, w); w.end(at); } } }
    { const v = m.fileEncryptionInfo; if (v !== undefined) { w.tag(186); const at = w.begin(); encryptionpb.FileEncryptionInfo.write(v, w); w.end(at); } }
  }

  static shapeOf(n: number): FieldShape {
    switch (n) {
      case 22: return metapb.RegionEpoch;
      case 23: return encryptionpb.FileEncryptionInfo;
      default: return undefined;
    }
  }

  static read(r: Reader): DataFileInfo {
    return DataFileInfo.merge(new DataFileInfo(), r);
  }

  static decode(bytes: Uint8Array): DataFileInfo {
    return DataFileInfo.merge(new DataFileInfo(), new Reader(bytes));
  }

  static encode(m: DataFileInfoInit): Uint8Array {
    return encodeWith(DataFileInfo.write, m);
  }
}

export interface StreamBackupErrorInit {
  readonly happenAt?: number | undefined;
  readonly errorCode?: string | undefined;
  readonly errorMessage?: string | undefined;
  readonly storeId?: number | undefined;
}

export class StreamBackupError {
  static readonly typeName = 'backup.StreamBackupError';
  declare happenAt: number;
  declare errorCode: string;
  declare errorMessage: string;
  declare storeId: number;

  constructor() {
    this.happenAt = 0;
    this.errorCode = '';
    this.errorMessage = '';
    this.storeId = 0;
  }

  static merge(m: StreamBackupError, r: Reader): StreamBackupError {
    while (r.position < r.limit) {
      const tag = r.tag();
      switch (tag >>> 3) {
        case 1: { if (tag !== 8) break; m.happenAt = r.uint64Saturating(); continue; }
        case 2: { if (tag !== 18) break; m.errorCode = r.string(); continue; }
        case 3: { if (tag !== 26) break; m.errorMessage = r.string(); continue; }
        case 4: { if (tag !== 32) break; m.storeId = r.uint64(); continue; }
      }
      r.skip(tag);
    }
    return m;
  }

  static write(m: StreamBackupErrorInit, w: Writer): void {
    { const v = m.happenAt; if (v !== undefined && v !== 0) { w.tag(8); w.unsigned(v); } }
    { const v = m.errorCode; if (v !== undefined && v !== '') { w.tag(18); w.string(v); } }
    { const v = m.errorMessage; if (v !== undefined && v !== '') { w.tag(26); w.string(v); } }
    { const v = m.storeId; if (v !== undefined && v !== 0) { w.tag(32); w.unsigned(v); } }
  }

  static shapeOf(): FieldShape { return undefined; }

  static read(r: Reader): StreamBackupError {
    return StreamBackupError.merge(new StreamBackupError(), r);
  }

  static decode(bytes: Uint8Array): StreamBackupError {
    return StreamBackupError.merge(new StreamBackupError(), new Reader(bytes));
  }

  static encode(m: StreamBackupErrorInit): Uint8Array {
    return encodeWith(StreamBackupError.write, m);
  }
}

export const Backup = {
  backup: {
    path: '/backup.Backup/backup',
    clientStreaming: false,
    serverStreaming: true,
    request: BackupRequest,
    response: BackupResponse,
  },
  CheckPendingAdminOp: {
    path: '/backup.Backup/CheckPendingAdminOp',
    clientStreaming: false,
    serverStreaming: true,
    request: CheckAdminRequest,
    response: CheckAdminResponse,
  },
  PrepareSnapshotBackup: {
    path: '/backup.Backup/PrepareSnapshotBackup',
    clientStreaming: true,
    serverStreaming: true,
    request: PrepareSnapshotBackupRequest,
    response: PrepareSnapshotBackupResponse,
  },
  prepare: {
    path: '/backup.Backup/prepare',
    clientStreaming: false,
    serverStreaming: false,
    request: PrepareRequest,
    response: PrepareResponse,
  },
  cleanup: {
    path: '/backup.Backup/cleanup',
    clientStreaming: false,
    serverStreaming: false,
    request: CleanupRequest,
    response: CleanupResponse,
  },
} as const satisfies Service;

export const ExternalStorage = {
  restore: {
    path: '/backup.ExternalStorage/restore',
    clientStreaming: false,
    serverStreaming: false,
    request: ExternalStorageRestoreRequest,
    response: ExternalStorageRestoreResponse,
  },
  save: {
    path: '/backup.ExternalStorage/save',
    clientStreaming: false,
    serverStreaming: false,
    request: ExternalStorageSaveRequest,
    response: ExternalStorageSaveResponse,
  },
} as const satisfies Service;
