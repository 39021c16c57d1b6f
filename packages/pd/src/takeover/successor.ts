/**
 * A member that replaces a member of TiKV's PD at the same client URL (`take-over`). The DESIGN.md of the package
 * `switchover` has the safety argument.
 *
 *   STANDBY   --the record of the move appears in TiKV's PD-->   COPYING: freeze it, copy and convert its state
 *   COPIED    the state is the first snapshot of the journal, and is equal on all members
 *   LISTENING the predecessor has stopped, and this member holds its port
 *   SERVING   all predecessors have stopped, or the lease of their leader has expired, and Raft has a leader
 *
 * The phase is derived from the journal and from TiKV's PD, so a member that is killed continues where it was.
 */
import { assert, crc32c, describeError, fromUtf8, ignoreFault, type Logger, must } from '@tessera/base';
import { VERSION } from '@tessera/base/version';
import { PD_KEYS } from '@tessera/codec';
import { type Env, endsWithin, NetworkError, orAborted, sleep } from '@tessera/env';
import { type GrpcClient, GrpcError, type Methods, Status } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import {
  Takeover,
  type TakeoverFinding,
  TakeoverPhase,
  type TakeoverRehearsalInit,
  type TakeoverStatusInit,
} from '@tessera/proto/pdpeer';
import { readClusterId } from '../cluster/identity.ts';
import { initialMembers, splitUrls } from '../config/config.ts';
import type { PdConfig } from '../config/items.ts';
import { addressOf } from '../port/client-port.ts';
import { Keys } from '../state/keys.ts';
import { FIRST_INDEX, type LogStart } from '../state/log-start.ts';
import type { PdState } from '../state/pd-state.ts';
import { blocker, type Connect, TakeoverError } from './common.ts';
import { applyWrites, convertFromTikv } from './convert.ts';
import { overriddenSettings } from './convert-settings.ts';
import { CALL, copyEtcd, isTesseraPd, liveKeys, readHeader } from './etcd-copy.ts';
import { commitMove, draftRecord, freeze, type MoveRecord, readRecord } from './fence.ts';

/** The command's status requests wake a member sooner. */
const RECORD_POLL_MS = 1000;
/** The cluster is paused while a member waits for its port and for the other members. */
const TURN_POLL_MS = 25;
const POLLS_PER_WARNING = 400;
const PEER_CALL = { timeoutMs: 1000 };
const REGIONS_PER_SCAN = 10_000;

export interface SuccessorOptions {
  readonly env: Pick<Env, 'clock' | 'network'>;
  readonly config: PdConfig;
  readonly log: Logger;
  readonly connect: Connect;
  /** The server of the peer port. */
  readonly server: Methods;
  /** The advertised peer URL of this member. */
  readonly peerUrl: string;
  /** Opens the client port. Rejects with {@link NetworkError} while the predecessor holds it. */
  readonly listen: () => Promise<unknown>;
  readonly signal: AbortSignal | undefined;
}

/** The value of `PD_KEYS.pdTakenOver`, as JSON. */
interface TakenOver extends MoveRecord {
  readonly checksum: number;
}

export class Successor {
  readonly #options: SuccessorOptions;
  #phase: TakeoverPhase = TakeoverPhase.STANDBY;
  #peerUrls: readonly string[];
  #checksum = 0;
  #problem = '';
  /** The index of the endpoint of TiKV's PD that responded last. */
  #endpoint = 0;
  /** The regions at the last rehearsal. They are only a cache, which heartbeats correct and complete. */
  #regions: readonly metapb.Region[] = [];
  #woken = Promise.withResolvers<void>();

