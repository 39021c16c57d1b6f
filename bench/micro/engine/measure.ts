/**
 * Measures one subject with one shape in its own process, so that CPU time and memory are the subject's. `bench --
 * engine` runs it as `node measure.ts SUBJECT SHAPE DIRECTORY`. It prints one JSON object.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { Prng } from '@tessera/base';
import { median, quantile } from '../../harness/row.ts';
import { directoryBytes, MIB } from './fill-shape.ts';
import { type Measured, NOT_INSTALLED } from './measured.ts';
import { Ours } from './ours.ts';
import { Lmdb, RocksBinding } from './peers.ts';
import {
  BATCH,
  CHURN_ROUNDS,
  coldReadsOf,
  coldSizesOf,
  drawnOf,
  limitOf,
  READ_SECONDS,
  readsOf,
  rowBytes,
  type Shape,
  shapes,
  singlesOf,
  sizesOf,
} from './shape.ts';
import type { Subject } from './subject.ts';

const SUBJECTS: Readonly<Record<string, () => Subject>> = {
  ours: () => new Ours(),
  binding: () => new RocksBinding(),
  lmdb: () => new Lmdb(),
};
const SAMPLE = 5000;
/** The number of keys, and of reads of each kind, in the warm-up. */
const WARM_UP = 50_000;
const WARM_UP_BYTES = 16 * MIB;
/** A pause for the compiler and garbage collector threads to finish earlier work. */
const REST_MS = 300;
/** Only the second half of the passes is measured. */
const CHURN_PASSES = 6;
/** A scan is repeated for this long, and runs at least once. */
const SCAN_US = 300_000;

class Measurement {
  readonly #subject: Subject;
  readonly #shape: Shape;
  readonly #directory: string;
  readonly #random = new Prng(7);
  readonly #value: Buffer;
  readonly #rows: Record<string, { cpuUs: number; p99Ms: number }> = {};
  readonly #notes: Record<string, number> = {};
  readonly #startRssMib = process.memoryUsage.rss() / MIB;

  constructor(subject: Subject, shape: Shape, directory: string) {
    this.#subject = subject;
    this.#shape = shape;
    this.#directory = directory;
    this.#value = Buffer.alloc(shape.valueBytes, 'v');
  }

  async run(): Promise<Measured> {
    return this.#shape.kind === 'churn' ? await this.#churn() : await this.#speed();
  }

