/** Checks that the target file and heading of every link in the repository's Markdown files exist. */
import { posix } from 'node:path';
import { exists, filesMatching, readText } from '../house.ts';
import { anchorOf, withoutCode } from './markdown.ts';

/** Returns the anchors of a page. A repeated heading gets a numeric suffix. */
function anchorsOf(page: string): Set<string> {
  const anchors = new Set<string>();
  for (const [, heading = ''] of withoutCode(page).matchAll(/^#{1,6} (.+)$/gm)) {
    const anchor = anchorOf(heading);
    let unique = anchor;
    for (let i = 1; anchors.has(unique); i++) unique = `${anchor}-${i}`;
    anchors.add(unique);
  }
  return anchors;
}

/** Returns the broken links of the page at `path`, each as `path:line: problem`. */
export function linkProblems(path: string, page: string): string[] {
  return withoutCode(page)
    .split('\n')
    .flatMap((line, index) => {
      const targets = [...line.replace(/`[^`]*`/g, '').matchAll(/\]\(([^)\s]+)\)/g)].map(([, target = '']) => target);
      return targets.flatMap((target) => {
        const problem = problemOf(path, page, target);
        return problem === undefined ? [] : [`${path}:${index + 1}: ${target} ${problem}`];
      });
    });
}

function problemOf(path: string, page: string, target: string): string | undefined {
  if (/^[a-z]+:/.test(target)) return undefined;
  const [file = '', anchor] = target.split('#');
  const to = file === '' ? path : posix.join(posix.dirname(path), decodeURI(file));
  if (!exists(to)) return 'does not exist';
  if (anchor === undefined || !to.endsWith('.md')) return undefined;
  return anchorsOf(to === path ? page : readText(to)).has(anchor) ? undefined : 'has no such heading';
}

const { files: PACKED } = JSON.parse(readText('package.json')) as { readonly files: readonly string[] };

/** npm always includes the README and the license. */
function isPacked(file: string): boolean {
  const rule = PACKED.findLast((each) =>
    ['', '/**'].some((end) => posix.matchesGlob(file, each.replace('!', '') + end)),
  );
  return file === 'README.md' || file === 'LICENSE' || rule?.startsWith('!') === false;
}

/** Returns the links of a page in the installed package whose targets that package lacks. */
export function unpackedLinks(path: string, page: string): string[] {
  return [...(isPacked(path) ? withoutCode(page).replace(/`[^`\n]*`/g, '') : '').matchAll(/\]\(([^)\s#:]+)[#)]/g)]
    .map(([, file = '']) => posix.join(posix.dirname(path), decodeURI(file)))
    .filter((file) => !isPacked(file))
    .map((file) => `${path}: ${file} is not in the installed package`);
}

export function brokenLinks(): string[] {
  return filesMatching('*.md', '{docs,packages,bench,sim,tests,tools,etc,examples}/**/*.md').flatMap((path) =>
    [linkProblems, unpackedLinks].flatMap((check) => check(path, readText(path))),
  );
}
