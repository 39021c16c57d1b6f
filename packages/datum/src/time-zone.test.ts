import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { partsOfSeconds, secondsOf } from './calendar.ts';
import { TimeZone } from './time-zone.ts';

const unixOf = (text: string): number => Date.parse(`${text}Z`) / 1000;

test('time zone: offsets are right around a transition, and for days that share a slot of the cache', () => {
  const zone = TimeZone.named('Europe/Berlin');
  const change = unixOf('2024-03-31T01:00:00');
  const summer = unixOf('2024-04-15T12:00:00');
  // This is in January 2114.
  const winter = summer + 2 ** 15 * 86_400;
  for (let round = 0; round < 2; round++) {
    assert.deepEqual([change - 1, change, summer, winter].map(zone.offsetAt), [3600, 7200, 7200, 3600]);
  }
  assert.equal(TimeZone.named('Etc/UTC'), TimeZone.utc);
});

test('calendar: seconds and dates convert as in JavaScript, also before year 0', () => {
  const prng = new Prng(1);
  for (let i = 0; i < 20_000; i++) {
    const seconds = prng.int(-5_000_000, 7_000_000) * 86_400 + prng.int(0, 86_400);
    const parts = partsOfSeconds(seconds, { year: 0, month: 0, day: 0, hour: 0, minute: 0, second: 0 });
    const date = new Date(seconds * 1000);
    assert.deepEqual(
      [parts.year, parts.month, parts.day],
      [date.getUTCFullYear(), date.getUTCMonth() + 1, date.getUTCDate()],
    );
    assert.equal(secondsOf(parts, parts), seconds);
  }
});
