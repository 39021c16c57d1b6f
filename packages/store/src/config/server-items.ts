/** Configuration keys of the `server` section. See `items.ts`. */
import { duration, flag, float, HOUR, integer, MIB, MINUTE, map, ONLINE, SECOND, size, text } from './item-kinds.ts';

export const SERVER_ITEMS = {
  'server.addr': text(
    '127.0.0.1:20160',
    'Address on which the store listens for gRPC requests. Port 0 selects a free port.',
  ),
  'server.advertise-addr': text(
    '',
    'Address that clients and other stores use to reach this store. If empty, server.addr is used.',
  ),
  'server.status-addr': text(
    '127.0.0.1:20180',
    'Address of the HTTP server for metrics, configuration and status. If empty, that server is disabled.',
  ),
  'server.advertise-status-addr': text(
    '',
    'Status address that the store registers with PD. If empty, server.status-addr is used.',
  ),
  'server.labels': map(
    {},
    'Location labels of this store for replica placement, such as { zone = "z1", host = "h1" }.',
  ),
  'server.grpc-concurrent-stream': integer(1024, 'Maximum number of concurrent gRPC calls on one connection.', {
    min: 1,
    max: 1_000_000,
  }),
  'server.grpc-stream-initial-window-size': size(
    2 * MIB,
    'Initial HTTP/2 flow control window of a gRPC call. Unless it is set, windows start smaller, and grow to the default on busy calls.',
    {
      min: 65_535,
      max: 2 ** 31 - 1,
    },
  ),
  'server.grpc-memory-pool-quota': size(
    1024 * MIB,
    'Memory for incomplete requests and unread responses on all gRPC connections. Calls wait when buffered requests take a quarter of it, or responses half.',
    { min: MIB },
  ),
  'server.grpc-compression-type': text(
    'none',
    'Compression of the raft messages and snapshots that this store sends, and of its responses to clients that accept the encoding.',
    { oneOf: ['none', 'gzip', 'deflate'] },
  ),
  'server.grpc-min-message-size-to-compress': size(
    4096,
    'Minimum size of a response, a batch of raft messages or a snapshot chunk that is compressed, in bytes.',
    {
      bare: true,
    },
  ),
  'server.forward-max-connections-per-address': integer(
    4,
    'Maximum number of connections to each store to which requests are forwarded.',
    {
      min: 1,
      max: 1024,
    },
  ),
  'server.reject-messages-on-memory-ratio': float(
    0.2,
    'When the memory budget is used up, reject raft appends if entries take at least this fraction of it. 0 disables this.',
    { min: 0, max: 1, ...ONLINE },
  ),
  'server.end-point-max-concurrency': integer(
    4,
    'Maximum number of concurrent coprocessor requests that have run for more than 5 ms. The reader threads take as many again, but at least one each. The default in TiKV is the number of cores.',
    { min: 1, ...ONLINE },
  ),
  'server.end-point-memory-quota': size(
    0,
    'Maximum memory for coprocessor requests and their responses, as a size or a percentage such as "10%". 0 means one eighth of memory-usage-limit.',
    { min: 0, ofMemory: true, ...ONLINE },
  ),
  'server.end-point-request-max-handle-duration': duration(
    MINUTE,
    'Maximum duration of a coprocessor request that specifies no deadline.',
    { min: MINUTE, max: HOUR, ...ONLINE },
  ),
  'server.health-feedback-interval': duration(
    SECOND,
    'Interval at which BatchCommands responses carry health feedback. 0s disables it.',
    {
      max: HOUR,
      ...ONLINE,
    },
  ),
  'server.graceful-shutdown-timeout': duration(
    20 * SECOND,
    'Maximum time that a shutdown waits for requests in progress.',
    {
      max: HOUR,
      ...ONLINE,
    },
  ),

  'server.concurrent-send-snap-limit': integer(32, 'Maximum number of raft snapshots that are sent concurrently.', {
    min: 1,
    max: 1024,
    ...ONLINE,
  }),
  'server.snap-io-max-bytes-per-sec': size(
    100 * MIB,
    'Maximum total throughput for writing and sending raft snapshots, in bytes per second.',
    { orZero: true, min: 1024, ...ONLINE },
  ),
  'server.snap-min-ingest-size': size(
    2 * MIB,
    'Minimum size of a raft snapshot that is installed by SST ingestion. A smaller one is applied as a single write.',
    { min: 0, ...ONLINE },
  ),
  'server.concurrent-recv-snap-limit': integer(32, 'Maximum number of raft snapshots that are received concurrently.', {
    min: 1,
    max: 1024,
    ...ONLINE,
  }),
  'resource-control.enabled': flag(true, 'Share the capacity of an overloaded store among resource groups.', ONLINE),
} as const;
