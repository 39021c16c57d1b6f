/**
 * Provides the built files of the console, which PD serves under `/dashboard`. The sources are in `app`.
 *
 * The published package embeds the files: `tools/package/bundle.ts` substitutes them for `build.ts`. In a checkout,
 * they are built on the first request after a change.
 */
import { type ConsoleFile, packFiles } from './pack.ts';

export type { ConsoleFile } from './pack.ts';

let files: Promise<ReadonlyMap<string, ConsoleFile>> | undefined;

/** Returns `index.html` and its assets by name. Rejects if the build fails; the next call retries. */
export function consoleFiles(): Promise<ReadonlyMap<string, ConsoleFile>> {
  files ??= import('./build.ts')
    .then(async ({ buildConsole }) => packFiles((await buildConsole()).files))
    .catch((error: unknown) => {
      files = undefined;
      throw error;
    });
  return files;
}
