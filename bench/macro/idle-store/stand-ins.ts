/**
 * Stand-ins for the neighbors of one store: `node stand-ins.ts PD COUNT`. Each has its own port and connection, and
 * speaks as much of the protocol as an idle store does: elections, the first entry of a term, fortification, liveness
 * heartbeats five times a second, and CheckLeader. The heartbeats of different stand-ins are spread over the interval,
 * as those of independent processes are.
 *
 * The line `join STORE_ID PORT` on standard input starts the exchange. Every line is answered with the `Counts`.
 */
import { createInterface } from 'node:readline';
import { must, silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { type ClientStream, GrpcClient, GrpcServer } from '@tessera/grpc';
import { CheckLeaderRequest, CheckLeaderResponse } from '@tessera/proto/kvrpcpb';
import type { Region } from '@tessera/proto/metapb';
import { PD } from '@tessera/proto/pdpb';
import { ExtraMessageType, type RaftMessage, type RaftMessageInit } from '@tessera/proto/raft_serverpb';
import { BatchRaftMessage, type BatchRaftMessageInit, Tikv } from '@tessera/proto/tikvpb';
import { MessageType } from '@tessera/raft';
import {
  appendLeaseMessage,
  decodeLeaseMessage,
  encodeLivenessHeartbeat,
  encodeStatus,
  heartbeatExtension,
  type Notice,
  NoticeKind,
  StorePositions,
  UNANNOUNCED,
} from '@tessera/raftstore/testing';
import { type Counts, FIRST_STAND_IN, regionsOf } from './layout.ts';

const HEARTBEAT_MS = 200;
const CHECK_LEADER_MS = 20_000;
/** A new region's log ends at index 5 in term 5. A stand-in leads in the next term, and appends one entry. */
const START = 5;
const TERM = 6;
const EPOCH = 1;
const INCARNATION = 1;
const TIMES = encodeLivenessHeartbeat({ electionMs: 1000, tickMs: 100 }, 'connected');
const STATUS = encodeStatus(UNANNOUNCED);

const env = createNodeEnv({ log: silentLogger });
const counts: Counts = { sent: 0, received: 0, connections: 0, fortified: 0, campaigns: 0 };
const fortified = new Set<number>();
let regions = new Map<number, Region>();

class StandIn {
  readonly id: number;
  #storeId = 0;
  #stream: ClientStream<BatchRaftMessageInit> | undefined;
  readonly #positions = new StorePositions([]);
  #request = { run: 0, sentMs: 0 };
  #notices: Notice[] = [];
  /** The Fortify notices that the store has not accepted yet, by region ID. */
  readonly #unfortified = new Map<number, Notice>();

  constructor(id: number) {
    this.id = id;
  }

  async listen(): Promise<number> {
    const server = new GrpcServer(env);
    server.stream(Tikv.BatchRaft, () => {
      counts.connections++;
      return {
        message: (bytes) => this.#send(BatchRaftMessage.decode(bytes).msgs.flatMap((one) => this.#receive(one))),
        halfClosed: () => counts.connections--,
        cancelled: () => counts.connections--,
      };
    });
    server.unary(Tikv.CheckLeader, (call, bytes) => {
      const { regions: led, ts } = CheckLeaderRequest.decode(bytes);
      call.reply(CheckLeaderResponse, { regions: led.map(({ regionId }) => regionId), ts });
    });
    return (await env.network.listen({ host: '127.0.0.1', port: 0, onSocket: (one) => server.onSocket(one) })).port;
  }

  async join(storeId: number, port: number): Promise<void> {
    this.#storeId = storeId;
    const client = new GrpcClient({ ...env, host: '127.0.0.1', port });
    await client.connect();
    this.#stream = client.stream(Tikv.BatchRaft, { message: () => {}, end: () => counts.connections-- });
    counts.connections++;
    const led = [...regions.values()].filter(({ peers }) => peers[0]?.storeId === this.id);
    const infos = led.map(({ id, peers, regionEpoch }) => ({
      regionId: id,
      peerId: peers[0]?.id ?? 0,
      term: TERM,
      regionEpoch,
    }));
    const check = (): Promise<unknown> => client.unary(Tikv.CheckLeader, { regions: infos, ts: 1n });
    this.#heartbeat();
    every(HEARTBEAT_MS, () => this.#heartbeat());
    if (led.length > 0) every(CHECK_LEADER_MS, () => void check().then(check));
  }

  #send(msgs: readonly RaftMessageInit[]): void {
    counts.sent += msgs.length;
    if (msgs.length > 0) this.#stream?.send({ msgs });
  }

  #heartbeat(): void {
    const { run: supportedRun, sentMs: supportedMs } = this.#request;
    const support = { sentMs: performance.now(), epoch: EPOCH, supportedRun, supportedMs, durationMs: 900 };
    const extraCtx = appendLeaseMessage(TIMES, support, [...this.#notices, ...this.#unfortified.values()]);
    this.#notices = [];
    this.#send([
      {
        fromPeer: { storeId: this.id },
        toPeer: { storeId: this.#storeId },
        regionEpoch: {},
        extraMsg: { type: ExtraMessageType.MsgHibernateRequest, index: INCARNATION },
        extraCtx,
        startKey: this.#positions.encode(this.#storeId, INCARNATION, 1),
        endKey: STATUS,
      },
    ]);
  }

  #receive(received: RaftMessage): RaftMessageInit[] {
    counts.received++;
    const { regionId, regionEpoch, fromPeer, toPeer, message } = received;
    if (regionId === 0) this.#onHeartbeat(received);
    if (message === undefined || fromPeer === undefined || toPeer === undefined) return [];
    const { msgType, term, index, entries, context } = message;
    const reply = (fields: NonNullable<RaftMessageInit['message']>): RaftMessageInit[] => {
      const response = { from: toPeer.id, to: fromPeer.id, term, ...fields };
      return [{ regionId, regionEpoch, fromPeer: toPeer, toPeer: fromPeer, message: response }];
    };
    const leader = regions.get(regionId)?.peers[0];
    if (msgType === MessageType.MsgRequestPreVote) counts.campaigns++;
    if (leader?.id === toPeer.id) {
      this.#unfortified.set(regionId, {
        kind: NoticeKind.Fortify,
        regionId,
        peerId: toPeer.id,
        term: TERM,
        value: fromPeer.id,
      });
      if (msgType !== MessageType.MsgRequestPreVote) return [];
      const entry = { term: TERM, index: START + 1 };
      const append = { index: START, logTerm: START, entries: [entry], commit: entry.index };
      return reply({ msgType: MessageType.MsgAppend, term: TERM, ...append });
    }
    if (leader?.id !== fromPeer.id) return [];
    if (msgType === MessageType.MsgRequestPreVote) return reply({ msgType: MessageType.MsgRequestPreVoteResponse });
    if (msgType === MessageType.MsgRequestVote) return reply({ msgType: MessageType.MsgRequestVoteResponse });
    if (msgType === MessageType.MsgHeartbeat) return reply({ msgType: MessageType.MsgHeartbeatResponse, context });
    if (msgType !== MessageType.MsgAppend) return [];
    return reply({ msgType: MessageType.MsgAppendResponse, index: index + entries.length });
  }

  #onHeartbeat({ extraCtx, extraMsg }: RaftMessage): void {
    const { sentMs, notices } = must(decodeLeaseMessage(heartbeatExtension(extraCtx)), 'the store has store leases');
    this.#request = { run: extraMsg?.index ?? 0, sentMs };
    for (const { kind, regionId, term, value } of notices) {
      if (kind === NoticeKind.Fortified) this.#unfortified.delete(regionId);
      else if (kind !== NoticeKind.Fortify) continue;
      else this.#notices.push({ kind: NoticeKind.Fortified, regionId, peerId: value, term, value: EPOCH });
      counts.fortified = fortified.add(regionId).size;
    }
  }
}

