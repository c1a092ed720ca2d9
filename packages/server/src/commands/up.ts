import type { Command } from 'commander';
import { addFlags, flagsOf, partFlags } from '../config/flags.ts';
import type { UpTools } from '../up/up.ts';

interface UpOptions extends Readonly<Record<string, unknown>> {
	readonly instances?: string;
	readonly restart?: string;
	readonly json?: boolean;
}

/** The flags of a part that mean the same for all processes. */
const FLEET_FLAGS = ['members', 'protocol', 'mesh', 'listen'];

/** `flotilla up`: runs each service of an app in its own processes. */
export function addUp(cli: Command, tools?: UpTools): void {
	addFlags(
		cli
			.command('up')
			.description('Run an app on this machine, with one process per service')
			.argument('[APP]', 'a module, or a directory with flotilla.config.ts, app.ts or src/app.ts'),
		(name) => !partFlags.includes(name) || FLEET_FLAGS.includes(name),
	)
		.option(
			'--instances <COUNTS>',
			'the number of processes per service, such as products=3,orders=2..8',
		)
		.option('--restart <SERVICE>', 'restart the processes of a running service, one at a time')
		.option('--json', 'print the address and the processes as JSON')
		.addHelpText('after', EXAMPLES)
		.action(async (path: string | undefined, options: UpOptions) => {
			if (options.restart !== undefined) {
				const { restart } = await import('../up/restart.ts');
				await restart(options.restart, { path, flags: flagsOf(options) });
				return;
			}
			const { up } = await import('../up/up.ts');
			const { instances, json = false } = options;
			process.exit(await up({ path, flags: flagsOf(options), instances, json, tools }));
		});
}

const EXAMPLES = `
Examples:
  flotilla up
  flotilla up --instances products=3 --database postgres://shop@localhost/shop
  flotilla up --members a=127.0.0.1:7501,b=127.0.0.1:7502,c=127.0.0.1:7503
  flotilla up --restart products

A process that ends is started again. Ctrl-C lets running calls end, then stops all of them. The
databases are those of flotilla run. Each process has its own files in .flotilla/APP-SERVICE-1.`;
