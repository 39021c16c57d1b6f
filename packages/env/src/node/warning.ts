/** Warnings for the author of an application. */
import { visible } from '@tessera/base';

/** Emits a process warning for the application's author. Node prints it to standard error and notifies listeners. */
export function warnProgram(text: string): void {
  process.emitWarning(visible(text), 'TesseraWarning');
}

/** Suppresses Node's warning about an experimental feature that `use` calls, because users cannot act on it. */
export function withoutWarnings<T>(use: () => T): T {
  const { emitWarning } = process;
  process.emitWarning = () => undefined;
  try {
    return use();
  } finally {
    process.emitWarning = emitWarning;
  }
}
