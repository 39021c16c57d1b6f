/**
 * The steps of `tessera migrate pd check` and `run`. The command talks only to the peer ports of the successors, and
 * keeps no state, so running it again continues a move from any point:
 *
 *   rehearse on every member -> commit -> wait for equal copies -> stop TiKV's PD -> wait until the members serve
 *
 * The commit needs all successors. After it, a majority is enough.
 */
import { describeError, must } from '@tessera/base';
import { type Clock, sleep } from '@tessera/env';
import { GrpcError, Status } from '@tessera/grpc';
import { type Connect, sharesUrl, TakeoverError } from '@tessera/pd/takeover';
import type * as pdpb from '@tessera/proto/pdpb';
import { Takeover, TakeoverPhase, type TakeoverStatus } from '@tessera/proto/pdpeer';
import { error, type PreflightFinding, requireNoErrors, warning } from '../findings.ts';
import { leftBehind, notReady } from './pd-findings.ts';

const STATUS_CALL = { timeoutMs: 3000 };
/** A rehearsal reads all regions, and a member tries every endpoint of TiKV's PD. */
const LONG_CALL = { timeoutMs: 120_000 };
const POLL_MS = 25;
/** Longer than the members wait for a predecessor that has not stopped. */
const PHASE_LIMIT_MS = 60_000;
/** The time for a supervisor to restart a successor, after which a majority continues without it. */
const ABSENCE_MS = 5000;
/** A member of TiKV's PD that runs for this long after the stop command has begun is reported. */
const STOP_MS = 1500;
const PAUSED = 'The cluster is paused until the move is complete: remove the cause, and run the command again';

/** Stops all members of TiKV's PD. */
export interface StopCommand {
  /** Returns what can be found out about the command without stopping anything. */
  check(): Promise<readonly PreflightFinding[]>;
  /** It is called again if the move is repeated. */
  run(): Promise<void>;
}

export interface PdSwitchoverOptions {
  readonly clock: Clock;
  readonly connect: Connect;
  /** The peer URL of any successor. */
  readonly successor: string;
  readonly onFinding: (finding: PreflightFinding) => void;
  readonly onStep: (message: string) => void;
  /** Abandons the move if it is not committed yet, and is ignored afterward. */
  readonly signal?: AbortSignal | undefined;
}

export class PdSwitchover {
  readonly #options: PdSwitchoverOptions;

  constructor(options: PdSwitchoverOptions) {
    this.#options = options;
  }

  /** Changes nothing. Reports the findings, and rejects if any is an error. */
  async check(stop?: StopCommand): Promise<void> {
    const members = await this.#members();
    if (members.every(({ phase }) => phase === TakeoverPhase.SERVING)) throw new TakeoverError('PD has already moved');
    if (members.some(isCommitted))
      throw new TakeoverError('the move is already committed: complete it with "migrate pd run"');
    await this.#rehearse(members, stop);
  }

  async run(stop: StopCommand): Promise<void> {
    const { clock, connect, successor, onStep, signal } = this.#options;
    const members = await this.#members();
    const { peerUrls } = must(members[0], 'a successor lists itself');
    if (!members.some(isCommitted)) {
      await this.#rehearse(members, stop).catch(async (error: unknown) => {
        // An earlier command may have committed just before it was killed.
        if (!(await this.#members()).some(isCommitted)) throw error;
      });
      signal?.throwIfAborted();
      await connect(successor)
        .unary(Takeover.Commit, {}, LONG_CALL)
        .catch((error: unknown) => {
          throw new TakeoverError('the move may or may not be committed: run the command again at once', error);
        });
    }
    const committedMs = clock.monotonicMs();
    onStep("the move is committed: TiKV's PD is fenced");
    const copied = await this.#reach(TakeoverPhase.COPIED, peerUrls);
    if (new Set(copied.statuses.map(({ checksum }) => checksum)).size > 1) {
      const advice = "Leave TiKV's PD running, and restart all new members with empty data directories";
      throw new TakeoverError(`the members have copied different states. ${advice}. ${PAUSED}`);
    }
    let stopping: Promise<void> | undefined;
    if (copied.statuses.some(({ phase }) => phase === TakeoverPhase.COPIED)) {
      onStep(`${copied.silent.length === 0 ? 'every member' : 'a majority'} has copied the state: stopping TiKV's PD`);
      // The ports show whether the members have stopped. The command may fail, or hang, for a member that is gone.
      stopping = stop
        .run()
        .catch((error: unknown) => onStep(`${describeError(error)}: stop all members of TiKV's PD now`));
    }
    const { silent } = await this.#reach(TakeoverPhase.SERVING, peerUrls, copied.silent.length > 0);
    const seconds = ((clock.monotonicMs() - committedMs) / 1000).toFixed(1);
    onStep(`the move is complete after ${seconds} s: Tessera's PD serves the cluster`);
    for (const { url } of silent) {
      const advice =
        'If it does not start again, remove it with "tessera ctl member delete", and add a member with --join';
      onStep(`PD runs without the member at ${url}, which does not respond. ${advice}`);
    }
    await stopping;
  }

