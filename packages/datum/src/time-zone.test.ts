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

test('time zone: every half hour of a year, and the second before it, has the offset that Intl gives', () => {
  for (const timeZone of ['Australia/Lord_Howe', 'America/Santiago']) {
    const zone = TimeZone.named(timeZone);
    const format = new Intl.DateTimeFormat('sv', { timeZone, dateStyle: 'short', timeStyle: 'medium' });
    for (let unix = unixOf('2023-01-01T00:00:00'); unix < unixOf('2024-01-01T00:00:00'); unix += 1800) {
      for (const second of [unix - 1, unix])
        assert.equal(zone.toLocal(second), unixOf(format.format(1000 * second).replace(' ', 'T')), `${second}`);
    }
  }
});

test('time zone: all zones stay cached, and each has its own offsets', () => {
  const names = Intl.supportedValuesOf('timeZone').filter((_, i) => i % 10 === 0);
  const zones = names.map((name) => TimeZone.named(name));
  const time = unixOf('2024-01-15T12:00:00');
  const offsets = zones.map((zone) => zone.offsetAt(time));
  assert.ok(new Set(offsets).size > 10);
  for (const [i, name] of names.entries()) {
    assert.equal(TimeZone.named(name.toUpperCase()), zones[i]);
    assert.equal(zones[i]?.offsetAt(time), offsets[i]);
  }
});
