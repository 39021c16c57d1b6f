/**
 * A request with batched tasks, which lets a client query several regions of a store at once. Each task runs as a
 * separate request, and the response is sent when all have finished.
 */

import { concatBytes } from '@tessera/base';
import { Reservation } from '@tessera/env';
import * as coprocessor from '@tessera/proto/coprocessor';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { Reply, RequestWork } from '@tessera/storage';
import { continueRequest } from '@tessera/storage';
import { quotaExceeded, resizeWithinQuota } from './memory-quota.ts';
import type { CoprocessorContext } from './rows-task.ts';
import { TaskWork } from './task-details.ts';

type Run = (request: coprocessor.Request, reply: Reply<coprocessor.ResponseInit>) => void;

/** The maximum number of tasks in one request. TiDB's `tidb_store_batch_size` defaults to 4. */
const TASKS_MAX = 4096;
/** Each task decodes the plan again. This many of its bytes take about as long as a short request. */
const STEP_PLAN_BYTES = 256;
const TASK_BYTES = 4096;

function requestOf(
  { context, tp, data, startTs, pagingSize, pagingSizeBytes, maxKeysRead }: coprocessor.Request,
  { regionId, regionEpoch, peer, ranges }: coprocessor.StoreBatchTask,
): coprocessor.Request {
  const request = new coprocessor.Request();
  Object.assign(request, { tp, data, startTs, pagingSize, pagingSizeBytes, maxKeysRead, ranges });
  request.context = Object.assign(new kvrpcpb.Context(), context, { regionId, regionEpoch, peer });
  return request;
}

export function runWithTasks(
  run: Run,
  { clock, tasks: eventLoop, limits }: CoprocessorContext,
  request: coprocessor.Request,
  reply: Reply<coprocessor.ResponseInit>,
): void {
  const { tasks } = request;
  if (tasks.length === 0) {
    run(request, reply);
    return;
  }
  if (tasks.length > TASKS_MAX) {
    reply.done({
      otherError: `coprocessor limit exceeded: the number of tasks in a request is ${tasks.length}, and the maximum is ${TASKS_MAX}; send smaller batches`,
    });
    return;
  }
  let first: coprocessor.ResponseInit = {};
  const batchResponses: coprocessor.StoreBatchTaskResponseInit[] = [];
  let open = tasks.length + 1;
  // A finished task has released its reservation, but its response stays in memory until all tasks have finished.
  const memory = new Reservation(limits.memory);
  let heldBytes = 0;
  const { receivedMs } = reply;

  /** Runs the request itself or one of its tasks. A failure affects only that part of the response. */
  const start = (
    one: coprocessor.Request,
    work: RequestWork | undefined,
    keep: (response: coprocessor.ResponseInit) => void,
  ): void => {
    let isDone = false;
    const done = (response: coprocessor.ResponseInit): void => {
      isDone = true;
      const bytes = response.data?.length ?? 0;
      heldBytes += bytes;
      keep(response);
      if (--open > 0) {
        // The task releases its own reservation after this call, so the response is charged afterward.
        eventLoop.defer(() => {
          if (open === 0 || resizeWithinQuota(memory, heldBytes)) return;
          heldBytes -= bytes;
          keep(quotaExceeded());
        });
        return;
      }
      memory.release();
      reply.done({ ...first, batchResponses });
    };
    const part: Reply<coprocessor.ResponseInit> = {
      receivedMs,
      work,
      get isAbandoned() {
        return reply.isAbandoned;
      },
      done,
      doneEncoded: (fields, before = []) => done(coprocessor.Response.decode(concatBytes(...before, fields))),
      fail: (thrown) => {
        if (isDone) reply.fail?.(thrown);
        else done({ otherError: String(thrown) });
      },
    };
    continueRequest(part, () => run(one, part));
  };

  const startFrom = (from: number, isScheduled: boolean): void => {
    for (let i = from; i < tasks.length; i++) {
      eventLoop.short.countSteps((TASK_BYTES + request.data.length) / STEP_PLAN_BYTES);
      if (!(isScheduled && i === from) && !eventLoop.short.mayRun()) {
        eventLoop.short.enqueue(() => startFrom(i, true));
        return;
      }
      const task = tasks[i] as coprocessor.StoreBatchTask;
      const work = new TaskWork();
      start(requestOf(request, task), work, ({ data, regionError, locked, otherError }) => {
        const details = regionError === undefined && { execDetailsV2: work.details(receivedMs, clock.monotonicMs()) };
        batchResponses[i] = { taskId: task.taskId, data, regionError, locked, otherError, ...details };
      });
    }
  };

  start(request, reply.work, (response) => {
    first = response;
  });
  startFrom(0, false);
}
