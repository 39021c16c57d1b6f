/**
 * The module that every file of the build imports first. It rejects unsupported versions of Node.js before any other
 * code runs, and provides what the bundled code needs to find files.
 */
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
// Bun and Deno report a version of Node.js that says little about their features.
const isNode = !('bun' in process.versions || 'deno' in process.versions);
if (isNode && (major < 26 || (major === 26 && minor < 15))) {
  throw new Error(
    `tessera-kv needs Node.js 26.15 or newer, but this is ${process.version} (${process.execPath}); upgrade Node.js`,
  );
}

/** The URL of a file in the build's directory. An application that is bundled as CommonJS has no `import.meta.url`. */
export const tesseraBuildUrl: string = import.meta.url ?? pathToFileURL(__filename).href;

/** Bundled CommonJS code uses this to load Node's built-in modules and the external packages. */
export const tesseraRequire: NodeJS.Require = createRequire(tesseraBuildUrl);
