/** A table with the values that applications store, and drawn calls of any function on them, for benchmarks. */
import { type Prng, utf8 } from '@tessera/base';
import { Flag } from '@tessera/datum/context';
import { ColumnType, FieldType, TypeFlag } from '@tessera/datum/field-type';
import { Duration, parseDecimal, parseJson, readRows, Time, type Value } from '@tessera/datum/index';
import * as tipb from '@tessera/proto/tipb';
import { wantedType } from '../expression/expression.ts';
import { functionNamed } from '../functions/index.ts';
import { MemoryRows } from '../memory-rows.ts';
import { openRequest, RequestType } from '../request.ts';
import * as plans from './plan-builder.ts';

const typeOf = (type: number, more: ConstructorParameters<typeof FieldType>[0] = {}): FieldType =>
  new FieldType({ type, length: -1, decimal: -1, charset: 'utf8mb4', collate: -46, ...more });
const TEXT = typeOf(ColumnType.VarChar);
const DATETIME = typeOf(ColumnType.DateTime, { decimal: 3 });

const digits = (prng: Prng, count: number): string => Array.from({ length: count }, () => prng.int(0, 10)).join('');
const decimal = (text: string): Value => parseDecimal(text)?.value as Value;
const time = (prng: Prng): Time => Time.ofSeconds('datetime', 3, prng.int(1.6e9, 1.7e9), 1000 * prng.int(0, 999));
const duration = (prng: Prng): Duration => Duration.fromNanos(1e9 * prng.int(0, 86_399), 0);
const document = (prng: Prng): string =>
  `{"a": ${digits(prng, 1)}, "b": "t${digits(prng, 3)}", "c": [1, ${digits(prng, 1)}]}`;

const COLUMNS: Readonly<Record<string, readonly [FieldType, (prng: Prng) => Value | string]>> = {
  count: [plans.BIGINT, (prng) => BigInt(prng.int(1, 20))],
  id: [plans.BIGINT, (prng) => BigInt(prng.int(1, 2e9))],
  day: [plans.BIGINT, (prng) => BigInt(time(prng).convertTo('date').number)],
  ratio: [typeOf(ColumnType.Double), (prng) => prng.int(1, 1e6) / 1e6],
  score: [typeOf(ColumnType.Double), (prng) => 240_101 + prng.int(0, 160) / 8],
  price: [
    typeOf(ColumnType.NewDecimal, { length: 15, decimal: 2 }),
    (prng) => decimal(`24010${prng.int(1, 9)}.${digits(prng, 2)}`),
  ],
  amount: [
    typeOf(ColumnType.NewDecimal, { length: 38, decimal: 18 }),
    (prng) => decimal(`1${digits(prng, 1)}.${digits(prng, 18)}`),
  ],
  path: [TEXT, (prng) => `/shop/${digits(prng, 2)}/item/${digits(prng, 4)}?from=${digits(prng, 8)}`],
  city: [
    typeOf(ColumnType.VarChar, { collate: -224 }),
    (prng) => prng.pick(['Z\u00fcrich', 'Oslo', '\u5317\u4eac', 'Lyon']),
  ],
  numberText: [TEXT, (prng) => digits(prng, 4)],
  timeText: [TEXT, (prng) => String(time(prng).setFsp(0))],
  clockText: [TEXT, (prng) => String(duration(prng))],
  address: [TEXT, (prng) => `10.${prng.int(0, 255)}.0.${prng.int(0, 255)}`],
  jsonText: [TEXT, document],
  created: [DATETIME, time],
  changed: [
    typeOf(ColumnType.Timestamp, { decimal: 0 }),
    (prng) => Time.ofSeconds('timestamp', 0, prng.int(1.6e9, 1.7e9), 0),
  ],
  elapsed: [typeOf(ColumnType.Duration, { decimal: 0 }), duration],
  document: [typeOf(ColumnType.Json), (prng) => parseJson(document(prng))],
  tags: [typeOf(ColumnType.Json), (prng) => parseJson(`[${digits(prng, 1)}, ${prng.int(0, 30)}, "t"]`)],
  size: [typeOf(ColumnType.Json), (prng) => parseJson(digits(prng, 1))],
  embedding: [typeOf(ColumnType.VectorFloat32), (prng) => Float32Array.from({ length: 4 }, () => prng.int(1, 99) / 8)],
};
const NAMES = ['handle', ...Object.keys(COLUMNS)];

/** The constant arguments that some functions need to do their usual work. */
const CONSTANTS: readonly (readonly [name: RegExp, index: number, values: readonly (string | bigint)[]])[] = [
  [/^(Add|Sub)Date(?!.*And)/, 2, ['DAY', 'MONTH', 'HOUR']],
  [/^TimestampDiff/, 0, ['DAY', 'MONTH']],
  [/^(DateFormat|FromUnixTime2|StrToDate)/, 1, ['%Y-%m-%d %H:%i:%s']],
  [/^Like/, 1, ['%item/7%', '/shop/1_/%', '%o']],
  [/^Like/, 2, [92n]],
  [/^Regexp/, 1, ['/item/[0-9]*7', '(\\d+)-(\\d+)|o$']],
  [/^Json(Extract|Set|Insert|Replace|Remove|ArrayAppend|Keys2)/, 1, ['$.a', '$.c[1]', '$[0]']],
  [/^(SubstringIndex|Replace|Instr|Trim[23])/, 1, ['/', '1']],
  [/^Locate/, 0, ['item', '1']],
  [/^SHA2/, 1, [256n]],
  [/^SysDateWithFsp/, 0, [3n]],
];

