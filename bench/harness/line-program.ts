/** A child process that responds to each line of its input with one line, and exits when its input closes. */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';

export class LineProgram implements Disposable {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #lines: AsyncIterator<string>;

  private constructor(program: string, args: readonly string[]) {
    this.#child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  /** Resolves when the program has printed its first line. */
  static async start(program: string, args: readonly string[]): Promise<LineProgram> {
    const started = new LineProgram(program, args);
    await started.#nextLine();
    return started;
  }

  get pid(): number {
    return this.#child.pid ?? -1;
  }

  request(line: string): Promise<string> {
    this.#child.stdin.write(`${line}\n`);
    return this.#nextLine();
  }

  async #nextLine(): Promise<string> {
    const { done, value } = await this.#lines.next();
    if (done === true) throw new Error(`${this.#child.spawnfile} has exited`);
    return value;
  }

  [Symbol.dispose](): void {
    this.#child.kill();
  }
}
