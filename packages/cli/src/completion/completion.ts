/** `tessera completion SHELL`: generates a shell completion script from the command tree that `--help` shows. */
import { Argument, Command } from 'commander';
import { print } from '../common/terminal.ts';
import { bashScript } from './bash.ts';
import { commandTable } from './command-table.ts';
import { fishScript } from './fish.ts';
import { zshScript } from './zsh.ts';

const SCRIPTS = { bash: bashScript, zsh: zshScript, fish: fishScript } as const;

/** `loadProgram` returns the root command with all subcommands loaded. */
export function completionCommand(loadProgram: () => Promise<Command>): Command {
  return new Command('completion')
    .description('print a shell completion script for bash, zsh or fish')
    .addArgument(new Argument('<shell>', 'shell to generate the script for').choices(Object.keys(SCRIPTS)))
    .addHelpText(
      'after',
      `
For this session:    bash  source <(tessera completion bash)
                     zsh   source <(tessera completion zsh)
                     fish  tessera completion fish | source
To enable completion permanently, add that line to ~/.bashrc, ~/.zshrc (after compinit) or ~/.config/fish/config.fish.`,
    )
    .action(async (shell: keyof typeof SCRIPTS) => print(SCRIPTS[shell](commandTable(await loadProgram())).trimEnd()));
}
