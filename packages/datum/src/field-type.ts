/** MySQL's column types, and the type in which the values of each are evaluated. */
import type * as tipb from '@tessera/proto/tipb';
import { QueryError } from './eval-error.ts';

export const ColumnType = {
  Unspecified: 0,
  Tiny: 1,
  Short: 2,
  Long: 3,
  Float: 4,
  Double: 5,
  Null: 6,
  Timestamp: 7,
  LongLong: 8,
  Int24: 9,
  Date: 10,
  Duration: 11,
  DateTime: 12,
  Year: 13,
  NewDate: 14,
  VarChar: 15,
  Bit: 16,
  VectorFloat32: 0xe1,
  Json: 0xf5,
  NewDecimal: 0xf6,
  Enum: 0xf7,
  Set: 0xf8,
  TinyBlob: 0xf9,
  MediumBlob: 0xfa,
  LongBlob: 0xfb,
  Blob: 0xfc,
  VarString: 0xfd,
  String: 0xfe,
  Geometry: 0xff,
} as const;

export const TypeFlag = {
  notNull: 1,
  unsigned: 1 << 5,
  binary: 1 << 7,
  parseToJson: 1 << 18,
  isBoolean: 1 << 19,
  enumSetAsInt: 1 << 21,
} as const;

/** The representation of a value during evaluation. */
export type EvalType =
  'Int' | 'Real' | 'Decimal' | 'Bytes' | 'DateTime' | 'Duration' | 'Json' | 'Enum' | 'Set' | 'VectorFloat32';

const EVAL_TYPES = new Map<number, EvalType>([
  [ColumnType.Tiny, 'Int'],
  [ColumnType.Short, 'Int'],
  [ColumnType.Int24, 'Int'],
  [ColumnType.Long, 'Int'],
  [ColumnType.LongLong, 'Int'],
  [ColumnType.Bit, 'Int'],
  [ColumnType.Year, 'Int'],
  [ColumnType.Float, 'Real'],
  [ColumnType.Double, 'Real'],
  [ColumnType.NewDecimal, 'Decimal'],
  [ColumnType.Timestamp, 'DateTime'],
  [ColumnType.Date, 'DateTime'],
  [ColumnType.DateTime, 'DateTime'],
  [ColumnType.Duration, 'Duration'],
  [ColumnType.Json, 'Json'],
  [ColumnType.VectorFloat32, 'VectorFloat32'],
  [ColumnType.VarChar, 'Bytes'],
  [ColumnType.TinyBlob, 'Bytes'],
  [ColumnType.MediumBlob, 'Bytes'],
  [ColumnType.LongBlob, 'Bytes'],
  [ColumnType.Blob, 'Bytes'],
  [ColumnType.VarString, 'Bytes'],
  [ColumnType.String, 'Bytes'],
  [ColumnType.Null, 'Bytes'],
  [ColumnType.Enum, 'Enum'],
]);

/** The IDs of the `binary` collation and of collations that are treated like it. */
const BINARY_COLLATIONS = new Set([-63, 63, 47]);

/** The names of the types in TiKV's error messages. */
const TYPE_NAMES = new Map<number, string>(
  Object.entries(ColumnType).map(([name, type]) => [type, name === 'VectorFloat32' ? 'TiDbVectorFloat32' : name]),
);

/** The type of a column or an expression. Absent fields are 0. */
export class FieldType {
  readonly type: number;
  readonly flag: number;
  readonly length: number;
  /** The number of fractional digits, or -1 if it is unspecified. */
  readonly decimal: number;
  readonly collate: number;
  readonly charset: string;
  readonly elements: readonly string[];

  constructor(
    init: Partial<Pick<FieldType, 'type' | 'flag' | 'length' | 'decimal' | 'collate' | 'charset' | 'elements'>>,
  ) {
    this.type = TYPE_NAMES.has(init.type ?? 0) ? (init.type ?? 0) : ColumnType.Unspecified;
    this.flag = init.flag ?? 0;
    this.length = init.length ?? 0;
    this.decimal = init.decimal ?? 0;
    this.collate = init.collate ?? 0;
    this.charset = init.charset ?? '';
    this.elements = init.elements ?? [];
  }

  static of(type: tipb.FieldType | undefined): FieldType {
    return new FieldType({
      type: type?.tp ?? 0,
      flag: type?.flag ?? 0,
      length: type?.flen ?? 0,
      decimal: type?.decimal ?? 0,
      collate: type?.collate ?? 0,
      charset: type?.charset ?? '',
      elements: type?.elems ?? [],
    });
  }

  static ofColumn(column: tipb.ColumnInfo): FieldType {
    return new FieldType({
      type: column.tp ?? 0,
      flag: (column.flag ?? 0) >>> 0,
      length: column.columnLen ?? 0,
      decimal: column.decimal ?? 0,
      collate: column.collation ?? 0,
      elements: column.elems,
    });
  }

  get isUnsigned(): boolean {
    return (this.flag & TypeFlag.unsigned) !== 0;
  }

  get isNotNull(): boolean {
    return (this.flag & TypeFlag.notNull) !== 0;
  }

  get isBoolean(): boolean {
    return (this.flag & TypeFlag.isBoolean) !== 0;
  }

  /** Throws {@link QueryError} if values of this type cannot be evaluated. */
  get evalType(): EvalType {
    const found = EVAL_TYPES.get(this.type);
    if (found === undefined) throw new QueryError(`Unsupported type: ${this.typeName}`);
    return found;
  }

  /** The evaluation type, or undefined for a type that can only be stored and returned. */
  get evalTypeOrNone(): EvalType | undefined {
    return EVAL_TYPES.get(this.type);
  }

  get typeName(): string {
    return TYPE_NAMES.get(this.type) ?? 'Unspecified';
  }

  get isBlob(): boolean {
    const { type } = this;
    return type >= ColumnType.TinyBlob && type <= ColumnType.Blob;
  }

  get isVarchar(): boolean {
    return this.type === ColumnType.VarString || this.type === ColumnType.VarChar;
  }

  get isBinaryString(): boolean {
    return this.isString && BINARY_COLLATIONS.has(this.collate);
  }

  get isString(): boolean {
    return this.isBlob || this.isVarchar || this.type === ColumnType.String || this.type === ColumnType.Unspecified;
  }
}