  async #speed(): Promise<Measured> {
    const { keys } = this.#shape;
    const subject = this.#subject;
    const sizes = sizesOf(this.#shape);
    await this.#warmUp();
    await subject.open(join(this.#directory, 'sequential'), this.#shape, sizes);
    await this.#fill('insert-sequential-100', inOrder(keys), BATCH);
    await subject.close();
    rmSync(join(this.#directory, 'sequential'), { recursive: true });
    await this.#warmUp();
    await subject.open(join(this.#directory, 'random'), this.#shape, sizes);
    await this.#fill('insert-100', this.#draw(keys), BATCH);
    await this.#fill('overwrite-100', this.#draw(keys), BATCH);
    await this.#fill('insert-1', this.#draw(singlesOf(this.#shape)), 1);
    if (this.#isLarge) this.#noteWritten('random', 2 * keys + singlesOf(this.#shape));
    await subject.compact();
    await this.#reads(readsOf(this.#shape));
    await subject.close();
    await subject.open(join(this.#directory, 'random'), this.#shape, coldSizesOf(this.#shape));
    const coldReads = coldReadsOf(this.#shape);
    // An unmeasured pass fills the cache, as in db_bench.
    for (const number of this.#draw(coldReads)) await subject.get(number);
    await this.#each('get-cold', coldReads, (number) => subject.get(number));
    await subject.close();
    return { rows: this.#rows, notes: this.#notes };
  }

  get #isLarge(): boolean {
    return this.#shape.kind === 'large';
  }

  /**
   * Warms up, because late compilation would count as the engine's cost. Garbage is collected first, so that earlier
   * engines do not count toward the next one's memory; V8 then discards the compiled code of classes without instances.
   */
  async #warmUp(): Promise<void> {
    globalThis.gc?.();
    const subject = this.#subject;
    const directory = join(this.#directory, 'warm-up');
    const keys = Math.min(WARM_UP, this.#shape.keys, Math.ceil(WARM_UP_BYTES / rowBytes(this.#shape)));
    const draw = (): Uint32Array => Uint32Array.from({ length: WARM_UP }, () => this.#random.int(0, keys));
    if (keys < WARM_UP) {
      // Too few large rows would fit for a warm-up.
      await subject.open(directory, this.#shape, sizesOf(this.#shape));
      const value = this.#value.subarray(0, WARM_UP_BYTES / WARM_UP);
      const others = Uint32Array.from({ length: 2 * WARM_UP }, () => this.#random.int(0, 2 * WARM_UP));
      for (const numbers of [inOrder(WARM_UP), others]) await this.#write(numbers, BATCH, undefined, value);
      await subject.close();
      rmSync(directory, { recursive: true });
    }
    await subject.open(directory, this.#shape, sizesOf(this.#shape));
    // Sequential keys take a different code path than random keys.
    await this.#write(inOrder(keys), BATCH);
    await this.#write(draw().subarray(0, keys), BATCH);
    await subject.compact();
    for (const number of draw()) {
      await subject.get(number);
      await subject.get(number, 0x31);
      await subject.seek(number);
    }
    await subject.close();
    // So do blocks that miss the cache.
    await subject.open(directory, this.#shape, {
      ...sizesOf(this.#shape),
      cacheBytes: (keys * rowBytes(this.#shape)) / 4,
    });
    for (const number of draw()) await subject.get(number);
    await subject.close();
    rmSync(directory, { recursive: true });
  }

  async #reads(count: number): Promise<void> {
    const subject = this.#subject;
    // An unmeasured pass fills the cache.
    await subject.scan(false);
    await this.#each('get-hot', count, (number) => subject.get(number));
    await this.#each('get-missing', count, (number) => subject.get(number, 0x31));
    await this.#each('seek', count, (number) => subject.seek(number));
    for (const reverse of [false, true]) {
      const name = reverse ? 'scan-reverse' : 'scan-forward';
      await subject.scan(reverse);
      let rows = 0;
      let cpu = 0;
      while (cpu < SCAN_US) cpu += await cpuOf(async () => void (rows += await subject.scan(reverse)));
      this.#found(name, cpu / rows, 0);
    }
  }

  /**
   * The first pass starts threads and compiles code, which takes longer than the work, so its time is only a note.
   * Memory is measured in the first pass.
   */
  async #churn(): Promise<Measured> {
    const subject = this.#subject;
    const directory = join(this.#directory, 'churn');
    const passes: number[] = [];
    for (let pass = 0; pass < CHURN_PASSES; pass++) {
      await subject.open(directory, this.#shape, sizesOf(this.#shape));
      const all = this.#draw(this.#shape.keys * CHURN_ROUNDS);
      const cpu = await cpuOf(async () => {
        await this.#write(all, BATCH);
        await subject.settle();
      });
      passes.push(cpu / all.length);
      if (pass === 0) this.#noteWritten('churn', all.length);
      await subject.close();
      rmSync(directory, { recursive: true });
    }
    this.#notes['firstPassUs'] = passes[0] as number;
    this.#found('fill', median(passes.slice(CHURN_PASSES / 2)), 0);
    return { rows: this.#rows, notes: this.#notes };
  }

  /** Records amplification and memory after `rows` randomly drawn rows were written. */
  #noteWritten(directory: string, rows: number): void {
    const { memtableBytes, cacheBytes } = sizesOf(this.#shape);
    const written = this.#subject.writtenBytes();
    if (written !== undefined) this.#notes['writeAmplification'] = written / (rows * rowBytes(this.#shape));
    const live = drawnOf(this.#shape, rows) * rowBytes(this.#shape);
    this.#notes['spaceAmplification'] = directoryBytes(join(this.#directory, directory)) / live;
    this.#notes['peakRssMib'] = process.resourceUsage().maxRSS / 1024;
    this.#notes['startRssMib'] = this.#startRssMib;
    const limitBytes = limitOf(sizesOf(this.#shape));
    this.#notes['limitMib'] = limitBytes / MIB;
    this.#notes['peakOfLimit'] = (this.#notes['peakRssMib'] * MIB) / limitBytes;
    // At most five memtables wait for a flush; see `breathe`.
    this.#notes['memtablesMib'] = (6 * memtableBytes) / MIB;
    this.#notes['cacheMib'] = cacheBytes / MIB;
  }

  #found(name: string, cpuUs: number, p99Ms: number): void {
    this.#rows[name] = { cpuUs, p99Ms };
    if (this.#isLarge) console.error(`  ${name}: ${cpuUs.toPrecision(3)} us`);
  }

  async #fill(name: string, numbers: Uint32Array, batch: number): Promise<void> {
    const delays: number[] = [];
    await setTimeout(REST_MS);
    const cpu = await cpuOf(async () => {
      await this.#write(numbers, batch, delays);
      if (this.#isLarge) await this.#subject.settle();
    });
    this.#found(name, cpu / numbers.length, quantile(delays, 0.99));
  }

  /**
   * `delays` receives the latencies of the last batches. Extra rows written only for timing would be flushed and
   * compacted at the expense of the next measurement.
   */
  async #write(numbers: Uint32Array, batch: number, delays?: number[], value = this.#value): Promise<void> {
    const pause = Math.max(batch, Math.floor((256 * 1024) / rowBytes(this.#shape) / batch) * batch);
    for (let i = 0; i < numbers.length; i += batch) {
      const isTimed = delays !== undefined && i >= numbers.length - SAMPLE;
      const start = isTimed ? performance.now() : 0;
      this.#subject.write(numbers, i, Math.min(i + batch, numbers.length), value);
      if (isTimed) delays.push(performance.now() - start);
      if (i % pause === 0) await this.#subject.breathe();
    }
  }

  /** Measures runs of `count` reads, drawing new keys for each run. */
  async #each(name: string, count: number, one: (number: number) => unknown): Promise<void> {
    for (const number of this.#draw(count / 10)) await one(number);
    let reads = 0;
    let cpu = 0;
    for (; cpu < READ_SECONDS * 1e6; reads += count) {
      const numbers = this.#draw(count);
      cpu += await cpuOf(async () => {
        for (let i = 0; i < count; i++) {
          const pending = one(numbers[i] as number);
          if (pending instanceof Promise) await pending;
        }
      });
    }
    const delays: number[] = [];
    for (const number of this.#draw(Math.min(SAMPLE, count))) {
      const start = performance.now();
      await one(number);
      delays.push(performance.now() - start);
    }
    this.#found(name, cpu / reads, quantile(delays, 0.99));
  }

  #draw(count: number): Uint32Array {
    return Uint32Array.from({ length: count }, () => this.#random.int(0, this.#shape.keys));
  }
}

function inOrder(keys: number): Uint32Array {
  return Uint32Array.from({ length: keys }, (_, i) => i);
}

async function cpuOf(work: () => Promise<void>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const used = process.cpuUsage(before);
  return used.user + used.system;
}

const [subjectName = '', shapeName = '', directory = ''] = process.argv.slice(2);
const subject = SUBJECTS[subjectName]?.();
const shape = shapes().find(({ name }) => name === shapeName);
if (subject === undefined || shape === undefined) throw new Error('usage: measure.ts SUBJECT SHAPE DIRECTORY');
try {
  console.log(JSON.stringify(await new Measurement(subject, shape, directory).run()));
} catch (error) {
  if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error;
  process.exitCode = NOT_INSTALLED;
}
