/**
 * Metrics by `request_source`, under TiKV's names. Reading the field of every request would add 5% to a batched raw
 * get, so one request in 61 is sampled and weighted accordingly. The period is prime, so that the sample does not
 * always fall on the same position in a batch.
 */
import { family, type Sample } from '@tessera/profiling/metrics';

const EACH = 61;
/** Clients choose the source names, so their number must be bounded. */
const SOURCES_MAX = 200;
const OTHERS = 'others';

export class RequestSources {
  #left = 1;
  readonly #sources = new Map<string, { count: number; ms: number }>();

  // HOT
  takes(): boolean {
    if (--this.#left > 0) return false;
    this.#left = EACH;
    return true;
  }

  answered(source: string, elapsedMs: number): void {
    const name = this.#sources.has(source) || this.#sources.size < SOURCES_MAX ? source : OTHERS;
    const known = this.#sources.get(name) ?? { count: 0, ms: 0 };
    known.count += EACH;
    known.ms += EACH * elapsedMs;
    this.#sources.set(name, known);
  }

  text(): string {
    const samples = (value: (source: { count: number; ms: number }) => number): Sample[] =>
      [...this.#sources].map(([name, source]) => [`source="${name.replace(/[^\w:./ -]/g, '_')}"`, value(source)]);
    return [
      family(
        'tikv_grpc_request_source_counter_vec',
        'counter',
        'Number of requests by request source, estimated from one request in 61',
        samples(({ count }) => count),
      ),
      family(
        'tikv_grpc_request_source_duration_vec',
        'counter',
        'Total request latency in microseconds by request source, estimated from one request in 61',
        samples(({ ms }) => Math.round(ms * 1000)),
      ),
    ].join('');
  }
}
