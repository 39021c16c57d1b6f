/**
 * The packed format of times in rows: `((year * 13 + month) << 5 | day) << 17 | hour << 12 | minute << 6 | second`,
 * followed by 24 bits of microseconds. Timestamps are stored in UTC.
 */

import type { EvalContext } from './context.ts';
import { dataTruncated, invalidData } from './eval-error.ts';
import type { FieldType } from './field-type.ts';
import { checkedFsp } from './fsp.ts';
import { Time, timeTypeOf } from './time.ts';
import { checkedTime, localSecondsOf, unixSecondsOf } from './time-check.ts';
import { attempt } from './time-text.ts';

export function unpackTime(context: EvalContext, packed: bigint, fieldType: FieldType): Time {
  const time = attempt(() => unpack(context, packed, fieldType));
  if (time === undefined) throw invalidData('Failed to decode datum payload as datetime');
  return time;
}

function unpack(context: EvalContext, packed: bigint, fieldType: FieldType): Time {
  const type = timeTypeOf(fieldType);
  const fsp = checkedFsp(fieldType.decimal);
  if (packed === 0n) return checkedTime(context, Time.zero(type, fsp));
  const seconds = Number((packed >> 24n) & 0x1_ffffn);
  const date = Number(packed >> 41n);
  const month = date >>> 5;
  const clock = [seconds >>> 12, (seconds >>> 6) & 63, seconds & 63, Number(packed & 0xff_ffffn)] as const;
  const time = new Time(type, type === 'date' ? 0 : fsp, Math.trunc(month / 13), month % 13, date & 31, ...clock);
  if (type !== 'timestamp') return time;
  const unix = localSecondsOf(time);
  if (unix === undefined) throw dataTruncated();
  return checkedTime(context, Time.ofSeconds(type, fsp, context.config.timeZone.toLocal(unix), time.micro));
}

export function packTime(context: EvalContext, time: Time): bigint {
  if (time.isZero) return 0n;
  let { year, month, day, hour, minute, second } = time;
  if (time.type === 'timestamp') {
    const unix = unixSecondsOf(context, time);
    if (unix === undefined) throw dataTruncated();
    ({ year, month, day, hour, minute, second } = Time.ofSeconds(time.type, time.fsp, unix, time.micro));
  }
  const date = ((year * 13 + month) << 5) | day;
  return (BigInt(date) << 41n) | (BigInt((hour << 12) | (minute << 6) | second) << 24n) | BigInt(time.micro);
}
