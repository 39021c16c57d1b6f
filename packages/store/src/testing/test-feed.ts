/** An EventFeed call that records the received events as strings. */
import { fromUtf8 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import type { ClientStream, GrpcClient, GrpcError } from '@tessera/grpc';
import * as cdcpb from '@tessera/proto/cdcpb';
import { ExtraOp } from '@tessera/proto/kvrpcpb';
import type * as metapb from '@tessera/proto/metapb';
import { settle } from './test-cluster.ts';

const TYPES = ['?', 'prewrite', 'commit', 'rollback', 'committed', 'initialized'];
const OPS = ['', 'put', 'delete'];

function words(row: cdcpb.Event_Row): string {
  const value = row.value.length > 40 ? `${row.value.length} bytes` : fromUtf8(row.value);
  const old = row.oldValue.length > 0 ? ` was ${fromUtf8(row.oldValue)}` : '';
  const at = row.type === cdcpb.Event_LogType.PREWRITE ? row.startTs : row.commitTs;
  return `${TYPES[row.type]} ${OPS[row.opType]} ${fromUtf8(row.key)}=${value}@${at}${old}`;
}

export class TestFeed {
  /** The rows in the form `committed put key=value@ts was old`. */
  readonly rows: string[] = [];
  readonly errors: cdcpb.Error[] = [];
  /** The resolved timestamp of each region. */
  readonly resolved = new Map<number, bigint>();
  readonly requestIds = new Set<number>();
  status: GrpcError | undefined;
  ended = false;
  readonly stream: ClientStream<cdcpb.ChangeDataRequestInit>;
  readonly #clusterId: bigint;

  constructor(client: GrpcClient, clusterId: bigint, features: string | undefined = 'stream-multiplexing') {
    this.#clusterId = clusterId;
    const receiver = {
      message: ({ events, resolvedTs }: cdcpb.ChangeDataEvent) => {
        for (const { event, requestId, regionId } of events) {
          this.requestIds.add(requestId);
          if (event?.kind === 'entries') this.rows.push(...event.value.entries.map(words));
          else if (event?.kind === 'error') this.errors.push(event.value);
          else if (event?.kind === 'resolvedTs') this.resolved.set(regionId, event.value);
        }
        for (const id of resolvedTs?.regions ?? []) this.resolved.set(id, resolvedTs?.ts ?? 0n);
      },
      end: (error: GrpcError | undefined) => {
        this.status = error;
        this.ended = true;
      },
    };
    this.stream =
      features === undefined
        ? client.stream(cdcpb.ChangeData.EventFeed, receiver)
        : client.stream(cdcpb.ChangeData.EventFeedV2, receiver, { metadata: new Map([['features', features]]) });
  }

  async send(
    region: Pick<metapb.Region, 'id' | 'regionEpoch'>,
    changes: cdcpb.ChangeDataRequestInit = {},
  ): Promise<void> {
    this.stream.send({
      header: { clusterId: this.#clusterId, ticdcVersion: '8.5.0' },
      regionId: region.id,
      regionEpoch: region.regionEpoch,
      requestId: 1,
      extraOp: ExtraOp.ReadOldValue,
      request: { kind: 'register', value: {} },
      ...changes,
    });
    await settle();
  }

  /** The rows since the last call. */
  take(): string[] {
    return this.rows.splice(0);
  }
}

/** Encodes a key like a region boundary. */
export const regionKey = (key: string): Uint8Array => encodeBytes(new TextEncoder().encode(key));
