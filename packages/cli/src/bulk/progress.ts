/** The progress bar of a long command. It is shown only if standard error is a terminal. */
import { formatSize } from '@tessera/base';
import { SingleBar } from 'cli-progress';

export interface ProgressReport {
  readonly done: number;
  readonly total: number;
  readonly bytes: number;
}

export interface ProgressBar {
  update(step: ProgressReport): void;
  stop(): void;
}

export function progressBar(what: string): ProgressBar {
  if (process.stderr.isTTY !== true) return { update: () => {}, stop: () => {} };
  const format = `${what} [{bar}] {percentage}%  {value}/{total}  {size}  {duration_formatted}  ETA {eta_formatted}`;
  const bar = new SingleBar({ format, stream: process.stderr, clearOnComplete: true, hideCursor: true, etaBuffer: 50 });
  let isShown = false;
  return {
    update: ({ done, total, bytes }) => {
      const fields = { size: formatSize(bytes) };
      if (isShown) {
        bar.setTotal(total);
        bar.update(done, fields);
      } else bar.start(total, done, fields);
      isShown = true;
    },
    stop: () => {
      if (isShown) bar.stop();
    },
  };
}
