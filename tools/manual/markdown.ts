/** Helpers for generating and parsing Markdown. */

/** Formats a Markdown table and escapes the pipe characters in its cells. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|').replaceAll('\n', ' ')).join(' | ')} |`;
  return [line(head), `|${' --- |'.repeat(head.length)}`, ...rows.map(line)].join('\n');
}

/** Wraps text at `width` columns. */
export function wrapped(text: string, width = 120): string {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line);
      line = '';
    }
    line += line === '' ? word : ` ${word}`;
  }
  return [...lines, line].join('\n');
}

export const code = (text: string): string => `\`${text}\``;

/** Returns GitHub's anchor for a heading: it keeps letters, digits, `_` and `-`, and replaces spaces with `-`. */
export function anchorOf(heading: string): string {
  const text = heading
    .replace(/\[([^\]]*)\]\([^)]*\)/g, '$1')
    .trim()
    .toLowerCase();
  return text.replace(/[^\p{L}\p{N}_ -]/gu, '').replaceAll(' ', '-');
}

export interface CodeBlock {
  readonly language: string;
  /** The source file named in an HTML comment above the block. */
  readonly source: string | undefined;
  readonly text: string;
  /** The 1-based number of the block's first line in the page. */
  readonly line: number;
}

/** Returns the fenced code blocks of a page. */
export function codeBlocks(page: string): CodeBlock[] {
  return [...page.matchAll(/(?:<!-- (\S+) -->\n)?^( *)```(\w*)\n([\s\S]*?)^ *```$/gm)].map((match) => {
    const [, source, , language = '', text = ''] = match;
    const before = page.slice(0, match.index + match[0].indexOf('```'));
    return { language, source, text, line: before.split('\n').length + 1 };
  });
}

/** Blanks the fenced code blocks of a page, preserving line numbers. */
export function withoutCode(page: string): string {
  return page.replace(/^ *```[\s\S]*?^ *```$/gm, (block) => block.replace(/[^\n]/g, ''));
}

/** The first line of a generated page. */
export const GENERATED_NOTE = '<!-- Written by `npm run docs`. -->\n';
