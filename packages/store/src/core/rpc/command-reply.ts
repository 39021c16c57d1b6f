/**
 * The response to a command, whether it came as a unary call, in BatchCommands or on a coprocessor stream. It encodes the
 * response with the execution details that TiKV reports, and turns an exception of the command into an error response.
 */

import { assert, describeError, isError } from '@tessera/base';
import { unitsOf } from '@tessera/codec';
import type { MemoryAccount, WorkClass } from '@tessera/env';
import { Writer } from '@tessera/proto';
import { type Request as CoprocessorRequest, Response as CoprocessorResponse } from '@tessera/proto/coprocessor';
import { continueRequest, type Lane, type Reply, type RequestWork, serverIsBusy, WorkTimes } from '@tessera/storage';
import { COPROCESSOR, type RequestMetrics } from '../metrics/request-metrics.ts';
import type { SlowSource } from '../metrics/slow-log.ts';
import type { Command, ContextRequest } from './command.ts';
import { writeExecDetails } from './exec-details.ts';
import { ResponseMemory } from './response-memory.ts';
import type { RequestMeter, ServiceContext } from './service-context.ts';

/** Buffer space for the execution details of a response. */
const DETAILS_BYTES = 256;
const LARGE_DATA_BYTES = 64 * 1024; // DRAWN: 100
const OWN_BUFFER_BYTES = 1024 * 1024; // DRAWN: 1000
/** The tag of `data`, the first field of a coprocessor response. */
const DATA_TAG = (1 << 3) | 2;
const NO_DATA = { data: undefined };
/** A client that has this many unread bytes is not keeping up. */
export const BACKLOG_BYTES: number = 64 * 1024; // DRAWN: 200
/** A response up to this size goes straight to the socket, unless its client has stopped reading. */
const UNRESERVED_BYTES = 16 * 1024; // DRAWN: 300
/** A response with values up to this size takes no more memory than its request has reserved. */
const TINY_BYTES = 256;

// HOT: one object per request, which records the request's cost and encodes its response.
export abstract class CommandReply implements Reply<object>, RequestWork, SlowSource {
  totalVersions = 0;
  processedVersions = 0;
  processedBytes = 0;
  blocksUsed = 0;
  blockReads = 0;
  blockReadBytes = 0;
  keysSkipped = 0;
  deletesSkipped = 0;
  keysRequested = 0;
  writtenBytes = 0;
  times: WorkTimes | undefined = undefined;
  /** The lane of the request's resource group, if resource control applies. */
  lane: Lane | undefined = undefined;
  /** Set only while resource metering has a subscriber. */
  meter: RequestMeter | undefined = undefined;
  /** Whether the write fence waits for this request to finish. */
  hasPassedFence = false;
  /** The request source, set only for sampled requests. */
  protected readonly source: string | undefined = undefined;
  /** Whether the execution details have been written to the response. */
  protected isReported = false;
  readonly regionId: number;
  /**
   * Retained for the slow log. A raw write is not retained, because its value would pin the receive buffer until the
   * write is applied.
   */
  readonly request: ContextRequest | undefined;
  protected readonly command: Command;
  protected readonly metrics: RequestMetrics;
  readonly #context: ServiceContext;
  #isAnswered = false;
  /** The request, if the command may have to run again because of its response's size. */
  readonly #repeatable: ContextRequest | undefined;
  #memory: ResponseMemory | undefined = undefined;

  constructor(command: Command, request: ContextRequest, context: ServiceContext) {
    const { metrics } = context;
    this.#context = context;
    this.command = command;
    this.regionId = request.context?.regionId ?? 0;
    if (!command.isRawWrite) this.request = request;
    else if (request.context?.traceContext === undefined) this.request = undefined;
    else {
      this.request = request;
      this.times = new WorkTimes();
    }
    this.#repeatable = command.isRepeatable ? request : undefined;
    this.metrics = metrics;
    if (metrics.sources.takes()) this.source = request.context?.requestSource ?? '';
  }

  /** The class in which the requests of the same stream or connection wait, so that a flood delays only its own client. */
  get queue(): WorkClass | undefined {
    return undefined;
  }

