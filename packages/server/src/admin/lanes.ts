import { type AdminPage, adminClient, LanesAdmin } from 'flotilla/admin';
import { onShardText } from '../terminal/on-shard.ts';
import { printRows } from '../terminal/print-rows.ts';
import { table } from '../terminal/table.ts';
import { connectTo, type TargetArguments } from './operations-port.ts';
import { found, type ListArguments, printList, requireComplete } from './print-page.ts';

const lanesOf = (options: TargetArguments) => adminClient(LanesAdmin, connectTo(options));

export async function lanes(options: ListArguments): Promise<void> {
	const client = lanesOf(options);
	await printList(
		(page) => client.list({}, page),
		options,
		(all) => {
			if (all.length === 0) return 'No lane is paused, limited or running here.';
			const rows = all.map((lane) => [
				lane.command,
				onShardText(lane.service, lane.shard),
				lane.isPaused ? 'paused' : 'open',
				...[lane.running, lane.concurrency, lane.concurrencyPerGroup, lane.perSecond].map((value) =>
					String(value ?? ''),
				),
			]);
			return table([
				['COMMAND', 'FROM', 'STATE', 'RUNNING', 'CONCURRENCY', 'PER GROUP', 'PER SECOND'],
				...rows,
			]);
		},
	);
}

export async function pause(command: string, options: TargetArguments): Promise<void> {
	const paused = changed(await lanesOf(options).pause({ command }), command);
	printRows(paused, options.json, () =>
		paused
			.map(
				(lane) =>
					`${onShardText(lane.service, lane.shard)} starts no more jobs of ${lane.command}. Still running: ${lane.running}.`,
			)
			.join('\n'),
	);
}

export async function resume(command: string, options: TargetArguments): Promise<void> {
	const resumed = changed(await lanesOf(options).resume({ command }), command);
	printRows(resumed, options.json, () =>
		resumed
			.map(
				(lane) => `${onShardText(lane.service, lane.shard)} starts jobs of ${lane.command} again.`,
			)
			.join('\n'),
	);
}

/** A service or a shard that has not responded keeps the state of its lane. */
function changed<Lane>(page: AdminPage<Lane>, command: string): readonly Lane[] {
	if (page.items.length === 0) return found(page, missing(command));
	requireComplete(page);
	return page.items;
}

function missing(command: string): string {
	return `No service here enqueues or schedules '${command}'. Name it as SERVICE.COMMAND, such as mailer.receipt.`;
}
