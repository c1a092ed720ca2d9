import { addFlags, collected, flagsOf, partFlags } from '@flotilla/server/cli';
import type { Command } from 'commander';

interface DevOptions {
	readonly json?: boolean;
	readonly envFile?: readonly string[];
}

/** `flotilla dev`: runs an app and restarts it after each change. */
export function addDev(cli: Command, appArguments: readonly string[]): void {
	addFlags(
		cli
			.command('dev')
			.description('Run an app for development, and restart it on every change')
			.argument('[APP]', 'a module, or a directory with flotilla.config.ts, app.ts or src/app.ts'),
		(name) => !partFlags.includes(name),
	)
		.option('--env-file <FILE>', 'read and watch this file instead of .env; repeatable', collected)
		.option('--json', 'print the addresses at each start, and the logs, as JSON')
		.addHelpText('after', EXAMPLES)
		.action(async (path: string | undefined, options: DevOptions) => {
			const { develop } = await import('./develop.ts');
			const request = {
				path,
				flags: flagsOf(options),
				arguments: appArguments,
				envFiles: options.envFile,
			};
			process.exitCode = await develop(request, options.json ?? false);
		});
}

const EXAMPLES = `
Examples:
  flotilla dev
  flotilla dev src/app.ts --port 9000 --log-level debug
  flotilla dev examples/shop/app/src/main.ts -- --port 0

While the app listens on loopback only, flotilla call can call every operation: it takes the developer
token from the data directory.
Exit codes: 0 stopped by SIGTERM, 2 there is nothing to run, 130 stopped by Ctrl-C`;
