/**
 * Repository rules that the linter cannot express. `biome.json` has the other rules: no ambient time or I/O, and file
 * names. `node tools/tidy.ts` lists the violations.
 */
import { basename } from 'node:path';
import { SINCE } from '@tessera/base';
import { exists, filesMatching, isTest, readPackages, readText, sourceFiles } from './house.ts';

/** Assembled from fragments, so that this file does not violate its own rule. */
const UNFINISHED = new RegExp(`\\b(${['TO' + 'DO', 'FIX' + 'ME', 'X'.repeat(3)].join('|')})\\b`);

/** Paraphrases of standard terms. Character classes keep this file from violating its own rule. */
const PARAPHRASES = /\b([a]new|[s]omebody|[w]hoever|for[ ](good|ever)|processor[ ]time|broken[ ]off|under[ ]way)\b/i;
const USE_STANDARD_TERM = 'use the standard term; see the writing style in CONTRIBUTING.md';

/** Lines that no file may have. */
const FORBIDDEN: readonly { readonly pattern: RegExp; readonly why: string; readonly except?: RegExp }[] = [
  { pattern: UNFINISHED, why: 'unfinished work is an issue, not a comment' },
  {
    pattern: /https?:\/\/registry\./,
    why: 'addresses of registries belong to the user’s npm configuration',
  },
  {
    pattern: /\bMath\.random\(/,
    why: 'randomness comes from the Random port',
    except: /^packages\/(env\/src\/node|cli)\/|^(tools|tests|bench|examples)\/|\.test\.ts$/,
  },
  { pattern: /\.(toLocale\w+|localeCompare)\(/, why: 'behaviour must not depend on the locale' },
  {
    pattern: /\bglobalThis\b/,
    why: 'ambient things come through the ports',
    except: /^(tools|tests|bench|examples)\/|\.test\.ts$/,
  },
  {
    pattern: /\bRaftStore\b/,
    why: 'this class exposes its peers; use openRaftStore and RaftStoreApi',
    except: /^(?!packages\/)|^packages\/raftstore\//,
  },
  { pattern: PARAPHRASES, why: USE_STANDARD_TERM },
  {
    pattern: /\b([d]earer|[m]end(s|ed)?)\b/i,
    why: USE_STANDARD_TERM,
    // These files have identifiers with such names.
    except:
      /^(bench\/macro\/threads|sim\/\w+\/(cluster|product-cluster|sim-disk|simulation)|tests\/crash\/raft-log\.test)\.ts$/,
  },
  {
    pattern: /(\/\*\*|\|) (Of|And|Or) /,
    why: 'a description must be understandable on its own',
  },
  {
    pattern: /\b(interface KeyRange|function (successor|hexOf))\b/,
    why: 'use KeyRange, successor or toHex of @tessera/base',
    // The console's code in the browser imports no package.
    except: /^packages\/(base|proto|dashboard\/app)\/|\/testing\/|^tools\/tidy/,
  },
  {
    pattern: /\bendKey\??: (string|Uint8Array) \| undefined/,
    why: 'an unbounded end key is empty, not undefined',
    except: /^packages\/(engine|proto)\//,
  },
  {
    pattern: /^[^*]*['`]\/?tessera\//,
    why: 'a reserved key of PD belongs in PD_KEYS of @tessera/codec',
    except: /^(?!packages\/)|\/pd-keys\.ts$|\.(test\.ts|md)$/,
  },
  {
    pattern: /\b[cC]lient\.(context|world)\b/,
    why: 'use @tessera/client/extension',
    except: /^(?!packages\/)|^packages\/client\/|\.test\.ts$/,
  },
  {
    pattern: /(?<![\d.])0\.\d+\.0(?![\d.]\d)\b/,
    why: 'refer to an entry of SINCE in base/src/compatibility.ts instead of a release number',
    except: /^(?!packages\/)|\/compatibility\.ts$|\/testing\/|\.(test\.ts|md)$/,
  },
  {
    pattern: /\binstanceof (Error|Date)\b/,
    why: 'a value may come from another realm; use isError or isDate of @tessera/base',
    except: /^(?!packages\/\S+\/src\/)|\/realms\.ts$|\/testing\/|\.(test\.ts|fuzz\.ts|md)$/,
  },
  {
    pattern: /\binstanceof Uint8Array\b/,
    why: 'an argument may come from another realm; use isBytes of @tessera/base',
    except: /^(?!packages\/(client|kv|kv-format|embedded|backup)\/)|\/testing\/|\.(test\.ts|md)$/,
  },
  {
    pattern: /\bBuffer\.compare\(/,
    why: 'a short array can abort the process in this call; use compareBytes of @tessera/base',
    except: /^(?!packages\/)|\/(base\/src\/bytes|byte-source)\.ts$|\/testing\/|\.(test\.ts|fuzz\.ts|bench\.ts|md)$/,
  },
  { pattern: /@ts-(ignore|nocheck)/, why: 'fix the type, or say @ts-expect-error with the reason' },
  {
    pattern: /\b([Ff]acts|[Ff]eatures|(DESIGN|STYLE)\.md),? (sections? )?\d/,
    why: 'say the fact, or name a public source: readers do not have this section',
  },
];

const COMPATIBILITY = 'packages/base/src/compatibility.ts';

/** Build output, which is absent from a fresh checkout but may still be referenced by pages. */
const isBuilt = (path: string): boolean => path.startsWith('dist');

/** Pages of this repository, by name. */
const PAGES: ReadonlySet<string> = new Set(
  filesMatching('**/*.md')
    .filter((path) => !isBuilt(path))
    .map((path) => basename(path)),
);

/**
 * Returns a page that `line` references and that does not exist. External pages are referenced by URL and are ignored.
 */
function missingPage(line: string): string | undefined {
  if (/github\.com\/|:\/\//.test(line)) return undefined;
  return line.match(/[\w./-]+\.md\b/g)?.find((path) => !isBuilt(path) && !PAGES.has(basename(path)));
}

/** Problems of one file, each as `path:line: what`. */
export function fileProblems(path: string, text: string): string[] {
  const problems: string[] = [];
  if (!/^(\/\*\*?|\/\/|#!)/.test(text) && !isTest(path)) {
    problems.push(`${path}:1: does not open with a comment that says what it is`);
  }
  if (/(^|[/-])utils?([./-]|$)/.test(path)) problems.push(`${path}:1: name it after what it does`);
  for (const [index, line] of text.split('\n').entries()) {
    for (const { pattern, why, except } of FORBIDDEN) {
      if (pattern.test(line) && except?.test(path) !== true) problems.push(`${path}:${index + 1}: ${why}`);
    }
    const page = missingPage(line);
    if (page !== undefined) problems.push(`${path}:${index + 1}: ${page} is not in this repository`);
  }
  return problems;
}

/** Every entry of `SINCE` must be referred to, and every reference must have an entry. */
export function compatibilityProblems(
  sources: readonly { readonly path: string; readonly text: string }[],
  names: readonly string[] = Object.keys(SINCE),
): string[] {
  const uses = sources
    .filter(({ path }) => path.startsWith('packages/') && path !== COMPATIBILITY)
    .flatMap(({ path, text }) => Array.from(text.matchAll(/\bSINCE\.(\w+)/g), ([, name = '']) => ({ path, name })));
  return [
    ...uses.filter(({ name }) => !names.includes(name)).map(({ path, name }) => `${path}: SINCE has no entry ${name}`),
    ...names
      .filter((name) => !uses.some((use) => use.name === name))
      .map((name) => `${COMPATIBILITY}: ${name} is unused`),
  ];
}

export function packageProblems(): string[] {
  return readPackages()
    .flatMap(({ name }) => [`packages/${name}/DESIGN.md`, `packages/${name}/src/index.ts`])
    .filter((path) => !exists(path))
    .map((path) => `${path}: is missing`);
}

/** A resolved URL in the lock file would tie every user to one registry. */
export function lockFileProblems(lockFile: string): string[] {
  return /"resolved": "https?:/.test(lockFile)
    ? ['package-lock.json: npm install with omit-lockfile-registry-resolved']
    : [];
}

export function tidyProblems(): string[] {
  const sources = sourceFiles().map((path) => ({ path, text: readText(path) }));
  const others = filesMatching('*.md', '{docs,packages,proto}/**/*.{md,proto}', '.ci/*');
  return [
    ...sources.flatMap(({ path, text }) => fileProblems(path, text)),
    ...others.flatMap((path) => fileProblems(path, `// ${readText(path)}`)),
    ...compatibilityProblems(sources),
    ...packageProblems(),
    ...lockFileProblems(readText('package-lock.json')),
  ];
}

if (import.meta.main) {
  const problems = tidyProblems();
  for (const problem of problems) console.error(problem);
  console.log(`${problems.length} problems`);
  process.exitCode = problems.length === 0 ? 0 : 1;
}
