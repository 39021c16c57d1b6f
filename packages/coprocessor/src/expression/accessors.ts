/**
 * Passes values between vectors and functions without allocating. An accessor owns one object, such as a `Span`, and
 * loads each row into it. Every type has its own class, so that a loop that sees only one of them can inline it.
 */
import { ByteSink } from '@tessera/datum/byte-sink';
import { Decimal } from '@tessera/datum/decimal';
import { Duration } from '@tessera/datum/duration';
import type { EvalType } from '@tessera/datum/field-type';
import { Json } from '@tessera/datum/json';
import { Span } from '@tessera/datum/span';
import { Time } from '@tessera/datum/time';
import { packTime, unpackTime } from '../columns/packed-time.ts';
import type { Vector } from '../columns/vector.ts';

export interface Accessor {
  /** Returns the value at a masked index, which is not NULL. It is valid until the next call. */
  read(vector: Vector, at: number): unknown;
  /** Returns false if `result` is not a value of the type. */
  write(out: Vector, row: number, result: unknown): boolean;
}

// HOT
class Ints implements Accessor {
  read(vector: Vector, at: number): unknown {
    return vector.int(at);
  }

  write(out: Vector, row: number, result: unknown): boolean {
    if (typeof result === 'boolean') return out.setNumber(row, +result);
    return (typeof result === 'number' || typeof result === 'bigint') && out.setInt(row, result);
  }
}

class Reals implements Accessor {
  read(vector: Vector, at: number): unknown {
    return vector.numbers[at];
  }

  write(out: Vector, row: number, result: unknown): boolean {
    return typeof result === 'number' && out.setNumber(row, result);
  }
}

class Decimals implements Accessor {
  #value: Decimal | undefined;

  read(vector: Vector, at: number): unknown {
    return vector.decimal(at, (this.#value ??= new Decimal()));
  }

  write(out: Vector, row: number, result: unknown): boolean {
    return result instanceof Decimal && out.setDecimal(row, result);
  }
}

class Times implements Accessor {
  readonly #value = new Time('date', 0);

  read(vector: Vector, at: number): unknown {
    return unpackTime(vector, at, this.#value);
  }

  write(out: Vector, row: number, result: unknown): boolean {
    return result instanceof Time && packTime(out, row, result);
  }
}

class Durations implements Accessor {
  readonly #value = new Duration(0, 0);

  read(vector: Vector, at: number): unknown {
    return this.#value.set(vector.numbers[at] as number, vector.extras[at] as number);
  }

  write(out: Vector, row: number, result: unknown): boolean {
    return result instanceof Duration && out.setDuration(row, result);
  }
}

/** A sink that has grown beyond this size is emptied, because its memory is no longer charged after its row. */
const KEPT_SINK_BYTES = 16 * 1024;
const TEXT = new ByteSink();

class Strings implements Accessor {
  readonly #value = new Span();

  read(vector: Vector, at: number): unknown {
    return vector.span(at, this.#value);
  }

  write(out: Vector, row: number, result: unknown): boolean {
    if (result instanceof Span) return out.setBytes(row, result.bytes, result.start, result.end);
    return result instanceof ByteSink ? writeSink(out, row, result) : writeOther(out, row, result);
  }
}

function writeSink(out: Vector, row: number, sink: ByteSink): true {
  const start = out.slab.copy(sink.bytes, 0, sink.length);
  if (sink.bytes.length > KEPT_SINK_BYTES) sink.bytes = new Uint8Array(0);
  return out.setBytes(row, out.slab.bytes, start, start + sink.length);
}

function writeOther(out: Vector, row: number, result: unknown): boolean {
  if (result instanceof Uint8Array) return out.setBytes(row, result, 0, result.length);
  return typeof result === 'string' && writeSink(out, row, TEXT.clear().text(result));
}

class Documents implements Accessor {
  readonly #value = new Json();

  read(vector: Vector, at: number): unknown {
    return vector.json(at, this.#value);
  }

  write(out: Vector, row: number, result: unknown): boolean {
    return result instanceof Json && out.setJson(row, result);
  }
}

class Objects implements Accessor {
  read(vector: Vector, at: number): unknown {
    return vector.objects[at];
  }

  write(out: Vector, row: number, result: unknown): boolean {
    return result instanceof Float32Array && out.setNumber(row, 0) && out.setObject(row, result);
  }
}

const CLASSES: Readonly<Record<EvalType, new () => Accessor>> = {
  Int: Ints,
  Real: Reals,
  Decimal: Decimals,
  DateTime: Times,
  Duration: Durations,
  Bytes: Strings,
  Json: Documents,
  Enum: Objects,
  Set: Objects,
  VectorFloat32: Objects,
};

export const accessorOf = (type: EvalType): Accessor => new CLASSES[type]();