/** Runs a task periodically, at a random phase. */
function every(intervalMs: number, task: () => void): void {
  setTimeout(() => setInterval(task, intervalMs), Math.random() * intervalMs);
}

const [address = '', total = ''] = process.argv.slice(2);
const [host = '', pdPort = ''] = address.split(':');
const pd = new GrpcClient({ ...env, host, port: Number(pdPort) });
const header = { clusterId: (await pd.unary(PD.GetMembers, {})).header?.clusterId ?? 0n };
const standIns = Array.from({ length: Number(total) }, (_, i) => new StandIn(FIRST_STAND_IN + i));
for (const standIn of standIns) {
  const { id } = standIn;
  const store = { id, address: `127.0.0.1:${await standIn.listen()}`, version: '8.5.0', gitHash: 'tessera' };
  const region = { id: id - 2, regionEpoch: { version: 1, confVer: 1 }, peers: [{ id: id - 1, storeId: id }] };
  if (id === FIRST_STAND_IN) await pd.unary(PD.Bootstrap, { header, store, region });
  else await pd.unary(PD.PutStore, { header, store });
}
for await (const line of createInterface({ input: process.stdin })) {
  const [command, storeId, port] = line.split(' ');
  if (command === 'join') {
    regions = new Map(regionsOf(Number(storeId), standIns.length).map((region) => [region.id, region]));
    for (const standIn of standIns) await standIn.join(Number(storeId), Number(port));
  }
  console.log(JSON.stringify(counts));
}
