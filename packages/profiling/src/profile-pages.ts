/**
 * The HTTP endpoints for profiles, shared by stores and PD.
 *
 *   GET /profiles               lists the archived profiles, newest first
 *   GET /profiles/ID            returns a pprof file, JSON (?format=tree) or a flame graph (?format=svg)
 *   GET /debug/pprof/profile    records a CPU profile: ?seconds=10&frequency=99
 *   GET /debug/pprof/heap       takes a heap profile
 *
 * TiKV returns a CPU profile as a flame graph unless the request's Content-Type is protobuf, and a heap profile as a
 * flame graph if the query has `jeprof=true` (see TiKV's `src/server/status_server`). PD always returns the pprof file,
 * like Go's net/http/pprof.
 */
import { describeError, type Logger } from '@tessera/base';
import { type Clock, type HttpResponse, type Profiler, sleep, type Tasks, type ThreadProfile } from '@tessera/env';
import { flameGraph } from './flame-graph.ts';
import { HeapProfiles, type MemoryHolders } from './heap-profiles.ts';
import { encodePprof, treeOfPprof } from './pprof.ts';
import type { ProfileArchive, ProfileKind } from './profile-archive.ts';

const SECONDS_MAX = 300;
/** TiKV's default. */
const FREQUENCY = '99';
const FREQUENCY_MAX = 1000;

export interface ProfilePagesParts {
  readonly clock: Clock;
  readonly tasks: Tasks;
  /** Undefined if this process has no profiler. */
  readonly profiler: Profiler | undefined;
  /** Undefined if profiles are not archived. */
  readonly archive: ProfileArchive | undefined;
  /** Whether `/debug/pprof` defaults to flame graphs, as in TiKV, instead of pprof files. */
  readonly drawn: boolean;
  readonly secondsDefault: number;
  readonly holders?: MemoryHolders | undefined;
  readonly log: Logger;
}

export class ProfilePages {
  readonly #parts: ProfilePagesParts;
  #recording = false;
  readonly #closing = new AbortController();

  constructor(parts: ProfilePagesParts) {
    this.#parts = parts;
  }

  /** Stops the on-demand recording that is in progress, if any. */
  close(): void {
    this.#closing.abort();
  }

  /** Serves a request. Returns undefined if `path` is not a profiling endpoint. */
  async get(
    path: string,
    query: { get(name: string): string | null | undefined },
    contentType = '',
  ): Promise<HttpResponse | undefined> {
    const format = query.get('format') ?? '';
    if (path === '/profiles') return json(this.#parts.archive?.list() ?? []);
    if (path.startsWith('/profiles/')) return await this.#kept(path.slice('/profiles/'.length), format);
    const kind = KINDS[path];
    if (kind === undefined) return undefined;
    const { profiler, drawn, secondsDefault, clock, log } = this.#parts;
    if (profiler === undefined) return text(404, 'profiling is not available in this process');
    const seconds = numberOf(query.get('seconds') ?? String(secondsDefault), SECONDS_MAX);
    const frequency = numberOf(query.get('frequency') ?? FREQUENCY, FREQUENCY_MAX);
    if (seconds === undefined) return text(400, `seconds must be a number from 1 to ${SECONDS_MAX}`);
    if (frequency === undefined) return text(400, `frequency must be a number from 1 to ${FREQUENCY_MAX}`);
    if (kind === 'cpu' && this.#recording) return text(500, 'Already in CPU Profiling');
    try {
      const timeMs = clock.wallMs();
      const threads =
        kind === 'cpu'
          ? await this.#record(profiler, seconds, frequency)
          : await new HeapProfiles(profiler, this.#parts.holders).withStacks();
      const span = { kind, timeMs, durationMs: kind === 'cpu' ? seconds * 1000 : 0 };
      const file = await encodePprof(threads, span, this.#parts.tasks);
      const isDrawn = kind === 'cpu' ? contentType !== 'application/protobuf' : query.get('jeprof') === 'true';
      const wanted = format || (drawn && isDrawn ? 'svg' : 'pprof');
      return shown(file, kind, wanted, `${kind}_profile`);
    } catch (error) {
      log.warn?.('failed to take a profile', { error: describeError(error) });
      return text(500, describeError(error));
    }
  }

  async #record(profiler: Profiler, seconds: number, frequency: number): Promise<readonly ThreadProfile[]> {
    this.#recording = true;
    try {
      const recording = profiler.begin(frequency);
      await sleep(this.#parts.clock, seconds * 1000, this.#closing.signal).catch(() => undefined);
      return await recording.end();
    } finally {
      this.#recording = false;
    }
  }

  async #kept(id: string, format: string): Promise<HttpResponse> {
    const { archive } = this.#parts;
    try {
      const file = await archive?.read(id);
      if (file === undefined) return text(404, `profile ${id} does not exist`);
      return shown(file, id.includes('-heap-') ? 'heap' : 'cpu', format || 'pprof', id);
    } catch (error) {
      return text(500, `profile ${id} cannot be read: ${describeError(error)}`);
    }
  }
}

const KINDS: Readonly<Record<string, ProfileKind | undefined>> = {
  '/debug/pprof/profile': 'cpu',
  '/debug/pprof/heap': 'heap',
  '/debug/pprof/allocs': 'heap',
};

function shown(file: Uint8Array, kind: ProfileKind, format: string, name: string): HttpResponse {
  if (format === 'pprof') {
    const headers = {
      'content-type': 'application/octet-stream',
      'content-disposition': `attachment; filename="${name}.pb.gz"`,
    };
    return { status: 200, headers, body: file };
  }
  if (format !== 'tree' && format !== 'svg') return text(400, 'format must be pprof, svg or tree');
  const tree = treeOfPprof(file);
  if (format === 'tree') return json(tree);
  return { status: 200, headers: { 'content-type': 'image/svg+xml' }, body: flameGraph(tree, kind, name) };
}

function numberOf(value: string, max: number): number | undefined {
  const number = /^\d{1,6}$/.test(value) ? Number(value) : 0;
  return number >= 1 && number <= max ? number : undefined;
}

function text(status: number, body: string): HttpResponse {
  return { status, headers: { 'content-type': 'text/plain; charset=utf-8' }, body };
}

function json(body: unknown): HttpResponse {
  return { status: 200, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
}