  abstract get receivedMs(): number;
  /** Whether the client has not read earlier responses. */
  protected abstract get isBacklogged(): boolean;
  /** Whether the client has cancelled the request. */
  abstract get isAbandoned(): boolean;
  /** Called when the command begins and ceases to wait for memory, during which it cannot release that of its request. */
  protected abstract setBlocked(isBlocked: boolean): void;
  /** Encodes and sends the response. Nothing is sent if encoding throws. */
  protected abstract respond(response: object): void;
  /** Sends an error for a command other than a coprocessor request. */
  protected abstract respondFailed(message: string): void;

  /** The account of the client's connection, if it has one. */
  protected get responseAccount(): MemoryAccount | undefined {
    return undefined;
  }

  get responseBytesMax(): number {
    return this.#context.memory.responses.maxBytes;
  }

  /** The size for which the response has reserved memory, or 0 if it is small. */
  protected get responseBytes(): number {
    return this.#memory?.responseBytes ?? 0;
  }

  reserveResponse(bytes: number): boolean {
    if (bytes <= UNRESERVED_BYTES && !this.isBacklogged) return true;
    const memory = this.#openMemory();
    if (memory !== undefined) memory.responseBytes = bytes;
    return memory?.reserve() ?? true;
  }

  reserveCursors(bytes: number): boolean {
    const memory = this.#openMemory();
    if (memory !== undefined) memory.cursorBytes = bytes;
    return memory?.reserve() ?? true;
  }

