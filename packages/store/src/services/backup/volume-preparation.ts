/**
 * The part of `backup.Backup` for volume snapshots: all stores keep their regions unchanged while the snapshots are
 * taken (see `disk_snap.rs` in TiKV). A client keeps one PrepareSnapshotBackup stream open to each store:
 *
 *   UpdateLease   keeps regions unchanged for the given time, and is repeated
 *   WaitApply     responds when a region that the store leads has applied its whole log
 *   Finish        allows regions to change again
 *
 * A lease outlives its stream, so that a client can reconnect. Older versions of BR use CheckPendingAdminOp instead.
 */
import type { Clock, Timer } from '@tessera/env';
import { type GrpcServerApi, type ServerCall, Status, type StreamReceiver } from '@tessera/grpc';
import { family } from '@tessera/profiling/metrics';
import * as pb from '@tessera/proto/backup';
import type { ErrorInit } from '@tessera/proto/errorpb';
import type { Region } from '@tessera/proto/metapb';
import { type RaftStoreApi, type Replica, sameEpoch } from '@tessera/raftstore';
import { regionNotFound } from '@tessera/storage';
import type { PeerStreams } from '../../core/common/peer-streams.ts';

const { UpdateLease, WaitApply } = pb.PrepareSnapshotBackupRequestType;
const { WaitApplyDone, UpdateLeaseResult } = pb.PrepareSnapshotBackupEventType;

/** The interval for polling regions that have not applied their whole log. */
const POLL_MS = 20;
const ABORTED = 'wait apply has been aborted, perhaps epoch not match or leadership changed';

export interface PreparationContext {
  readonly clock: Clock;
  readonly store: RaftStoreApi;
  readonly streams: Pick<PeerStreams, 'add' | 'delete'>;
  /** Called whenever a snapshot of the volume may follow. */
  readonly onPrepare?: () => void;
}

/** The metrics have TiKV's names. */
export function pauseMetrics({ refused, remainingMs }: RaftStoreApi['pause'], wallMs: number): string {
  const until = remainingMs === 0 ? 0 : Math.ceil((wallMs + remainingMs) / 1000);
  return (
    family(
      'tikv_raftstore_snap_br_suspend_command_lease_until',
      'gauge',
      'Unix time until which region changes are suspended for a volume snapshot, or 0',
      [['', until]],
    ) +
    family(
      'tikv_raftstore_snap_br_suspend_command_type',
      'counter',
      'Number of region changes rejected while a volume snapshot was being prepared',
      [...refused].map(([type, count]) => [`type="${type}"`, count]),
    )
  );
}

export function registerVolumePreparation(server: GrpcServerApi, dependencies: PreparationContext): void {
  let last: VolumePreparation | undefined;
  server.stream(pb.Backup.PrepareSnapshotBackup, (call) => {
    // A new client replaces the previous one.
    last?.abort();
    last = new VolumePreparation(call, dependencies);
    return last;
  });
  server.stream(pb.Backup.CheckPendingAdminOp, (call) => {
    for (const peer of dependencies.store.replicas.all()) {
      if (!peer.isLeader) continue;
      const hasPendingAdmin = peer.changingMembers || peer.merging || peer.changingRange;
      call.send(pb.CheckAdminResponse, { region: peer.region, hasPendingAdmin });
    }
    call.finish();
    return { message: () => {}, halfClosed: () => {} };
  });
}

interface Waiting {
  readonly region: Region;
  readonly peer: Replica;
  readonly term: number;
  /** The last index of the raft log when the request arrived. */
  readonly index: number;
}

class VolumePreparation implements StreamReceiver {
  readonly #call: ServerCall;
  readonly #dependencies: PreparationContext;
  #waiting: Waiting[] = [];
  #timer: Timer | undefined;

  constructor(call: ServerCall, dependencies: PreparationContext) {
    this.#call = call;
    this.#dependencies = dependencies;
    dependencies.streams.add(call);
  }

  message(bytes: Uint8Array): void {
    const { pause } = this.#dependencies.store;
    const { ty, leaseInSeconds, regions } = pb.PrepareSnapshotBackupRequest.decode(bytes.slice());
    if (ty === UpdateLease) {
      this.#dependencies.onPrepare?.();
      this.#send({ ty: UpdateLeaseResult, lastLeaseIsValid: pause.extend(leaseInSeconds * 1000) });
    } else if (ty === WaitApply) {
      for (const region of regions) this.#wait(region);
      this.#poll();
    } else {
      this.#send({ ty: UpdateLeaseResult, lastLeaseIsValid: pause.end() });
      this.#end(Status.OK);
    }
  }

  halfClosed(): void {
    this.#end(Status.OK);
  }

  cancelled(): void {
    this.#end();
  }

  abort(): void {
    this.#end(Status.CANCELLED, 'another client has started to prepare volume snapshots');
  }

  #send(response: pb.PrepareSnapshotBackupResponseInit): void {
    if (!this.#call.closed) this.#call.send(pb.PrepareSnapshotBackupResponse, response);
  }

  #end(status?: Status, message = ''): void {
    this.#timer?.cancel();
    this.#waiting = [];
    this.#dependencies.streams.delete(this.#call);
    if (status !== undefined && !this.#call.closed) this.#call.finish(status, message);
  }

  #wait(region: Region): void {
    const { store } = this.#dependencies;
    if (!store.pause.active) {
      this.#end(Status.FAILED_PRECONDITION, 'the lease has expired: send UpdateLease before WaitApply');
      return;
    }
    const peer = store.replicas.get(region.id);
    if (peer === undefined) this.#done(region, regionNotFound(region.id));
    else if (!sameEpoch(peer.region.regionEpoch, region.regionEpoch)) this.#done(region, { message: ABORTED });
    else this.#waiting.push({ region, peer, term: peer.term, index: peer.lastIndex });
  }

  #done(region: Region, error?: ErrorInit): void {
    this.#send({ ty: WaitApplyDone, region, error });
  }

  #poll(): void {
    this.#waiting = this.#waiting.filter(({ region, peer, term, index }) => {
      const isHere = this.#dependencies.store.replicas.get(region.id) === peer;
      if (isHere && peer.applied < index && peer.term === term) return true;
      // Entries that had not been committed when the term ended may never be.
      this.#done(region, isHere && peer.applied >= index ? undefined : { message: ABORTED });
      return false;
    });
    this.#timer?.cancel();
    if (this.#waiting.length > 0) this.#timer = this.#dependencies.clock.setTimer(POLL_MS, () => this.#poll());
  }
}
