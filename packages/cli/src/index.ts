/** The face of the package: the program as a function, for tests and for other programs that embed it. */
export { createProgram, runCli } from './cli.ts';
export { SERVER_FLAGS } from './v8-flags.ts';
