/**
 * Metrics of bulk loads and restores, under TiKV's names. This is a cold path, with a few observations per SST file.
 */
import { exponentialBuckets, family, GrowingHistogram, type Sample } from '@tessera/profiling/metrics';

const SECONDS = exponentialBuckets(0.001, 2, 20);
const BYTES = exponentialBuckets(1024, 2, 24);

export class ImportMetrics {
  readonly #rpcs = new GrowingHistogram(
    'tikv_import_rpc_duration',
    'Duration of ImportSST calls in seconds',
    exponentialBuckets(0.01, 2, 20),
  );
  readonly #download = new GrowingHistogram(
    'tikv_import_download_duration',
    'Time in each stage of downloading an SST file from a backup',
    SECONDS,
  );
  readonly #downloadBytes = new GrowingHistogram(
    'tikv_import_download_bytes',
    'Size of an SST file downloaded from a backup',
    BYTES,
  );
  readonly #apply = new GrowingHistogram(
    'tikv_import_apply_duration',
    'Time in each stage of applying a log backup file',
    SECONDS,
  );
  readonly #applyBytes = new GrowingHistogram(
    'tikv_import_apply_bytes',
    'Size of each write when a log backup file is applied',
    BYTES,
  );
  readonly #ingest = new GrowingHistogram(
    'tikv_import_ingest_duration',
    'Time to ingest SST files into a region',
    SECONDS,
  );
  readonly #ingestBytes = new GrowingHistogram('tikv_import_ingest_byte', 'Size of an ingested SST file', BYTES);
  readonly #running = new Map<string, number>();
  readonly #errors = new Map<string, number>();
  /** Totals of the SST files built from key-value pairs that clients sent, by type. */
  readonly #written = new Map<string, { keys: number; bytes: number }>();

  began(path: string): void {
    const type = snakeCase(path);
    this.#running.set(type, (this.#running.get(type) ?? 0) + 1);
  }

  ended(path: string, isOk: boolean, durationMs: number): void {
    const type = snakeCase(path);
    this.#running.set(type, Math.max(0, (this.#running.get(type) ?? 0) - 1));
    this.#rpcs.observe(`request="${type}",result="${isOk ? 'ok' : 'error'}"`, durationMs / 1000);
    if (!isOk) this.#errors.set(type, (this.#errors.get(type) ?? 0) + 1);
  }

  /** `queueMs` is the delay imposed by the download speed limit. */
  downloaded(bytes: number, queueMs: number, readMs: number): void {
    this.#downloadBytes.observe('', bytes);
    this.#download.observe('type="queue"', queueMs / 1000);
    this.#download.observe('type="read"', readMs / 1000);
  }

  rewritten(durationMs: number): void {
    this.#download.observe('type="rewrite"', durationMs / 1000);
  }

  logRead(queueMs: number, readMs: number): void {
    this.#apply.observe('type="queue"', queueMs / 1000);
    this.#apply.observe('type="exec_download"', readMs / 1000);
  }

  logWritten(bytes: number, durationMs: number): void {
    this.#applyBytes.observe('', bytes);
    this.#apply.observe('type="apply"', durationMs / 1000);
  }

  ingested(tableBytes: readonly number[], durationMs: number): void {
    this.#ingest.observe('type="ingest"', durationMs / 1000);
    for (const bytes of tableBytes) this.#ingestBytes.observe('', bytes);
  }

  written(type: 'txn' | 'raw', keys: number, bytes: number): void {
    const sum = this.#written.get(type) ?? { keys: 0, bytes: 0 };
    this.#written.set(type, { keys: sum.keys + keys, bytes: sum.bytes + bytes });
  }

  text(): string {
    const histograms = [
      this.#rpcs,
      this.#download,
      this.#downloadBytes,
      this.#apply,
      this.#applyBytes,
      this.#ingest,
      this.#ingestBytes,
    ];
    const typed = (counts: Iterable<readonly [string, number]>, more = ''): Sample[] =>
      [...counts].map(([type, count]) => [`type="${type}"${more}`, count]);
    const written = [...this.#written];
    return [
      ...histograms.map((one) => one.text()),
      family('tikv_import_rpc_count', 'gauge', 'Number of ImportSST calls in progress', typed(this.#running)),
      family(
        'tikv_import_error_counter',
        'counter',
        'Number of failed ImportSST calls; see the log for the cause',
        typed(this.#errors, ',error="all"'),
      ),
      family(
        'tikv_import_local_write_keys',
        'counter',
        'Number of keys written to SST files by Write and RawWrite calls',
        typed(written.map(([type, { keys }]) => [type, keys])),
      ),
      family(
        'tikv_import_local_write_bytes',
        'counter',
        'Bytes written to SST files by Write and RawWrite calls',
        typed(written.map(([type, { bytes }]) => [type, bytes])),
      ),
    ].join('');
  }
}

/** Converts `/pdpb.PD/GetRegion` to `get_region`, the label that TiKV uses. */
export function snakeCase(path: string): string {
  const name = path.slice(path.lastIndexOf('/') + 1);
  return name.replace(/(?<=[a-z0-9])(?=[A-Z])/g, '_').toLowerCase();
}
