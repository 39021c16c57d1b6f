/**
 * Runs the command of a decoded request, either immediately or, if the store is busy, when its resource group is
 * scheduled. The commands of one stream, group and priority start in their order of arrival.
 */
import { type Admissible, continueRequest, schedulerIsBusy } from '@tessera/storage';
import { type Command, type ContextRequest, rawBytesOf } from './command.ts';
import type { CommandReply } from './command-reply.ts';
import type { ServiceContext } from './service-context.ts';

// HOT
export function serve(context: ServiceContext, command: Command, request: ContextRequest, reply: CommandReply): void {
  context.clock.idle?.wake();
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
    if (context.tasks.short.mayRun()) command.run(context, request, reply);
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
    // An abandoned read has no receiver. An abandoned raw write could undo a later write of its client.
    if (waited && (this.#command.reads || this.#command.isRaw) && this.#reply.isAbandoned) this.refuse();
    else continueRequest(this.#reply, () => this.#command.run(this.#context, this.#request, this.#reply));
  }

  refuse(): void {
    this.#reply.done({ regionError: schedulerIsBusy() });
  }
}
