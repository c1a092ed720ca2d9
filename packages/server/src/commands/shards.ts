import type { Command } from 'commander';
import { addFlags, flagsOf } from '../config/flags.ts';
import { SHARDS_MAX } from '../config/options.ts';
import { wholeNumber } from '../terminal/arguments.ts';

interface ShardsOptions {
	readonly app?: string;
	readonly json?: boolean;
}

/** `flotilla shards`: reads and changes the map of tenants, directly in the databases. */
export function addShards(cli: Command): void {
	const shards = cli
		.command('shards')
		.description('List the shards of an app, and move tenants between them')
		.helpCommand(false);
	const list = shards
		.command('list', { isDefault: true })
		.description('List the shards of each service, or the shard of one tenant (default)')
		.argument('[TENANT]', 'only the shard of this tenant');
	withApp(list, 'list', 'list acme').action(
		async (tenant: string | undefined, options: ShardsOptions) => {
			const { listShards } = await import('../shards/list.ts');
			process.exit(await listShards(appOf(options), { tenant, json: options.json }));
		},
	);
	const move = shards
		.command('move')
		.description('Move a tenant to a shard while the app runs, or pin a new one')
		.argument('<TENANT>', 'the tenant')
		.requiredOption('--to <SHARD>', 'the number of its new shard', wholeNumber(1, SHARDS_MAX));
	withApp(move, 'move acme --to 2').action(
		async (tenant: string, options: ShardsOptions & { readonly to: number }) => {
			const { moveToShard } = await import('../shards/move.ts');
			const { to, json } = options;
			process.exit(await moveToShard(appOf(options), { tenant, to, json }));
		},
	);
	const abort = shards
		.command('abort')
		.description('End the pause of a move whose command has crashed');
	withApp(abort, 'abort').action(async (options: ShardsOptions) => {
		const { abortMoves } = await import('../shards/move.ts');
		process.exit(await abortMoves(appOf(options), options));
	});
}

function withApp(command: Command, ...examples: readonly string[]): Command {
	const lines = examples.map((example) => `  flotilla shards ${example}`);
	return addFlags(command, (name) => name === 'database')
		.option('--app <APP>', 'a module, or a directory with flotilla.config.ts, app.ts or src/app.ts')
		.option('--json', 'print one JSON object per service')
		.addHelpText('after', `\nExamples:\n${lines.join('\n')}`);
}

function appOf({ app: path, ...options }: ShardsOptions) {
	return { path, flags: flagsOf(options) };
}
