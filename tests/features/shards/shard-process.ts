// Serves a shard of the bank, or moves a tenant, until it is killed. Its argument has the options as JSON.
import type { MoveStep } from 'flotilla/internal/shards';
import { bank } from './testing-bank.ts';
import { type Places, Shards } from './testing-shards.ts';

export type ShardProcessOptions = { readonly places: Places; readonly directory: string } & (
	| { readonly shard: number; readonly serve: readonly string[] }
	| { readonly tenant: string; readonly to: number; readonly diesAt?: MoveStep | undefined }
);

const options: ShardProcessOptions = JSON.parse(process.argv[2] ?? '');
const shards = new Shards(options.places, options.directory);
process.on('disconnect', () => process.exit(1));
if ('shard' in options) {
	const { shard, serve } = options;
	await (await shards.start(bank(), { shard, serve })).ready();
	process.send?.('ready');
} else {
	await shards.move(bank(), options.tenant, options.to, ({ step, copiedRows }) => {
		if (step === options.diesAt && (step !== 'copy' || copiedRows > 0))
			process.kill(process.pid, 'SIGKILL');
	});
	process.exit(0);
}
