import { setTimeout } from 'node:timers/promises';
import {
	type AskedProcesses,
	askOperations,
	askProcesses,
	findOperationsPorts,
} from '../project/operations-port.ts';
import type { ReaderStatus } from '../status/status.ts';
import { Interruption } from '../terminal/interruption.ts';
import { paint } from '../terminal/paint.ts';
import { printRows } from '../terminal/print-rows.ts';
import { printable } from '../terminal/printable.ts';
import { duration, quantity } from '../terminal/quantity.ts';
import { firstLine, table } from '../terminal/table.ts';
import { UsageError } from '../usage-error.ts';

export { projections, rebuild } from './projections.ts';

const FOLLOW_EVERY_MS = 1_000;
/** The most events that one poll of `--follow` prints for each log. */
const FOLLOWED_MAX = 500;

export interface TailArguments extends AskedProcesses {
	readonly key?: string;
	readonly count: number;
	readonly follow?: boolean;
}

interface ReaderState extends ReaderStatus {
	readonly parked: number;
}

interface LoggedEvent {
	readonly service: string;
	readonly position: number;
	readonly event: string;
	readonly id: string;
	readonly orderingKey: string;
	/** JSON. */
	readonly data: string;
	readonly emittedAtMs: number;
}

interface ParkedKey {
	readonly service: string;
	readonly reader: string;
	readonly key: string;
	readonly attempts: number;
	readonly error: string;
}

export async function list(asked: AskedProcesses): Promise<void> {
	const states = await askProcesses<ReaderState>(asked, 'GET /events');
	printRows(states, asked.json, () => {
		if (states.length === 0) return 'No service here emits events that another one reads.';
		const rows = states.map(({ service, reader, waiting, oldestAtMs, parked }) => [
			service,
			reader,
			String(waiting),
			oldestAtMs === undefined ? '' : duration(Math.max(0, Date.now() - oldestAtMs)),
			parked === 0 ? '' : quantity(parked, 'key'),
		]);
		return table([['FROM', 'READER', 'WAITING', 'OLDEST', 'PARKED'], ...rows]);
	});
}

export async function tail({ data, json, key, count, follow }: TailArguments): Promise<void> {
	const ports = findOperationsPorts(data);
	const newest = (most: number): Promise<readonly LoggedEvent[]> =>
		askOperations(ports, 'GET /events/log', { key, count: String(most) });
	using interruption = new Interruption();
	const seen = new Map<string, number>();
	for (let events = await newest(count); ; events = await newest(FOLLOWED_MAX)) {
		const fresh = events.filter(({ service, position }) => position > (seen.get(service) ?? 0));
		for (const { service, position } of fresh) seen.set(service, position);
		if (fresh.length > 0) printRows(fresh, json, () => fresh.map(eventLine).join('\n'));
		else if (!follow) printRows(fresh, json, () => 'The logs have no such event.');
		if (!follow) return;
		await setTimeout(FOLLOW_EVERY_MS, undefined, interruption).catch(() => {});
		if (interruption.exitCode !== undefined) {
			process.exitCode = interruption.exitCode;
			return;
		}
	}
}

function eventLine({ service, position, event, orderingKey, data, emittedAtMs }: LoggedEvent) {
	const at = new Date(emittedAtMs).toISOString();
	const name = paint('bold', event.slice(event.indexOf('/') + 1));
	return `${paint('dim', at)}  ${service} ${position}  ${name}  ${printable(orderingKey)}  ${printable(data)}`;
}

export async function parked(asked: AskedProcesses): Promise<void> {
	const keys = await askProcesses<ParkedKey>(asked, 'GET /events/parked');
	printRows(keys, asked.json, () => {
		if (keys.length === 0) return 'No key is parked.';
		const rows = keys.map(({ service, reader, key, attempts, error }) => {
			const reason = attempts === 0 ? 'many events wait' : firstLine(error);
			return [service, reader, key, String(attempts), reason];
		});
		return table([['FROM', 'READER', 'KEY', 'FAILURES', 'LAST ERROR'], ...rows]);
	});
}

export async function retry(
	reader: string,
	key: string | undefined,
	asked: AskedProcesses,
): Promise<void> {
	const retried = await askProcesses<{ readonly service: string; readonly keys: number }>(
		asked,
		'POST /events/retry',
		{ reader, key },
		notParked(reader, key),
	);
	printRows(retried, asked.json, () =>
		retried
			.map(({ service, keys }) => `${quantity(keys, 'key')} of ${service} will be delivered again.`)
			.join('\n'),
	);
}

export async function drop(
	reader: string,
	key: string,
	asked: AskedProcesses & { readonly from?: string },
): Promise<void> {
	const service = asked.from ?? (await logWithParked(reader, key, asked));
	// Instances share their database, so each one that is asked would drop one more event.
	for (const port of findOperationsPorts(asked.data)) {
		const [event] = await askOperations<LoggedEvent>([port], 'POST /events/drop', {
			reader,
			key,
			service,
		});
		if (event === undefined) continue;
		printRows(
			[event],
			asked.json,
			() => `${reader} will never see this event:\n${eventLine(event)}`,
		);
		return;
	}
	throw new UsageError(notParked(reader, key));
}

/** Names the one service in whose log a reader has parked a key. */
async function logWithParked(reader: string, key: string, asked: AskedProcesses): Promise<string> {
	const keys = await askProcesses<ParkedKey>(asked, 'GET /events/parked');
	const found = keys.filter((one) => one.reader === reader && one.key === key);
	const [service, ...others] = new Set(found.map((one) => one.service));
	if (service === undefined) {
		throw new UsageError(
			`${notParked(reader, key)} If that list is cut, name the log with --from.`,
		);
	}
	if (others.length === 0) return service;
	throw new UsageError(
		`${reader} has parked '${key}' in the logs of ${[service, ...others].join(', ')}. Nothing was dropped: choose one with --from.`,
	);
}

function notParked(reader: string, key: string | undefined): string {
	const what = key === undefined ? 'no parked key' : `no parked key '${key}'`;
	return `${reader} has ${what} here. See \`flotilla events parked\`.`;
}
