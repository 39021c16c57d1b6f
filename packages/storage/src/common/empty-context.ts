/** The default for a request without a context. It names no region, so the request fails with RegionNotFound. */
import { kvrpcpb } from './messages.ts';

export const EMPTY_CONTEXT: kvrpcpb.Context = Object.freeze(new kvrpcpb.Context());
