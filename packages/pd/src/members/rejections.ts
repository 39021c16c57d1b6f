/** The errors with which a member exits instead of taking part in its cluster. Each one names the steps to take. */
import { TesseraError } from '@tessera/base';
import type * as pdpb from '@tessera/proto/pdpb';

export class JoinError extends TesseraError {
  override name = 'JoinError';
  constructor(message: string) {
    super('PD:join:ErrJoin', message);
  }
}

export interface MemberIdentity {
  readonly name: string;
  readonly memberId: bigint;
  readonly directory: string;
}

const JOIN_STEP = 'start it with --join <client URL of a running member> and without --initial-cluster';

/** `hasOthers`: other members hold the data, so the member can rejoin them. */
export function dataLossError(member: MemberIdentity, evidence: string, hasOthers: boolean): TesseraError {
  const { name, memberId, directory } = member;
  const steps = hasOthers
    ? `It must not vote under its old id. Start it with its current data directory, or rejoin: (1) run \`tessera ctl ` +
      `member delete id ${memberId}\` against the other members, (2) delete ${directory}, (3) ${JOIN_STEP}. If a ` +
      'majority of the members is permanently lost, start the one with the newest data with --force-new-cluster.'
    : 'It could allocate ids and timestamps twice. Start it with its current data directory, or start it once with ' +
      '--force-new-cluster to continue without the lost changes.';
  return new TesseraError(
    'PD:storage:ErrJournalCorrupt',
    `PD member ${name} has lost data in ${directory}: ${evidence}. ${steps}`,
  );
}

/** A loss that the other members can repair, if there are any. */
export class TruncatedJournalError extends TesseraError {
  constructor({ code, message }: TesseraError) {
    super(code, message);
  }
}

export function removedError({ name, directory }: MemberIdentity): TesseraError {
  const steps = `To add it again, delete ${directory} and ${JOIN_STEP}.`;
  return new TesseraError('PD:member:ErrRemoved', `PD member ${name} was removed from its cluster. ${steps}`);
}

export function strangerError({ name, directory }: MemberIdentity, url: string): JoinError {
  return new JoinError(
    `PD member ${name} is not a member of the running cluster at ${url}, and --initial-cluster only creates new ` +
      `clusters. To add it, delete ${directory} and ${JOIN_STEP}.`,
  );
}

/** `option` asks for other members, but the directory holds a cluster that has none. */
export function ownClusterError({ name, directory }: MemberIdentity, option: string): JoinError {
  return new JoinError(
    `PD member ${name} cannot honour ${option}: ${directory} holds a separate cluster whose only member it is. ` +
      `Remove ${option} to keep running that cluster, or use an empty data directory to become a member of the other.`,
  );
}

export function duplicateError(self: pdpb.Member, rival: pdpb.Member): JoinError {
  const what = self.name === rival.name ? `the name ${self.name}` : `the peer URL ${rival.peerUrls.join(', ')}`;
  return new JoinError(
    `PD member ${self.memberId} cannot use ${what}, because member ${rival.memberId} has it. Start it with a name and ` +
      `URLs of its own, or remove it with \`tessera ctl member delete id ${self.memberId}\`.`,
  );
}
