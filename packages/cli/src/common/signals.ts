/** Handles Ctrl-C and SIGTERM. The first signal requests a graceful shutdown, and the second kills the process. */

const IS_WINDOWS = process.platform === 'win32';
/** Windows never delivers SIGTERM. It reports Ctrl-Break as SIGBREAK, and a closing console window as SIGHUP. */
const STOP_SIGNALS: readonly NodeJS.Signals[] = IS_WINDOWS ? ['SIGINT', 'SIGBREAK', 'SIGHUP'] : ['SIGINT', 'SIGTERM'];

/** The IPC message with which a parent process requests a graceful shutdown. On Windows, SIGTERM is a hard kill. */
export const STOP_MESSAGE = 'stop';

/**
 * Terminates the process through the signal's default action. Unlike `process.exit`, this does not wait for pending
 * disk operations, which can hang on an unavailable file system.
 */
export function endAtOnce(signal: NodeJS.Signals): void {
  process.removeAllListeners(signal);
  process.kill(process.pid, IS_WINDOWS ? 'SIGKILL' : signal);
  // PID 1 in a container ignores the default action and gets here.
  process.exit(signal === 'SIGINT' ? 130 : 143);
}

/** Resolves with the signal's name on the first signal that requests a shutdown. */
export function stopSignal(): Promise<NodeJS.Signals> {
  return new Promise((resolve) => {
    let asked = false;
    const onSignal = (signal: NodeJS.Signals): void => {
      if (asked) endAtOnce(signal);
      asked = true;
      resolve(signal);
    };
    for (const signal of STOP_SIGNALS) process.on(signal, onSignal);
  });
}

/** Calls `reopen` on SIGHUP, which logrotate sends after it has renamed a log file. Windows has no such signal. */
export function onReopenSignal(reopen: () => void): void {
  if (!IS_WINDOWS) process.on('SIGHUP', reopen);
}
