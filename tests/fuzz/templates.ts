/** Templates for the messages that a request must get right in order to pass validation. */
import { compareBytes, crc32, must, type Prng, utf8 } from '@tessera/base';
import { dataKey, encodeWriteRecord, txnDataKey, versionedKey, WRITE_DEFAULTS } from '@tessera/codec';
import { CF, ExternalTableWriter } from '@tessera/engine';
import { MemoryDisk } from '@tessera/env/memory';
import { MessageType } from '@tessera/proto/eraftpb';
import { Op } from '@tessera/proto/kvrpcpb';
import { Peer, Region, RegionEpoch } from '@tessera/proto/metapb';
import { CmdType } from '@tessera/proto/raft_cmdpb';
import type { FuzzCluster } from './cluster.ts';
import { type Fields, type MessageGenerator, PROTOS, type Template } from './messages.ts';
import { PLAN_TEMPLATES } from './plans.ts';

/** The directory on the in-memory disk of each store that requests use as backup storage. */
export const STORAGE_PATH = '/external';

export interface SstFile {
  readonly cf: 'default' | 'write';
  readonly bytes: Uint8Array;
}

/** Builds valid SST files. Some have rows that are not valid in their column family. */
export async function sstFiles(cluster: FuzzCluster, random: Prng): Promise<SstFile[]> {
  const disk = new MemoryDisk({ clock: cluster.loop.clock });
  const files: SstFile[] = [];
  for (const [i, cf] of (['default', 'write', 'write'] as const).entries()) {
    const writer = await ExternalTableWriter.create(disk, `/${i}`, CF[cf]);
    const keys = ['a', 'k1', 'k2'].map((name) =>
      cf === 'default' ? dataKey(cluster.key('raw', name)) : versionedKey(txnDataKey(cluster.key('txn', name)), 5n),
    );
    const record = encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'put', startTs: 4n, shortValue: utf8('v') });
    for (const key of keys.sort(compareBytes)) writer.add(key, i === 2 ? random.fill(new Uint8Array(3)) : record);
    await writer.finish();
    files.push({ cf, bytes: await disk.readFile(`/${i}`) });
  }
  return files;
}

const regionOf = (g: MessageGenerator) => g.cluster.regions[g.regionIndex];
const epochOf = (g: MessageGenerator): Uint8Array => RegionEpoch.encode(regionOf(g)?.region?.regionEpoch ?? {});
const only = (fields: Fields): Fields => ({ '*': undefined, ...fields });

function context(g: MessageGenerator): Fields {
  const { random } = g;
  const rare = random.chance(0.3) ? {} : { '*': undefined };
  const { region, leader } = regionOf(g) ?? {};
  const routing = { region_id: region?.id, region_epoch: epochOf(g), peer: Peer.encode(leader ?? {}), term: undefined };
  return { ...rare, ...routing, api_version: g.cluster.apiVersion, max_execution_duration_ms: undefined };
}

/** A message from another peer of the region, or from an unknown peer that claims to be its leader. */
function raftMessage(g: MessageGenerator, depth: number, isSnapshot = false): Fields {
  const { random } = g;
  const peers = regionOf(g)?.region?.peers ?? [];
  const to = regionOf(g)?.leader ?? new Peer();
  const from = random.pick([...peers.filter(({ id }) => id !== to.id), { id: 900, storeId: 901 }]);
  const { term, lastIndex } = g.raftLog;
  const fields = { from: from.id, to: to.id, term: term + random.pick([0, 0, 1]), log_term: term };
  const index = Math.max(0, lastIndex + random.pick([0, 0, 0, -1, 1]));
  const entries = Array.from({ length: random.int(0, 3) }, (_, i) =>
    g.message('eraftpb.Entry', depth + 1, { index: index + i + 1, term: fields.term }),
  );
  const likely = isSnapshot ? MessageType.MsgSnapshot : MessageType.MsgAppend;
  const type = isSnapshot || random.chance(0.4) ? { msg_type: likely } : {};
  const commit = index + random.int(0, 3);
  const message = g.message('eraftpb.Message', depth, { ...fields, ...type, index, entries, commit });
  const body = random.chance(0.8) ? { message, extra_msg: undefined } : { message: undefined };
  const rare = random.chance(0.1) ? {} : { is_tombstone: undefined, merge_target: undefined, disk_usage: undefined };
  return { from_peer: Peer.encode(from), to_peer: Peer.encode(to), region_epoch: epochOf(g), ...body, ...rare };
}

