/** A logger for events that a remote caller can trigger at will, so that bad requests cannot fill the disk. */
import type { LogFields, LogFunction, Logger } from './logger.ts';

const WINDOW_MS = 10_000;
/** Enough to show several distinct faults that occur together. */
const LINES_PER_WINDOW = 10;

/**
 * Passes on at most ten lines in ten seconds, over all levels except debug. The first line after a gap carries the
 * number of dropped lines in the field `suppressed`.
 */
export function throttledLog(log: Logger, clock: { monotonicMs(): number }): Logger {
  let windowStartMs = Number.NEGATIVE_INFINITY;
  let linesLeft = 0;
  let suppressed = 0;
  const throttle = (target: Logger, level: 'info' | 'warn' | 'error'): LogFunction => {
    return (message: string, fields?: LogFields): void => {
      const nowMs = clock.monotonicMs();
      if (nowMs - windowStartMs >= WINDOW_MS) {
        windowStartMs = nowMs;
        linesLeft = LINES_PER_WINDOW;
      }
      if (linesLeft === 0) {
        suppressed++;
        return;
      }
      linesLeft--;
      target[level]?.(message, suppressed === 0 ? fields : { ...fields, suppressed });
      suppressed = 0;
    };
  };
  const wrap = (target: Logger): Logger => ({
    get debug() {
      return target.debug?.bind(target);
    },
    info: throttle(target, 'info'),
    warn: throttle(target, 'warn'),
    error: throttle(target, 'error'),
    child: (fields) => wrap(target.child(fields)),
  });
  return wrap(log);
}
