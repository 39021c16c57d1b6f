/**
 * Runs the command of a decoded request, either immediately or, if the store is busy, when its resource group is
 * scheduled.
 */
import { type Admissible, continueRequest, schedulerIsBusy } from '@tessera/storage';
import type { Command, ContextRequest } from './command.ts';
import type { CommandReply } from './command-reply.ts';
import { rawBytesOf } from './raw-write-queue.ts';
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
    if (command.readsOneKey || command.readsKeys) context.tasks.notePointRead(reply.receivedMs);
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
      start(context, command, request, reply);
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

function start(context: ServiceContext, command: Command, request: ContextRequest, reply: CommandReply): void {
  const queue = command.isRaw && !command.reads ? reply.rawWrites : undefined;
  if (queue?.takes(request) === true) queue.add(request, stepOf(context, command, request, reply));
  else command.run(context, request, reply);
}

/** A closure in `start` would allocate a context for every request. */
function stepOf(context: ServiceContext, command: Command, request: ContextRequest, reply: CommandReply): () => void {
  return () => {
    // The client may have repeated the write on another connection, and overwritten the key since.
    if (reply.isAbandoned) reply.done({ regionError: schedulerIsBusy() });
    else continueRequest(reply, () => command.run(context, request, reply));
  };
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
    continueRequest(this.#reply, () => start(this.#context, this.#command, this.#request, this.#reply));
  }

  refuse(): void {
    this.#reply.done({ regionError: schedulerIsBusy() });
  }
}
