/**
 * The first step of `npm run docs:api`: extracts the model of the client, embedded, backup and kv APIs from their
 * doc comments. API Documenter then writes `dist-api/index.md` and a page for each class and function.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../house.ts';
import { extractApi } from './api-extractor.ts';

const OUT = join(ROOT, 'dist-api');

rmSync(OUT, { recursive: true, force: true });
// The APIs share one entry, because the embedded database returns a client and backups take one.
extractApi(
  "export * from './index.js';\nexport * from './embedded.js';\nexport * from './backup.js';\nexport * from './kv.js';\n",
  {
    docModel: { enabled: true, apiJsonFilePath: join(OUT, 'model/tessera-kv.api.json') },
  },
);
