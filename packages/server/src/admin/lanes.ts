import { adminClient, LanesAdmin } from 'flotilla/admin';
import { printRows } from '../terminal/print-rows.ts';
import { table } from '../terminal/table.ts';
import { connectTo, type TargetArguments } from './operations-port.ts';
import { found, type ListArguments, printList } from './print-page.ts';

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
				lane.service,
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
	const paused = found(await lanesOf(options).pause({ command }), missing(command));
	printRows(paused, options.json, () =>
		paused
			.map(
				(lane) =>
					`${lane.service} starts no more jobs of ${lane.command}. Still running: ${lane.running}.`,
			)
			.join('\n'),
	);
}

export async function resume(command: string, options: TargetArguments): Promise<void> {
	const resumed = found(await lanesOf(options).resume({ command }), missing(command));
	printRows(resumed, options.json, () =>
		resumed.map((lane) => `${lane.service} starts jobs of ${lane.command} again.`).join('\n'),
	);
}

function missing(command: string): string {
	return `No service here enqueues or schedules '${command}'. Name it as SERVICE.COMMAND, such as mailer.receipt.`;
}
