import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, utf8 } from '@tessera/base';
import * as tipb from '@tessera/proto/tipb';
import { configOf, EvalContext, Flag, SqlMode } from './context.ts';
import { EvaluationError } from './eval-error.ts';
import { Span } from './span.ts';
import type { Time } from './time.ts';
import { timeOfSpan, timeOfText } from './time-text.ts';

test('time text: the usual form is parsed in place with the results and warnings of the general parser', () => {
  const prng = new Prng(1);
  const field = (...edges: number[]): string => String(prng.pick([...edges, prng.int(0, 12)])).padStart(2, '0');
  let parsed = 0;
  for (let i = 0; i < 20_000; i++) {
    const date = `${prng.pick(['0000', '0069', '1970', '2024', '2038', '9999'])}-${field(0, 2, 12, 12, 13)}-${field(0, 29, 31, 31)}`;
    const fraction = Array.from({ length: 7 }, () => prng.pick([0, 4, 5, 9, 9, 9])).join('');
    const whole = `${date} ${field(0, 23, 23, 24)}:${field(0, 59, 59)}:${field(0, 59, 59, 60)}.${fraction}`;
    const characters = [...whole.slice(0, prng.pick([10, 19, prng.int(8, 28), prng.int(19, 28)]))];
    if (prng.chance(0.1)) characters[prng.int(0, characters.length)] = prng.pick([...'/:T 0a-']);
    const text = characters.join('');
    const type = prng.chance(0.25) ? undefined : prng.pick(['date', 'datetime', 'timestamp'] as const);
    const wanted = { type, fsp: prng.int(0, 7), isRounded: prng.chance(0.7) };
    const sqlMode = BigInt(Object.values(SqlMode).reduce((all, mode) => all | (prng.chance(0.3) ? mode : 0), 0));
    const request = Object.assign(new tipb.DAGRequest(), { sqlMode, flags: prng.pick([0, Flag.ignoreTruncate]) });
    const outcome = (parse: (context: EvalContext) => Time): object => {
      const context = new EvalContext(configOf(request, { nowMs: () => 0, randomU32: () => 0 }));
      try {
        return { ...parse(context), warnings: context.warningCount };
      } catch (error) {
        assert.ok(error instanceof EvaluationError);
        return { error: error.message, warnings: context.warningCount };
      }
    };
    const expected = outcome((context) => timeOfText(text, wanted, context));
    const span = new Span(utf8(`1${text}1`), 1, text.length + 1);
    assert.deepEqual(
      outcome((context) => timeOfSpan(span, wanted, context)),
      expected,
      text,
    );
    if (!('error' in expected)) parsed++;
  }
  assert.ok(parsed > 4000, `${parsed} strings were times`);
});
