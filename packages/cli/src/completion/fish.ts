/** The completion script for fish. */
import { type CommandEntry, type OptionWord, PROGRAM_NAMES, type Word } from './command-table.ts';

function quote(text: string): string {
  return `'${text.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`;
}

function optionLine({ text, description, takesValue, values }: OptionWord): string {
  const name = text.startsWith('--') ? `-l ${text.slice(2)}` : `-s ${text.slice(1)}`;
  const value = values.length > 0 ? ` -x -a ${quote(values.join(' '))}` : takesValue ? ' -r' : '';
  return `${name}${value} -d ${quote(description)}`;
}

/** Generates one `complete` line per word, with a condition that fish evaluates on the words before the cursor. */
export function fishScript(entries: readonly CommandEntry[]): string {
  const cases = entries.slice(1).map(({ path }) => quote(path));
  const taking = entries.flatMap(({ path, options }) =>
    options.filter(({ takesValue }) => takesValue).map(({ text }) => quote(`${path}*${text}`)),
  );
  const commandLine = ({ text, description }: Word): string => `-f -a ${quote(text)} -d ${quote(description)}`;
  const lines = entries.flatMap(({ path, subcommands, options, values }) => [
    ...[...subcommands.map(commandLine), ...values.map((value) => `-f -a ${quote(value)}`)].map(
      (line) => `complete -c tessera -n "__tessera_at '${path}'" ${line}`,
    ),
    ...options.map((option) => `complete -c tessera -n "__tessera_at '${path}*'" ${optionLine(option)}`),
  ]);
  return `# Completes the commands and options of tessera in fish.
function __tessera_at
  set -l at ' '
  set -l value ''
  for word in (commandline -opc)[2..]
    if test -n "$value"
      set value ''
      continue
    end
    switch "$at$word "
      case ${cases.join(' ')}
        set at "$at$word "
        continue
    end
    switch "$at$word"
      case ${taking.join(' ')}
        set value "$word"
    end
  end
  string match -q -- $argv[1] $at
end
${lines.join('\n')}
${PROGRAM_NAMES.slice(1)
  .map((name) => `complete -c ${name} -w tessera`)
  .join('\n')}
`;
}
