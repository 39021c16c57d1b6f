/** The completion script for bash. */
import { type CommandEntry, PROGRAM_NAMES, valuePatterns } from './command-table.ts';

/**
 * The script finds the command that the words before the cursor name and offers what may follow it. It falls back to
 * file names.
 */
export function bashScript(entries: readonly CommandEntry[]): string {
  const texts = (words: readonly { readonly text: string }[]): string => words.map(({ text }) => text).join(' ');
  const commands = entries.slice(1).map(({ path }) => `'${path}'`);
  const patterns = valuePatterns(entries);
  const known = patterns.filter(({ option }) => option.values.length > 0);
  const offers = entries
    .map(({ path, subcommands, values }) => ({ path, words: [texts(subcommands), ...values].join(' ').trim() }))
    .filter(({ words }) => words !== '');
  return `# Completes the commands and options of tessera in bash.
_tessera() {
  local current=\${COMP_WORDS[COMP_CWORD]} at=' ' value='' words='' i word
  for ((i = 1; i < COMP_CWORD; i++)); do
    word=\${COMP_WORDS[i]}
    # bash splits --option=value into three words.
    if [[ $word == '=' ]]; then continue; fi
    if [[ -n $value ]]; then value=''; continue; fi
    case "$at$word " in
      ${commands.join('|')}) at="$at$word "; continue ;;
    esac
    case "$at$word" in
      ${patterns.map(({ pattern }) => pattern).join('|')}) value="$at$word" ;;
    esac
  done
  if [[ $current == '=' ]]; then current=''; fi
  if [[ -n $value ]]; then
    case "$value" in
${known.map(({ pattern, option }) => `      ${pattern}) words='${option.values.join(' ')}' ;;`).join('\n')}
    esac
  elif [[ $current == -* ]]; then
${entries.map(({ path, options }) => `    if [[ $at == '${path}'* ]]; then words+=' ${texts(options)}'; fi`).join('\n')}
  else
    case "$at" in
${offers.map(({ path, words }) => `      '${path}') words='${words}' ;;`).join('\n')}
    esac
  fi
  COMPREPLY=($(compgen -W "$words" -- "$current"))
}
complete -o default -F _tessera ${PROGRAM_NAMES.join(' ')}
`;
}
