/**
 * The packed format of times in rows: `((year * 13 + month) << 5 | day) << 17 | hour << 12 | minute << 6 | second`,
 * followed by 24 bits of microseconds. Timestamps are stored in UTC.
 */

import { partsOfSeconds } from './calendar.ts';
import type { EvalContext } from './context.ts';
import { dataTruncated, invalidData } from './eval-error.ts';
import type { FieldType } from './field-type.ts';
import { checkedFsp } from './fsp.ts';
import { Time, type TimeParts, timeTypeOf } from './time.ts';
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
  const parts: TimeParts = {
    type,
    year: Math.trunc(month / 13),
    month: month % 13,
    day: date & 31,
    hour: seconds >>> 12,
    minute: (seconds >>> 6) & 63,
    second: seconds & 63,
    micro: Number(packed & 0xff_ffffn),
    fsp: type === 'date' ? 0 : fsp,
  };
  if (type !== 'timestamp') return new Time(parts);
  const unix = localSecondsOf(parts);
  if (unix === undefined) throw dataTruncated();
  return checkedTime(context, { ...parts, ...partsOfSeconds(context.config.timeZone.toLocal(unix)) });
}

export function packTime(context: EvalContext, time: Time): bigint {
  if (time.isZero) return 0n;
  let { year, month, day, hour, minute, second } = time;
  if (time.type === 'timestamp') {
    const unix = unixSecondsOf(context, time);
    if (unix === undefined) throw dataTruncated();
    ({ year, month, day, hour, minute, second } = partsOfSeconds(unix));
  }
  const date = ((year * 13 + month) << 5) | day;
  return (BigInt(date) << 41n) | (BigInt((hour << 12) | (minute << 6) | second) << 24n) | BigInt(time.micro);
}