function raftCommand(g: MessageGenerator): Fields {
  const header = g.message('raft_cmdpb.RaftRequestHeader', 2, { region_epoch: epochOf(g) });
  const put = g.message('raft_cmdpb.Request', 2, { cmd_type: g.random.pick([CmdType.Put, CmdType.Delete]) });
  const rare = g.random.chance(0.8) ? { prepare_merge: undefined } : {};
  const admin = g.message('raft_cmdpb.AdminRequest', 2, rare);
  return g.random.pick([only({ header, requests: [put] }), only({ header, admin_request: admin }), { header }]);
}

function prewrite(g: MessageGenerator): Fields {
  const { random } = g;
  const ops = [Op.Put, Op.Put, Op.Del, Op.Lock, Op.Insert, Op.CheckNotExists];
  const mutations = Array.from({ length: random.int(1, 4) }, () =>
    g.message('kvrpcpb.Mutation', 1, { op: random.pick(ops) }),
  );
  const isPessimistic = random.chance(0.3);
  return {
    mutations,
    pessimistic_actions: isPessimistic ? mutations.map(() => random.int(0, 3)) : undefined,
    for_update_ts: isPessimistic ? g.timestamp() : undefined,
    for_update_ts_constraints: undefined,
    txn_file_chunks: undefined,
  };
}

/** The first message of an import stream is its metadata, and the others are batches. */
function importChunk(batchType: string): Template {
  return (g) =>
    g.messageIndex === 0
      ? { meta: g.message('import_sstpb.SSTMeta', 1), batch: undefined }
      : { meta: undefined, batch: g.message(batchType, 1) };
}

function batch(g: MessageGenerator): Fields {
  const requests = Array.from({ length: g.random.int(1, 5) }, () => {
    const { name, resolvedType } = g.random.pick(PROTOS.lookupType('tikvpb.BatchCommandsRequest.Request').fieldsArray);
    // A flashback blocks its region by design. It is fuzzed as a privileged unary call.
    if (name.includes('Flashback')) return new Uint8Array(0);
    g.aim(name.startsWith('Raw') ? 'raw' : 'txn', name === 'Coprocessor' ? 't' : 'k');
    const command = g.payload(g.message(must(resolvedType, 'a command is a message').fullName, 0));
    return g.plain('tikvpb.BatchCommandsRequest.Request', { [name]: command });
  });
  return { requests, request_ids: requests.map((_, i) => i + 1) };
}

/** Generates the messages of one upload, and remembers its metadata for the requests that ingest it. */
export class Uploads {
  readonly #files: readonly SstFile[];
  #meta: Uint8Array | undefined;

  constructor(files: readonly SstFile[]) {
    this.#files = files;
  }

