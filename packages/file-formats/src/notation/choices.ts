/** The ways in which the notations of numbers and dates differ. Each list has the values of one option. */

export const DECIMAL_SEPARATORS = ['point', 'comma'] as const;
/** A date that begins with a whole year has the month next, unless an option says otherwise. */
export const USUAL_DATE_ORDERS = ['dmy', 'mdy', 'ymd'] as const;
export const DATE_ORDERS = [...USUAL_DATE_ORDERS, 'ydm'] as const;
/** In `500-`, accounting systems mean a negative amount, and price lists a whole one. */
export const TRAILING_MINUS_MEANINGS = ['negative', 'whole'] as const;
/** A lone dash is zero in a spreadsheet's accounting format, and a missing value in many reports. */
export const DASH_MEANINGS = ['zero', 'null'] as const;
export type Dash = (typeof DASH_MEANINGS)[number];
export type DecimalSeparator = (typeof DECIMAL_SEPARATORS)[number];
export type DateOrder = (typeof DATE_ORDERS)[number];
export type TrailingMinus = (typeof TRAILING_MINUS_MEANINGS)[number];

export interface Cell {
  readonly column: string;
  readonly line: number;
  readonly text: string;
}

/** Reports why a file cannot be imported. Only the first problem of each topic is kept. */
export type Report = (topic: string, cell: Cell, problem: string) => void;

export type DateParts = readonly [year: string, month: number, day: number];
