/** Generates requests over the recorded tables: new ones, and recorded ones with other options. */
import { must, type Prng, utf8 } from '@tessera/base';
import { ColumnType, TypeFlag } from '@tessera/datum/field-type';
import { parseJson } from '@tessera/datum/index';
import * as tipb from '@tessera/proto/tipb';
import { DAG, isOfPackage, type Recording } from './recordings.ts';

export type Variation = Omit<Recording, 'file' | 'answer' | 'answers'>;

const ANALYZE = 104;
const { AnalyzeType, ExecType, ExprType, ScalarFuncSig } = tipb;
const FLAGS = [0, 1, 2, 8, 16, 18, 32, 64, 66, 72, 482];
const CHARSETS = ['', 'utf16', 'UTF8', 'utf8', 'utf8mb4', 'ascii', 'latin1', 'binary', 'gbk'];
const DECIMALS = [
  [65, 30],
  [10, 2],
  [5, 0],
  [3, 3],
  [1, 0],
  [65, 0],
  [20, 19],
  [-1, -1],
  [10, -1],
  [2, 3],
] as const;
const REALS = [0, -0, 0.5, 0.995, 9.995, 99_999.5, 1e-7, 1e-30, 5e-31, 1e-72, 1e-73, 1e-81, 1e65, 1e80, 1e81, 5e-324];
const NUMBER_PARTS = [
  '',
  '',
  ' ',
  '-',
  '+',
  '.',
  '0',
  '1',
  '995',
  '123456789',
  '9'.repeat(45),
  'e',
  'E-',
  'e3',
  `e${'9'.repeat(20)}`,
  'x',
  '\t',
  '\u00e9',
  '\u00a0',
];
const JSONS = [
  'null',
  'true',
  'false',
  '[1]',
  '{"a":1}',
  '9007199254740993',
  '18446744073709551615',
  '-9223372036854775808',
];

const bytesOf = ({ data }: Recording): Uint8Array => new Uint8Array(Buffer.from(data, 'base64'));
const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');
const nameIn = (table: object, value: number | undefined): string =>
  Object.entries(table).find(([, known]) => known === value)?.[0] ?? '';

export class Variations {
  readonly #prng: Prng;
  readonly #recordings: readonly Recording[];
  readonly #plans: readonly Recording[];
  /** The columns that recorded scans read, by table. */
  readonly #columns = new Map<number, Map<bigint | number, tipb.ColumnInfo>>();

