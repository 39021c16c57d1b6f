/**
 * `npm run docs`: generates the pages in docs/reference.
 *
 *   node tools/manual/main.ts           writes the pages
 *   node tools/manual/main.ts --check   lists the problems of the whole manual, and exits with 1 if there are any
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { exists, ROOT, readText } from '../house.ts';
import { manualProblems } from './problems.ts';
import { referencePages } from './reference.ts';

if (process.argv.includes('--check')) {
  const problems = await manualProblems();
  for (const problem of problems) console.error(problem);
  process.exitCode = problems.length === 0 ? 0 : 1;
} else {
  for (const [path, text] of await referencePages()) {
    if (exists(path) && readText(path) === text) continue;
    mkdirSync(dirname(join(ROOT, path)), { recursive: true });
    writeFileSync(join(ROOT, path), text);
    console.log(`${path} written`);
  }
}
