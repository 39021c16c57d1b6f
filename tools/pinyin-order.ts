/**
 * `node tools/pinyin-order.ts ZH_XML`: writes the order of Chinese characters by which gb18030_chinese_ci sorts. ZH_XML
 * is `common/collation/zh.xml` of CLDR 24, whose order by pinyin MySQL took (npm's package `cldr` has it in version
 * 2.0.1).
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './house.ts';

const TARGET = 'packages/datum/src/pinyin-order.ts';
const LINE_CHARACTERS = 200;

const [path] = process.argv.slice(2);
if (path === undefined) throw new Error('usage: node tools/pinyin-order.ts ZH_XML');
const [, rules = ''] = readFileSync(path, 'utf8').split("<collation type='pinyin'>");
const [pinyin = ''] = rules.split('</collation>');
// Each line lists the characters of one syllable in order. The syllable follows the #.
const characters = [...pinyin.matchAll(/^\s*<\*(.*?)(?:#.*)?$/gm)].flatMap(([, line = '']) => Array.from(line.trim()));
const lines: string[] = [];
for (let at = 0; at < characters.length; at += LINE_CHARACTERS) {
  lines.push(`  '${characters.slice(at, at + LINE_CHARACTERS).join('')}',`);
}
writeFileSync(
  join(ROOT, TARGET),
  `/** Chinese characters ordered by pinyin, as CLDR 24 has them (Unicode, Inc.; unicode.org/copyright.html). Written by tools/pinyin-order.ts. */
export const PINYIN_ORDER: string = [
${lines.join('\n')}
].join('');
`,
);
