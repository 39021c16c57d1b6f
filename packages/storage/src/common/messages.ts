/** Re-exports the protobuf packages that commands use. */
export * as errorpb from '@tessera/proto/errorpb';
export * as kvrpcpb from '@tessera/proto/kvrpcpb';
export * as metapb from '@tessera/proto/metapb';
