/** A request to the coprocessor: a plan, statistics or a checksum. */

import { concatBytes } from '@tessera/base';
import * as tipb from '@tessera/proto/tipb';
import { analyze, type Step } from './analyze/index.ts';
import { Budget, sliced } from './budget.ts';
import { decodeMessage } from './check-plan.ts';
import { Checksum } from './checksum.ts';
import { EvalContext } from './context.ts';
import { type DagOptions, DagRun } from './dag.ts';
import { DagStream, type StreamStep } from './dag-stream.ts';
import { TimeZone } from './data/time-zone.ts';
import { QueryError } from './eval-error.ts';
import { type KeyRange, RangeScanner } from './executors/range-scanner.ts';
import { KeyspaceRows, keyspaceOf, withKeyspace, withoutKeyspace } from './keyspace-rows.ts';
import { stepRows } from './row-task.ts';

/** `Request.tp`. */
export const RequestType = { dag: 103, analyze: 104, checksum: 105 } as const;

export interface CoprocessorAnswer {
  readonly data: Uint8Array;
  /** What a page has covered; undefined: everything. */
  readonly range?: KeyRange | undefined;
}

export interface CoprocessorRun {
  /** What it may read beside its ranges: rows of tables whose index it reads. */
  readonly alsoReads: readonly KeyRange[];
  /**
   * Does a slice of the work; undefined: there is more to do. A miss of the reader passes through, and the step is then repeated. Throws
   * {@link QueryError} on rows that are no rows.
   */
  step(): CoprocessorAnswer | undefined;
}

function stepped(step: Step): CoprocessorRun {
  return {
    alsoReads: [],
    step: () => {
      const data = step();
      return data && { data };
    },
  };
}

/** Throws {@link QueryError} when the request is none that stores can do. */
export function openRequest(type: number, data: Uint8Array, options: DagOptions): CoprocessorRun {
  const { ranges } = options;
  // A checksum is of whole keys.
  const keyspace = type === RequestType.checksum ? undefined : keyspaceOf(ranges[0]?.start);
  if (keyspace === undefined) return open(type, data, options);
  const run = open(type, data, insideOf(keyspace, options));
  return {
    alsoReads: run.alsoReads.map((range) => withKeyspace(keyspace, range)),

    step: () => {
      const answer = run.step();
      return answer?.range === undefined ? answer : { ...answer, range: withKeyspace(keyspace, answer.range) };
    },
  };
}

function insideOf(keyspace: Uint8Array, options: DagOptions): DagOptions {
  const { ranges, reader, holds } = options;
  return {
    ...options,
    ranges: ranges.map((range) => withoutKeyspace(keyspace, range)),
    reader: new KeyspaceRows(keyspace, reader),
    holds: holds && ((key) => holds(concatBytes(keyspace, key))),
  };
}

/** A plan that answers in messages. Throws {@link QueryError} as {@link openRequest}; statistics and checksums have a single answer. */
export function openStream(type: number, data: Uint8Array, options: DagOptions): { step(): StreamStep } {
  if (type !== RequestType.dag) throw new QueryError(`unsupported tp ${type} for a stream`);
  const keyspace = keyspaceOf(options.ranges[0]?.start);
  if (keyspace === undefined) return new DagStream(data, options);
  const stream = new DagStream(data, insideOf(keyspace, options));
  return {
    step: () => {
      const { message, isLast } = stream.step();
      const range = message?.range && withKeyspace(keyspace, message.range);
      return { message: message && { ...message, range }, isLast };
    },
  };
}

function open(type: number, data: Uint8Array, options: DagOptions): CoprocessorRun {
  const { ranges, reader, world, reserve } = options;
  switch (type) {
    case RequestType.dag: {
      const run = new DagRun(data, options);
      return {
        alsoReads: run.alsoReads,
        step: () => {
          const answer = run.step();
          return answer && { data: tipb.SelectResponse.encode(answer.response), range: answer.range };
        },
      };
    }
    case RequestType.analyze: {
      const config = { flags: 0, sqlMode: 0, timeZone: TimeZone.utc, warningsMax: 0, divPrecisionIncrement: 4 };
      return stepped(
        analyze(data, ranges, reader, new EvalContext({ ...config, ...world, budget: new Budget(reserve) })),
      );
    }
    case RequestType.checksum: {
      const budget = new Budget(reserve);
      const task = new Checksum(decodeMessage(tipb.ChecksumRequest, data), budget);
      const scanner = new RangeScanner(reader, ranges, false, false, budget);
      return stepped(sliced(budget, () => stepRows(task, scanner, reader)));
    }
    default:
      throw new QueryError(`unsupported tp ${type}`);
  }
}
