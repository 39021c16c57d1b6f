/**
 * The JavaScript representation of each {@link EvalType}:
 *
 *   Int            bigint in the signed 64-bit range; an unsigned type reinterprets it
 *   Real           number, never NaN
 *   Decimal        Decimal
 *   Bytes          Uint8Array
 *   DateTime       Time, for dates, datetimes and timestamps
 *   Duration       Duration
 *   Json           Json
 *   Enum           EnumValue
 *   Set            SetValue
 *   VectorFloat32  Float32Array
 *
 * SQL NULL is `null`. Only the code that created a value may change it.
 */
import type { Decimal } from './decimal.ts';
import type { Duration } from './duration.ts';
import type { EnumValue, SetValue } from './enum.ts';
import type { EvalType } from './field-type.ts';
import type { Json } from './json.ts';
import type { Time } from './time.ts';

export interface ValueTypes {
  readonly Int: bigint;
  readonly Real: number;
  readonly Decimal: Decimal;
  readonly Bytes: Uint8Array;
  readonly DateTime: Time;
  readonly Duration: Duration;
  readonly Json: Json;
  readonly Enum: EnumValue;
  readonly Set: SetValue;
  readonly VectorFloat32: Float32Array;
}

export type ValueOf<T extends EvalType> = ValueTypes[T];
export type Value = ValueTypes[EvalType];