  constructor(recordings: readonly Recording[], prng: Prng) {
    this.#prng = prng;
    this.#recordings = recordings;
    this.#plans = recordings.filter(
      (one) => one.tp === DAG && isOfPackage(one) && one.unstable === undefined && !one.name.startsWith('wrong/'),
    );
    for (const plan of this.#plans) {
      const columns = this.#columns.get(plan.table) ?? new Map<bigint | number, tipb.ColumnInfo>();
      this.#columns.set(plan.table, columns);
      for (const column of tipb.DAGRequest.decode(bytesOf(plan)).executors[0]?.tblScan?.columns ?? []) {
        if (!columns.has(column.columnId ?? 0)) columns.set(column.columnId ?? 0, column);
      }
    }
  }

  /** The generators, by area. */
  get areas(): Readonly<Record<string, () => Omit<Variation, 'name'>>> {
    return {
      'analyze-index': () => this.#analyzeIndex(),
      'analyze-columns': () => this.#analyzeColumns(),
      'real-as-decimal': () => this.#realAsDecimal(),
      'json-as-decimal': () => this.#jsonAsDecimal(),
      password: () => this.#password(),
      summaries: () => this.#summaries(),
      charset: () => this.#charset(),
    };
  }

  #named(name: string): Recording {
    return must(
      this.#recordings.find((one) => one.name === name),
      'a recorded request',
    );
  }

  #sizes(): { bucketSize: number; sketchSize: number; cmsketchDepth: number; cmsketchWidth: number } {
    const prng = this.#prng;
    return {
      // TiKV loses values in a histogram of one bucket.
      bucketSize: prng.pick([2, 3, 5, 8, 256]),
      sketchSize: prng.pick([0, 1, 4, 16, 1000]),
      cmsketchDepth: prng.pick([0, 1, 3]),
      cmsketchWidth: prng.pick([0, 1, 8, 8]),
    };
  }

  #analyzeIndex(): Omit<Variation, 'name'> {
    const prng = this.#prng;
    const isHandle = prng.pick([true, false, false, false]);
    const index = (id: number): string => `5f69800000000000000${id}`;
    const id = prng.pick([1, 2, 3, 4, 5]);
    const { table, ranges } = isHandle
      ? this.#named('analyze/common-handle/v1')
      : { table: prng.pick([101, 101, 101, 103, 104]), ranges: [[index(id), index(id + 1)] as const] };
    const idxReq = {
      ...this.#sizes(),
      numColumns: prng.pick([0, 1, 1, 1, 2, 2, 3]),
      topNSize: prng.pick([0, 1, 3, 7, 100]),
      version: prng.pick([0, 1, 2, 2]) || undefined,
    };
    const tp = isHandle ? AnalyzeType.TypeCommonHandle : AnalyzeType.TypeIndex;
    const text = `${nameIn(AnalyzeType, tp)} of ${table}/${id} ${JSON.stringify(idxReq)}`;
    return { tp: ANALYZE, table, ranges, text, data: base64(tipb.AnalyzeReq.encode({ tp, idxReq })) };
  }

  /** Every row is sampled or none is, because a smaller sample is random. */
  #analyzeColumns(): Omit<Variation, 'name'> {
    const prng = this.#prng;
    const table = prng.pick([101, 101, 102, 103, 104]);
    const known = [...(this.#columns.get(table === 103 ? 103 : 101)?.values() ?? [])];
    const scan = this.#plans.find((one) => one.table === table && one.text.startsWith('TableScan'));
    const primaryColumnIds =
      tipb.DAGRequest.decode(bytesOf(must(scan, 'a scan'))).executors[0]?.tblScan?.primaryColumnIds ?? [];
    const handle = known
      .filter((one) => one.pkHandle === true || primaryColumnIds.some((id) => id === one.columnId))
      .slice(0, primaryColumnIds.length || 1);
    const others = known.filter((one) => one.pkHandle !== true && !handle.includes(one));
    const chosen = new Set([prng.pick(others), prng.pick(others), prng.pick(others)]);
    const columnsInfo = [...(table === 103 || prng.pick([true, false]) ? handle : []), ...chosen];
    const tp = prng.pick([
      AnalyzeType.TypeColumn,
      AnalyzeType.TypeColumn,
      AnalyzeType.TypeMixed,
      AnalyzeType.TypeFullSampling,
    ]);
    const isFull = tp === AnalyzeType.TypeFullSampling;
    const options = {
      ...this.#sizes(),
      sampleSize: isFull ? 0 : prng.pick([0, 1000]),
      sampleRate: prng.pick([0, 1]),
      columnGroups: isFull ? [{ columnOffsets: [0] }, { columnOffsets: [columnsInfo.length - 1, 0] }] : [],
    };
    const colReq = { ...options, columnsInfo, primaryColumnIds };
    const columns = columnsInfo.map(({ columnId, tp: type }) => `${columnId}:${nameIn(ColumnType, type)}`);
    const text = `${nameIn(AnalyzeType, tp)} of ${table} (${columns.join(', ')}) ${JSON.stringify(options)}`;
    const data = base64(
      tipb.AnalyzeReq.encode({ tp, colReq, flags: prng.pick(FLAGS), timeZoneOffset: prng.pick([0, 28_800]) }),
    );
    return { tp: ANALYZE, table, ranges: this.#named('analyze/columns/v2').ranges, text, data };
  }

  /** Evaluates a function of one constant for one row. */
  #call(sig: number, arg: tipb.ExprInit, fieldType: tipb.FieldTypeInit, shown: string): Omit<Variation, 'name'> {
    const prng = this.#prng;
    const base = this.#named('options/flags/0/0/0');
    const request = tipb.DAGRequest.decode(bytesOf(base));
    const inUnion = prng.pick([false, false, true]);
    const val = sig === ScalarFuncSig.Password ? undefined : tipb.InUnionMetadata.encode({ inUnion });
    const exprs = [{ tp: ExprType.ScalarFunc, sig, children: [arg], fieldType, val }] as tipb.ExprInit[];
    const executors = [...request.executors.slice(0, 2), { tp: ExecType.TypeProjection, projection: { exprs } }];
    const options = {
      flags: prng.pick(FLAGS),
      encodeType: prng.pick([tipb.EncodeType.TypeDefault, tipb.EncodeType.TypeChunk]),
    };
    const text = `${nameIn(ScalarFuncSig, sig)}(${shown}) as ${JSON.stringify({ ...fieldType, inUnion, ...options })}`;
    const data = base64(tipb.DAGRequest.encode({ ...request, ...options, executors }));
    return { tp: DAG, table: base.table, ranges: base.ranges, text, data };
  }

  #decimalType(): tipb.FieldTypeInit {
    const [flen, decimal] = this.#prng.pick(DECIMALS);
    return { tp: ColumnType.NewDecimal, flen, decimal, flag: this.#prng.pick([0, 0, TypeFlag.unsigned]) };
  }

  #real(): number {
    const prng = this.#prng;
    const random = (prng.u32() / 2 ** 32) * 10 ** ((prng.u32() % 160) - 75);
    return prng.pick([1, -1]) * prng.pick([prng.pick(REALS), random, Math.fround(prng.u32() / 1000)]);
  }

  #realAsDecimal(): Omit<Variation, 'name'> {
    const value = this.#real();
    const val = Buffer.alloc(8);
    val.writeDoubleBE(value);
    // The memcomparable encoding of a double.
    val.writeBigUInt64BE(val.readBigUInt64BE() ^ ((val[0] as number) < 0x80 ? 1n << 63n : 2n ** 64n - 1n));
    const arg = {
      tp: ExprType.Float64,
      val,
      fieldType: { tp: this.#prng.pick([ColumnType.Double, ColumnType.Float]) },
    };
    return this.#call(
      ScalarFuncSig.CastRealAsDecimal,
      arg,
      this.#decimalType(),
      Object.is(value, -0) ? '-0' : String(value),
    );
  }

  #jsonAsDecimal(): Omit<Variation, 'name'> {
    const prng = this.#prng;
    const string = JSON.stringify(
      Array.from({ length: prng.pick([1, 2, 3, 4, 5]) }, () => prng.pick(NUMBER_PARTS)).join(''),
    );
    const text = prng.pick([string, string, string, prng.pick(JSONS), this.#real().toExponential()]);
    const { type, value } = parseJson(text);
    const arg = { tp: ExprType.MysqlJson, val: Uint8Array.of(type, ...value), fieldType: { tp: ColumnType.Json } };
    return this.#call(ScalarFuncSig.CastJsonAsDecimal, arg, this.#decimalType(), text);
  }

  #password(): Omit<Variation, 'name'> {
    const prng = this.#prng;
    const fieldType = {
      tp: ColumnType.VarString,
      flen: prng.pick([-1, 5, 41]),
      collate: -46,
      charset: prng.pick(CHARSETS),
    };
    const text = prng.pick([null, '', ' ', 'secret', '\u6f22\u5b57']);
    const arg = text === null ? { tp: ExprType.Null, fieldType } : { tp: ExprType.String, val: utf8(text), fieldType };
    return this.#call(ScalarFuncSig.Password, arg, fieldType, JSON.stringify(text));
  }

  #changed(base: Recording, how: string, change: (request: tipb.DAGRequest) => void): Omit<Variation, 'name'> {
    const { file, answer, answers, name, ...rest } = base;
    const request = tipb.DAGRequest.decode(bytesOf(base));
    change(request);
    return { ...rest, text: `${name} with ${how}: ${base.text}`, data: base64(tipb.DAGRequest.encode(request)) };
  }

  #summaries(): Omit<Variation, 'name'> {
    const plans = this.#plans.filter(({ name }) => !/^(scalar|options)\/|lookup|no-columns|^agg\/Var/.test(name));
    return this.#changed(this.#prng.pick(plans), 'summaries', (request) => {
      request.collectExecutionSummaries = true;
      request.collectRangeCounts = this.#prng.pick([true, false]);
    });
  }

  #charset(): Omit<Variation, 'name'> {
    const prng = this.#prng;
    const signatures = prng.pick([
      /^(To|From)Binary/,
      /^(Upper|Lower)/,
      /^Cast\w+AsString/,
      /^(Like|Ord|CharLength|Concat)/,
    ]);
    const plans = this.#plans.filter(({ sigs = [] }) => sigs.some((sig) => signatures.test(sig)));
    const charset = prng.pick(CHARSETS);
    const visit = ({ fieldType, children }: tipb.Expr): void => {
      if (fieldType !== undefined) fieldType.charset = charset;
      children.forEach(visit);
    };
    return this.#changed(prng.pick(plans), `charset "${charset}"`, ({ executors }) => {
      for (const { projection } of executors) projection?.exprs.forEach(visit);
    });
  }
}
