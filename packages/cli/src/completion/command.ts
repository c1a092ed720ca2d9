import { Argument, type Command } from 'commander';
import { completionScripts, SHELLS, type Shell } from './scripts.ts';

/**
 * `flotilla completion`, and the hidden `flotilla complete`, which the scripts call at each Tab.
 */
export function addCompletion(cli: Command): void {
	cli
		.command('completion')
		.description('Print a shell completion script')
		.addArgument(new Argument('<SHELL>', 'the shell').choices(SHELLS))
		.addHelpText('after', EXAMPLES)
		.action((shell: Shell) => console.log(completionScripts[shell]));
	cli
		.command('complete', { hidden: true })
		.argument('[WORDS...]')
		.action(async (words: readonly string[]) => {
			const { candidates } = await import('./candidates.ts');
			for (const { word, description } of await candidates(cli, words)) {
				console.log(`${word}\t${description}`);
			}
		});
}

const EXAMPLES = `
Examples:
  source <(flotilla completion bash)                                      in ~/.bashrc
  flotilla completion zsh > ~/.zsh/completions/_flotilla                  a directory of $fpath
  flotilla completion fish > ~/.config/fish/completions/flotilla.fish

The script runs the command flotilla, so the shell must find it by that name: put node_modules/.bin
into PATH.`;
