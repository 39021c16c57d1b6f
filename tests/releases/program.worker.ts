/** `program.worker.ts ROOT` runs the programs that its parent sends, on the packages of the source tree in `ROOT`. */
import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Program } from './draw-program.ts';

const inRoot = (path: string): string => pathToFileURL(join(process.argv[2] ?? '', path)).href;
registerHooks({
  resolve(specifier, context, next) {
    if (specifier.endsWith('/tools/package/server.ts')) return next(inRoot('tools/package/server.ts'), context);
    return next(
      specifier,
      specifier.startsWith('@tessera/') ? { ...context, parentURL: inRoot('package.json') } : context,
    );
  },
});
const { runProgram } = await import('./run-program.ts');
process.on('message', (program: Program) => void runProgram(program).then((outcome) => process.send?.(outcome)));
process.once('disconnect', () => process.exit());
process.send?.('ready');
