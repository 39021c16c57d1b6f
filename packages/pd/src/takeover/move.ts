/**
 * The steps of `tessera migrate pd check` and `run`. The command talks only to the peer ports of the successors, and
 * keeps no state, so running it again continues a move from any point:
 *
 *   rehearse on every member -> commit -> wait for equal copies -> stop TiKV's PD -> wait until all members serve
 */
import { describeError, must } from '@tessera/base';
import { type Clock, sleep } from '@tessera/env';
import { GrpcError, Status } from '@tessera/grpc';
import type * as pdpb from '@tessera/proto/pdpb';
import { Takeover, TakeoverPhase, type TakeoverStatus } from '@tessera/proto/pdpeer';
import { sharesUrl } from '../config/config.ts';
import { blocker, type Connect, type Finding, requireNoErrors, TakeoverError } from './common.ts';

const STATUS_CALL = { timeoutMs: 3000 };
/** A rehearsal reads all regions, and a member tries every endpoint of TiKV's PD. */
const LONG_CALL = { timeoutMs: 120_000 };
const POLL_MS = 25;
/** Longer than the members wait for a predecessor that has not stopped. */
const PHASE_LIMIT_MS = 60_000;
const PAUSED = 'The cluster is paused until the move is complete: remove the cause, and run the command again';

export interface MoveOptions {
  readonly clock: Clock;
  readonly connect: Connect;
  /** The peer URL of any successor. */
  readonly successor: string;
  readonly onFinding: (finding: Finding) => void;
  readonly onStep: (message: string) => void;
  /** Abandons the move if it is not committed yet, and is ignored afterward. */
  readonly signal?: AbortSignal | undefined;
}

export class PdMove {
  readonly #options: MoveOptions;

  constructor(options: MoveOptions) {
    this.#options = options;
  }

  /** Changes nothing. Reports the findings, and rejects if any is an error. */
  async check(): Promise<void> {
    const members = await this.#members();
    if (members.every(({ phase }) => phase === TakeoverPhase.SERVING)) throw new TakeoverError('PD has already moved');
    if (members.some(isCommitted))
      throw new TakeoverError('the move is already committed: complete it with "migrate pd run"');
    await this.#rehearse(members);
  }

  /** `stopPredecessors` must stop all members of TiKV's PD. It is called again if the command is repeated. */
  async run(stopPredecessors: () => Promise<void>): Promise<void> {
    const { clock, connect, successor, onStep, signal } = this.#options;
    const members = await this.#members();
    const { peerUrls } = must(members[0], 'a successor lists itself');
    if (!members.some(isCommitted)) {
      await this.#rehearse(members).catch(async (error: unknown) => {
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
    const copied = await this.#reach(TakeoverPhase.COPIED, peerUrls, 'copied the state', "Do not stop TiKV's PD yet");
    if (new Set(copied.map(({ checksum }) => checksum)).size > 1) {
      const advice = "Leave TiKV's PD running, and restart all new members with empty data directories";
      throw new TakeoverError(`the members have copied different states. ${advice}. ${PAUSED}`);
    }
    if (copied.some(({ phase }) => phase === TakeoverPhase.COPIED)) {
      onStep("every member has copied the state: stopping TiKV's PD");
      // The ports show whether the members have stopped. A repeated command may fail because some are already gone.
      await stopPredecessors().catch((error: unknown) =>
        onStep(`${describeError(error)}: stop all members of TiKV's PD now`),
      );
    }
    await this.#reach(TakeoverPhase.SERVING, peerUrls, 'begun to serve', "Stop all members of TiKV's PD");
    const seconds = ((clock.monotonicMs() - committedMs) / 1000).toFixed(1);
    onStep(`the move is complete after ${seconds} s: Tessera's PD serves the cluster`);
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

  async #members(): Promise<TakeoverStatus[]> {
    const { peerUrls } = await this.#status(this.#options.successor);
    return await Promise.all(peerUrls.map((url) => this.#status(url)));
  }

  async #rehearse(members: readonly TakeoverStatus[]): Promise<void> {
    const { peerUrls } = must(members[0], 'a successor lists itself');
    const findings = new Map<string, Finding>();
    // One member at a time, because TiKV's PD is serving the cluster.
    for (const url of peerUrls) {
      const rehearsal = await this.#options
        .connect(url)
        .unary(Takeover.Rehearse, {}, { ...LONG_CALL, signal: this.#options.signal })
        .catch((error: unknown) => {
          this.#options.signal?.throwIfAborted();
          throw new TakeoverError(`the member at ${url} failed to rehearse the move: ${describeError(error)}`);
        });
      for (const { check, isError, message } of [
        ...rehearsal.findings,
        ...checkMembers(members, rehearsal.predecessors),
      ])
        findings.set(message, { check, isError, message });
    }
    for (const finding of findings.values()) if (!finding.isError) this.#options.onFinding(finding);
    requireNoErrors([...findings.values()]);
  }

  /** Waits until every member has reached `phase`. A member may be down for a while. */
  async #reach(phase: number, peerUrls: readonly string[], what: string, advice: string): Promise<TakeoverStatus[]> {
    const { clock } = this.#options;
    for (const untilMs = clock.monotonicMs() + PHASE_LIMIT_MS; ; await sleep(clock, POLL_MS)) {
      const results = await Promise.allSettled(peerUrls.map((url) => this.#status(url)));
      const statuses = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
      const late = results.flatMap((result) => {
        if (result.status === 'rejected') return [describeError(result.reason)];
        const { name, phase: reached, problem } = result.value;
        return reached >= phase ? [] : [`${name} has not ${what}${problem === '' ? '' : ` (${problem})`}`];
      });
      if (late.length === 0) return statuses;
      if (clock.monotonicMs() >= untilMs) throw new TakeoverError(`${late.join('; ')}. ${advice}. ${PAUSED}`);
    }
  }
}

function isCommitted({ phase }: TakeoverStatus): boolean {
  return phase !== TakeoverPhase.STANDBY;
}

/** Clients know only the URLs of the old members, and each old member must be known to have stopped. */
function checkMembers(members: readonly TakeoverStatus[], predecessors: readonly pdpb.Member[]): Finding[] {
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
  return problems.map((problem) => blocker('members', problem));
}
