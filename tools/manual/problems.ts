/**
 * Checks the manual against the code. Links must resolve, commands and npm scripts must exist, and TypeScript snippets
 * must be complete examples, which run as tests. The manual must mention every command and error code, and
 * docs/reference must match the output of `npm run docs`.
 */
import { Script } from 'node:vm';
import { exists, filesMatching, isTest, readText } from '../house.ts';
import { commandChecker, commandLines, unnamedCommands } from './commands.ts';
import { brokenLinks } from './links.ts';
import { codeBlocks, GENERATED_NOTE } from './markdown.ts';
import { monitoringProblems } from './monitoring.ts';
import { referencePages } from './reference.ts';

const ERRORS = 'docs/reference/errors.md';
/** The manual imports the published package, whereas the examples import workspace packages. */
const PUBLISHED = [
  ["'tessera-kv/backup'", "'@tessera/backup/program'"],
  ["'tessera-kv/embedded'", "'@tessera/embedded'"],
  ["'tessera-kv/kv'", "'@tessera/kv'"],
  ["'tessera-kv/keyv'", "'@tessera/kv/keyv'"],
  ["'tessera-kv/level'", "'@tessera/kv/level'"],
  ["'tessera-kv/server'", "'../tools/package/server.ts'"],
  ["'tessera-kv'", "'@tessera/client'"],
] as const;

/** Returns all problems, each as `path:line: problem`. */
export async function manualProblems(): Promise<string[]> {
  const pages = filesMatching('*.md', 'docs/**/*.md').map((path) => ({ path, text: readText(path) }));
  const writtenByHand = pages.filter(({ text }) => !text.startsWith(GENERATED_NOTE)).map(({ text }) => text);
  return [
    ...brokenLinks(),
    ...pages.flatMap(({ path, text }) => registryCommands(path, text)),
    ...(await refusedCommands(pages)),
    ...(await unnamedCommands(writtenByHand.join('\n'))).map((name) => `docs: no page says when to use \`${name}\``),
    ...pages.flatMap(({ path, text }) => [...foreignCode(path, text), ...missingScripts(path, text)]),
    ...errorCodeProblems(readText(ERRORS)),
    ...(await stalePages()),
    ...monitoringProblems(),
  ];
}

/** Reports npm scripts that a page mentions but package.json does not define. */
export function missingScripts(path: string, text: string): string[] {
  const { scripts } = JSON.parse(readText('package.json')) as { readonly scripts: Readonly<Record<string, string>> };
  return text
    .split('\n')
    .flatMap((line, i) =>
      [...line.matchAll(/\bnpm run (?:-s )?([\w:-]+)/g)]
        .filter(([, name = '']) => !Object.hasOwn(scripts, name))
        .map(([command]) => `${path}:${i + 1}: ${command}: no such script`),
    );
}

/** Reports commands that would fetch an unrelated package from the registry, because ours is not published. */
export function registryCommands(path: string, text: string): string[] {
  const command = /\b(?:npx|npm (?:install|i)(?: -\S+)*) tessera(?:-kv)?(?![\w-])/;
  return text
    .split('\n')
    .flatMap((line, i) => (command.test(line) ? [`${path}:${i + 1}: may fetch another package`] : []));
}

interface Page {
  readonly path: string;
  readonly text: string;
}

export async function refusedCommands(pages: readonly Page[]): Promise<string[]> {
  const refusalOf = await commandChecker();
  const refused: string[] = [];
  for (const { path, text } of pages) {
    for (const command of commandLines(text)) {
      const why = await refusalOf(command);
      if (why !== undefined) refused.push(`${path}:${command.line}: tessera ${command.args.join(' ')}: ${why}`);
    }
  }
  return refused;
}

/**
 * Reports snippets that are not the complete example named above them, or would not run as shown. A `ts` block must also
 * run as an `.mjs` file. A `typescript` block may have types.
 */
export function foreignCode(path: string, text: string): string[] {
  const lines = (code: string): string => code.replace(/^ +/gm, '');
  return codeBlocks(text).flatMap(({ language, source = '', text: code, line }) => {
    if (language !== 'ts' && language !== 'typescript') return [];
    if (!source.startsWith('examples/') || !exists(source))
      return [`${path}:${line}: code without its example above it`];
    const shown = PUBLISHED.reduce((all, [name, ours]) => all.replaceAll(name, ours), code);
    const program = readText(source).replace(/^\/\*\*.*?\*\/\n/s, '');
    if (lines(program) !== lines(shown)) return [`${path}:${line}: is not the complete program ${source}`];
    return language === 'typescript' || isPlainJavaScript(code)
      ? []
      : [`${path}:${line}: has types, so it does not run as an .mjs file`];
  });
}

/** Compiles the code without running it. */
export function isPlainJavaScript(code: string): boolean {
  try {
    new Script(`async () => {${code.replace(/^import \{[\w, \n]+\} from .*$/gm, '')}}`);
    return true;
  } catch {
    return false;
  }
}

/** Reports error codes that appear only in the source or only on the page. */
export function errorCodeProblems(page: string): string[] {
  const code = /\b(?:KV|PD|Client|CLI|Embedded|Text)(?::[A-Za-z]+)+/g;
  const inPage = new Set([...page.matchAll(code)].map(([found]) => found));
  const sources = filesMatching('packages/*/src/**/*.ts').filter((path) => !isTest(path));
  const inSource = new Set(
    sources
      // A code that ends with a system error name is built in a template literal.
      .flatMap((path) =>
        [...readText(path).matchAll(/['`]((?:\w+:)+[A-Za-z]+)(?:'|:\$)/g)].map(([, found = '']) => found),
      )
      .filter((found) => found.replace(code, '') === ''),
  );
  return [
    ...[...inSource].filter((found) => !inPage.has(found)).map((missing) => `${ERRORS}: lacks ${missing}`),
    ...[...inPage].filter((found) => !inSource.has(found)).map((gone) => `${ERRORS}: no error has the code ${gone}`),
  ];
}

async function stalePages(): Promise<string[]> {
  return [...(await referencePages())]
    .filter(([path, text]) => !exists(path) || readText(path) !== text)
    .map(([path]) => `${path}: is out of date, run \`npm run docs\``);
}
