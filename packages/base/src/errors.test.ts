import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeError, hasCause, ignoreFault, reportUnexpected, TesseraError } from './errors.ts';
import { silentLogger } from './logger.ts';

test('TesseraError: carries code, cause and details', () => {
  const cause = new Error('reset');
  const error = new TesseraError('KV:Pd:Grpc', 'cannot reach PD', { cause, details: { address: 'x:1' } });
  assert.deepEqual([error.code, error.cause, error.details], ['KV:Pd:Grpc', cause, { address: 'x:1' }]);
  assert.deepEqual(new TesseraError('KV:X', 'm').details, {});
  assert.equal('cause' in new TesseraError('KV:X', 'm'), false);
});

test('describeError: joins the causes in one line', () => {
  const error = new TesseraError('KV:X', 'outer', { cause: new Error('middle', { cause: 'inner' }) });
  assert.equal(describeError(error), 'outer: middle: inner');
  assert.equal(describeError('just text'), 'just text');
  assert.equal(describeError(new TypeError()), 'TypeError');
});

test('describeError: terminates on a cycle of causes', () => {
  const error = new Error('loop');
  error.cause = error;
  assert.equal(describeError(error), 'loop');
});

test('describeError: omits a cause that an earlier message quotes', () => {
  const root = new Error('refused');
  const middle = new Error('connect 1.2.3.4: refused', { cause: root });
  assert.equal(
    describeError(new Error('no leader: connect 1.2.3.4: refused', { cause: middle })),
    middle.message.replace(/^/, 'no leader: '),
  );
});

test('describeError: reports a system error only once', () => {
  const root = Object.assign(new Error("ENOENT: no such file or directory, open '/x'"), {
    code: 'ENOENT',
    syscall: 'open',
  });
  assert.equal(
    describeError(new Error('open /x: no such file (ENOENT)', { cause: root })),
    'open /x: no such file (ENOENT)',
  );
  assert.equal(describeError(new Error('no key', { cause: root })), `no key: ${root.message}`);
});

test('ignoreFault, reportUnexpected: an expected error passes silently, and a bug does not', () => {
  const fault = new TesseraError('KV:Disk:Io', 'the disk has failed');
  const bug = new TypeError('x is not a function');
  assert.equal(ignoreFault(fault), undefined);
  assert.throws(() => ignoreFault(bug), bug);
  const logged: unknown[] = [];
  const log = {
    ...silentLogger,
    error: (_: string, fields?: Record<string, unknown>) => void logged.push(fields?.['error']),
  };
  reportUnexpected(log, fault, RangeError, TesseraError);
  reportUnexpected(log, bug, RangeError, TesseraError);
  assert.deepEqual(logged, ['x is not a function']);
});

test('hasCause: finds a class at any depth, and ends in a cycle', () => {
  const inner = new TesseraError('Test:Inner', 'inner');
  const outer = new Error('outer', { cause: new TesseraError('Test:Middle', 'middle', { cause: inner }) });
  inner.cause = outer;
  const hasCode = (wanted: string): boolean => hasCause(outer, TesseraError, ({ code }) => code === wanted);
  assert.deepEqual(['Test:Middle', 'Test:Inner', 'Test:Other'].map(hasCode), [true, true, false]);
  assert.deepEqual([hasCause(outer, RangeError), hasCause('text', Error)], [false, false]);
});
