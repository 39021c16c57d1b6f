import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes, Prng, toHex } from '@tessera/base';
import { ByteSink } from '@tessera/datum/byte-sink';
import { configOf, EvalContext } from '@tessera/datum/context';
import { DatumFlag, datumEnd, decodeDatum } from '@tessera/datum/datum';
import { storedBytes } from '@tessera/datum/decimal';
import { FieldType } from '@tessera/datum/field-type';
import { writeKeyDatum } from '@tessera/datum/index';
import { ROW_V2, RowV2, writeValueAsDatum } from '@tessera/datum/row-v2';
import * as tipb from '@tessera/proto/tipb';
import { edgeCase } from '../testing/edge-plans.ts';
import { decoderOf, IN_ROW } from './decode.ts';
import { Vector } from './vector.ts';

const FLAGS = Object.values(DatumFlag).filter((flag) => flag !== DatumFlag.nil);
const EDGE_BYTES = [0, 1, 2, 0x7f, 0x80, 0xf7, 0xfe, 0xff];

/** Returns the stored value, and copies with another length or another byte. */
function damaged(prng: Prng, stored: Uint8Array): Uint8Array[] {
  const changed = Array.from({ length: 6 }, () => {
    const copy = stored.slice();
    copy[prng.int(0, Math.max(0, copy.length - 1))] = prng.chance(0.5) ? prng.pick(EDGE_BYTES) : prng.int(0, 255);
    return copy;
  });
  const longer = concatBytes(stored, Uint8Array.of(prng.pick(EDGE_BYTES)));
  return [stored, stored.slice(0, -1), stored.slice(0, 0), longer, ...changed];
}

function written(write: (sink: ByteSink) => void): Uint8Array {
  const sink = new ByteSink();
  write(sink);
  return sink.take();
}

function isOneDatum(datum: Uint8Array): boolean {
  try {
    return datumEnd(datum, 0) === datum.length;
  } catch {
    return false;
  }
}

test('decode: a decoder accepts only what the general one reads alike, whatever the bytes and the flag', () => {
  const prng = new Prng(1);
  const reader = new RowV2();
  const accepted = new Set<string>();
  for (let seed = 0; seed < 300; seed++) {
    const request = Object.assign(new tipb.DAGRequest(), { timeZoneName: seed % 2 === 0 ? '' : 'Europe/Oslo' });
    const context = new EvalContext(configOf(request, { nowMs: () => 0, randomU32: () => 0 }));
    const { rows, columns } = edgeCase(seed);
    for (const column of columns.slice(1)) {
      const type = FieldType.ofColumn(column as tipb.ColumnInfo);
      const decoder = decoderOf(type, context);
      const out = new Vector(type.evalType, 1);
      const compare = (source: string, datum: Uint8Array): void => {
        accepted.add(`${type.evalType} ${source}`);
        const wanted = decodeDatum(datum, 0, datum.length, type, type.evalType, context);
        assert.deepEqual(out.get(0), wanted, `seed ${seed}, type ${type.type}: ${toHex(datum)}`);
      };
      const checkDatum = (datum: Uint8Array): void => {
        const flag = datum[0] as number;
        if (isOneDatum(datum) && decoder(out, 0, flag, datum, 1, datum.length)) compare(`${flag}`, datum);
      };
      for (const { value } of rows.slice(0, 3).filter((row) => row.value[0] === ROW_V2)) {
        reader.open(value);
        if (reader.find(Number(column.columnId)) !== 'value') continue;
        const stored = value.slice(reader.start, reader.end);
        for (const bytes of damaged(prng, stored)) {
          const datum = (): Uint8Array => written((sink) => writeValueAsDatum(type, bytes, 0, bytes.length, sink));
          if (decoder(out, 0, IN_ROW, bytes, 0, bytes.length)) compare('row', datum());
          for (const flag of FLAGS) checkDatum(concatBytes(Uint8Array.of(flag), bytes));
        }
        const datums = [written((sink) => writeValueAsDatum(type, stored, 0, stored.length, sink))];
        if (type.evalType === 'Bytes') datums.push(written((sink) => writeKeyDatum(stored, type, sink)));
        if (stored.length === 8) {
          const varUint = written((sink) => sink.varU64(Buffer.from(stored).readBigUInt64LE()));
          datums.push(concatBytes(Uint8Array.of(DatumFlag.varUint), varUint));
        }
        for (const datum of datums.flatMap((one) => damaged(prng, one))) checkDatum(datum);
      }
    }
  }
  // Declining is always correct, but slow.
  const { int, uint, varInt, varUint, float, decimal, bytes, compactBytes, json, duration } = DatumFlag;
  const expected = {
    Int: [int, uint, varInt, varUint],
    Real: [float],
    Decimal: [decimal],
    Bytes: [bytes, compactBytes],
    Json: [json],
    DateTime: [uint, varUint],
    Duration: [duration, varInt],
    Enum: [uint, varUint],
  };
  const sources = Object.entries(expected).flatMap(([kind, flags]) => ['row', ...flags].map((one) => `${kind} ${one}`));
  assert.deepEqual(accepted, new Set(sources));
});

test('decode: decimals of any precision and scale have no group with too many digits', () => {
  const context = new EvalContext(configOf(new tipb.DAGRequest(), { nowMs: () => 0, randomU32: () => 0 }));
  const type = new FieldType({ type: 246 });
  const decode = decoderOf(type, context);
  const out = new Vector('Decimal', 1);
  /** The bytes of one group of digits. */
  const group = (digits: number, value: number): number[] => {
    const bytes = Buffer.alloc(4);
    bytes.writeUInt32BE(value);
    return [...bytes.subarray(4 - storedBytes(digits))];
  };
  for (const intDigits of [1, 2, 8, 9]) {
    for (let scale = 0; scale <= 12; scale++) {
      for (const excess of [-1, 0]) {
        const last = scale > 9 ? scale - 9 : scale;
        const digits = [...group(intDigits, 1), ...(scale > 9 ? group(9, 5) : []), ...group(last, 10 ** last + excess)];
        const bytes = Uint8Array.of(intDigits + scale, scale, (digits[0] as number) ^ 0x80, ...digits.slice(1));
        const isAccepted = decode(out, 0, IN_ROW, bytes, 0, bytes.length);
        assert.ok(isAccepted || excess === 0, toHex(bytes));
        const datum = concatBytes(Uint8Array.of(DatumFlag.decimal), bytes);
        if (isAccepted) assert.deepEqual(out.get(0), decodeDatum(datum, 0, datum.length, type, 'Decimal', context));
      }
    }
  }
});
