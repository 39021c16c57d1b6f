/** The data files of `tessera import` and `tessera export`. */
export { type CsvLayout, csvRecords } from './formats/csv-records.ts';
export { fieldText, isJsonObject, parseKeepingNumbers } from './formats/exact-json.ts';
export { createEncoder, type EncoderOptions, quoted } from './formats/export-encoder.ts';
export { escapeFormula, FORMATS, type Format, formatOfName, LINE_ENDINGS, QUOTINGS } from './formats/formats.ts';
export { HexParser, looksLikeHexPairs } from './formats/hex-records.ts';
export { JsonParser } from './formats/json-records.ts';
export { type SourceRecord, shown, shownNames, Warnings } from './formats/records.ts';
export { isTotalLabel } from './formats/summary-rows.ts';
export { fieldName, isSameName, Template, tidy } from './formats/template.ts';
export { RECORD_LENGTH_MAX, TextFile } from './formats/text-file.ts';
export { DASH_MEANINGS, DATE_ORDERS, DECIMAL_SEPARATORS, TRAILING_MINUS_MEANINGS } from './notation/choices.ts';
export { FileNotation, type NotationOptions, notationFlagIn } from './notation/file-notation.ts';
export { Locale } from './notation/locale.ts';
