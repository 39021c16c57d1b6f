/** The stream on which a store reports bucket statistics to PD. A report opens the stream if it is not open. */
import type { ClientStream } from '@tessera/grpc';
import type { BucketsInit, RegionEpochInit } from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import type { Caller } from './caller.ts';
import type { Members } from './members.ts';

export class BucketReports {
  readonly #members: Members;
  readonly #caller: Caller;
  #stream: ClientStream<pdpb.ReportBucketsRequestInit> | undefined;

  constructor(members: Members, caller: Caller) {
    this.#members = members;
    this.#caller = caller;
  }

  send(buckets: BucketsInit, regionEpoch: RegionEpochInit | undefined): void {
    if (this.#caller.closed) return;
    this.#stream ??= this.#open();
    if (this.#stream?.writable === true) this.#stream.send({ header: this.#caller.header(), regionEpoch, buckets });
  }

  close(): void {
    this.#stream?.cancel();
    this.#stream = undefined;
  }

  #open(): ClientStream<pdpb.ReportBucketsRequestInit> | undefined {
    const stream = this.#members.leader()?.stream(pdpb.PD.ReportBuckets, {
      message: () => undefined,
      end: () => {
        if (this.#stream === stream) this.#stream = undefined;
      },
    });
    return stream?.closed === false ? stream : undefined;
  }
}