export interface TypicalCall {
  /** The call with the names of its arguments. */
  readonly text: string;
  /** Plans that count the results of the call, and that only count the values of its arguments. */
  readonly plan: tipb.DAGRequestInit;
  readonly argumentPlan: tipb.DAGRequestInit;
  /** A plan that returns the results. */
  readonly resultPlan: tipb.DAGRequestInit;
}

const SAMPLE_ROWS = 8;
const DRAWS_MAX = 60;

export class TypicalTable extends plans.TestTable {
  readonly #prng: Prng;
  readonly #sample: MemoryRows;

  constructor(prng: Prng) {
    super([plans.BIGINT, ...Object.values(COLUMNS).map(([type]) => type)]);
    this.#prng = prng;
    this.#sample = new MemoryRows(
      Array.from({ length: SAMPLE_ROWS }, (_, i) => ({ key: this.key(i), value: this.drawRow() })),
    );
  }

  drawRow(): Uint8Array {
    const values = Object.values(COLUMNS).map(([, draw]) => draw(this.#prng));
    return this.value(
      values.map((value) => (typeof value === 'string' ? utf8(value) : value)),
      2,
    );
  }

  /** Draws arguments until the call neither fails nor warns, and is rarely NULL. Otherwise it returns the best attempt. */
  drawCall(name: string): TypicalCall {
    let best = this.#draw(name);
    for (let draws = 1, score = this.#score(best); draws < DRAWS_MAX && score < SAMPLE_ROWS / 2; draws++) {
      const call = this.#draw(name);
      if (this.#score(call) > score) [best, score] = [call, this.#score(call)];
    }
    return best;
  }

  #score({ plan }: TypicalCall): number {
    try {
      const ports = { nowMs: () => 0, randomU32: () => 0, monotonicMs: () => 0 };
      const options = {
        ranges: [{ start: this.key(0), end: this.key(SAMPLE_ROWS) }],
        reader: this.#sample.reader(),
        pagingSize: 0,
        ports,
      };
      const run = openRequest(RequestType.dag, tipb.DAGRequest.encode(plan), options);
      let result = run.step();
      while (result === undefined) result = run.step();
      const { chunks, warnings } = tipb.SelectResponse.decode(result.data);
      const [[count] = []] = readRows(chunks[0]?.rowsData as Uint8Array, [plans.BIGINT]);
      return Number(count) - warnings.length;
    } catch {
      return Number.NEGATIVE_INFINITY;
    }
  }

  #draw(name: string): TypicalCall {
    const prng = this.#prng;
    const definition = functionNamed(name);
    const { least, most, returns } = definition;
    const count = Math.min(most, least + (least === 0 ? 2 : prng.int(0, 3)));
    const labels: string[] = [];
    const args = Array.from({ length: count }, (_, i) => {
      const constants = CONSTANTS.find(([pattern, index]) => index === i && pattern.test(name))?.[2];
      if (constants !== undefined) {
        const value = prng.pick(constants);
        labels.push(`'${value}'`);
        return typeof value === 'bigint' ? plans.constant(plans.BIGINT, value) : plans.constant(TEXT, utf8(value));
      }
      const kind = wantedType(definition, i, count);
      // A count would otherwise make huge strings.
      const isCount = kind === 'Int' && /^(Space|Repeat|[LR]pad)/.test(name);
      const fixed = /^(JsonValidString|CastStringAsJson)/.test(name) ? 'jsonText' : isCount ? 'count' : undefined;
      const column = fixed ?? prng.pick(NAMES.filter((_name, at) => at > 0 && this.types[at]?.evalType === kind));
      const [type, draw] = COLUMNS[column] as (typeof COLUMNS)[string];
      const isConstant = i > 0 && prng.chance(0.5);
      labels.push(isConstant ? `'${column}'` : column);
      const value = draw(prng);
      return isConstant
        ? plans.constant(type, typeof value === 'string' ? utf8(value) : value)
        : this.column(NAMES.indexOf(column));
    });
    const type = prng.pick(this.types.filter(({ evalType }) => evalType === returns));
    const collate = args.find((arg) => arg.type.evalType === 'Bytes')?.type.collate ?? TEXT.collate;
    const result = new FieldType({ ...type, collate, charset: 'utf8mb4', flag: TypeFlag.parseToJson });
    const call = plans.call(name as keyof typeof tipb.ScalarFuncSig, result, ...args);
    const plan = this.#counting([call]);
    const resultPlan = { ...plan, executors: [this.scan, plans.projection(call)] };
    return { text: `${name}(${labels.join(', ')})`, plan, argumentPlan: this.#counting(args), resultPlan };
  }

  #counting(terms: readonly plans.Term[]): tipb.DAGRequestInit {
    const counts = [...terms, this.column(0)].map((term) => plans.aggregate('Count', plans.BIGINT, term));
    const flags = Flag.truncateAsWarning | Flag.overflowAsWarning;
    return { executors: [this.scan, plans.aggregation(counts)], outputOffsets: [0], flags };
  }
}
