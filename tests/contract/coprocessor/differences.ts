/** The requests for which Tessera's response differs from the recorded one, each with the reason. */

const OURS_IS_RIGHT = 'TiKV loses digits when it multiplies decimals of several words; Tessera is exact';
const MESSAGE = 'the error is the same, but another parser words it differently';
const TWO_REGIONS = 'the executor reads rows of other regions, which TiKV supports since 9.0';

export const DIFFERENCES: ReadonlyMap<string, string> = new Map([
  ['agg/VarPop/dec2/simple', OURS_IS_RIGHT],
  ['agg/VarSamp/dec2/simple', OURS_IS_RIGHT],
  ['analyze-index/1/38', 'TiKV loses values in a histogram of one bucket; Tessera counts all of them'],
  ['summaries/1/102', 'TiKV produces no rows from a scan without columns; Tessera produces one for each stored row'],
  ['index/lookup', TWO_REGIONS],
  ['scalar/RegexpUTF8Sig/x3/error2', MESSAGE],
  ['scalar/JsonUnquoteSig/x1/error1', MESSAGE],
  ['scalar/JsonUnquoteSig/x1/error2', MESSAGE],
  ['scalar/JsonInsertSig/x3/error1', MESSAGE],
  ['scalar/JsonReplaceSig/x3/error1', MESSAGE],
  ['scalar/JsonArrayAppendSig/x3/error1', MESSAGE],
  ['scalar/JsonKeys2ArgsSig/x1/error1', MESSAGE],
  ['scalar/JsonKeys2ArgsSig/x2/error1', MESSAGE],
  ['scalar/Compress/x1', 'another build of zlib produces different bytes that decompress to the same data'],
  ['scalar/InsertUTF8/x1', 'TiKV counts bytes instead of characters and splits them; Tessera matches MySQL'],
  ['scalar/InstrUTF8/x1', 'TiKV counts U+0130 as two characters in lower case; Tessera matches TiDB'],
  ['scalar/SubstringIndex/x1', 'TiKV treats the minimum count as zero; Tessera matches MySQL'],
]);
