/** etcdserverpb.Lease. Grants and revocations go through the log, and the leader tracks expiry locally. */
import { fromLatin1 } from '@tessera/base';
import * as etcd from '@tessera/proto/etcdserverpb';
import type { PdContext } from '../context.ts';
import { MAX_LEASE_TTL_SECONDS } from '../state/pd-state.ts';
import { REFUSALS } from '../state/refusal.ts';
import { etcdHeader, proposeFor, rejectedError } from './etcd-header.ts';
import type { Rpc } from './rpc.ts';

/** A lease costs a few hundred bytes, and a typical client holds only a few. */
const MAX_LEASES = 100_000;

/** The minimum TTL of TiKV PD with its default settings. Shorter TTLs are raised to it. */
const MIN_TTL_SECONDS = 5;

export function registerEtcdLease(rpc: Rpc, pd: PdContext): void {
  const { leases } = pd.storage.log.state;
  // As in etcd, a lease must outlive an election, so that a leader change does not make it expire.
  const minTtlSeconds = Math.max(MIN_TTL_SECONDS, Math.ceil((1.5 * pd.settings.current['election-interval']) / 1000));

  rpc.server.unary(etcd.Lease.LeaseGrant, (call, bytes) => {
    const request = etcd.LeaseGrantRequest.decode(bytes);
    if (request.ttl > MAX_LEASE_TTL_SECONDS) throw rejectedError(REFUSALS.leaseTtlTooLarge);
    if (leases.size >= MAX_LEASES) throw rejectedError(REFUSALS.tooManyRequests);
    const id = request.id === 0n ? randomLeaseId(pd) : request.id;
    const ttl = Math.max(minTtlSeconds, request.ttl);
    proposeFor(pd, call, { kind: 'lease-grant', id, ttlSeconds: ttl }, (result) => {
      pd.leaseClock.start(id, ttl);
      call.reply(etcd.LeaseGrantResponse, { header: etcdHeader(pd, result.revision), id, ttl });
    });
  });

  rpc.server.unary(etcd.Lease.LeaseRevoke, (call, bytes) => {
    const { id } = etcd.LeaseRevokeRequest.decode(bytes);
    proposeFor(pd, call, { kind: 'lease-revoke', id }, (result) => {
      pd.leaseClock.forget(id);
      call.reply(etcd.LeaseRevokeResponse, { header: etcdHeader(pd, result.revision) });
    });
  });

  rpc.stream(etcd.Lease.LeaseKeepAlive, (call) => ({
    message: (bytes) => {
      const { id } = etcd.LeaseKeepAliveRequest.decode(bytes);
      // Confirm leadership first, because only the current leader's clock determines expiry.
      pd.group.log.lease.confirm((leads) => {
        if (!leads) return;
        // A TTL of 0 indicates that the lease no longer exists.
        const ttl = leases.has(id) ? pd.leaseClock.renew(id) : undefined;
        call.send(etcd.LeaseKeepAliveResponse, { header: etcdHeader(pd), id, ttl: ttl ?? 0 });
      });
    },
    halfClosed: () => call.finish(),
  }));

  rpc.unary(etcd.Lease.LeaseTimeToLive, ({ id, keys }) => {
    const lease = leases.get(id);
    if (lease === undefined) return { header: etcdHeader(pd), id, ttl: -1 };
    return {
      header: etcdHeader(pd),
      id,
      ttl: pd.leaseClock.remainingSeconds(id) ?? 0,
      grantedTTL: lease.ttlSeconds,
      keys: keys ? [...lease.keys].sort().map(fromLatin1) : [],
    };
  });

  rpc.unary(etcd.Lease.LeaseLeases, () => ({
    header: etcdHeader(pd),
    leases: leases.all().map(({ id }) => ({ id })),
  }));
}

/** Returns a random positive ID. With this many random bits, a collision is negligible. */
function randomLeaseId(pd: PdContext): bigint {
  const bytes = Buffer.from(pd.random.fill(new Uint8Array(8)));
  return (bytes.readBigUInt64BE() >> 1n) | 1n;
}
