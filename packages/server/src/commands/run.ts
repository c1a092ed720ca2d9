import type { Command } from 'commander';
import { addFlags, flagsOf } from '../config/flags.ts';
import type { OpenConsole } from './run-app.ts';

/** `flotilla run`: runs an app in production. */
export function addRun(
	cli: Command,
	appArguments: readonly string[],
	openConsole?: OpenConsole,
): void {
	addFlags(
		cli
			.command('run')
			.description('Run an app in production, in one process')
			.argument('[APP]', 'a module, or a directory with flotilla.config.ts, app.ts or src/app.ts'),
	)
		.option('--json', 'print the addresses as JSON')
		.addHelpText('after', EXAMPLES)
		.action(async (path: string | undefined, options: { readonly json?: boolean }) => {
			const { runApp } = await import('./run-app.ts');
			await runApp({
				path,
				flags: flagsOf(options),
				arguments: appArguments,
				json: options.json ?? false,
				openConsole,
			});
		});
}

const EXAMPLES = `
Examples:
  flotilla run
  flotilla run src/app.ts --port 9000 --data /var/lib/orders
  FLOTILLA_DATABASE=postgres://orders:secret@db/orders flotilla run
  flotilla run --member a --members a=10.0.0.1:7500,b=10.0.0.2:7500,c=10.0.0.3:7500
  flotilla run examples/shop/app/src/main.ts -- --port 0

The log goes to standard error as JSON lines, the addresses go to standard output. After SIGTERM the
app finishes running calls, then stops.
Exit codes: 0 stopped by SIGTERM or Ctrl-C, 1 it could not start, 2 there is nothing to run`;
