/** Resolves settings that depend on other settings. Both the store and GET /config use these rules. */
import { maxKeyBytes } from './engine-options.ts';
import type { StoreConfig } from './items.ts';

export function raftEngineDirectory(config: StoreConfig): string {
  return config['raft-engine.dir'] || `${config['storage.data-dir']}/raft-engine`;
}

/** The fraction of the election timeout that a lease may last. The rest is a margin for clock drift. */
const LEASE_SHARE_MAX = 0.9;

export function leaderLeaseMs(config: StoreConfig): number {
  const leastMs = (config['raftstore.raft-election-timeout-ticks'] - 1) * config['raftstore.raft-base-tick-interval'];
  return Math.min(config['raftstore.raft-store-max-leader-lease'], leastMs * LEASE_SHARE_MAX);
}

export function effectiveConfig(config: StoreConfig): StoreConfig {
  const electionTicks = config['raftstore.raft-election-timeout-ticks'];
  return {
    ...config,
    'server.advertise-addr': config['server.advertise-addr'] || config['server.addr'],
    'server.advertise-status-addr': config['server.advertise-status-addr'] || config['server.status-addr'],
    'storage.max-key-size': maxKeyBytes(config),
    'raft-engine.dir': raftEngineDirectory(config),
    'raftstore.raft-min-election-timeout-ticks': config['raftstore.raft-min-election-timeout-ticks'] || electionTicks,
    'raftstore.raft-max-election-timeout-ticks':
      config['raftstore.raft-max-election-timeout-ticks'] || 2 * electionTicks,
    'raftstore.raft-store-max-leader-lease': leaderLeaseMs(config),
  };
}

/** Returns the compression of gRPC messages, or undefined if there is none. */
export function messageEncoding(config: StoreConfig): 'gzip' | 'deflate' | undefined {
  const type = config['server.grpc-compression-type'];
  return type === 'gzip' || type === 'deflate' ? type : undefined;
}
