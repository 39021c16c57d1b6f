import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, must, utf8 } from '@tessera/base';
import { composeTimestamp, encodeBytes } from '@tessera/codec';
import { MemoryDisk } from '@tessera/env/memory';
import * as cdcpb from '@tessera/proto/cdcpb';
import { BulkClient } from '../../testing/bulk-client.ts';
import { settle } from '../../testing/test-cluster.ts';

test('feed: an SST ingestion is reported as a gap even after the store has restarted', async () => {
  const bulk = await BulkClient.open({}, { disk: new MemoryDisk() });
  try {
    const { clock } = bulk.cluster.env;
    const checkpointTs = composeTimestamp(1, 0);
    const meta = bulk.meta({ range: { start: encodeBytes(utf8('b')), end: encodeBytes(utf8('b')) } });
    assert.equal(await bulk.ingest(await bulk.write(10n, [{ key: utf8('b'), value: utf8('old') }], meta)), undefined);
    await bulk.restart();
    const gaps: string[] = [];
    const receiver = {
      message: ({ events }: cdcpb.ChangeDataEvent): void => {
        for (const { event } of events) {
          if (event?.kind !== 'entries') continue;
          for (const { type, key } of event.value.entries) {
            if (type === cdcpb.Event_LogType.UNKNOWN) gaps.push(fromUtf8(key));
          }
        }
      },
      end: () => {},
    };
    const { id: regionId, regionEpoch } = must(bulk.cluster.pd.region, 'a region');
    const stream = bulk.client.stream(cdcpb.ChangeData.EventFeedV2, receiver);
    const header = { clusterId: bulk.cluster.pd.clusterId, ticdcVersion: '8.5.0+tessera' };
    stream.send({
      header,
      regionId,
      regionEpoch,
      checkpointTs,
      requestId: 1,
      request: { kind: 'register', value: {} },
    });
    for (let i = 0; i < 50 && gaps.length === 0; i++) {
      await settle();
      clock.advance(100);
    }
    assert.deepEqual(gaps, ['b']);
    stream.cancel();
  } finally {
    await bulk.cluster.close();
  }
});