  constructor(options: SuccessorOptions) {
    this.#options = options;
    const listed = initialMembers(options.config).map(({ peerUrls }) => must(peerUrls[0], 'a member has a URL'));
    this.#peerUrls = listed.length > 1 ? listed.sort() : [options.peerUrl];
    const serve = <Q, QI, R, RI>(method: Method<Q, QI, R, RI>, handler: () => Promise<RI>): void =>
      options.server.unary(method, (call) => {
        handler().then(
          (response) => call.reply(method.response, response),
          (error: unknown) => call.finish(Status.FAILED_PRECONDITION, describeError(error)),
        );
      });
    serve(Takeover.Status, async () => this.#status());
    serve(Takeover.Rehearse, () => this.#rehearse());
    serve(Takeover.Commit, () => this.#commit());
  }

  #status(): TakeoverStatusInit {
    const { config } = this.#options;
    this.#woken.resolve();
    return {
      name: config.name,
      phase: this.#phase,
      clientUrls: splitUrls(config['advertise-client-urls'] || config['client-urls']),
      peerUrls: this.#peerUrls,
      release: VERSION,
      checksum: this.#checksum,
      problem: this.#problem,
    };
  }

  /** Runs `work` with one member of TiKV's PD, and with the next one if that fails. */
  async #withPredecessor<T>(work: (channel: GrpcClient) => Promise<T>): Promise<T> {
    const urls = splitUrls(this.#options.config['take-over']);
    const reasons: string[] = [];
    for (const _ of urls) {
      const url = must(urls[this.#endpoint], 'the index is in range');
      const channel = this.#options.connect(url);
      try {
        if (!(await isTesseraPd(channel))) return await work(channel);
      } catch (error) {
        if (!(error instanceof GrpcError)) throw error;
        reasons.push(`${url}: ${error.message}`);
        this.#endpoint = (this.#endpoint + 1) % urls.length;
        continue;
      }
      const advice = 'To add this member, delete any member of its name, and use --join in place of --take-over';
      throw new TakeoverError(`cannot take over from ${url}, which already runs Tessera. ${advice}`);
    }
    throw new GrpcError(Status.UNAVAILABLE, `TiKV's PD is unavailable: ${reasons.join('; ')}`);
  }

  #requireOwn({ peerUrls }: MoveRecord): void {
    if (peerUrls.join() === this.#peerUrls.join()) return;
    const text = `TiKV's PD has been handed to the members at ${peerUrls.join(', ')}, not ${this.#peerUrls.join(', ')}`;
    throw new TakeoverError(`${text}: start the members with those peer URLs`);
  }

  async #rehearse(): Promise<TakeoverRehearsalInit> {
    if (this.#phase !== TakeoverPhase.STANDBY) throw new TakeoverError('the move is already committed');
    const own = [...(await this.#checkPort()), ...(await this.#checkPeers())];
    return await this.#withPredecessor(async (channel) => {
      const { record } = await draftRecord(channel, this.#peerUrls, this.#options.env.clock.wallMs());
      const copy = await copyEtcd(channel);
      const findings = [...own, ...this.#checkConfig(copy.state), ...convertFromTikv(copy, record)];
      const { header, members, leader } = await channel.unary(pdpb.PD.GetMembers, {}, CALL);
      const leaderUrl = leader?.clientUrls[0];
      if (leaderUrl === undefined) throw new GrpcError(Status.UNAVAILABLE, 'PD has no leader');
      this.#regions = await scanRegions(this.#options.connect(leaderUrl), header?.clusterId ?? 0n);
      return { findings, predecessors: members };
    });
  }

  /** Obtaining the port proves that the predecessor has stopped only if the predecessor holds it now. */
  async #checkPort(): Promise<TakeoverFinding[]> {
    const { config } = this.#options;
    const url = config['client-urls'];
    const fault = await this.#probePort();
    if (isInUse(fault)) return [];
    const reason = fault === undefined ? 'the port is free' : describeError(fault);
    const text = `${config.name} must run on the machine of a running member of TiKV's PD, with its client URL`;
    return [blocker('members', `${text}, but none listens at ${url}: ${reason}`)];
  }

  /** Returns the error with which listening on the client port fails, if it does. */
  async #probePort(): Promise<unknown> {
    const { env, config } = this.#options;
    const address = addressOf(new URL(config['client-urls']));
    try {
      await (await env.network.listen({ ...address, onSocket: (socket) => socket.destroy() })).close();
      return undefined;
    } catch (error) {
      return error;
    }
  }

  /**
   * A fenced member that its supervisor starts again holds the port while it waits for a quorum, which it never gets.
   * Exiting would leave the port to it.
   */
  async #awaitFreePort(): Promise<void> {
    const { env, config, log, signal } = this.#options;
    for (let polls = 0; isInUse(await this.#probePort()); polls++) {
      if (polls % POLLS_PER_WARNING === 0) {
        const text =
          "the client port is in use: if a member of TiKV's PD has started again, disable its service and kill it";
        log.warn?.(text, { url: config['client-urls'] });
      }
      await sleep(env.clock, TURN_POLL_MS, signal);
    }
  }

  async #checkPeers(): Promise<TakeoverFinding[]> {
    const { config, connect } = this.#options;
    const check = (url: string): Promise<TakeoverFinding[]> =>
      connect(url)
        .unary(Takeover.Status, {}, CALL)
        .then(
          () => [],
          (error: unknown) => [blocker('members', `${config.name} cannot reach ${url}: ${describeError(error)}`)],
        );
    return (await Promise.all(this.#peerUrls.map(check))).flat();
  }

  #checkConfig(state: PdState): TakeoverFinding[] {
    const { config } = this.#options;
    const findings: TakeoverFinding[] = [];
    if (2 * state.kv.liveBytes > config['quota-backend-bytes']) {
      const text = `${config.name} would fill over half of quota-backend-bytes with ${state.kv.liveBytes} bytes of keys`;
      findings.push(blocker('capacity', `${text}: raise it`));
    }
    findings.push(...overriddenSettings(state, new Keys(readClusterId(state.kv) ?? 0n), config));
    const wasEncrypted = state.kv.get('encryption_keys') !== undefined;
    if (wasEncrypted && config['security.encryption.data-encryption-method'] === 'plaintext')
      findings.push({
        check: 'encryption',
        isError: false,
        message: `TiKV's PD has encryption keys, but ${config.name} does not encrypt its files`,
      });
    return findings;
  }

  async #commit(): Promise<TakeoverStatusInit> {
    if (this.#phase === TakeoverPhase.STANDBY)
      this.#requireOwn(
        await this.#withPredecessor((channel) => commitMove(channel, this.#peerUrls, this.#options.env.clock.wallMs())),
      );
    return this.#status();
  }

  /** Waits until the move is committed, and returns the state with which this member begins. */
  async copy(): Promise<PdState> {
    const { env, config, log, signal } = this.#options;
    if (config['security.users'])
      throw new TakeoverError(
        'cannot take over with security.users, which would reject the running clients: enable it later',
      );
    log.info?.('standing by to replace TiKV\'s PD: continue with "tessera migrate pd"', {
      peerUrl: this.#options.peerUrl,
    });
    for (;;) {
      this.#woken = Promise.withResolvers();
      try {
        const attempt = this.#withPredecessor((channel) => this.#copyIfCommitted(channel));
        const state = await orAborted(attempt, signal);
        this.#problem = '';
        if (state !== undefined) return state;
      } catch (error) {
        if (!(error instanceof GrpcError)) throw error;
        if (error.message !== this.#problem) log.warn?.("failed to read TiKV's PD", { error: error.message });
        this.#problem = error.message;
      }
      await orAborted(endsWithin(env.clock, RECORD_POLL_MS, this.#woken.promise), signal);
    }
  }

  async #copyIfCommitted(channel: GrpcClient): Promise<PdState | undefined> {
    const record = await readRecord(channel);
    if (record === undefined) return undefined;
    this.#requireOwn(record);
    this.#phase = TakeoverPhase.COPYING;
    await freeze(channel);
    const copy = await copyEtcd(channel);
    const { state } = copy;
    const isWhole = liveKeys(state).every(({ lease }) => lease === 0n || state.leases.has(lease));
    const isFrozen = (await readHeader(channel)).revision === state.kv.revision;
    if (!isWhole || !isFrozen || state.kv.get(PD_KEYS.pdMove) === undefined)
      throw new GrpcError(Status.ABORTED, 'its state changed during the copy, although it is frozen');
    // It is too late to refuse, because TiKV's PD is fenced.
    for (const { check, message } of convertFromTikv(copy, record))
      this.#options.log.warn?.("a finding about the state of TiKV's PD", { check, finding: message });
    // The deletions of the first copied revision are unknown, so no watch may start there.
    if (state.kv.compactRevision > 1) state.kv.compact(state.kv.compactRevision + 1);
    const takenOver: TakenOver = { ...record, checksum: crc32c(state.encode()) };
    applyWrites(state, new Map([[PD_KEYS.pdTakenOver, JSON.stringify(takenOver)]]));
    for (const region of this.#regions) state.regions.set(region.id, metapb.Region.encode(region));
    this.#regions = [];
    return state;
  }

  /** Resolves when this member may take part in Raft. `start` is durable, and has an entry if it has done so before. */
  async awaitTurn({ state, storage }: LogStart): Promise<void> {
    const { env, config, log, signal } = this.#options;
    const stored = state.kv.get(PD_KEYS.pdTakenOver);
    if (stored === undefined) {
      const text = `cannot take over: the data directory of ${config.name} belongs to another PD`;
      throw new TakeoverError(`${text}. Use an empty data directory`);
    }
    const { peerUrls, checksum, quietMs } = JSON.parse(fromUtf8(stored.value)) as TakenOver;
    [this.#peerUrls, this.#checksum] = [peerUrls, checksum];
    this.#phase = TakeoverPhase.COPIED;
    if (storage.lastIndex() > FIRST_INDEX) {
      await this.#awaitFreePort();
      this.#phase = TakeoverPhase.LISTENING;
      return;
    }
    log.info?.("copied the state of TiKV's PD, and waiting for its member to stop", { url: config['client-urls'] });
    while (!(await this.#tryListen())) await sleep(env.clock, TURN_POLL_MS, signal);
    this.#phase = TakeoverPhase.LISTENING;
    const untilMs = env.clock.monotonicMs() + quietMs;
    while (!(await this.#areAllListening()) && env.clock.monotonicMs() < untilMs)
      await sleep(env.clock, TURN_POLL_MS, signal);
  }

  async #tryListen(): Promise<boolean> {
    try {
      await this.#options.listen();
      return true;
    } catch (error) {
      if (isInUse(error)) return false;
      throw error;
    }
  }

  async #areAllListening(): Promise<boolean> {
    const ask = (url: string) => this.#options.connect(url).unary(Takeover.Status, {}, PEER_CALL).catch(ignoreFault);
    const statuses = await Promise.all(this.#peerUrls.map(ask));
    const other = statuses.find((one) => one && one.phase >= TakeoverPhase.COPIED && one.checksum !== this.#checksum);
    if (other !== undefined) {
      const advice =
        'Start one member with --force-new-cluster, and add the others with --join and empty data directories';
      throw new TakeoverError(`${other.name} has copied another state than ${this.#options.config.name}. ${advice}`);
    }
    return statuses.every((one) => one !== undefined && one.phase >= TakeoverPhase.LISTENING);
  }

  /** Called when the cluster has a leader and this member accepts requests. */
  serving(): void {
    assert(this.#phase === TakeoverPhase.LISTENING, 'a member serves only after its predecessor has stopped');
    this.#phase = TakeoverPhase.SERVING;
  }
}

function isInUse(error: unknown): boolean {
  return error instanceof NetworkError && error.errno === 'EADDRINUSE';
}

async function scanRegions(leader: GrpcClient, clusterId: bigint): Promise<metapb.Region[]> {
  const found: metapb.Region[] = [];
  for (let startKey: Uint8Array = new Uint8Array(0); ;) {
    const request = { header: { clusterId }, startKey, limit: REGIONS_PER_SCAN };
    const { regionMetas } = await leader.unary(pdpb.PD.ScanRegions, request, CALL);
    found.push(...regionMetas);
    startKey = regionMetas.at(-1)?.endKey ?? new Uint8Array(0);
    if (startKey.length === 0) return found;
  }
}
