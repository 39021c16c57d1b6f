/**
 * A model of TiKV's PD 8.5 on the in-memory network: an etcd with alarms and a quorum, an election through a leased key,
 * and timestamps from a saved window. Its leader is as persistent as the real one can be. It ignores the leader key once
 * it is elected, its clock stands still so that its window lasts, and its lease is renewed for a while without a quorum.
 */
import { fromLatin1, latin1, must, silentLogger, utf8 } from '@tessera/base';
import { composeTimestamp } from '@tessera/codec/timestamp';
import type { Env } from '@tessera/env';
import { GrpcError, GrpcServer, Status } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import * as etcd from '@tessera/proto/etcdserverpb';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import type * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { toEvent } from '../services/etcd-watch.ts';
import { type Command, encodeCommand } from '../state/commands.ts';
import { CLUSTER_ID_KEY, Keys } from '../state/keys.ts';
import { PdState } from '../state/pd-state.ts';
import { readU64, u64Bytes } from '../state/stored-values.ts';
import { executeRange, keyRange } from '../state/txn.ts';
import { WatchHub } from '../state/watch-hub.ts';
import { Machine } from './machine.ts';

const LEASE_MS = 5000;
/** Two election timeouts of etcd. */
const QUORUM_CHECK_MS = 6000;
const WINDOW_MS = 3000;

export class TikvPdModel {
  readonly state = new PdState();
  readonly keys: Keys;
  readonly etcdClusterId: bigint;
  readonly regions: metapb.RegionInit[] = [];
  isFrozen = false;
  /** The members that respond before they have loaded the cluster ID. */
  readonly starting = new Set<number>();
  /** Called when a request has taken effect, before its response is sent. */
  onRequest: (path: string) => void = () => undefined;
  readonly #env: Env;
  readonly #clusterId: bigint;
  readonly #ports: readonly number[];
  readonly #running = new Map<number, Machine>();
  readonly #watches = new WatchHub(this.state.kv);
  #leader: { readonly member: number; readonly lease: bigint; ts: bigint; untilMs: number } | undefined;
  #quorumAtMs = 0;
  #nextLease = 1000n;

  constructor(env: Env, clusterId: bigint, ports: readonly number[]) {
    this.#env = env;
    this.#clusterId = clusterId;
    this.#ports = ports;
    this.keys = new Keys(clusterId);
    this.etcdClusterId = clusterId + 77n;
    this.put(CLUSTER_ID_KEY, u64Bytes(clusterId));
  }

  get leader(): number | undefined {
    return this.#leader?.member;
  }

  get hasQuorum(): boolean {
    return 2 * this.#running.size > this.#ports.length;
  }

  /** Returns whether the change was made. */
  apply(command: Command): boolean {
    if (this.isFrozen) return false;
    const { kind } = this.state.apply(encodeCommand(command));
    this.#watches.pump();
    return kind !== 'refused';
  }

  put(key: string, value: Uint8Array | string, lease = 0n): boolean {
    const put = { key: fromLatin1(key), value: typeof value === 'string' ? utf8(value) : value, lease };
    return this.apply({ kind: 'txn', request: { success: [{ request: { kind: 'requestPut', value: put } }] } });
  }

