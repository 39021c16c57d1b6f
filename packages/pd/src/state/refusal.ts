/** Errors of the etcd API, with the messages and codes that etcd clients match. They are returned, not thrown. */
import { Status } from '@tessera/grpc';

export interface Refusal {
  readonly kind: 'refused';
  readonly status: Status;
  readonly message: string;
}

function refusal(status: Status, text: string): Refusal {
  return { kind: 'refused', status, message: `etcdserver: ${text}` };
}

export const REFUSALS = {
  emptyKey: refusal(Status.INVALID_ARGUMENT, 'key is not provided'),
  keyNotFound: refusal(Status.INVALID_ARGUMENT, 'key not found'),
  valueProvided: refusal(Status.INVALID_ARGUMENT, 'value is provided'),
  leaseProvided: refusal(Status.INVALID_ARGUMENT, 'lease is provided'),
  tooManyOps: refusal(Status.INVALID_ARGUMENT, 'too many operations in txn request'),
  duplicateKey: refusal(Status.INVALID_ARGUMENT, 'duplicate key given in txn request'),
  invalidSort: refusal(Status.INVALID_ARGUMENT, 'invalid sort option'),
  compacted: refusal(Status.OUT_OF_RANGE, 'mvcc: required revision has been compacted'),
  futureRevision: refusal(Status.OUT_OF_RANGE, 'mvcc: required revision is a future revision'),
  noSpace: refusal(Status.RESOURCE_EXHAUSTED, 'mvcc: database space exceeded'),
  diskFull: refusal(Status.RESOURCE_EXHAUSTED, 'no space left on the disk of the placement driver'),
  tooManyRequests: refusal(Status.RESOURCE_EXHAUSTED, 'too many requests'),
  leaseNotFound: refusal(Status.NOT_FOUND, 'requested lease not found'),
  leaseExists: refusal(Status.FAILED_PRECONDITION, 'lease already exists'),
  leaseTtlTooLarge: refusal(Status.OUT_OF_RANGE, 'too large lease TTL'),
  retired: refusal(Status.FAILED_PRECONDITION, "this PD has handed the cluster to TiKV's PD"),
  stopped: refusal(Status.UNAVAILABLE, 'server stopped'),
  notLeader: refusal(Status.UNAVAILABLE, 'not leader'),
  noLeader: refusal(Status.UNAVAILABLE, 'no leader'),
  leaderChanged: refusal(Status.UNAVAILABLE, 'leader changed'),
  memberNotFound: refusal(Status.NOT_FOUND, 'member not found'),
  peerUrlExists: refusal(Status.FAILED_PRECONDITION, 'Peer URLs already exists'),
  learnerNotReady: refusal(
    Status.FAILED_PRECONDITION,
    'can only promote a learner member which is in sync with leader',
  ),
  notLearner: refusal(Status.FAILED_PRECONDITION, 'can only promote a learner member'),
  notEnoughMembers: refusal(Status.FAILED_PRECONDITION, 're-configuration failed due to not enough started members'),
  noSuccessor: refusal(Status.FAILED_PRECONDITION, 'no other member can take over leadership now'),
  noPeerUrl: refusal(Status.FAILED_PRECONDITION, 'cannot add a member: this member failed to listen on its peer-urls'),
  unhealthy: refusal(Status.UNAVAILABLE, 'unhealthy cluster'),
} as const;
