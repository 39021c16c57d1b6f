/**
 * The request fields that change a result and that Tessera does not implement. Their generated decoders throw
 * `UnsupportedFieldError`, so no handler can ignore one, and a request without them pays nothing.
 *
 * A field that is only a hint, or whose definition lets a server ignore it, does not belong here. Neither does a field
 * of a stored message, which must always be readable.
 */
import type protobuf from 'protobufjs';

/** The full names of the fields, by the feature that they request. */
export const UNSUPPORTED_FIELDS: Readonly<Record<string, readonly string[]>> = {
  'upgrades of shared locks': ['kvrpcpb.PessimisticLockRequest.is_shared_lock_upgrade'],
  'file-based transactions': [
    'kvrpcpb.PrewriteRequest.txn_file_chunks',
    'kvrpcpb.CommitRequest.is_txn_file',
    'kvrpcpb.BatchRollbackRequest.is_txn_file',
    'kvrpcpb.CheckTxnStatusRequest.is_txn_file',
    'kvrpcpb.TxnHeartBeatRequest.is_txn_file',
    'kvrpcpb.ResolveLockRequest.is_txn_file',
    'kvrpcpb.TxnInfo.is_txn_file',
  ],
  'API V3': [
    'kvrpcpb.Context.keyspace_identity',
    'keyspacepb.LoadKeyspaceRequest.namespace',
    'keyspacepb.LoadKeyspaceByIDRequest.keyspace_identity',
    'keyspacepb.UpdateKeyspaceStateRequest.keyspace_identity',
    'keyspacepb.GetAllKeyspacesRequest.namespace',
    'keyspacepb.GetAllKeyspacesRequest.start_keyspace_identity',
    'pdpb.GetGCSafePointV2Request.keyspace_identity',
    'pdpb.UpdateGCSafePointV2Request.keyspace_identity',
    'pdpb.UpdateServiceSafePointV2Request.keyspace_identity',
    'pdpb.KeyspaceScope.keyspace_identity',
  ],
  'skip scans': ['tipb.TableScan.skip_scan', 'tipb.IndexScan.skip_scan'],
  'DISTINCT in aggregate functions': ['tipb.Expr.has_distinct'],
  'full-text and vector indexes': [
    'coprocessor.Request.table_shard_infos',
    'coprocessor.Request.versioned_ranges',
    'coprocessor.StoreBatchTask.versioned_ranges',
    'tipb.TableScan.deprecated_ann_query',
    'tipb.IndexScan.fts_query_info',
    'tipb.IndexScan.tici_vector_query_info',
  ],
  'plans for TiFlash': [
    'tipb.DAGRequest.root_executor',
    'tipb.TableScan.pushed_down_filter_conditions',
    'tipb.TableScan.used_columnar_indexes',
  ],
  'expressions in reverse Polish notation': [
    'tipb.DAGRequest.is_rpn_expr',
    'tipb.Selection.rpn_conditions',
    'tipb.Projection.rpn_exprs',
    'tipb.Aggregation.rpn_group_by',
    'tipb.Aggregation.rpn_agg_func',
    'tipb.ByItem.rpn_expr',
  ],
  'several rewrite rules in one download': ['import_sstpb.DownloadRequest.sorted_rewrite_rules'],
};

const FEATURES = new Map(
  Object.entries(UNSUPPORTED_FIELDS).flatMap(([feature, names]) => names.map((name) => [name, feature] as const)),
);

/** Returns the missing feature that the field requests, or undefined if the field is accepted. */
export function unsupportedFeature(field: protobuf.Field): string | undefined {
  return FEATURES.get(field.fullName.slice(1));
}
