/** Handles Ctrl-C and SIGTERM. The first signal requests a graceful shutdown, and the second kills the process. */

/**
 * Terminates the process through the signal's default action. Unlike `process.exit`, this does not wait for pending
 * disk operations, which can hang on an unavailable file system.
 */
export function endAtOnce(signal: NodeJS.Signals): void {
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
  // PID 1 in a container ignores the default action and gets here.
  process.exit(signal === 'SIGINT' ? 130 : 143);
}

/** Resolves with the signal's name on the first SIGINT or SIGTERM. */
export function stopSignal(): Promise<NodeJS.Signals> {
  return new Promise((resolve) => {
    let asked = false;
    const onSignal = (signal: NodeJS.Signals): void => {
      if (asked) endAtOnce(signal);
      asked = true;
      resolve(signal);
    };
    process.on('SIGINT', onSignal);
    process.on('SIGTERM', onSignal);
  });
}
