/** Every PD member serves log searches through the diagnostics service. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger, utf8 } from '@tessera/base';
import { MemoryDisk } from '@tessera/env/memory';
import { Diagnostics, LogLevel, ServerInfoType } from '@tessera/proto/diagnosticspb';
import { Fixture } from '../testing/fixture.ts';

test('diagnostics: searches the log and queries the machine', async () => {
  const disk = new MemoryDisk();
  const file = await disk.open('pd.log', 'create');
  const lines = ['[INFO] [pd] ["PD is ready"]', '[WARN] [pd] ["timestamp oracle"] [event=slow]'];
  await file.write(utf8(lines.map((line) => `[2026/01/31 13:05:00.123 +01:00] ${line}\n`).join('')), 0);
  await file.close();
  const fixture = await Fixture.start({ 'log.file.filename': 'pd.log' }, silentLogger, disk);
  try {
    const stream = fixture.stream(Diagnostics.search_log);
    stream.send({ levels: [LogLevel.Warn], patterns: ['oracle'] });
    const { messages } = await stream.next();
    assert.deepEqual(
      messages.map(({ message }) => message),
      ['[pd] ["timestamp oracle"] [event=slow]'],
    );
    // The environment of tests has no machine.
    assert.deepEqual((await fixture.raw(Diagnostics.server_info, { tp: ServerInfoType.All })).items, []);
  } finally {
    await fixture.close();
  }
});
