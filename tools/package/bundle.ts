/**
 * Builds the JavaScript of the published package and of the single executable.
 *
 * esbuild bundles the workspace into a few files, because loading hundreds of small modules slows down startup. Worker
 * threads and helper jobs are loaded by URL (`import.meta.url`). Each of them gets its own file, named after its path,
 * and the URL in the code is rewritten to that name. All files share one set of chunks, so a class has the same
 * identity through every entry point.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, posix, relative, sep } from 'node:path';
import { type BuiltConsole, buildConsole } from '@tessera/dashboard/build';
import { type BuildOptions, build, type Plugin, transformSync } from 'esbuild';
import { filesMatching, isTest, ROOT, readText } from '../house.ts';
import { mergedChunks } from './chunks.ts';
import { restoreConstants } from './constants.ts';
import { checkOwnCopies } from './own-copies.ts';
import { replaceSourceMaps } from './source-index.ts';
import { readSourceMaps } from './source-map.ts';

const PROGRAM = 'packages/cli/src/main.ts';
/** The first line of every file, so that `runtime.ts` runs before all other code. */
const BANNER = "import { tesseraBuildUrl, tesseraRequire } from './runtime.js'; const require = tesseraRequire;";
/** The built-in modules from which we import names that unsupported versions of Node.js lack. */
const RECENT_BUILT_INS = /^(node:)?(module|zlib)$|^node:sea$/;
/** Importing a built-in module evaluates its lazy properties, such as Web Crypto and the root certificates. */
const COSTLY_BUILT_INS = /^node:(crypto|tls|util|v8)$/;

export interface Bundle {
  readonly outDir: string;
  /** The source files of the entry points other than the CLI, by the name of the built file. */
  readonly faces: Readonly<Record<string, string>>;
  /** Packages that are installed separately instead of being bundled. */
  readonly external: readonly string[];
  /** An esbuild target. */
  readonly target: string;
}

