import { setTimeout } from 'node:timers/promises';
import {
	type AdminOrigin,
	type AdminPage,
	adminClient,
	allPages,
	EventsAdmin,
	type LoggedEvent,
} from 'flotilla/admin';
import { Interruption } from '../terminal/interruption.ts';
import { onShardText } from '../terminal/on-shard.ts';
import { paint } from '../terminal/paint.ts';
import { printRows } from '../terminal/print-rows.ts';
import { printable } from '../terminal/printable.ts';
import { duration, quantity } from '../terminal/quantity.ts';
import { table } from '../terminal/table.ts';
import { connectTo, type TargetArguments } from './operations-port.ts';
import { type ListArguments, printList, printPage, requireComplete } from './print-page.ts';

export { projections, rebuild } from './projections.ts';

const FOLLOW_EVERY_MS = 1_000;

export interface TailArguments extends TargetArguments {
	readonly key?: string;
	readonly count: number;
	readonly follow?: boolean;
}

const eventsOf = (options: TargetArguments) => adminClient(EventsAdmin, connectTo(options));

export async function list(options: ListArguments): Promise<void> {
	const client = eventsOf(options);
	await printList(
		(page) => client.readers({}, page),
		options,
		(states) => {
			if (states.length === 0) return 'No service here emits events that another one reads.';
			const rows = states.map(
				({ service, shard, reader, waiting, oldestAtMs, failedKeys, backloggedKeys }) => [
					onShardText(service, shard),
					reader,
					String(waiting),
					oldestAtMs === undefined ? '' : duration(Math.max(0, Date.now() - oldestAtMs)),
					failedKeys === 0 ? '' : quantity(failedKeys, 'key'),
					backloggedKeys === 0 ? '' : quantity(backloggedKeys, 'key'),
				],
			);
			return table([['FROM', 'READER', 'WAITING', 'OLDEST', 'FAILED', 'BACKLOGGED'], ...rows]);
		},
	);
}

export async function tail(options: TailArguments): Promise<void> {
	const { json, key, count, follow } = options;
	const { log } = eventsOf(options);
	using interruption = new Interruption();
	let page = await allPages((next) => log({ key, last: count }, next));
	if (page.items.length > 0 || !follow) {
		printPage(
			page,
			options,
			(events) => events.map(eventLine).join('\n') || 'The logs have no such event.',
		);
	} else requireComplete(page);
	// A log without a position in the cursor was empty, so all of it is new. Unless it was unavailable.
	const last = page.isComplete ? undefined : count;
	while (follow) {
		if (!page.hasMore) await setTimeout(FOLLOW_EVERY_MS, undefined, interruption).catch(() => {});
		if (interruption.exitCode !== undefined) {
			process.exitCode = interruption.exitCode;
			return;
		}
		const previous: AdminPage<unknown> = page;
		page = await log({ key, last }, { cursor: previous.cursor });
		const { items } = page;
		if (items.length > 0) printRows(items, json, () => items.map(eventLine).join('\n'));
		if (previous.isComplete && !page.isComplete) requireComplete(page);
	}
}

function eventLine({
	service,
	shard,
	position,
	event,
	orderingKey,
	tenant,
	data,
	emittedAtMs,
}: LoggedEvent & AdminOrigin<'service'>) {
	const at = new Date(emittedAtMs).toISOString();
	const name = paint('bold', event.slice(event.indexOf('/') + 1));
	const key = tenant === undefined ? orderingKey : `${orderingKey} (${tenant})`;
	return `${paint('dim', at)}  ${onShardText(service, shard)}${shard === undefined ? '' : ':'} ${position}  ${name}  ${printable(key)}  ${printable(data)}`;
}
