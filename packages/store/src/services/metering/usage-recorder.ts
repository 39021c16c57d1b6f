/**
 * Attributes the cost of requests to their `resource_group_tag`. A recorder exists only while there is a subscriber.
 *
 * TiKV samples the CPU time of its threads. A store has one event loop, so the time for which a request occupies that
 * loop is its CPU time, together with what reader threads report. A request is counted in the window in which it completes.
 */

import { fromLatin1, latin1 } from '@tessera/base';
import type { Clock } from '@tessera/env';
import type { ResponseInit as CoprocessorResponse } from '@tessera/proto/coprocessor';
import type { ResourceUsageRecordInit } from '@tessera/proto/resource_usage_agent';
import type { RequestWork } from '@tessera/storage';
import { type Command, type ContextRequest, keyCountOf } from '../../core/rpc/command.ts';
import type { RequestMeter } from '../../core/rpc/service-context.ts';
import { Usage, UsageTable } from './usage-table.ts';

/** TiDB's tags hold two digests and a keyspace name, about 100 bytes. Longer tags count as others. */
const TAG_BYTES_MAX = 512;

export class UsageRecorder {
  readonly clock: Clock;
  /** `resource-metering.enable-network-io-collection`. */
  countsBytes = false;
  readonly #tags = new UsageTable<string>();
  readonly #regions = new UsageTable<number>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Returns undefined if the request appears in no record. */
  meter(command: Command, request: ContextRequest): RequestMeter | undefined {
    const { context } = request;
    if (context === undefined || (context.resourceGroupTag.length === 0 && !this.countsBytes)) return undefined;
    const { resourceGroupTag, regionId } = context;
    const tag = resourceGroupTag.length > TAG_BYTES_MAX ? undefined : latin1(resourceGroupTag);
    return new UsageMeter(this, command, request, (usage) => {
      if (tag !== '') this.#tags.add(tag, usage);
      if (this.countsBytes && regionId !== 0) this.#regions.add(regionId, usage);
    });
  }

  get isFull(): boolean {
    return this.#tags.isFull || this.#regions.isFull;
  }

  closeWindow(beganSeconds: number, count: number): void {
    this.#tags.closeWindow(beganSeconds, count, this.countsBytes);
    this.#regions.closeWindow(beganSeconds, count, true);
  }

  /** As in TiKV, the record of the others has an empty tag or region 0. */
  takeReport(): ResourceUsageRecordInit[] {
    return [
      ...this.#tags.takeReport().map(
        ({ key = '', items }): ResourceUsageRecordInit => ({
          recordOneof: { kind: 'record', value: { resourceGroupTag: fromLatin1(key), items } },
        }),
      ),
      ...this.#regions.takeReport().map(
        ({ key = 0, items }): ResourceUsageRecordInit => ({
          recordOneof: { kind: 'regionRecord', value: { regionId: key, items } },
        }),
      ),
    ];
  }
}

class UsageMeter implements RequestMeter {
  readonly #clock: Clock;
  readonly #record: (usage: Usage) => void;
  readonly #usage = new Usage();
  readonly #countsBytes: boolean;
  readonly #keys: number;
  readonly #isRawWrite: boolean;
  readonly #beganMs: number;
  /** The duration of the request's first event-loop iteration, once that has ended. */
  #firstRunMs: number | undefined;
  /** The processing time of batched coprocessor tasks. */
  #tasksMs = 0;

  constructor(
    { clock, countsBytes }: UsageRecorder,
    command: Command,
    request: ContextRequest,
    record: (usage: Usage) => void,
  ) {
    this.#clock = clock;
    this.#record = record;
    this.#countsBytes = countsBytes;
    this.#keys = keyCountOf(request);
    this.#isRawWrite = command.isRawWrite;
    if (countsBytes) this.#usage.networkInBytes = command.method.request.encode(request as never).length;
    this.#beganMs = clock.monotonicMs();
  }

  suspend(): void {
    this.#firstRunMs = this.#clock.monotonicMs() - this.#beganMs;
  }

  addResponse(response: object, bytes: number): void {
    if (this.#countsBytes) this.#usage.networkOutBytes += bytes;
    for (const { execDetailsV2 } of (response as CoprocessorResponse).batchResponses ?? []) {
      const { processedVersions = 0, processedVersionsSize = 0 } = execDetailsV2?.scanDetailV2 ?? {};
      this.addReads({ processedVersions, processedBytes: processedVersionsSize });
      this.#tasksMs += (execDetailsV2?.timeDetailV2?.processWallTimeNs ?? 0) / 1e6;
    }
  }

  addReads({ processedVersions, processedBytes }: Pick<RequestWork, 'processedVersions' | 'processedBytes'>): void {
    this.#usage.readKeys += processedVersions;
    if (this.#countsBytes) this.#usage.logicalReadBytes += processedBytes;
  }

  finish(work: RequestWork): void {
    const usage = this.#usage;
    const nowMs = this.#clock.monotonicMs();
    const { processMs = 0, startedMs = -1 } = work.times ?? {};
    const timedMs = this.#tasksMs + processMs + (startedMs < 0 ? 0 : nowMs - startedMs);
    // The two measurements may overlap, so they are not added.
    usage.cpuMs = Math.max(this.#firstRunMs ?? nowMs - this.#beganMs, timedMs);
    this.addReads(work);
    if (this.#isRawWrite || work.writtenBytes > 0) usage.writeKeys = this.#keys;
    if (this.#countsBytes) usage.logicalWriteBytes = work.writtenBytes;
    this.#record(usage);
  }
}
