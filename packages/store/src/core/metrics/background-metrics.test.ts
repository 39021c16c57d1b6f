import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BackgroundMetrics } from './background-metrics.ts';

test('background metrics: series are created on demand, under one header', () => {
  const metrics = new BackgroundMetrics();
  metrics.pdCall('/pdpb.PD/GetRegionByID', 2);
  metrics.pdCall('/pdpb.PD/GetRegionByID', 1000);
  metrics.pdCall('/pdpb.PD/AllocID', 2);
  metrics.imports.began('/import_sstpb.ImportSST/Ingest');
  metrics.imports.ended('/import_sstpb.ImportSST/Ingest', false, 20);
  metrics.snapshotsSent([{ regionId: 1, generateMs: 10, sendMs: 20, sizeBytes: 4096, keys: 7 }]);
  const text = metrics.text();
  const lines = text.split('\n').filter((line) => line.includes('tikv_pd_request_duration_seconds'));
  assert.equal(lines.filter((line) => line.startsWith('#')).length, 2);
  assert.ok(lines.includes('tikv_pd_request_duration_seconds_count{type="get_region_by_id"} 2'));
  assert.ok(lines.includes('tikv_pd_request_duration_seconds_count{type="alloc_id"} 1'));
  assert.match(text, /tikv_import_rpc_duration_count\{request="ingest",result="error"\} 1/);
  assert.match(text, /tikv_snapshot_limit_transport_bytes\{type="send"\} 4096/);
  assert.match(text, /tikv_import_rpc_count\{type="ingest"\} 0/);
  assert.match(text, /tikv_snapshot_kv_count_sum 7/);
  // Each name appears once, because Prometheus rejects a scrape with duplicates.
  const names = [...text.matchAll(/^# TYPE (\S+)/gm)].map(([, name]) => name);
  assert.equal(new Set(names).size, names.length);
});
