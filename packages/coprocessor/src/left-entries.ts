/** Encodes the index entries whose rows were not looked up. Each index lookup has one intermediate output for them. */

import type { Work } from '@tessera/datum/budget';
import { ByteSink } from '@tessera/datum/byte-sink';
import type { EvalContext } from '@tessera/datum/context';
import { QueryError } from '@tessera/datum/eval-error';
import * as tipb from '@tessera/proto/tipb';
import type { IndexLookUp } from './executors/index-look-up.ts';
import type { Plan } from './executors/plan.ts';

export class LeftEntries {
  readonly chunks: tipb.ChunkInit[] = [];
  readonly encodeType: number;
  readonly #lookUp: IndexLookUp;
  readonly #offsets: readonly number[];

  constructor(lookUp: IndexLookUp, offsets: readonly number[], wantsChunks: boolean) {
    const { schema } = lookUp.source;
    for (const offset of offsets) {
      if (offset < schema.length) continue;
      throw new QueryError(`Invalid output offset (schema has ${schema.length} columns, access index ${offset})`);
    }
    const isEncodable = offsets.every((offset) => schema[offset]?.evalTypeOrNone !== undefined);
    this.encodeType = isEncodable && wantsChunks ? tipb.EncodeType.TypeChunk : tipb.EncodeType.TypeDefault;
    this.#lookUp = lookUp;
    this.#offsets = offsets;
  }

  /** Encodes the entries that were left since the previous call, and returns their number. */
  *encode(context: EvalContext): Work<number> {
    let count = 0;
    for (const batch of this.#lookUp.takeLeft()) {
      const sink = new ByteSink();
      if (this.encodeType === tipb.EncodeType.TypeChunk) yield* batch.writeChunk(this.#offsets, context, sink);
      else yield* batch.writeDatums(this.#offsets, context, sink);
      this.chunks.push({ rowsData: sink.take() });
      count += batch.rows.length;
    }
    return count;
  }
}

/** Throws {@link QueryError} unless each index lookup has exactly one output channel. */
export function leftEntries({ intermediateOutputChannels, encodeType }: tipb.DAGRequest, plan: Plan): LeftEntries[] {
  const wantsChunks = encodeType === tipb.EncodeType.TypeChunk;
  const channels = intermediateOutputChannels.map(({ executorIdx, outputOffsets }) => {
    const lookUp = plan.lookUps.get(executorIdx ?? 0);
    if (lookUp === undefined) throw new QueryError(`Invalid intermediate output channel idx: ${executorIdx}`);
    return new LeftEntries(lookUp, outputOffsets, wantsChunks);
  });
  for (const at of plan.lookUps.keys()) {
    const count = intermediateOutputChannels.filter(({ executorIdx }) => executorIdx === at).length;
    if (count !== 1) {
      throw new QueryError(`IndexLookup should have exactly one intermediate output channel, but got ${count}`);
    }
  }
  return channels;
}
