import { setTimeout } from 'node:timers/promises';
import {
	type AdminPage,
	adminClient,
	allPages,
	EventsAdmin,
	type LoggedEvent,
} from 'flotilla/admin';
import { Interruption } from '../terminal/interruption.ts';
import { paint } from '../terminal/paint.ts';
import { printRows } from '../terminal/print-rows.ts';
import { printable } from '../terminal/printable.ts';
import { duration, quantity } from '../terminal/quantity.ts';
import { firstLine, table } from '../terminal/table.ts';
import { UsageError } from '../usage-error.ts';
import { connectTo, type TargetArguments } from './operations-port.ts';
import { found, type ListArguments, printList, printPage, requireComplete } from './print-page.ts';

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
			const rows = states.map(({ service, reader, waiting, oldestAtMs, parked }) => [
				service,
				reader,
				String(waiting),
				oldestAtMs === undefined ? '' : duration(Math.max(0, Date.now() - oldestAtMs)),
				parked === 0 ? '' : quantity(parked, 'key'),
			]);
			return table([['FROM', 'READER', 'WAITING', 'OLDEST', 'PARKED'], ...rows]);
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
	position,
	event,
	orderingKey,
	data,
	emittedAtMs,
}: LoggedEvent & { readonly service: string }) {
	const at = new Date(emittedAtMs).toISOString();
	const name = paint('bold', event.slice(event.indexOf('/') + 1));
	return `${paint('dim', at)}  ${service} ${position}  ${name}  ${printable(orderingKey)}  ${printable(data)}`;
}

export async function parked(options: ListArguments): Promise<void> {
	const client = eventsOf(options);
	await printList(
		(page) => client.parked({}, page),
		options,
		(keys) => {
			if (keys.length === 0) return 'No key is parked.';
			const rows = keys.map(({ service, reader, key, attempts, error }) => {
				const reason = attempts === 0 ? 'many events wait' : firstLine(error);
				return [service, reader, key, String(attempts), reason];
			});
			return table([['FROM', 'READER', 'KEY', 'FAILURES', 'LAST ERROR'], ...rows]);
		},
	);
}

export async function retry(
	reader: string,
	key: string | undefined,
	options: TargetArguments,
): Promise<void> {
	const page = await eventsOf(options).retry({ reader, key });
	if (page.items.length === 0 && page.isComplete) throw new UsageError(notParked(reader, key));
	printPage(page, options, (retried) =>
		retried
			.map(({ service, keys }) => `${quantity(keys, 'key')} of ${service} will be delivered again.`)
			.join('\n'),
	);
}

export async function drop(
	reader: string,
	key: string,
	options: TargetArguments & { readonly from?: string },
): Promise<void> {
	const service = options.from ?? (await logWithParked(reader, key, options));
	const events = found(
		await eventsOf(options).drop({ reader, key }, { service }),
		notParked(reader, key),
	);
	printRows(events, options.json, () =>
		[`${reader} will never see this event:`, ...events.map(eventLine)].join('\n'),
	);
}

/** Names the one service in whose log a reader has parked a key. */
async function logWithParked(
	reader: string,
	key: string,
	options: TargetArguments,
): Promise<string> {
	const client = eventsOf(options);
	const keys = found(
		await allPages((page) => client.parked({ reader, key }, page)),
		notParked(reader, key),
	);
	if (keys.length === 1) return keys[0].service;
	throw new UsageError(
		`${reader} has parked '${key}' in the logs of ${keys.map(({ service }) => service).join(', ')}. Nothing was dropped: choose one with --from.`,
	);
}

function notParked(reader: string, key: string | undefined): string {
	const what = key === undefined ? 'no parked key' : `no parked key '${key}'`;
	return `${reader} has ${what} here. See \`flotilla events parked\`.`;
}
