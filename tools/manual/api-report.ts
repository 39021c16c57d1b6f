/**
 * `npm run api-report` writes the public types of the package to `etc/tessera-kv.api.md`, so that every change of the
 * API is visible in review. With `--check`, it fails if the checked-in report is out of date. It always fails if
 * `tessera-kv/kv` lacks a type or an error that its users need.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { exists, ROOT, readText } from '../house.ts';
import { ENTRY_POINTS } from '../package/declarations.ts';
import { extractApi } from './api-extractor.ts';
import { missingKvExports } from './kv-exports.ts';

const FILE = 'tessera-kv.api.md';
const REPORT = `etc/${FILE}`;
const SCRATCH = 'dist-api/report';

const folder = join(ROOT, SCRATCH);
mkdirSync(folder, { recursive: true });
const entry = Object.keys(ENTRY_POINTS).map(
  (name) => `import * as ${name} from './${name}.js';\nexport { ${name} };\n`,
);
extractApi(entry.join(''), {
  apiReport: { enabled: true, reportFileName: FILE, reportFolder: folder, reportTempFolder: join(folder, 'temp') },
});
// Whether a member has a doc comment is not part of the API.
const report = readText(`${SCRATCH}/${FILE}`)
  .replace(/^ *\/\/ \(undocumented\)\n/gm, '')
  .replaceAll(' (undocumented)', '');

if (!process.argv.includes('--check')) writeFileSync(join(ROOT, REPORT), report);
else if (!exists(REPORT) || readText(REPORT) !== report) {
  console.error(
    `The public API differs from ${REPORT}. If the change is intended, run \`npm run api-report\` and describe it in CHANGELOG.md.`,
  );
  process.exitCode = 1;
}
for (const missing of missingKvExports(report)) {
  console.error(`${missing}; add it to packages/kv/src/index.ts`);
  process.exitCode = 1;
}
