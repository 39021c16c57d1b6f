/**
 * Implements `diagnosticspb.Diagnostics`, which searches a server's log files and reports information about its
 * machine. The service is the source of TiDB's `cluster_log`, `cluster_load` and similar tables.
 *
 * Search patterns are untrusted, so they run in RE2, whose matching time is linear in the length of the text.
 */
import { describeError, fromUtf8 } from '@tessera/base';
import type { Disk, Machine, MachineItem } from '@tessera/env';
import { GrpcError, type Methods, PushedStream, type ServerCall, Status } from '@tessera/grpc';
import * as pb from '@tessera/proto/diagnosticspb';
import type { RE2JS } from 're2js';
import { type LogLine, parseLogLine } from './log-lines.ts';

/** The log is read in chunks of this size, and other tasks run between the chunks. */
const CHUNK_BYTES = 256 * 1024;
/** The number of lines per response message, as in TiKV. */
const LINES_A_MESSAGE = 256;
/** Longer lines are truncated. */
const LINE_CHARS_MAX = 16 * 1024;
const NEWLINE = 10;

export interface DiagnosticsParts {
  readonly disk: Disk;
  readonly machine: Machine | undefined;
  /** The path of the log file, or an empty string if there is none. */
  readonly logFile: string;
  readonly slowLogFile: string;
}

export function registerDiagnostics(server: Methods, parts: DiagnosticsParts): void {
  server.stream(pb.Diagnostics.search_log, (call) => {
    return new PushedStream(call, async (bytes, stream) => {
      try {
        await search(parts, pb.SearchLogRequest.decode(bytes), call, stream);
        call.finish();
      } catch (error) {
        fail(call, error);
      }
    });
  });
  server.unary(pb.Diagnostics.server_info, (call, bytes) => {
    const { tp } = pb.ServerInfoRequest.decode(bytes);
    infoOf(parts.machine, tp).then(
      (items) => call.reply(pb.ServerInfoResponse, { items }),
      (error: unknown) => fail(call, error),
    );
  });
}

function fail(call: ServerCall, error: unknown): void {
  if (error instanceof GrpcError) call.finish(error.status, error.message);
  else call.finish(Status.UNKNOWN, describeError(error));
}

async function infoOf(machine: Machine | undefined, tp: pb.ServerInfoType): Promise<pb.ServerInfoItemInit[]> {
  if (machine === undefined) return [];
  const { All, HardwareInfo, LoadInfo, SystemInfo } = pb.ServerInfoType;
  const wanted = [
    ...(tp === All || tp === HardwareInfo ? [machine.hardware()] : []),
    ...(tp === All || tp === LoadInfo ? [machine.load()] : []),
    ...(tp === All || tp === SystemInfo ? [machine.system()] : []),
  ];
  const shaped = ({ kind, name, values }: MachineItem): pb.ServerInfoItemInit => ({
    tp: kind,
    name,
    pairs: Object.entries(values).map(([key, value]) => ({ key, value })),
  });
  const items = (await Promise.all(wanted)).flat().map(shaped);
  const order = ({ tp: kind = '', name = '' }: pb.ServerInfoItemInit): string => `${kind}\0${name}`;
  return items.sort((a, b) => (order(a) < order(b) ? -1 : 1));
}

async function search(
  { disk, logFile, slowLogFile }: DiagnosticsParts,
  request: pb.SearchLogRequest,
  call: ServerCall,
  stream: PushedStream,
): Promise<void> {
  const isSlow = request.target === pb.SearchLogRequest_Target.Slow;
  // Without a separate slow log file, slow requests are in the main log.
  const path = isSlow && slowLogFile !== '' ? slowLogFile : logFile;
  if (path === '')
    throw new GrpcError(Status.FAILED_PRECONDITION, 'this server logs to standard error: set log.file.filename');
  const isWanted = await filterOf(request, isSlow && slowLogFile === '');
  let messages: LogLine[] = [];
  for await (const line of linesOf(disk, path)) {
    const parsed = parseLogLine(line);
    if (parsed === undefined || !isWanted(parsed)) continue;
    messages.push(parsed);
    if (messages.length < LINES_A_MESSAGE) continue;
    call.send(pb.SearchLogResponse, { messages });
    messages = [];
    if (!(await stream.ready())) return;
  }
  if (messages.length > 0) call.send(pb.SearchLogResponse, { messages });
}

async function filterOf(
  { startTime, endTime, levels, patterns }: pb.SearchLogRequest,
  onlySlow: boolean,
): Promise<(line: LogLine) => boolean> {
  const endMs = endTime === 0 ? Number.POSITIVE_INFINITY : endTime;
  let expressions: RE2JS[];
  // Imported lazily, because most servers never receive a search request.
  const { RE2JS } = await import('re2js');
  try {
    expressions = patterns.map((pattern) => RE2JS.compile(pattern));
  } catch (error) {
    throw new GrpcError(Status.INVALID_ARGUMENT, describeError(error));
  }
  return ({ time, level, message }: LogLine): boolean =>
    time >= startTime &&
    time <= endMs &&
    (levels.length === 0 || levels.includes(level)) &&
    (!onlySlow || message.startsWith('[slow-log]')) &&
    expressions.every((expression) => expression.matcher(message).find());
}

async function* linesOf(disk: Disk, path: string): AsyncGenerator<string> {
  const file = await disk.open(path, 'read');
  try {
    const chunk = new Uint8Array(CHUNK_BYTES);
    let rest = '';
    for (let position = 0; ;) {
      const read = await file.read(chunk, position);
      if (read === 0) break;
      // Decode only whole lines, so that no character is split, unless a single line fills the chunk.
      const last = chunk.lastIndexOf(NEWLINE, read - 1);
      const length = last < 0 ? read : last + 1;
      position += length;
      const lines = (rest + fromUtf8(chunk.subarray(0, length))).split('\n');
      rest = (lines.pop() ?? '').slice(0, LINE_CHARS_MAX);
      for (const line of lines) yield line.slice(0, LINE_CHARS_MAX);
    }
    if (rest !== '') yield rest;
  } finally {
    await file.close();
  }
}
