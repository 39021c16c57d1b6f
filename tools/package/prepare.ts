/**
 * npm runs this script for `npm pack`, `npm publish`, and installs from a git URL. It also runs it after `npm ci` in a
 * checkout, where the build is not needed and is skipped.
 */
const { npm_command: command = '', INIT_CWD: calledFrom } = process.env;
const installsCheckout = ['ci', 'install'].includes(command) && calledFrom === process.cwd();
if (!installsCheckout) await import('./build.ts');

export {};
