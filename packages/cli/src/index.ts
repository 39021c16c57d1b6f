/** The package entry point. It exposes the CLI as a function, for tests and for applications that embed it. */
export { createProgram, runCli } from './cli.ts';
export { terminal } from './common/terminal.ts';
