import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as tipb from '@tessera/proto/tipb';
import { coprocessorKind } from './coprocessor-kind.ts';

test("coprocessor metrics: requests get TiKV's req labels", () => {
  const plan = (tp: tipb.ExecType) => ({
    tp: 103,
    data: tipb.DAGRequest.encode({ startTsFallback: 1n, executors: [{ tp }, { tp: tipb.ExecType.TypeLimit }] }),
  });
  const analysis = (tp: tipb.AnalyzeType) => ({ tp: 104, data: tipb.AnalyzeReq.encode({ tp }) });
  const checksum = (scanOn: tipb.ChecksumScanOn) => ({ tp: 105, data: tipb.ChecksumRequest.encode({ scanOn }) });
  for (const [request, kind] of [
    [plan(tipb.ExecType.TypeTableScan), 'select'],
    [plan(tipb.ExecType.TypeIndexScan), 'index'],
    [analysis(tipb.AnalyzeType.TypeIndex), 'analyze_index'],
    [analysis(tipb.AnalyzeType.TypeMixed), 'analyze_table'],
    [analysis(tipb.AnalyzeType.TypeFullSampling), 'analyze_full_sampling'],
    [checksum(tipb.ChecksumScanOn.Table), 'checksum_table'],
    [checksum(tipb.ChecksumScanOn.Index), 'checksum_index'],
    [{ tp: 103, data: Uint8Array.of(0x12, 0x7f) }, 'select'],
  ] as const) {
    assert.equal(coprocessorKind(request), kind);
  }
});
