/**
 * PD's replicated state, a deterministic state machine. The same commands in the same order produce the same state on
 * every member and after every restart. It uses no clock, disk or network.
 *
 * The state consists of keys with their history (PD's own and those of etcd clients), leases, region metadata and
 * members.
 */

import { latin1, TesseraError, writeLatin1 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import type { WorkClass } from '@tessera/env';
import { Reader, Writer } from '@tessera/proto';
import type * as etcd from '@tessera/proto/etcdserverpb';
import * as metapb from '@tessera/proto/metapb';
import { MemberRecord } from '@tessera/proto/pdpeer';
import { type Command, decodeCommand } from './commands.ts';
import { Leases } from './leases.ts';
import { idOf, Members } from './members.ts';
import { type KeyVersion, MvccKv } from './mvcc-kv.ts';
import { REFUSALS, type Refusal } from './refusal.ts';
import { applyTxn } from './txn.ts';

/** About a millisecond of encoding. */
const STEP_VERSIONS = 1024; // DRAWN: 2

/** `revision` is the revision of the key-value store after the command. */
export type ApplyResult =
  | { readonly kind: 'txn'; readonly response: etcd.TxnResponseInit; readonly revision: number }
  | { readonly kind: 'done'; readonly revision: number }
  | Refusal;

/** The maximum lease TTL, as in etcd. An expiry time can still represent it. */
export const MAX_LEASE_TTL_SECONDS = 9_000_000_000;

export class PdState {
  readonly kv = new MvccKv();
  readonly leases = new Leases();
  /** Encoded `metapb.Region` by id. */
  readonly regions = new Map<number, Uint8Array>();
  readonly members = new Members();

  /** Applies one encoded command, borrowing `bytes`. Throws only if the command cannot be decoded. */
  apply(bytes: Uint8Array): ApplyResult {
    return this.#run(decodeCommand(bytes));
  }

  /** Whether another PD has taken this state over. No timestamp window or ID can be reserved from then on. */
  get isRetired(): boolean {
    return this.kv.get(PD_KEYS.pdRetired) !== undefined;
  }

  #run(command: Command): ApplyResult {
    if (command.kind !== 'put-member' && this.isRetired) return REFUSALS.retired;
    switch (command.kind) {
      case 'txn': {
        const response = applyTxn(this, command.request as etcd.TxnRequest);
        return 'kind' in response ? response : { kind: 'txn', response, revision: this.kv.revision };
      }
      case 'compact':
        if (command.revision <= this.kv.compactRevision) return REFUSALS.compacted;
        if (command.revision > this.kv.revision) return REFUSALS.futureRevision;
        this.kv.compact(command.revision);
        return this.#done();
      case 'lease-grant':
        if (command.ttlSeconds > MAX_LEASE_TTL_SECONDS) return REFUSALS.leaseTtlTooLarge;
        if (this.leases.has(command.id)) return REFUSALS.leaseExists;
        this.leases.grant(command.id, command.ttlSeconds);
        return this.#done();
      case 'lease-revoke': {
        if (!this.leases.has(command.id)) return REFUSALS.leaseNotFound;
        const keys = this.leases.revoke(command.id);
        this.kv.write(() => {
          for (const key of keys) this.kv.deleteRange(key, `${key}\0`);
        });
        return this.#done();
      }
      case 'save-regions':
        for (const id of command.removed) this.regions.delete(id);
        for (const region of command.regions) this.regions.set(region.id ?? 0, metapb.Region.encode(region));
        return this.#done();
      case 'put-member': {
        const record = MemberRecord.decode(MemberRecord.encode(command.record));
        if (this.members.get(idOf(record)) === undefined) return REFUSALS.memberNotFound;
        this.members.put(record);
        return this.#done();
      }
    }
  }

  #done(): ApplyResult {
    return { kind: 'done', revision: this.kv.revision };
  }

  /**
   * Encodes the whole state for a snapshot file (see docs/internals/formats/pd-journal.md for the layout). This is one
   * synchronous pass, which takes about 10 ms per 10 MiB.
   */
  encode(): Uint8Array {
    const { writer, versions, finish } = this.#beginEncoding();
    for (const version of versions) writeVersion(version, writer);
    return finish();
  }

  /** Encodes the state as it is now, in steps between which it may change. */
  async encodeInSteps(work: WorkClass): Promise<Uint8Array> {
    const { writer, versions, finish } = this.#beginEncoding();
    for (const [i, version] of versions.entries()) {
      writeVersion(version, writer);
      if ((i + 1) % STEP_VERSIONS === 0) await work.yield();
    }
    return finish();
  }

  /** Encodes everything but the versions of the keys, which are immutable. */
  #beginEncoding(): { writer: Writer; versions: readonly KeyVersion[]; finish(): Uint8Array } {
    const writer = new Writer(this.kv.sizeBytes + (1 << 16));
    writer.unsigned(this.kv.revision);
    writer.unsigned(this.kv.compactRevision);
    const leases = this.leases.all();
    writer.unsigned(leases.length);
    for (const lease of leases) {
      writer.fixed64(BigInt.asUintN(64, lease.id));
      writer.unsigned(lease.ttlSeconds);
    }
    const versions = this.kv.versions();
    writer.unsigned(versions.length);
    const rest = this.#encodeRest();
    const finish = (): Uint8Array => {
      writer.raw(rest);
      return writer.view();
    };
    return { writer, versions, finish };
  }

  #encodeRest(): Uint8Array {
    const writer = new Writer();
    writer.unsigned(this.regions.size);
    for (const bytes of this.regions.values()) writer.bytes(bytes);
    const members = this.members.all();
    writer.unsigned(members.length);
    for (const member of members) writer.bytes(MemberRecord.encode(member));
    const removed = this.members.removed();
    writer.unsigned(removed.length);
    for (const memberId of removed) writer.fixed64(memberId);
    return writer.view();
  }

  /** The inverse of {@link encode}; `bytes` are borrowed. Throws TesseraError when they are malformed. */
  static decode(bytes: Uint8Array): PdState {
    const state = new PdState();
    state.restore(bytes);
    return state;
  }

  /**
   * Replaces the state with the output of {@link encode}, when the leader sends a snapshot. Watches keep their
   * positions.
   */
  restore(bytes: Uint8Array): void {
    for (const { id } of this.leases.all()) this.leases.revoke(id);
    this.regions.clear();
    try {
      const reader = new Reader(bytes);
      const revision = reader.uint64();
      const compactRevision = reader.uint64();
      for (let n = reader.uint64(); n > 0; n--) {
        const id = BigInt.asIntN(64, reader.fixed64Big());
        this.leases.grant(id, reader.uint64());
      }
      const versions: KeyVersion[] = [];
      for (let n = reader.uint64(); n > 0; n--) versions.push(readVersion(reader));
      this.kv.restore(revision, compactRevision, versions);
      for (const version of versions) {
        if (version.lease !== 0n && this.kv.get(version.key) === version) {
          this.leases.move(version.key, 0n, version.lease);
        }
      }
      for (let n = reader.uint64(); n > 0; n--) {
        const region = new Uint8Array(reader.bytes());
        this.regions.set(metapb.Region.decode(region).id, region);
      }
      this.#readMembers(reader);
    } catch (cause) {
      throw new TesseraError('PD:storage:ErrSnapshotDecode', 'snapshot content is malformed', { cause });
    }
  }

  /** Snapshots of a release before `SINCE.pdMembers` have no member list. */
  #readMembers(reader: Reader): void {
    const members: MemberRecord[] = [];
    const removed: bigint[] = [];
    if (reader.position < reader.limit) {
      for (let n = reader.uint64(); n > 0; n--) members.push(MemberRecord.decode(new Uint8Array(reader.bytes())));
      for (let n = reader.uint64(); n > 0; n--) removed.push(reader.fixed64Big());
    }
    this.members.restore(members, removed);
  }
}

// HOT: a snapshot passes every version through here without yielding.
function writeVersion(version: KeyVersion, writer: Writer): void {
  writer.unsigned(version.key.length);
  writer.ensure(version.key.length);
  writer.position += writeLatin1(writer.buffer, version.key, writer.position);
  writer.bytes(version.value);
  writer.unsigned(version.createRevision);
  writer.unsigned(version.modRevision);
  writer.unsigned(version.version);
  writer.fixed64(version.lease === 0n ? 0n : BigInt.asUintN(64, version.lease));
}

function readVersion(reader: Reader): KeyVersion {
  return {
    key: latin1(reader.bytes()),
    value: new Uint8Array(reader.bytes()),
    createRevision: reader.uint64(),
    modRevision: reader.uint64(),
    version: reader.uint64(),
    lease: BigInt.asIntN(64, reader.fixed64Big()),
  };
}
