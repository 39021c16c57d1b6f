/**
 * Connects the detection and repair of corrupt files to the store's interfaces: the FetchRange call of other stores,
 * the scrubber, the status port, the metrics and the store heartbeat.
 */

import { describeError } from '@tessera/base';
import type { EngineDamage } from '@tessera/engine';
import type { FoundFile } from '@tessera/env';
import { Status } from '@tessera/grpc';
import { family } from '@tessera/profiling/metrics';
import type { StoreStatsInit } from '@tessera/proto/pdpb';
import { FetchRangeRequest, FetchRangeResponse, Repair } from '@tessera/proto/tesserapb';
import { describeRange, type RaftStoreApi } from '@tessera/raftstore';
import type { ServiceHost } from '../../core/service-host.ts';
import { Scrubber } from './scrubber.ts';

export class SelfRepair {
  /** Undefined if the engine has no checksums. */
  readonly scrubber: Scrubber | undefined;
  readonly #repairs: RaftStoreApi['repairs'];
  readonly #keptFiles: () => Promise<FoundFile[]>;
  readonly #damage: EngineDamage | undefined;

  constructor({ env, log, online, parts, server, replication: { store, thresholds } }: ServiceHost) {
    const { damage } = store.engine;
    const scrubber = damage && new Scrubber(env.clock, log.child({ name: 'scrub' }), damage);
    this.scrubber = scrubber;
    this.#repairs = store.repairs;
    this.#damage = damage;
    this.#keptFiles = async () => [
      ...((await damage?.keptFiles()) ?? []),
      ...(await store.raftLog.lostAndFound.files()),
    ];
    online.subscribe((config) =>
      scrubber?.configure(config['storage.scrub-interval'], config['storage.scrub-bytes-per-sec']),
    );
    parts.defer(async () => scrubber?.close());
    server.unary(Repair.FetchRange, (call, bytes) => {
      // The request outlives the receive buffer.
      store.repairs
        .serve(FetchRangeRequest.decode(new Uint8Array(bytes)))
        .then((response) => call.reply(FetchRangeResponse, { ...response, gcThreshold: thresholds.text }))
        .catch((error: unknown) => call.finish(Status.UNAVAILABLE, describeError(error)));
    });
  }

  /** The response of `GET /repair`. */
  async status(): Promise<object> {
    const lostAndFound = await this.#keptFiles();
    return {
      lostAndFound,
      lostFiles: this.#damage?.lostFiles(this.#repairs.acceptableLoss()) ?? [],
      ...this.#damage?.counts,
      ...this.#repairs.counts,
      lostRanges: this.#damage?.lostRanges().length ?? 0,
      scrub: this.scrubber?.requested,
      quarantined: this.#repairs.status().map(({ regionId, isLeader, lost, unrecoverable }) => ({
        regionId,
        isLeader,
        lost: lost.map(describeRange),
        unrecoverable: unrecoverable.map(describeRange),
      })),
    };
  }

  /** Returns the ranges whose loss was accepted. */
  async acceptLoss(): Promise<string[]> {
    return (await this.#repairs.acceptLoss()).map(describeRange);
  }

  stats(): Required<Pick<StoreStatsInit, 'corruptFiles' | 'quarantinedReplicas' | 'unrecoverableReplicas'>> {
    const quarantined = this.#repairs.status();
    return {
      corruptFiles: this.#damage?.counts.corruptFiles ?? 0,
      quarantinedReplicas: quarantined.length,
      unrecoverableReplicas: quarantined.filter(({ unrecoverable }) => unrecoverable.length > 0).length,
    };
  }

  metrics(): string {
    const { corruptFiles = 0, quarantinedReplicas = 0, unrecoverableReplicas = 0 } = this.stats();
    const { repairedReplicas, fetchedBytes } = this.#repairs.counts;
    const { bytes = 0, failures = 0 } = this.scrubber?.counts ?? {};
    const counter = (name: string, help: string, value: number): string => family(name, 'counter', help, [['', value]]);
    const gauge = (name: string, help: string, value: number): string => family(name, 'gauge', help, [['', value]]);
    return [
      counter('tessera_corrupt_files_total', 'Corrupt SST and blob files that were found', corruptFiles),
      gauge(
        'tessera_quarantined_replicas',
        'Replicas that overlap a corrupt file and await repair',
        quarantinedReplicas,
      ),
      gauge(
        'tessera_unrecoverable_replicas',
        'Quarantined replicas with keys of which no replica has an intact copy',
        unrecoverableReplicas,
      ),
      counter('tessera_repaired_replicas_total', 'Replicas that were released from quarantine', repairedReplicas),
      counter('tessera_repair_fetched_bytes_total', 'Bytes fetched from other stores for repairs', fetchedBytes),
      counter('tessera_scrub_bytes_total', 'Bytes that the scrubber has verified', bytes),
      counter(
        'tessera_scrub_failures_total',
        'Files that the scrubber could not read because of an I/O error',
        failures,
      ),
    ].join('');
  }
}
