/** Runs API Extractor on the declarations of the published package. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Extractor, ExtractorConfig, type ExtractorLogLevel, type IConfigFile } from '@microsoft/api-extractor';
import { ROOT } from '../house.ts';
import { buildDeclarations } from '../package/declarations.ts';

/** Comments follow the rules of this repository, not those of TSDoc. */
const QUIET = { default: { logLevel: 'none' as ExtractorLogLevel } };
/** The declarations must be inside the checkout, where their imports resolve. */
const DECLARATIONS = join(ROOT, 'dist-api/declarations');

/** `entry` is the source of a declaration file that exports the API. `outputs` selects what is written. */
export function extractApi(entry: string, outputs: Pick<IConfigFile, 'apiReport' | 'docModel'>): void {
  const entryPath = join(DECLARATIONS, 'api.d.ts');
  try {
    buildDeclarations(DECLARATIONS);
    writeFileSync(entryPath, entry);
    const config = ExtractorConfig.prepare({
      configObject: {
        projectFolder: ROOT,
        mainEntryPointFilePath: entryPath,
        newlineKind: 'lf',
        compiler: {
          overrideTsconfig: {
            compilerOptions: { module: 'nodenext', target: 'es2022', lib: ['esnext'], types: ['node'], strict: true },
            files: [entryPath],
          },
        },
        dtsRollup: { enabled: false },
        tsdocMetadata: { enabled: false },
        messages: { extractorMessageReporting: QUIET, tsdocMessageReporting: QUIET },
        ...outputs,
      },
      configObjectFullPath: undefined,
      packageJsonFullPath: join(ROOT, 'package.json'),
    });
    const { succeeded } = Extractor.invoke(config, { localBuild: true });
    if (!succeeded) throw new Error('API Extractor failed; see its messages above');
  } finally {
    rmSync(DECLARATIONS, { recursive: true, force: true });
  }
}