  messages(g: MessageGenerator): Uint8Array[] {
    const { random } = g;
    const file = random.pick(this.#files);
    const data = random.chance(0.5) ? g.corrupt(file.bytes) : file.bytes;
    const check = random.chance(0.5) ? { length: data.length, crc32: crc32(data) } : { length: 0, crc32: 0 };
    const uuid = random.fill(new Uint8Array(16));
    const meta = g.message('import_sstpb.SSTMeta', 1, { ...check, cf_name: file.cf, uuid });
    this.#meta = meta;
    return [{ meta }, { data }].map((chunk) => g.message('import_sstpb.UploadRequest', 0, only(chunk)));
  }

  meta(g: MessageGenerator): Uint8Array {
    return this.#meta ?? g.message('import_sstpb.SSTMeta', 1);
  }
}

export function templates(uploads: Uploads): Record<string, Template> {
  const etcdKey = (g: MessageGenerator): Fields => ({
    lease: undefined,
    ...(g.random.chance(0.5) && { range_end: undefined }),
  });
  return {
    ...PLAN_TEMPLATES,
    'kvrpcpb.Context': context,
    'kvrpcpb.PrewriteRequest': prewrite,
    'kvrpcpb.Mutation': (g) => ({
      op: g.random.pick([Op.Put, Op.PessimisticLock, Op.PessimisticLock, Op.SharedPessimisticLock]),
    }),
    'tikvpb.BatchCommandsRequest': batch,
    'import_sstpb.WriteRequest': importChunk('import_sstpb.WriteBatch'),
    'import_sstpb.RawWriteRequest': importChunk('import_sstpb.RawWriteBatch'),
    'backup.BackupRequest': () => ({ cipher_info: undefined, start_version: undefined }),
    'raft_serverpb.SnapshotChunk': (g, depth) =>
      g.messageIndex === 0
        ? { message: g.message('raft_serverpb.RaftMessage', 1, raftMessage(g, depth, true)), data: undefined }
        : { message: undefined },
    'raft_serverpb.RaftSnapshotData': (g) => ({
      version: 2,
      ...(g.random.chance(0.5) && { meta: new Uint8Array(0), file_size: 0 }),
    }),
    'eraftpb.SnapshotMetadata': (g) => ({ index: g.raftLog.lastIndex + g.random.int(0, 5), term: g.raftLog.term }),
    // PD allocates the id of a new region, so a committed split never names one that exists.
    'raft_cmdpb.SplitRequest': (g) => ({ new_region_id: g.random.int(1_000_000, 2_000_000_000) }),
    // An entry holds a command, which can hold entries. Empty ones end the recursion.
    'raft_cmdpb.CommitMergeRequest': (g) => ({ entries: g.random.chance(0.5) ? [new Uint8Array(0)] : undefined }),
    'eraftpb.ConfState': (g) => only({ voters: regionOf(g)?.region?.peers.map(({ id }) => id) }),
    'metapb.RegionEpoch': (g) => {
      const { confVer = 0, version = 0 } = regionOf(g)?.region?.regionEpoch ?? {};
      return { conf_ver: confVer + g.random.pick([0, 0, 0, 1]), version: version + g.random.pick([0, 0, 0, 1]) };
    },
    'metapb.Peer': (g) =>
      g.random.chance(0.6) ? only({ id: regionOf(g)?.leader?.id, store_id: regionOf(g)?.leader?.storeId }) : {},
    'metapb.Region': (g) => {
      const { id, startKey, endKey, peers } = regionOf(g)?.region ?? new Region();
      const range = g.random.chance(0.7) ? { start_key: startKey, end_key: endKey } : {};
      return { id, ...range, peers: peers.map((peer) => Peer.encode(peer)), encryption_meta: undefined };
    },
    'metapb.Store': (g) => ({
      id: g.random.pick([must(regionOf(g), 'a region').leader?.storeId, 900]),
      version: '8.5.0',
    }),
    'raft_serverpb.RaftMessage': raftMessage,
    'raft_cmdpb.RaftCmdRequest': raftCommand,
    'eraftpb.Entry': (g) => {
      const type = g.random.pick([0, 0, 0, 1, 2]);
      const command = g.payload(g.message('raft_cmdpb.RaftCmdRequest', 1));
      const change = type === 1 ? 'eraftpb.ConfChange' : 'eraftpb.ConfChangeV2';
      return only({ entry_type: type, data: type === 0 ? command : g.message(change, 2, { context: command }) });
    },
    'eraftpb.Snapshot': (g) => ({ data: g.payload(g.message('raft_serverpb.RaftSnapshotData', 2)) }),
    'import_sstpb.SSTMeta': (g) => ({
      region_epoch: epochOf(g),
      api_version: g.cluster.apiVersion,
      cipher_iv: undefined,
    }),
    'import_sstpb.IngestRequest': (g) => ({ sst: uploads.meta(g) }),
    'import_sstpb.MultiIngestRequest': (g) => ({ ssts: [uploads.meta(g)] }),
    'import_sstpb.DownloadRequest': (g) => ({
      ...(g.random.chance(0.6) && {
        ssts: undefined,
        sorted_rewrite_rules: undefined,
        rewrite_rule: new Uint8Array(0),
      }),
      name: `${g.random.int(0, 4)}.sst`,
      cipher_info: undefined,
    }),
    'import_sstpb.KVMeta': (g) => ({
      name: `${g.random.int(0, 4)}.sst`,
      file_encryption_info: undefined,
      sha256: undefined,
    }),
    'backup.StorageBackend': (g) => only({ local: g.message('backup.Local', 1) }),
    'backup.Local': () => ({ path: STORAGE_PATH }),
    'etcdserverpb.PutRequest': etcdKey,
    'etcdserverpb.RangeRequest': etcdKey,
  };
}
