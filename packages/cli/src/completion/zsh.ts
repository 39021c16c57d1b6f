/** The completion script for zsh. */
import { type CommandEntry, PROGRAM_NAMES, valuePatterns, type Word } from './command-table.ts';

/** Like the bash script, but with descriptions. The script can be sourced or installed as `_tessera` in `fpath`. */
export function zshScript(entries: readonly CommandEntry[]): string {
  const quote = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;
  const items = (words: readonly Word[]): string =>
    words.map(({ text, description }) => quote(`${text}:${description.replaceAll(':', '\\:')}`)).join(' ');
  const commands = entries.slice(1).map(({ path }) => quote(path));
  const patterns = valuePatterns(entries);
  const known = patterns.filter(({ option }) => option.values.length > 0);
  const offers = entries
    .map(({ path, subcommands, values }) => ({ path, words: [items(subcommands), ...values].join(' ').trim() }))
    .filter(({ words }) => words !== '');
  return `#compdef ${PROGRAM_NAMES.join(' ')}
# Completes the commands and options of tessera in zsh.
_tessera() {
  local at=' ' value='' word
  local -a items
  for word in "\${(@)words[2,CURRENT-1]}"; do
    if [[ -n $value ]]; then value=''; continue; fi
    case "$at$word " in
      ${commands.join('|')}) at="$at$word "; continue ;;
    esac
    case "$at$word" in
      ${patterns.map(({ pattern }) => pattern).join('|')}) value="$at$word" ;;
    esac
  done
  # The value of --option=value.
  if [[ -z $value && $PREFIX == --*=* ]]; then
    value="$at\${PREFIX%%=*}"
    compset -P '*='
  fi
  if [[ -n $value ]]; then
    case "$value" in
${known.map(({ pattern, option }) => `      ${pattern}) items=(${option.values.join(' ')}) ;;`).join('\n')}
    esac
  elif [[ $PREFIX == -* ]]; then
${entries.map(({ path, options }) => `    if [[ $at == '${path}'* ]]; then items+=(${items(options)}); fi`).join('\n')}
  else
    case "$at" in
${offers.map(({ path, words }) => `      '${path}') items=(${words}) ;;`).join('\n')}
    esac
  fi
  if (( \${#items} )); then _describe tessera items; else _files; fi
}
if [[ \${funcstack[1]} == _tessera ]]; then _tessera "$@"; else compdef _tessera ${PROGRAM_NAMES.join(' ')}; fi
`;
}
