import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DeclarationFile } from './declaration-file.ts';

const TEXT = `import { type Engine, Key as Name, Rest } from './a.ts';
import * as pb from './pb.ts';
export * from './star.ts';
export { other as renamed } from './b.ts';
/** The comment mentions an Engine. */
export declare function open(Engine: Name, ...rest: [...Rest]): Shape;
export declare function open(): import("./c.ts").Late;
type Shape = 
/** A comment in the first column. */
pb.Region | 'Engine';
export declare class Unused {
    engine: Engine;
}
`;

test('declarations: an export keeps its overloads and what they refer to, and nothing else', () => {
  const file = new DeclarationFile(TEXT);
  assert.deepEqual(file.exported, ['open', 'open', 'Unused', 'renamed']);
  assert.deepEqual(file.stars, ['./star.ts']);
  const needs = [...file.keep('open'), ...file.keep('renamed')].map(({ specifier, name }) => `${specifier} ${name}`);
  assert.deepEqual(needs, ['./a.ts Key', './a.ts Rest', './pb.ts Region', './c.ts Late', './b.ts other']);
  const links = `import { Key as Name, Rest } from './a.ts';
import * as pb from './pb.ts';
export { other as renamed } from './b.ts';
`;
  const declarations = TEXT.slice(TEXT.indexOf('/**'), TEXT.indexOf('export declare class'));
  assert.equal(String(file), `${links}${declarations}export {};\n`);
});

test('declarations: a statement of an unknown kind fails the build', () => {
  assert.throws(() => new DeclarationFile('declare global {\n}\n'), /unknown statement/);
});
