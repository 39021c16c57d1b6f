/**
 * Keeps retried downloads from filling the disk. A client that retries, such as BR, repeats the same request under a
 * new UUID and never ingests the earlier result. So the store keeps only the result of the latest attempt of each
 * request.
 */
import { createHash } from 'node:crypto';
import { BoundedMap, compareBytes } from '@tessera/base';
import { DownloadRequest, type SSTMeta, type SSTMetaInit } from '@tessera/proto/import_sstpb';
import { ImportError } from './import-error.ts';

/** Retries follow within minutes. The files of a forgotten attempt are left to the periodic cleanup. */
const REMEMBERED_MAX = 4096;

interface Attempt {
  /** The files that the attempt has stored. Empty while it is in progress. */
  files: readonly SSTMeta[];
}

export class DownloadAttempts {
  readonly #remove: (files: readonly SSTMeta[]) => Promise<void>;
  /** The latest attempt of each request, oldest first. */
  readonly #latest = new BoundedMap<string, Attempt>(REMEMBERED_MAX);

  /** `remove` deletes files unless a raft entry needs them. */
  constructor(remove: (files: readonly SSTMeta[]) => Promise<void>) {
    this.#remove = remove;
  }

  /** Removes the files of the previous attempt and runs `download`. `filesOf` lists the files that it has stored. */
  async run<T>(
    request: DownloadRequest,
    download: () => Promise<T>,
    filesOf: (result: T) => readonly SSTMeta[],
  ): Promise<T> {
    const key = fingerprint(request);
    const previous = this.#latest.get(key);
    const attempt: Attempt = { files: [] };
    this.#latest.set(key, attempt);
    await this.#remove(previous?.files ?? []);
    const result = await download();
    attempt.files = filesOf(result);
    const latest = this.#latest.get(key) ?? attempt;
    const isSameFile = latest.files.some(({ uuid }) => compareBytes(uuid, request.sst?.uuid ?? uuid) === 0);
    if (latest === attempt || isSameFile) return result;
    await this.#remove(attempt.files);
    throw new ImportError('the download was superseded by a later request for the same file and region');
  }
}

/** Identifies a request apart from its UUIDs and its context. */
function fingerprint(request: DownloadRequest): string {
  const withoutUuid = (meta: SSTMeta): SSTMetaInit => ({ ...meta, uuid: undefined });
  const sources = [...request.ssts].sort(([a], [b]) => (a < b ? -1 : 1));
  const bytes = DownloadRequest.encode({
    ...request,
    context: undefined,
    sst: request.sst && withoutUuid(request.sst),
    ssts: new Map(sources.map(([name, meta]) => [name, withoutUuid(meta)])),
  });
  return createHash('sha256').update(bytes).digest('base64');
}