  async #status(url: string): Promise<TakeoverStatus> {
    try {
      return await this.#options.connect(url).unary(Takeover.Status, {}, STATUS_CALL);
    } catch (error) {
      if (!(error instanceof GrpcError)) throw error;
      const advice = 'It must be the peer URL of a running "tessera pd --take-over"';
      const reason = error.status === Status.UNIMPLEMENTED ? 'it is another server' : error.message;
      throw new TakeoverError(`no successor responds at ${url}: ${reason}. ${advice}`);
    }
  }

  async #poll(peerUrls: readonly string[]): Promise<Poll> {
    const poll: Poll = { statuses: [], silent: [] };
    const results = await Promise.allSettled(peerUrls.map((url) => this.#status(url)));
    for (const [i, result] of results.entries()) {
      if (result.status === 'fulfilled') poll.statuses.push(result.value);
      else poll.silent.push({ url: must(peerUrls[i], 'each result has a URL'), error: result.reason });
    }
    return poll;
  }

  /** Before the commit, every member must respond. A member learns of the commit only when TiKV's PD has a quorum. */
  async #members(): Promise<TakeoverStatus[]> {
    const { clock, successor, signal } = this.#options;
    const { peerUrls } = await this.#status(successor);
    for (const untilMs = clock.monotonicMs() + ABSENCE_MS; ; await sleep(clock, POLL_MS, signal)) {
      const { statuses, silent } = await this.#poll(peerUrls);
      if (silent.length === 0 || statuses.some(isCommitted)) return statuses;
      if (clock.monotonicMs() >= untilMs) throw silent[0]?.error;
    }
  }

  async #rehearse(members: readonly TakeoverStatus[], stop: StopCommand | undefined): Promise<void> {
    const { peerUrls } = must(members[0], 'a successor lists itself');
    const findings = new Map<string, PreflightFinding>();
    // One member at a time, because TiKV's PD is serving the cluster.
    for (const url of peerUrls) {
      const rehearsal = await this.#options
        .connect(url)
        .unary(Takeover.Rehearse, {}, { ...LONG_CALL, signal: this.#options.signal })
        .catch((error: unknown) => {
          this.#options.signal?.throwIfAborted();
          throw new TakeoverError(`the member at ${url} failed to rehearse the move: ${describeError(error)}`);
        });
      for (const { check, isError, message } of rehearsal.findings)
        findings.set(message, (isError ? error : warning)(check, message));
      for (const finding of checkMembers(members, rehearsal.predecessors)) findings.set(finding.message, finding);
    }
    for (const finding of (await stop?.check()) ?? []) findings.set(finding.message, finding);
    requireNoErrors(findings.values(), this.#options.onFinding, notReady);
  }

  /**
   * Waits until every member has reached `phase`. A minority that does not respond is given up after a while, or at once
   * if it `isKnownAbsent`. Members of TiKV's PD that outlast the stop command are reported.
   */
  async #reach(phase: number, peerUrls: readonly string[], isKnownAbsent = false): Promise<Poll> {
    const { clock, onStep } = this.#options;
    const startedMs = clock.monotonicMs();
    const reported = new Set<string>();
    for (; ; await sleep(clock, POLL_MS)) {
      const { statuses, silent } = await this.#poll(peerUrls);
      const waitedMs = clock.monotonicMs() - startedMs;
      const late = statuses.filter((status) => status.phase < phase);
      const mayProceed = 2 * statuses.length > peerUrls.length && (isKnownAbsent || waitedMs >= ABSENCE_MS);
      if (late.length === 0 && (silent.length === 0 || mayProceed)) return { statuses, silent };
      const blocked = waitedMs < STOP_MS ? [] : late.filter((status) => status.phase === TakeoverPhase.COPIED);
      for (const status of blocked.filter(({ name }) => !reported.has(name))) {
        reported.add(status.name);
        onStep(`${describeDelay(status)}. Disable its service, and kill it now`);
      }
      if (waitedMs < PHASE_LIMIT_MS) continue;
      const reasons = [...late.map(describeDelay), ...silent.map(({ error }) => describeError(error))];
      const advice =
        phase === TakeoverPhase.COPIED
          ? "Start a majority of the successors. Keep TiKV's PD running or, if it has stopped, serve its data directories with etcd 3.5"
          : "Stop all members of TiKV's PD";
      throw new TakeoverError(`${reasons.join('; ')}. ${advice}. ${PAUSED}`);
    }
  }
}