/** `packages/env/src/node/helper.worker.ts` becomes `env-node-helper.worker`. */
function entryName(path: string): string {
  return path
    .replace(/^packages\//, '')
    .replace(/\/src\//, '-')
    .replace(/\.ts$/, '')
    .replaceAll('/', '-');
}

/** Finds the modules that are loaded by URL. */
function addressed(): Map<string, string> {
  const found = new Map<string, string>();
  for (const path of filesMatching('packages/*/src/**/*.ts')) {
    if (isTest(path)) continue;
    const text = readText(path);
    if (/module: import\.meta\.url/.test(text)) found.set(path, entryName(path));
    for (const [, file = ''] of text.matchAll(/new URL\('(\.[^']+\.ts)', import\.meta\.url\)/g)) {
      const target = posix.join(posix.dirname(path), file);
      found.set(target, entryName(target));
    }
  }
  return found;
}

/** Rewrites the URLs of source files to those of the built files. */
function builtAddresses(entries: ReadonlyMap<string, string>): Plugin {
  const urlOf = (path: string): string => {
    const name = entries.get(path);
    if (name === undefined) throw new Error(`${path} is loaded by its address, but is no entry`);
    return `new URL('./${name}.js', tesseraBuildUrl)`;
  };
  return {
    name: 'built-addresses',
    setup(builder) {
      builder.onLoad({ filter: /packages[\\/][^\\/]+[\\/]src[\\/].*\.ts$/ }, ({ path: file }) => {
        const path = relative(ROOT, file).replaceAll(sep, '/');
        const text = readFileSync(file, 'utf8');
        if (!text.includes('import.meta')) return undefined;
        const contents = text
          // Lazily loaded modules are bundled too, unless they are external.
          .replaceAll('createRequire(import.meta.url)(', 'require(')
          .replace(/module: import\.meta\.url/g, () => `module: ${urlOf(path)}.href`)
          .replace(/new URL\('(\.[^']+\.ts)', import\.meta\.url\)/g, (_, to: string) =>
            urlOf(posix.join(posix.dirname(path), to)),
          );
        return { contents, loader: 'ts' };
      });
    },
  };
}

/**
 * Loads recent and costly built-in modules with `require`. Node resolves all imported names before it runs any code, so
 * a missing name would cause a SyntaxError instead of the message of `runtime.ts`.
 */
const LATE_BUILT_INS: Plugin = {
  name: 'late-built-ins',
  setup(builder) {
    for (const filter of [RECENT_BUILT_INS, COSTLY_BUILT_INS]) {
      builder.onResolve({ filter }, ({ path, kind }) =>
        kind === 'import-statement' ? { path, namespace: 'built-in' } : undefined,
      );
    }
    builder.onLoad({ filter: /./, namespace: 'built-in' }, ({ path }) => ({
      contents: `module.exports = require('${path}');`,
    }));
  },
};

/** The index of prom-client loads node:http and OpenTelemetry, which an embedded database does not need. */
const LEAN_PROM_CLIENT: Plugin = {
  name: 'lean-prom-client',
  setup(builder) {
    const classes = ['Counter', 'Gauge', 'Histogram', 'Registry'];
    const contents = [
      ...classes.map((name) => `export const ${name} = require('./lib/${name.toLowerCase()}');`),
      "export const collectDefaultMetrics = (config) => require('./lib/defaultMetrics')(config);",
    ].join('\n');
    builder.onLoad({ filter: /prom-client[\\/]index\.js$/ }, () => ({ contents }));
    // prom-client uses this package only for exemplars, which are off.
    builder.onLoad({ filter: /@opentelemetry[\\/]api[\\/]/ }, () => ({ contents: '' }));
  },
};

/** The AWS SDK imports this parser of user agents only in browsers. */
const NO_BOWSER: Plugin = {
  name: 'no-bowser',
  setup(builder) {
    builder.onLoad({ filter: /node_modules[\\/]bowser[\\/]/ }, () => ({ contents: '' }));
  },
};

/** Replaces the module that builds the console with the prebuilt console. */
function builtConsole(built: BuiltConsole): Plugin {
  return {
    name: 'built-console',
    setup(builder) {
      builder.onLoad({ filter: /packages[\\/]dashboard[\\/]src[\\/]build\.ts$/ }, () => ({
        contents: `export const buildConsole = async () => (${JSON.stringify({ files: built.files })});`,
        loader: 'js',
      }));
    },
  };
}

export async function bundle({ outDir, faces, external, target }: Bundle): Promise<void> {
  const entries = addressed();
  entries.set(PROGRAM, 'main');
  for (const [name, path] of Object.entries(faces)) entries.set(path, name);
  const console = await buildConsole();
  const plugins = [builtConsole(console), builtAddresses(entries), LATE_BUILT_INS, LEAN_PROM_CLIENT, NO_BOWSER];
  const options = {
    absWorkingDir: ROOT,
    entryPoints: [...entries].map(([path, name]) => ({ in: path, out: name })),
    outdir: outDir,
    // Chunks must be in the same directory as the entries, because any of them may load a module by relative URL.
    chunkNames: 'chunk-[hash]',
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    // Unused code can be dropped only from ES modules. This removes a third of the AWS SDK.
    mainFields: ['module', 'main'],
    target,
    external: [...external],
    banner: { js: BANNER },
    // This saves a third of the size. Names are kept and lines are short, so stack traces remain useful.
    minifyWhitespace: true,
    lineLimit: 160,
    // A single character beyond Latin-1 would make V8 decode and store the whole file with two bytes per character.
    charset: 'ascii',
    legalComments: 'none',
    sourcemap: 'external',
    sourcesContent: false,
    metafile: true,
    logLevel: 'warning',
  } satisfies BuildOptions;
  const first = await build({ ...options, plugins, write: false, sourcemap: false });
  const { metafile } = await build({ ...options, plugins: [mergedChunks(first.metafile), ...plugins] });
  const maps = readSourceMaps(outDir);
  restoreConstants(outDir, maps);
  const copied = [...maps.keys()].map((name) => checkOwnCopies(readFileSync(join(outDir, name), 'utf8')));
  if (!copied.some((count) => count > 0)) throw new Error('the check of ownCopies found no call in the built files');
  replaceSourceMaps(outDir, maps);
  const runtime = transformSync(readText('tools/package/runtime.ts'), { loader: 'ts' });
  writeFileSync(join(outDir, 'runtime.js'), runtime.code);
  writeLicences(outDir, [...Object.keys(metafile.inputs), ...console.inputs]);
}

/** Writes the licences of the bundled packages. Packages with the same text share one copy of it. */
function writeLicences(outDir: string, inputs: readonly string[]): void {
  const packages = new Set(inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []));
  const licences = [...packages].sort().map((path) => {
    // A few packages of the AWS SDK omit the licence file that all of them share.
    const owner = path.replace(/@aws-sdk\/[^/]+$/, '@aws-sdk/client-s3');
    const [licence] = filesIn(owner, /^licen[cs]e/i);
    if (licence === undefined) throw new Error(`${path} has no licence file`);
    return { name: path.replace(/^.*node_modules\//, ''), text: readText(`${owner}/${licence}`).trim() };
  });
  const texts = [...new Set(licences.map(({ text }) => text))].map((text) => {
    const names = licences.filter((licence) => licence.text === text).map(({ name }) => name);
    return `${names.join('\n')}\n\n${text}\n`;
  });
  writeFileSync(join(outDir, 'LICENSES.txt'), texts.join(`\n${'-'.repeat(80)}\n\n`));
}

function filesIn(path: string, name: RegExp): string[] {
  return readdirSync(join(ROOT, path)).filter((file) => name.test(file));
}
