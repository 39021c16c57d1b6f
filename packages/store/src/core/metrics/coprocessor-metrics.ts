/**
 * Coprocessor metrics, under the names that TiKV's dashboard uses. One observation per request is negligible compared
 * with the cost of the request.
 */
import { exponentialBuckets, family, HistogramFamily, type Sample } from '@tessera/profiling/metrics';
import type * as coprocessor from '@tessera/proto/coprocessor';
import type { RequestWork } from '@tessera/storage';
import { COPROCESSOR_KINDS, coprocessorKind } from './coprocessor-kind.ts';
import { snakeCase } from './import-metrics.ts';

const SECONDS = exponentialBuckets(0.0005, 2, 20);
const KEYS = exponentialBuckets(1, 2, 20);
const REQS = COPROCESSOR_KINDS.map((kind) => `req="${kind}"`);

interface Failures {
  readonly regionError?: object | undefined;
  readonly locked?: object | undefined;
  readonly otherError?: string | undefined;
}

export class CoprocessorMetrics {
  readonly #duration = new HistogramFamily(
    'tikv_coprocessor_request_duration_seconds',
    'Latency of coprocessor requests, from arrival to response',
    SECONDS,
    REQS,
  );
  readonly #handle = new HistogramFamily(
    'tikv_coprocessor_request_handle_seconds',
    'Processing time of coprocessor requests',
    SECONDS,
    REQS,
  );
  readonly #wait = new HistogramFamily(
    'tikv_coprocessor_request_wait_seconds',
    'Wait time of coprocessor requests',
    SECONDS,
    REQS.map((req) => `${req},type="all"`),
  );
  readonly #keys = new HistogramFamily(
    'tikv_coprocessor_scan_keys',
    'Number of keys processed by a coprocessor request',
    KEYS,
    REQS.map((req) => `${req},kind="processed_keys"`),
  );
  readonly #errors = new Map<string, number>();
  #answerBytes = 0;
  readonly #total = new Float64Array(REQS.length);
  readonly #processed = new Float64Array(REQS.length);

  answered(request: coprocessor.Request, work: RequestWork, elapsedMs: number): void {
    const { times, totalVersions, processedVersions } = work;
    const kind = COPROCESSOR_KINDS.indexOf(coprocessorKind(request));
    const waitMs = times === undefined ? 0 : times.snapshotMs + times.scheduleWaitMs + times.blockReadMs;
    this.#duration.observe(kind, elapsedMs / 1000);
    this.#handle.observe(kind, Math.max(0, elapsedMs - waitMs) / 1000);
    this.#wait.observe(kind, waitMs / 1000);
    this.#keys.observe(kind, processedVersions);
    this.#total[kind] = (this.#total[kind] as number) + totalVersions;
    this.#processed[kind] = (this.#processed[kind] as number) + processedVersions;
  }

  /** Records a response of `bytes` bytes that is being sent. */
  recordResponse({ regionError, locked, otherError }: Failures, bytes: number): void {
    this.#answerBytes += bytes;
    const reason =
      regionError !== undefined
        ? snakeCase(Object.keys(regionError).find((name) => name !== 'message') ?? 'other')
        : locked !== undefined
          ? 'meet_lock'
          : otherError === undefined || otherError === ''
            ? undefined
            : 'other';
    if (reason !== undefined) this.#errors.set(reason, (this.#errors.get(reason) ?? 0) + 1);
  }

  /** `steps` has the number of executors that were run, by name. */
  text(steps: ReadonlyMap<string, number>): string {
    const histograms = [this.#duration, this.#handle, this.#wait, this.#keys].map((one) => one.text());
    const details = family(
      'tikv_coprocessor_scan_details',
      'counter',
      'Number of MVCC versions scanned by coprocessor requests',
      REQS.flatMap((req, kind): Sample[] => [
        [`${req},cf="write",tag="total_keys"`, this.#total[kind] as number],
        [`${req},cf="write",tag="processed_keys"`, this.#processed[kind] as number],
      ]),
    );
    const plans = family('tikv_coprocessor_dag_request_count', 'counter', 'Number of DAG requests executed', [
      [
        'vec_type="batch"',
        this.#duration.count(COPROCESSOR_KINDS.indexOf('select')) +
          this.#duration.count(COPROCESSOR_KINDS.indexOf('index')),
      ],
    ]);
    const run = [...steps].map(
      ([name, count]): Sample => [`type="${snakeCase(name.replace('Type', 'Batch'))}"`, count],
    );
    const failed = [...this.#errors].map(([reason, count]): Sample => [`reason="${reason}"`, count]);
    return [
      ...histograms,
      details,
      plans,
      family('tikv_coprocessor_executor_count', 'counter', 'Number of executors in DAG requests, by type', run),
      family('tikv_coprocessor_request_error', 'counter', 'Number of failed coprocessor requests, by reason', failed),
      family('tikv_coprocessor_response_bytes', 'counter', 'Bytes of coprocessor responses', [['', this.#answerBytes]]),
    ].join('');
  }
}
