/**
 * Runs the command of a decoded request, either immediately or, if the store is busy, when its resource group is
 * scheduled.
 */
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { type Admissible, continueRequest, schedulerIsBusy } from '@tessera/storage';
import type { Command, ContextRequest } from './command.ts';
import type { CommandReply } from './command-reply.ts';
import type { ServiceContext } from './service-context.ts';

// HOT
export function serve(context: ServiceContext, command: Command, request: ContextRequest, reply: CommandReply): void {
  try {
    if (command.fenced !== undefined) {
      const reason = context.fence.admit(request.context?.requestSource);
      if (reason !== undefined) {
        reply.done(command.fenced(reason));
        return;
      }
      reply.hasPassedFence = true;
    }
    if (command.query >= 0) context.queried(command, request);
    if (context.metering.current === undefined) admit(context, command, request, reply);
    else admitMetered(context, command, request, reply);
  } catch (thrown) {
    reply.fail(thrown);
  }
}

function admitMetered(context: ServiceContext, command: Command, request: ContextRequest, reply: CommandReply): void {
  const meter = context.metering.current?.meter(command, request);
  reply.meter = meter;
  if (meter !== undefined && command.isRawWrite) reply.writtenBytes = rawBytesOf(request);
  admit(context, command, request, reply);
  meter?.suspend();
}

function admit(context: ServiceContext, command: Command, request: ContextRequest, reply: CommandReply): void {
  const lane = context.resources.laneOf(request.context);
  if (lane === undefined) {
    // Writes keep their order, so that a rollback does not overtake the lock request that it undoes.
    if (context.tasks.short.mayRun() || (command.readsOneKey && reply.mayOvertake()))
      command.run(context, request, reply);
    else context.resources.admit(lane, new WaitingCommand(context, command, request, reply), reply.queue);
    return;
  }
  reply.lane = lane;
  // The penalty is what the client has consumed for this group on other stores.
  const penalty = request.context?.resourceControlContext?.penalty;
  if (penalty !== undefined) lane.chargeWork(penalty.totalCpuTimeMs, penalty.writeBytes);
  if (command.isRawWrite) reply.writtenBytes = rawBytesOf(request);
  const waiting = new WaitingCommand(context, command, request, reply);
  if (command.mayWait) context.resources.admit(lane, waiting);
  else context.resources.run(lane, waiting, false);
}

class WaitingCommand implements Admissible {
  readonly #context: ServiceContext;
  readonly #command: Command;
  readonly #request: ContextRequest;
  readonly #reply: CommandReply;

  constructor(context: ServiceContext, command: Command, request: ContextRequest, reply: CommandReply) {
    this.#context = context;
    this.#command = command;
    this.#request = request;
    this.#reply = reply;
  }

  run(waited: boolean): void {
    if (waited) this.#reply.begins(this.#context.clock.monotonicMs());
    continueRequest(this.#reply, () => this.#command.run(this.#context, this.#request, this.#reply));
  }

  refuse(): void {
    this.#reply.done({ regionError: schedulerIsBusy() });
  }
}

/** Returns the size of the keys and values in a raw write. Transactional commands report their own written bytes. */
function rawBytesOf(request: ContextRequest & { readonly value?: unknown; readonly pairs?: unknown }): number {
  if (request.value instanceof Uint8Array) return request.value.length;
  let bytes = 0;
  for (const { key, value } of (request.pairs ?? []) as kvrpcpb.KvPair[]) bytes += key.length + value.length;
  return bytes;
}
