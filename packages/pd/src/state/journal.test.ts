import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type LogFields, silentLogger, utf8 } from '@tessera/base';
import { MemoryDisk } from '@tessera/env/memory';
import { ConfState, HardState } from '@tessera/proto/eraftpb';
import { Journal } from './journal.ts';
import { FRAME_HEADER_BYTES, JournalCorruptError, LOG_HEADER_BYTES, storedEntry } from './journal-format.ts';

const LOG_FILE = 'd/0000000000000000.log';
/** The header and the first frame, which record the owner of the log and its vote. */
const BEGUN_BYTES = LOG_HEADER_BYTES + FRAME_HEADER_BYTES + 24;
const text = ({ data }: { readonly data: Uint8Array }): string => Buffer.from(data).toString();

function hardState(term: number): HardState {
  const state = new HardState();
  state.term = term;
  return state;
}

/** A journal on `disk` that can be written, with its entries from `next` on. */
class Writer {
  readonly journal: Journal;
  #next: number;

  private constructor(journal: Journal, next: number) {
    this.journal = journal;
    this.#next = next;
  }

  static async open(disk: MemoryDisk): Promise<Writer> {
    const { journal, recovered } = await Journal.open(disk, 'd', silentLogger);
    if (!recovered.isOpen) await journal.begin(1n, hardState(1));
    return new Writer(journal, (recovered.entries.at(-1)?.index ?? recovered.snapshot?.index ?? 0) + 1);
  }

