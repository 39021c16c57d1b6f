/** Emits a process warning for the application's author. Node prints it to standard error and notifies listeners. */
export function warnProgram(text: string): void {
  process.emitWarning(text, 'TesseraWarning');
}