  /** Returns false if the member exits, because its port is taken or it cannot register itself. */
  async start(member: number, port = must(this.#ports[member], 'a member has a port')): Promise<boolean> {
    const machine = new Machine();
    const { network, clock, tasks } = machine.wrapEnv(this.#env);
    const server = new GrpcServer({ clock, tasks, log: silentLogger });
    this.#register(server, member);
    const listening = network.listen({ host: '127.0.0.1', port, onSocket: (socket) => server.onSocket(socket) });
    if ((await listening.catch(() => undefined)) === undefined) return false;
    this.#running.set(member, machine);
    if (this.isFrozen) this.kill(member);
    return !this.isFrozen;
  }

  kill(member: number): void {
    this.#running.get(member)?.kill();
    this.#running.delete(member);
    if (this.#leader?.member === member) this.#leader = undefined;
  }

  /** Renews the lease or holds an election, and returns a timestamp if the leader can issue one. */
  timestamp(): bigint | undefined {
    const nowMs = this.#env.clock.monotonicMs();
    if (this.hasQuorum) this.#quorumAtMs = nowMs;
    if (this.#leader !== undefined && nowMs >= this.#leader.untilMs) this.#leader = undefined;
    if (this.#leader === undefined && this.hasQuorum) this.#campaign(nowMs);
    if (this.#leader === undefined) return undefined;
    if (nowMs - this.#quorumAtMs < QUORUM_CHECK_MS) this.#leader.untilMs = nowMs + LEASE_MS;
    return ++this.#leader.ts;
  }

  /** Extends the window, and returns the first timestamp after the previous one. */
  saveWindow(): bigint | undefined {
    const saved = this.state.kv.get(this.keys.timestamp);
    const savedNs = saved === undefined ? 0n : readU64(saved.value);
    if (savedNs === undefined) return undefined;
    const fromMs = Math.max(Number(savedNs / 1_000_000n), Math.floor(this.#env.clock.wallMs())) + 1;
    if (!this.put(this.keys.timestamp, u64Bytes(BigInt(fromMs + WINDOW_MS) * 1_000_000n))) return undefined;
    // The worst case for a successor is a leader that has come close to the end of its window.
    const ts = composeTimestamp(fromMs + WINDOW_MS - 2, 0);
    if (this.#leader !== undefined) this.#leader.ts = ts;
    return ts;
  }

  #campaign(nowMs: number): void {
    const held = this.state.kv.get(this.keys.leader);
    if (held !== undefined && !this.apply({ kind: 'lease-revoke', id: held.lease })) return;
    const [member = 0] = this.#running.keys();
    const lease = this.#nextLease++;
    if (!this.apply({ kind: 'lease-grant', id: lease, ttlSeconds: LEASE_MS / 1000 })) return;
    this.put(this.keys.leader, pdpb.Member.encode({ memberId: BigInt(100 + member) }), lease);
    const ts = this.saveWindow();
    if (ts !== undefined) this.#leader = { member, lease, ts, untilMs: nowMs + LEASE_MS };
  }

  #register(server: GrpcServer, member: number): void {
    const { kv, leases } = this.state;
    const header = () => ({ clusterId: this.etcdClusterId, revision: kv.revision });
    const unary = <Q, QI, R, RI>(method: Method<Q, QI, R, RI>, handler: (request: Q) => RI): void =>
      server.unary(method, (call, bytes) => {
        if (!this.hasQuorum) throw new GrpcError(Status.UNAVAILABLE, 'etcdserver: no leader');
        const response = handler(method.request.decode(bytes));
        this.onRequest(method.path);
        call.reply(method.response, response);
      });
    unary(pdpb.PD.GetMembers, () => {
      if (this.starting.has(member))
        return { header: { error: { type: pdpb.ErrorType.UNKNOWN, message: 'not started' } } };
      const members = this.#ports.map((port, i) => ({ name: `old${i}`, clientUrls: [`http://127.0.0.1:${port}`] }));
      return { header: { clusterId: this.#clusterId }, members, leader: members[this.leader ?? -1] };
    });
    // Another store has begun to bootstrap the cluster, and has finished by the next request.
    const conflict = { type: pdpb.ErrorType.UNKNOWN, message: '[PD:etcd:ErrEtcdTxnConflict]etcd transaction failed' };
    const bootstrapErrors = [conflict];
    unary(pdpb.PD.Bootstrap, () => ({
      header: { error: bootstrapErrors.pop() ?? { type: pdpb.ErrorType.ALREADY_BOOTSTRAPPED } },
    }));
    unary(pdpb.PD.ScanRegions, ({ startKey }) => ({
      regionMetas: this.regions
        .filter((one) => latin1(one.startKey ?? new Uint8Array()) >= latin1(startKey))
        .slice(0, 1),
    }));
    unary(etcd.KV.Range, (request) => {
      if (kv.checkRevision(request.revision) !== undefined) throw new GrpcError(Status.OUT_OF_RANGE, 'compacted');
      return { ...executeRange(kv, request), header: header() };
    });
    unary(etcd.KV.Txn, (request) => {
      if (this.isFrozen) throw new GrpcError(Status.DATA_LOSS, 'etcdserver: corrupt cluster');
      if (request.success.length > 128) throw new GrpcError(Status.INVALID_ARGUMENT, 'too many operations');
      const result = this.state.apply(encodeCommand({ kind: 'txn', request }));
      if (result.kind !== 'txn') throw new GrpcError(Status.INVALID_ARGUMENT, 'invalid transaction');
      this.#watches.pump();
      return { ...result.response, header: header() };
    });
    const remove = (key: Uint8Array, rangeEnd?: Uint8Array) => {
      this.apply({
        kind: 'txn',
        request: { success: [{ request: { kind: 'requestDeleteRange', value: { key, rangeEnd } } }] },
      });
      return {};
    };
    unary(etcd.KV.DeleteRange, ({ key, rangeEnd }) => remove(key, rangeEnd));
    // tests/real-pd/recorded has what the real service responds.
    unary(MetaStorage.Delete, ({ key }) => remove(key));
    unary(MetaStorage.Get, ({ key, rangeEnd }) => {
      const found = kv.range(keyRange(key, rangeEnd));
      return {
        kvs: typeof found === 'string' ? [] : found.kvs.map((one) => ({ key: fromLatin1(one.key), value: one.value })),
      };
    });
    unary(etcd.Maintenance.Alarm, ({ action, alarm }) => {
      if (alarm === etcd.AlarmType.CORRUPT) this.isFrozen = action === etcd.AlarmRequest_AlarmAction.ACTIVATE;
      return { header: header() };
    });
    unary(etcd.Lease.LeaseLeases, () => ({ leases: leases.all().map(({ id }) => ({ id })) }));
    unary(etcd.Lease.LeaseTimeToLive, ({ id }) => ({ id, ttl: 1, grantedTTL: leases.get(id)?.ttlSeconds ?? 0 }));
    server.stream(etcd.Watch.Watch, (call) => ({
      halfClosed: () => call.finish(),
      message: (bytes) => {
        const { requestUnion } = etcd.WatchRequest.decode(bytes);
        if (requestUnion?.kind !== 'createRequest') return;
        const { key, rangeEnd, startRevision } = requestUnion.value;
        const watch = this.#watches.open(
          { ...keyRange(key, rangeEnd), startRevision, withPrevious: false },
          {
            get writable(): boolean {
              return !call.closed;
            },
            events: (events) => void call.send(etcd.WatchResponse, { events: events.map(toEvent) }),
            compacted: (compactRevision) => void call.send(etcd.WatchResponse, { canceled: true, compactRevision }),
          },
        );
        watch.pump();
      },
    }));
  }
}
