/**
 * Limits an old test file to what a release promises: the package's exports, the commands and the data. A test often
 * imports a public name from the module that defines it. Such an import is redirected to the entry point, so that the
 * module may move. A test that needs any other name of the product tests an internal, and is left out.
 */
import { createRequire } from 'node:module';
import { dirname, join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ENTRY_POINTS } from '../../tools/package/declarations.ts';

/** The entry point of `cli` runs the commands in the test's process. */
const ENTRIES = [...Object.values(ENTRY_POINTS), 'packages/cli/src/index.ts'].filter((path) =>
  path.startsWith('packages/'),
);
/** What tests are built from: bytes and random numbers, virtual time, encodings, the protocol, and test clusters. */
const TOOLS = /^(?!.*\/internals\.ts)((?!packages\/)|packages\/(base|env|codec|proto)\/|.*\/testing\/)/;
/** The current paths of the tools that have moved since the previous release. */
const MOVED: Readonly<Record<string, string>> = {
  'packages/client/src/testing/table-test.ts': 'packages/tables/src/testing/table-test.ts',
  'packages/client/src/testing/test-cluster.ts': 'tests/support/client/test-cluster.ts',
};
const IMPORT = /^import (type )?([^;']*) from '((?:\.|@tessera\/)[^']*)';$/gm;

export class PublicImports {
  readonly #release: string;

  /** `release` is a directory with all files of the release. It decides what is public, so a removed export fails. */
  constructor(release: string) {
    this.#release = release;
  }

  /** Returns the text of the test file at `path` with public imports, or undefined if it needs an internal. */
  async rewrite(path: string, text: string): Promise<string | undefined> {
    const resolve = createRequire(join(this.#release, path)).resolve;
    let rewritten = text;
    for (const [statement, isType, clause = '', specifier = ''] of text.matchAll(IMPORT)) {
      const module = relative(this.#release, resolve(specifier));
      const moved = MOVED[module];
      if (moved !== undefined)
        rewritten = rewritten.replace(statement, statement.replace(specifier, `./${relative(dirname(path), moved)}`));
      if (isType !== undefined || TOOLS.test(module)) continue;
      const statements: string[] = [];
      for (const binding of clause.replace(/[{}]/g, '').split(',')) {
        const [name = ''] = binding.trim().split(' ');
        if (name === '' || name === 'type') continue;
        const entry = await this.#entryOf(module, name);
        if (entry === undefined) return undefined;
        statements.push(`import { ${binding.trim()} } from './${relative(dirname(path), entry)}';`);
      }
      // The line numbers of a failure stay those of the release's file.
      rewritten = rewritten.replace(statement, statements.join(' ') + statement.replace(/[^\n]/g, ''));
    }
    return rewritten;
  }

  async #entryOf(module: string, name: string): Promise<string | undefined> {
    const value = (await this.#load(module))[name];
    for (const entry of ENTRIES) if (value !== undefined && (await this.#load(entry))[name] === value) return entry;
    return undefined;
  }

  #load(path: string): Promise<Record<string, unknown>> {
    return import(pathToFileURL(join(this.#release, path)).href);
  }
}
