/**
 * Every pushed-down function that uses Unicode data gives TiDB's result for every code point. TiDB computes the expected
 * value of each row, and a filter in the store compares its own with it.
 */
import assert from 'node:assert/strict';
import type { Tidb } from '../tidb.ts';

const ROW_CHARACTERS = 8192;
const CATEGORIES = 'L Lu Ll Lt Lm Lo M Mn Mc Me N Nd Nl No P Pc Pd Ps Pe Pi Pf Po S Sm Sc Sk So Z Zs Cc Cf Co';
const SCRIPTS = 'Latin Greek Cyrillic Arabic Hebrew Han Hiragana Katakana Hangul Devanagari Thai Common Inherited';
/** `\w`, `\d`, `\s` and `\b` are left out: they are ASCII in TiDB, and Unicode in TiKV, whose behavior the store has. */
const PATTERNS = [
  ...`${CATEGORIES} ${SCRIPTS}`.split(' ').map((name) => `\\p{${name}}+`),
  '\\PL+',
  '(?i)\\p{Lu}+',
  '(?i)[\\x{100}-\\x{2ff}]+',
  '(?i)[\\x{300}-\\x{1eff}]+',
  '(?i)[\\x{1f00}-\\x{abff}]+',
  '(?i)\\x{fb05}',
  '(?i)[\\x{10400}-\\x{10d5f}]+',
];

export async function unicode({ sql }: Tidb): Promise<void> {
  const all = Array.from({ length: 0x11_0000 }, (_, i) => i).filter((one) => one < 0xd800 || one > 0xdfff);
  await sql('create table t (id int primary key, s text, expected blob)');
  for (let at = 0; at < all.length; at += ROW_CHARACTERS) {
    const hex = Buffer.from(String.fromCodePoint(...all.slice(at, at + ROW_CHARACTERS))).toString('hex');
    await sql(`insert into t values (${all[at]}, x'${hex}', null)`);
  }
  // TiDB maps ǹ, ɑ and ɡ to capitals that GBK lacks, and then fails.
  const gbk = await sql(
    "select id, hex(replace(convert(convert(regexp_replace(s, '[ǹɑɡ]', '') using gbk) using utf8mb4), '?', '')) from t where id < 65536",
  );
  await sql('create table narrow (id int primary key, s text charset gbk, expected blob)');
  for (const [id, hex] of gbk) await sql(`insert into narrow values (${id}, convert(x'${hex}' using utf8mb4), null)`);

  const checks = [
    ...['t', 'narrow'].flatMap((table) => ['upper(s)', 'lower(s)'].map((call) => [table, call] as const)),
    ...PATTERNS.map((pattern) => ['t', `regexp_replace(s, '${pattern.replaceAll('\\', '\\\\')}', '')`] as const),
  ];
  const differences: string[] = [];
  for (const [table, call] of checks) {
    await sql(`update ${table} set expected = md5(${call})`);
    const query = `select hex(id) from ${table} where md5(${call}) <> expected`;
    const plan = (await sql(`explain ${query}`)).map(String);
    assert.ok(
      plan.some((line) => line.includes('cop[tikv]') && line.includes(call.slice(0, 5))),
      `${call} is pushed down`,
    );
    const rows = await sql(query);
    if (rows.length > 0)
      differences.push(`${call} of ${table}, in the ${ROW_CHARACTERS} code points from ${rows.join(' and ')}`);
  }
  assert.deepEqual(differences, []);
}