interface Poll {
  readonly statuses: TakeoverStatus[];
  readonly silent: { readonly url: string; readonly error: unknown }[];
}

function describeDelay({ name, phase, clientUrls, problem }: TakeoverStatus): string {
  if (phase === TakeoverPhase.COPIED)
    return `the member of TiKV's PD at ${clientUrls[0]} still runs, and keeps ${name} from taking its port`;
  const what = phase < TakeoverPhase.COPIED ? 'copied the state' : 'begun to serve';
  return `${name} has not ${what}${problem === '' ? '' : ` (${problem})`}`;
}

function isCommitted({ phase }: TakeoverStatus): boolean {
  return phase !== TakeoverPhase.STANDBY;
}

/** Clients know only the URLs of the old members, and each old member must be known to have stopped. */
function checkMembers(members: readonly TakeoverStatus[], predecessors: readonly pdpb.Member[]): PreflightFinding[] {
  const problems: string[] = [];
  const succeeds = ({ clientUrls }: TakeoverStatus, old: pdpb.Member): boolean =>
    old.clientUrls.some((url) =>
      sharesUrl(
        [url],
        clientUrls.filter((own) => own.split(':')[0] === url.split(':')[0]),
      ),
    );
  for (const old of predecessors) {
    const { length } = members.filter((member) => succeeds(member, old));
    if (length !== 1)
      problems.push(
        `${old.name} of TiKV's PD needs one successor that advertises ${old.clientUrls[0]}, but has ${length}`,
      );
  }
  for (const member of members) {
    if (!predecessors.some((old) => succeeds(member, old)))
      problems.push(`${member.name} advertises ${member.clientUrls[0]}, which no member of TiKV's PD does`);
  }
  if (new Set(members.map(({ peerUrls }) => peerUrls.join())).size > 1)
    problems.push('the new members differ in initial-cluster');
  if (new Set(members.map(({ release }) => release)).size > 1) problems.push('the new members run different releases');
  // A successor listens on one port, whatever it advertises.
  const served = members.flatMap(({ clientUrls }) => clientUrls.filter((url) => portOf(url) === portOf(clientUrls[0])));
  const dropped = predecessors
    .filter((old) => members.some((member) => succeeds(member, old)))
    .flatMap(({ name, clientUrls }) =>
      clientUrls.filter((url) => !sharesUrl([url], served)).map((url) => `${url} of ${name}`),
    );
  return [
    ...problems.map((problem) => error('members', problem)),
    ...dropped.map((url) =>
      leftBehind(`the client URL ${url}: give the stores and clients that use it another one first`),
    ),
  ];
}

function portOf(url = ''): string {
  return URL.canParse(url) ? new URL(url).port : '';
}
