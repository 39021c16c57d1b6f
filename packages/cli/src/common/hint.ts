/** Builds `tessera` command lines that the user can run unchanged from the current directory. */
import { existsSync, realpathSync } from 'node:fs';
import { basename, delimiter, dirname, join, relative, sep } from 'node:path';
import { isSea } from 'node:sea';
import { impliedCommand } from './server-names.ts';

/** Describes how the process was started. */
export interface Invocation {
  /** The Node command as typed: `node` or a path. Undefined for the single executable, which includes Node. */
  readonly node: string | undefined;
  /** The file that Node was given, or the executable as typed. */
  readonly script: string;
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** The entry script, relative to the root of a checkout. */
const SCRIPT = join('packages', 'cli', 'bin', 'tessera.js');
/** Hints use our package name, because `npx` installs whichever package has the name of a command it cannot find. */
const PACKAGE = 'tessera-kv';

/** Returns the shell command line that runs `tessera` with `args`. */
export function commandLine(args: readonly string[], invocation = ownInvocation()): string {
  return [programName(invocation), ...args.map(quoted)].join(' ');
}

function ownInvocation(): Invocation {
  return {
    node: isSea() ? undefined : process.argv0,
    script: process.argv[1] ?? '',
    cwd: process.cwd(),
    env: process.env,
  };
}

/** Returns the command that starts `tessera` the way the user started it, relative to the user's directory. */
export function programName({ node, script, cwd, env }: Invocation = ownInvocation()): string {
  // `tikv-server` and `pd-server` take no command.
  if (impliedCommand(script) !== undefined) return 'tessera';
  if (node === undefined) return quoted(script);
  const { npm_package_json: manifest = '', INIT_CWD: userDirectory = cwd, PATH: path = '' } = env;
  const name = basename(script);
  const directory = dirname(script);
  // npm and npx add directories to `PATH` that the user's shell does not have.
  const byNpm = env['npm_lifecycle_event'] !== undefined;
  if (byNpm && directory.endsWith(join('node_modules', '.bin'))) {
    return `npx ${existsSync(join(directory, PACKAGE)) ? PACKAGE : name}`;
  }
  if (byNpm && script === join(dirname(manifest), SCRIPT) && manifestFor(userDirectory) === manifest) {
    return 'npm run -s tessera --';
  }
  if (!name.includes('.') && path.split(delimiter).includes(directory)) return name;
  const near = relative(userDirectory, script);
  return `${quoted(node)} ${quoted(near.startsWith(`..${sep}..`) ? script : near)}`;
}

/** Returns the nearest package.json at or above `directory`, which is the one that npm uses. */
function manifestFor(directory: string): string | undefined {
  for (let at = directory; ; at = dirname(at)) {
    const manifest = join(at, 'package.json');
    if (existsSync(manifest)) return realpathSync(manifest);
    if (at === dirname(at)) return undefined;
  }
}

function quoted(word: string): string {
  // cmd.exe has no single quotes, and a backslash is an ordinary character on Windows.
  if (sep === '\\') return /^[\w+=:./\\-]+$/.test(word) ? word : `"${word.replaceAll('"', '""')}"`;
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
