/** Resolves the Unicode properties of `\p{...}`. Their names ignore case, spaces, hyphens, underscores and a leading "is". */
import { PatternError } from './scanner.ts';

/** JavaScript requires the exact spelling, and these names cannot be derived from their lowercase form. */
const SPELLINGS = `
  LC Cased_Letter Close_Punctuation Combining_Mark Connector_Punctuation Currency_Symbol Dash_Punctuation Decimal_Number
  Enclosing_Mark Final_Punctuation Initial_Punctuation Letter_Number Line_Separator Lowercase_Letter Math_Symbol
  Modifier_Letter Modifier_Symbol Nonspacing_Mark Open_Punctuation Other_Letter Other_Number Other_Punctuation Other_Symbol
  Paragraph_Separator Private_Use Space_Separator Spacing_Mark Titlecase_Letter Uppercase_Letter cntrl digit punct space
  ASCII ASCII_Hex_Digit AHex Bidi_Control Bidi_Mirrored Case_Ignorable Default_Ignorable_Code_Point Emoji_Component
  Emoji_Modifier Emoji_Modifier_Base Emoji_Presentation Extended_Pictographic ExtPict Grapheme_Base Grapheme_Extend Hex_Digit
  ID_Continue ID_Start IDC IDS Join_Control Pattern_Syntax Pattern_White_Space Quotation_Mark Regional_Indicator
  Sentence_Terminal Terminal_Punctuation Unified_Ideograph UIdeo Variation_Selector White_Space WSpace XID_Continue XID_Start
  XIDC XIDS`;

const KINDS = new Map([
  ['gc', 'gc='],
  ['generalcategory', 'gc='],
  ['sc', 'sc='],
  ['script', 'sc='],
  ['scx', 'scx='],
  ['scriptextensions', 'scx='],
]);

function loose(name: string): string {
  return name.toLowerCase().replace(/^is(?!c$)|[ _-]/g, '');
}

const SPELLED = new Map(SPELLINGS.split(/\s+/).map((name) => [loose(name), name]));

function capitalized(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1).toLowerCase();
}

function exists(property: string): boolean {
  try {
    // The flag `u` rejects properties of strings, which match more than one character.
    return /^(\w+=)?\w+$/.test(property) && new RegExp(`\\p{${property}}`, 'u').unicode;
  } catch {
    return false;
  }
}

/** Returns JavaScript's name of a property such as `Greek`, `uppercase letter` or `sc=Han`. */
export function propertyNamed(query: string): string {
  const [, kind, name = ''] = /^(?:([^=:]*)[=:])?(.*)$/s.exec(query) ?? [];
  const prefixes = kind === undefined ? ['', 'sc='] : [KINDS.get(loose(kind)) ?? '?'];
  const words = name.replace(/^is(?!c$)[ _-]?/i, '').split(/[ _-]+|(?<=[a-z])(?=[A-Z])/);
  const spellings = [SPELLED.get(loose(name)) ?? name, capitalized(loose(name)), words.map(capitalized).join('_')];
  const found = prefixes.flatMap((prefix) => spellings.map((spelling) => prefix + spelling)).find(exists);
  if (found === undefined) throw new PatternError(`the Unicode property ${query} is not supported`);
  return found;
}
