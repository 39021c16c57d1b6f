// Generated from proto/tesseraimport.proto by tools/gen-proto. Do not edit: change the .proto file and run npm run gen.
import type { Service } from '../runtime/types.ts';
import * as import_sstpb from './import_sstpb.ts';

export const LogRestore = {
  ApplyDeletions: {
    path: '/tesseraimport.LogRestore/ApplyDeletions',
    clientStreaming: false,
    serverStreaming: false,
    request: import_sstpb.ApplyRequest,
    response: import_sstpb.ApplyResponse,
  },
} as const satisfies Service;
