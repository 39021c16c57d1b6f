/** The components whose recovery `recovery.test.ts` examines, each behind the same small interface. */
import { latin1, type Prng, silentLogger, utf8 } from '@tessera/base';
import { Encryption } from '@tessera/encryption';
import { CF, LsmEngine, runRead, WriteBatch } from '@tessera/engine';
import type { Env } from '@tessera/env';
import { microtasks } from '@tessera/env/memory';
import { Journal } from '@tessera/pd/testing';
import { ConfState, Entry, HardState } from '@tessera/proto/eraftpb';
import { RaftLog } from '@tessera/raft-log';

export const DIRECTORY = '/data';

export interface Opened {
  /** Makes the durable change number `step`, counted from 1. */
  write(step: number, random: Prng): Promise<void>;
  /** Returns all data, or rejects if some of it is known to be lost. */
  read(): Promise<string>;
  /** Does what the owner does to continue after a loss. */
  acceptLoss?(): Promise<void>;
  close(): Promise<void>;
}

export type Subject = (env: Env) => Promise<Opened>;

export const engine: Subject = async ({ disk }) => {
  const lsm = await LsmEngine.open({
    directory: `${DIRECTORY}/db`,
    disk,
    tasks: microtasks,
    memtableBytes: 65_536,
    blockBytes: 256,
    tableBytes: 1024,
    automaticCompaction: false,
    defersCleanup: true,
    blobs: { mode: 'normal', minBytes: 60 },
  });
  return {
    async write(step, random) {
      const batch = new WriteBatch();
      for (let i = 0; i < 20; i++) {
        const key = utf8(`k${random.int(0, 60)}`);
        if (random.chance(0.2)) batch.delete(CF.default, key);
        else batch.put(CF.default, key, utf8(`${step}`.padEnd(random.int(1, 80))));
      }
      lsm.write(batch);
      await (random.chance(0.3) ? lsm.compactRange(CF.default) : lsm.flush());
    },
    async read() {
      for (const { number } of lsm.damage.files()) await lsm.damage.verify(number, async () => {});
      await lsm.settle();
      using snapshot = lsm.snapshot();
      let text = '';
      for (let i = 0; i < 60; i++) {
        const value = await runRead(lsm, snapshot, () => snapshot.get(CF.default, utf8(`k${i}`)));
        text += `${value && latin1(value)},`;
      }
      return text;
    },
    async acceptLoss() {
      await lsm.damage.clearLeftovers(true);
      await lsm.damage.acceptLoss(CF.default, lsm.damage.lostRanges());
    },
    close: () => lsm.close(),
  };
};

export const raftLog: Subject = async (env) => {
  const log = await RaftLog.open(env, { directory: `${DIRECTORY}/raft`, segmentBytes: 4096, salvage: true });
  return {
    async write(step, random) {
      log.append(1, [{ index: step, term: 1, data: random.fill(new Uint8Array(random.int(1, 2000))) }]);
      if (step > 6) log.compact(1, step - 6);
      await log.flushed();
      await log.purge(12_288);
    },
    async read() {
      if (log.damage[0] !== undefined) throw log.damage[0];
      return (await log.salvage(1, 0))
        .flat()
        .map(({ data }) => latin1(data))
        .join();
    },
    acceptLoss: () => log.dropDamaged(),
    close: () => log.close(),
  };
};

export const pdJournal: Subject = async ({ disk }) => {
  const { journal, recovered } = await Journal.open(disk, `${DIRECTORY}/journal`, silentLogger);
  const hardState = new HardState();
  let state = [recovered.snapshot?.content ?? utf8(''), ...recovered.entries.map(({ data }) => data)]
    .map((bytes) => latin1(bytes))
    .join('');
  return {
    async write(index, random) {
      if (index === 1) await journal.begin(1n, hardState);
      const text = `${index}`.padEnd(random.int(3, 400));
      state += text;
      await journal.append(hardState, [Object.assign(new Entry(), { index, data: utf8(text) })]);
      if (random.chance(0.7)) return;
      await journal.startFile(index, hardState, []);
      if (random.chance(0.5)) return;
      await journal.writeSnapshot({ index, term: 0, confState: new ConfState(), hardState, content: utf8(state) });
    },
    read: async () => state,
    close: () => journal.close(),
  };
};

/** Adds a key dictionary, which gets a new data key at every start and before every write. */
export function withEncryption(subject: Subject): Subject {
  return async (env) => {
    const file = await env.disk.open('/master.key', 'open-or-create');
    await file.write(utf8(`${'ab'.repeat(32)}\n`), 0).finally(() => file.close());
    const encryption = await Encryption.open(env, DIRECTORY, {
      method: 'aes128-ctr',
      dataKeyRotationPeriodMs: 0,
      masterKey: { type: 'file', path: '/master.key' },
      previousMasterKey: { type: 'plaintext', path: '' },
    });
    const opened = await subject({ ...env, disk: encryption.disk });
    return { ...opened, write: (step, random) => encryption.rotateIfDue().then(() => opened.write(step, random)) };
  };
}