  append(texts: readonly string[]): Promise<boolean> {
    return this.journal.append(
      hardState(1),
      texts.map((content) => storedEntry(this.#next++, 1, 0, utf8(content))),
    );
  }

  get last(): number {
    return this.#next - 1;
  }

  async snapshot(content: string): Promise<void> {
    const parts = { index: this.last, term: 1, confState: new ConfState(), hardState: hardState(1) };
    await this.journal.startFile(this.last, parts.hardState, []);
    await this.journal.writeSnapshot({ ...parts, content: utf8(content) });
  }
}

async function openTexts(disk: MemoryDisk): Promise<string[]> {
  const { journal, recovered } = await Journal.open(disk, 'd', silentLogger);
  await journal.close();
  return recovered.entries.map(text);
}

/** Returns a disk whose directory `d` holds one log file with these bytes. */
async function diskWith(bytes: Uint8Array): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  await disk.makeDirectory('d');
  const file = await disk.open(LOG_FILE, 'create');
  await file.write(bytes, 0);
  await file.close();
  return disk;
}

/** Returns a log with three frames, and the number of acknowledged commands at each frame boundary. */
async function sample(): Promise<{ bytes: Uint8Array; acknowledged: [length: number, commands: string[]][] }> {
  const disk = new MemoryDisk();
  const writer = await Writer.open(disk);
  const acknowledged: [number, string[]][] = [[BEGUN_BYTES, []]];
  const all: string[] = [];
  for (const batch of [['one'], ['two', 'FRM1 three', ''], ['four'.repeat(20)]]) {
    await writer.append(batch);
    all.push(...batch);
    acknowledged.push([writer.journal.fileSizeBytes, [...all]]);
  }
  await writer.journal.close();
  return { bytes: await disk.readFile(LOG_FILE), acknowledged };
}

test('journal: data recovered from the page cache after a kill survives a later power loss', async () => {
  const { bytes, acknowledged } = await sample();
  // Nothing in the directory is synced: neither the frames nor the name.
  const disk = await diskWith(bytes);
  await disk.syncDirectory('.');
  const found = await openTexts(disk);
  assert.deepEqual(found, acknowledged.at(-1)?.[1]);
  assert.deepEqual(await openTexts(disk.afterCrash()), found);
});

test('journal: truncation at any byte recovers every acknowledged command and no partial one', async () => {
  const { bytes, acknowledged } = await sample();
  for (let length = 0; length <= bytes.length; length++) {
    const wanted = acknowledged.findLast(([end]) => end <= length)?.[1] ?? [];
    const disk = await diskWith(bytes.subarray(0, length));
    assert.deepEqual(await openTexts(disk), wanted, `cut at ${length}`);
    // The journal accepts further appends.
    const writer = await Writer.open(disk);
    await writer.append(['after']);
    await writer.journal.close();
    assert.deepEqual(await openTexts(disk), [...wanted, 'after'], `appended after a cut at ${length}`);
  }
});

test('journal: a tail of zeros or garbage is dropped and reported', async () => {
  const { bytes, acknowledged } = await sample();
  const all = acknowledged.at(-1)?.[1];
  for (const tail of [new Uint8Array(100), utf8('FRM1 garbage that looks like a frame at first')]) {
    const warnings: (LogFields | undefined)[] = [];
    const log = { ...silentLogger, warn: (_: string, fields?: LogFields) => warnings.push(fields) };
    const disk = await diskWith(Buffer.concat([bytes, tail]));
    const { journal, recovered } = await Journal.open(disk, 'd', log);
    await journal.close();
    assert.deepEqual(recovered.entries.map(text), all);
    assert.deepEqual(warnings, [{ file: LOG_FILE, offset: bytes.length, droppedBytes: tail.length }]);
  }
});

test('journal: a changed byte before the last frame stops PD with file and offset', async () => {
  const { bytes, acknowledged } = await sample();
  const lastFrame = acknowledged.at(-2)?.[0] ?? 0;
  for (let at = 0; at < lastFrame; at++) {
    const changed = new Uint8Array(bytes);
    changed[at] = (changed[at] ?? 0) ^ 0x40;
    const disk = await diskWith(changed);
    await assert.rejects(openTexts(disk), (error) => {
      assert.ok(error instanceof JournalCorruptError, `byte ${at}: ${error}`);
      assert.equal(error.details['file'], LOG_FILE);
      return true;
    });
  }
});

test('journal: a snapshot replaces the files before it', async () => {
  const disk = new MemoryDisk();
  const writer = await Writer.open(disk);
  await writer.append(['a', 'b']);
  await writer.snapshot('state after b');
  await writer.append(['c']);
  await writer.journal.close();
  assert.deepEqual(await disk.list('d'), ['0000000000000002.log', '0000000000000002.snap']);
  const { recovered } = await Journal.open(disk, 'd', silentLogger);
  assert.equal(Buffer.from(recovered.snapshot?.content ?? []).toString(), 'state after b');
  assert.deepEqual(
    recovered.entries.map((entry) => [entry.index, text(entry)]),
    [[3, 'c']],
  );
});

test('journal: later entries replace those at the same index, also in the previous file', async () => {
  const disk = new MemoryDisk();
  const { journal } = await Writer.open(disk);
  const entry = (index: number, term: number) => storedEntry(index, term, 0, utf8(`${index} of ${term}`));
  await journal.append(hardState(1), [entry(1, 1), entry(2, 1), entry(3, 1)]);
  // A snapshot at index 1 is about to be written. The new log file starts with the entries after it.
  await journal.startFile(1, hardState(1), [entry(2, 1), entry(3, 1)]);
  await journal.append(hardState(2), [entry(2, 2)]);
  await journal.append(hardState(3), []);
  await journal.close();
  const { recovered } = await Journal.open(disk, 'd', silentLogger);
  assert.deepEqual(recovered.entries.map(text), ['1 of 1', '2 of 2']);
  assert.equal(recovered.hardState?.term, 3);
});

test('journal: installing a snapshot preserves the vote despite a power loss at any point', async () => {
  for (let crashAt = 1; ; crashAt++) {
    let operations = Number.NEGATIVE_INFINITY;
    const disk = new MemoryDisk({
      before: () => {
        if (++operations >= crashAt) throw new Error('power is off');
      },
    });
    const { journal } = await Writer.open(disk);
    await journal.append(hardState(4), [storedEntry(1, 1, 0, utf8('old'))]);
    operations = 0;
    const snapshot = { index: 9, term: 4, confState: new ConfState(), hardState: hardState(4), content: utf8('new') };
    const done = await journal.begin(1n, hardState(4), snapshot).catch(() => false);
    operations = Number.NEGATIVE_INFINITY;
    const { recovered } = await Journal.open(disk.afterCrash(), 'd', silentLogger);
    assert.deepEqual([recovered.memberId, recovered.hardState?.term], [1n, 4], `crash at operation ${crashAt}`);
    const isNew = recovered.snapshot?.index === 9 && recovered.entries.length === 0;
    assert.ok(isNew || (!done && recovered.entries.length === 1), `crash at operation ${crashAt}`);
    if (done) break;
  }
});

test('journal: a corrupt snapshot or a missing log file stops PD', async () => {
  const build = async (): Promise<MemoryDisk> => {
    const disk = new MemoryDisk();
    const writer = await Writer.open(disk);
    for (const [i, content] of ['a', 'b', 'c'].entries()) {
      if (i > 0) await writer.journal.startFile(writer.last, hardState(1), []);
      await writer.append([content]);
    }
    await writer.journal.close();
    return disk;
  };
  const whole = await build();
  assert.deepEqual(await openTexts(whole), ['a', 'b', 'c']);
  await whole.remove('d/0000000000000001.log');
  await assert.rejects(openTexts(whole), /entries 2 to 2 are missing/);

  const disk = await build();
  const writer = await Writer.open(disk);
  await writer.snapshot('state');
  await writer.journal.close();
  const path = 'd/0000000000000003.snap';
  const file = await disk.open(path, 'read-write');
  await file.write(utf8('S'), (await file.sizeBytes()) - 1);
  await file.close();
  await assert.rejects(openTexts(disk), { name: 'JournalCorruptError', message: /checksum mismatch/ });
});

test('journal: after a failed sync nothing more is accepted', async () => {
  let failing = false;
  const disk = new MemoryDisk({
    before: (operation) => {
      if (failing && operation === 'fdatasync') throw new Error('I/O error');
    },
  });
  const writer = await Writer.open(disk);
  await writer.append(['a']);
  failing = true;
  await assert.rejects(writer.append(['b']), { code: 'PD:storage:ErrJournalWrite' });
  failing = false;
  await assert.rejects(writer.append(['c']), { code: 'PD:storage:ErrJournalWrite' });
});
