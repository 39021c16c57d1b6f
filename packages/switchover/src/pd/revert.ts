/**
 * `tessera migrate pd revert`: hands the cluster from Tessera's PD to a new, empty PD of TiKV.
 *
 *   check both -> retire Tessera's PD (the commit point) -> write the keys -> write the cluster ID
 *
 * A retired PD never changes its state again, so it reserves no more timestamps or IDs (`PdState`). The key that
 * retires it names the target, so a repeated command cannot create a second successor. TiKV's PD reads the cluster ID only
 * when it starts, and ignores the other keys until then.
 */
import { describeError, fromUtf8, must, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import {
  CALL,
  CLUSTER_ID_KEY,
  type Connect,
  copyEtcd,
  isAtRevision,
  isTesseraPd,
  Keys,
  liveKeys,
  type PdState,
  putOf,
  readClusterId,
  readHeader,
  readKey,
  readU64,
  TakeoverError,
  u64Bytes,
} from '@tessera/pd/takeover';
import * as etcd from '@tessera/proto/etcdserverpb';
import { error, type PreflightFinding, requireNoErrors } from '../findings.ts';
import { convertForTikv, type ShownConfigs } from './convert-for-tikv.ts';
import { notReady } from './pd-findings.ts';

/** etcd accepts 128 operations and, by default, 1.5 MiB in a transaction. */
const BATCH_KEYS = 100;
const BATCH_BYTES = 512 << 10;

export interface RevertOptions {
  readonly connect: Connect;
  /** Returns the response of a PD to `GET /pd/api/v1/config`. */
  readonly readConfig: (endpoint: string) => Promise<ShownConfigs['own']>;
  /** Members of Tessera's PD. */
  readonly endpoints: readonly string[];
  /** The member of TiKV's PD. */
  readonly into: string;
  /** Only reports the findings, and changes nothing. */
  readonly isCheck?: boolean | undefined;
  /** Called before the commit point with everything that does not carry over. */
  readonly onFinding: (finding: PreflightFinding) => void;
  readonly onStep: (text: string) => void;
}

/** May be repeated. */
export async function revertPd(options: RevertOptions): Promise<void> {
  const { connect, readConfig, into, isCheck, onFinding, onStep } = options;
  const endpoint = await reach(connect, options.endpoints, true);
  const [source, target] = [connect(endpoint), connect(await reach(connect, [into], false))];
  const readConfigs = async (): Promise<ShownConfigs> => ({
    own: await readConfig(endpoint),
    tikv: await readConfig(into),
  });
  const targetName = `${(await readHeader(target)).clusterId}`;
  const targetId = readU64((await readKey(target, CLUSTER_ID_KEY))?.value);
  const before = (await copyEtcd(source, 0)).state;
  const clusterId = must(readClusterId(before.kv), 'a PD that responds has a cluster ID');
  if (before.kv.get(PD_KEYS.pdRetired) === undefined) {
    const isUsed = targetId === undefined || (await readKey(target, new Keys(targetId).cluster)) !== undefined;
    if (isUsed)
      throw new TakeoverError(
        'the PD at --into has a cluster, or is not ready: start one with an empty data directory',
      );
    const findings = checkSource(before);
    // A state that cannot be converted must fail before the commit point.
    convertForTikv(before, await readConfigs(), findings);
    requireNoErrors(findings, onFinding, notReady);
    if (isCheck === true) return onStep("PD is ready to return to TiKV's PD; nothing was changed");
    const retire = {
      compare: [isAtRevision(PD_KEYS.pdRetired, 0)],
      success: [putOf(PD_KEYS.pdRetired, utf8(targetName))],
    };
    await source.unary(etcd.KV.Txn, retire, CALL);
  } else if (isCheck === true)
    throw new TakeoverError("Tessera's PD is already retired: repeat the command without --check");
  const { state } = await copyEtcd(source, 0);
  if (fromUtf8(must(state.kv.get(PD_KEYS.pdRetired), 'the PD was retired').value) !== targetName)
    throw new TakeoverError('the cluster has been handed to another PD than the one at --into: continue with that one');
  onStep("Tessera's PD is retired: it issues no more timestamps");
  // Once the target has the cluster ID, it may have moved on, and the keys would take it back in time.
  if (targetId !== clusterId) {
    const compare = [isAtRevision(new Keys(clusterId).leader, 0)];
    const keys = [...convertForTikv(state, await readConfigs(), []), [CLUSTER_ID_KEY, u64Bytes(clusterId)] as const];
    for (const success of batchesOf(keys)) {
      if (!(await target.unary(etcd.KV.Txn, { compare, success }, CALL)).succeeded)
        throw new TakeoverError('the PD at --into already serves the cluster');
    }
  }
  onStep("TiKV's PD has the state: stop Tessera's PD, and then restart TiKV's PD and the stores");
}

async function reach(connect: Connect, endpoints: readonly string[], isTessera: boolean): Promise<string> {
  const reasons: string[] = [];
  for (const endpoint of endpoints) {
    const reason = await isTesseraPd(connect(endpoint)).then(
      (is) => (is === isTessera ? undefined : 'it is the other kind'),
      describeError,
    );
    if (reason === undefined) return endpoint;
    reasons.push(`${endpoint}: ${reason}`);
  }
  throw new TakeoverError(`cannot reach ${isTessera ? "Tessera's" : "TiKV's"} PD at ${reasons.join('; ')}`);
}

function checkSource(state: PdState): PreflightFinding[] {
  const findings: PreflightFinding[] = [];
  const leased = liveKeys(state).find(({ lease }) => lease !== 0n);
  if (leased !== undefined) {
    const advice = 'stop TiDB, TiCDC and BR, and wait until their leases have expired';
    findings.push(error('clients', `a client holds the key ${leased.key}, and revisions cannot carry over: ${advice}`));
  }
  if (liveKeys(state, PD_KEYS.logBackupTasks).length > 0)
    findings.push(
      error(
        'log-backup',
        'a log backup cannot be carried over, because PD does not reveal its storage credentials: stop the task first',
      ),
    );
  return findings;
}

function* batchesOf(keys: readonly (readonly [string, Uint8Array])[]): Generator<etcd.RequestOpInit[]> {
  let batch: etcd.RequestOpInit[] = [];
  let sizeBytes = 0;
  for (const [key, value] of keys) {
    if (batch.length === BATCH_KEYS || (batch.length > 0 && sizeBytes + value.length > BATCH_BYTES)) {
      yield batch;
      [batch, sizeBytes] = [[], 0];
    }
    batch.push(putOf(key, value));
    sizeBytes += key.length + value.length;
  }
  yield batch;
}
