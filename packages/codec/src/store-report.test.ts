import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeStoreReport, encodeStoreReport, type StoreReport } from './store-report.ts';

test('store report: has the names that other releases read and write', () => {
  const report: StoreReport = {
    logPosition: 70,
    recoveringPeers: 2,
    logLosses: 1,
    diskFault: { condition: 'stalled', directory: 'C:/data', delayMs: 9000 },
    notices: { expiries: [{ type: 'ca', expiresMs: 8, renewMs: 5 }], unkept: [{ key: 'a.b', reason: 'no: never' }] },
    load: undefined,
  };
  const entries = Object.entries({
    'raft-log-position': 70,
    'raft-log-recovering-peers': 2,
    'raft-log-losses': 1,
    'disk-stalled:C:/data': 9000,
    'certificate-expires:ca': 8,
    'certificate-renew:ca': 5,
    'unkept-setting:a.b: no: never': 1,
  }).map(([key, value]) => ({ key, value }));
  assert.deepEqual(encodeStoreReport(report), entries);
  assert.deepEqual(decodeStoreReport([{ key: 'unknown', value: 1 }, ...entries]), report);
});