  #openMemory(): ResponseMemory | undefined {
    if (this.#repeatable === undefined || this.#isAnswered) return undefined;
    this.#memory ??= new ResponseMemory(
      this.responseAccount ?? this.#context.memory.responses.account,
      this.receivedMs,
    );
    return this.#memory;
  }

  /** Returns true if the response is discarded, and the command will run again when there is memory for it. */
  #waitsForMemory(response: object): boolean {
    const valueBytes = this.command.valueBytes?.(response) ?? 0;
    if (valueBytes > TINY_BYTES) this.reserveResponse(valueBytes);
    if (this.#memory?.isDenied !== true) return false;
    this.#repeatWhenGranted(this.#memory, this.#repeatable as ContextRequest, valueBytes > 0);
    return true;
  }

  #repeatWhenGranted(memory: ResponseMemory, request: ContextRequest, isExact: boolean): void {
    const context = this.#context;
    const limitMs = request.context?.maxExecutionDurationMs || Number.POSITIVE_INFINITY;
    const sinceMs = context.clock.monotonicMs();
    this.setBlocked(true);
    memory.wait(isExact, limitMs - (sinceMs - this.receivedMs), (isGranted) => {
      this.setBlocked(false);
      this.times ??= new WorkTimes();
      this.times.memoryWaitMs += context.clock.monotonicMs() - sinceMs;
      if (isGranted && !this.isAbandoned) continueRequest(this, () => this.command.run(context, request, this));
      else this.done({ regionError: serverIsBusy('the store has no memory for the response', 0) });
    });
  }

  /** Never throws, because the caller may be the raftstore in the middle of applying entries. */
  done(response: object): void {
    if (this.#repeatable !== undefined && this.#waitsForMemory(response)) return;
    if (this.hasPassedFence) this.#leaveFence();
    if (this.#isAnswered) return;
    // The server records the response from now on, until the client has read it.
    this.#memory?.release();
    try {
      this.metrics.countError(this.command.type, response);
      this.respond(response);
    } catch (thrown) {
      this.fail(thrown);
    }
  }

  #leaveFence(): void {
    this.hasPassedFence = false;
    this.#context.fence.finished();
  }

  fail(thrown: unknown): void {
    if (this.hasPassedFence) this.#leaveFence();
    const error = describeError(thrown);
    const stack = isError(thrown) ? thrown.stack : undefined;
    this.#context.requestLog.error?.('request failed', { method: this.method, region: this.regionId, error, stack });
    if (this.#isAnswered) return;
    this.#memory?.release();
    this.metrics.countException();
    if (this.command.response === CoprocessorResponse) this.respond({ otherError: error });
    else this.respondFailed(`${this.method} failed: ${error}`);
    this.#isAnswered = true;
  }

  doneEncoded(fields: Uint8Array, before?: readonly Uint8Array[]): void {
    if (before === undefined) {
      this.done(fields);
      return;
    }
    if (this.hasPassedFence) this.#leaveFence();
    if (this.#isAnswered) return;
    this.#memory?.release();
    if (this.meter !== undefined) for (const piece of before) this.meter.addResponse(piece, piece.length);
    const end = new Writer(fields.length + DETAILS_BYTES);
    this.write(fields, end);
    this.doneLarge([...before, end.view()]);
  }

  /**
   * Sends a large response from a buffer of its own, which never grows and is not copied again. The data of a coprocessor
   * response is not copied at all. Returns false for any other response.
   */
  protected respondsLarge(response: object): boolean {
    if (
      this.responseBytes >= OWN_BUFFER_BYTES &&
      !(response instanceof Uint8Array) &&
      this.command.type !== COPROCESSOR
    ) {
      const own = new Writer(this.responseBytes + DETAILS_BYTES);
      this.write(response, own);
      this.doneLarge([own.view()]);
      return true;
    }
    const { data } = this.command.type === COPROCESSOR ? (response as CoprocessorResponse) : NO_DATA;
    if (data === undefined || data.length < LARGE_DATA_BYTES) return false;
    const header = new Writer(16);
    header.tag(DATA_TAG);
    header.unsigned(data.length);
    const end = new Writer();
    this.write({ ...response, data: undefined }, end, header.position + data.length);
    this.doneLarge([header.view(), data, end.view()]);
    return true;
  }

  /** Sends a complete response in chunks, and takes ownership of them. */
  protected abstract doneLarge(pieces: readonly Uint8Array[]): void;

  get method(): string {
    return this.command.name;
  }

  /** Called when the request leaves the queue and starts to run. */
  begins(nowMs: number): void {
    const times = (this.times ??= new WorkTimes());
    times.startedMs = nowMs;
    times.scheduleWaitMs = Math.max(0, nowMs - this.receivedMs);
  }

  get work(): RequestWork {
    return this;
  }

  /** Called when the response is being sent, `elapsedMs` after the request arrived. */
  protected answered(elapsedMs: number): void {
    assert(!this.#isAnswered, 'a command gets one response');
    this.#isAnswered = true;
    this.#memory?.release();
    const { slowLog, traces, coprocessor, sources } = this.metrics;
    const buckets = this.metrics.buckets.current;
    if (this.source !== undefined) sources.answered(this.source, elapsedMs);
    const { lane, command } = this;
    lane?.charge(unitsOf(command.reads, this.processedBytes, this.writtenBytes));
    if (this.command.type === COPROCESSOR) coprocessor.answered(this.request as CoprocessorRequest, this, elapsedMs);
    if (command.reads && buckets?.counts(this.regionId) === true)
      buckets.answered(this.regionId, command, this.request);
    this.meter?.finish(this);
    if (elapsedMs >= slowLog.thresholdMs) slowLog.add(this, elapsedMs);
    const trace = this.request?.context?.traceContext;
    if (trace !== undefined) traces.report(this, trace, elapsedMs);
  }

  /** `bytesBefore` is the size of the fields that are sent separately. */
  write(response: object, writer: Writer, bytesBefore = 0): void {
    const { details, type } = this.command;
    const from = writer.position - bytesBefore;
    if (response instanceof Uint8Array) writer.raw(response);
    else this.command.response.write(response, writer);
    this.meter?.addResponse(response, writer.position - from);
    if (details === undefined) return;
    const isRefused = (response as { regionError?: unknown }).regionError !== undefined;
    writeExecDetails(writer, details, this, this.receivedMs, this.metrics, isRefused);
    this.isReported = true;
    if (type === COPROCESSOR) this.metrics.coprocessor.recordResponse(response, writer.position - from);
  }
}
