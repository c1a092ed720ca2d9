import { open } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import type { HistoryEntry, Versioned } from 'flotilla/event-sourcing';
import {
	type AskedProcesses,
	askOperations,
	findOperationsPorts,
} from '../project/operations-port.ts';
import { printRows } from '../terminal/print-rows.ts';
import { quantity } from '../terminal/quantity.ts';
import { table } from '../terminal/table.ts';
import { UsageError } from '../usage-error.ts';

/** A batch of an import ends with the line that takes it beyond this many characters. */
const BATCH_LENGTH = 131_072;

/** A service with aggregates, and one of its processes. */
interface Store {
	readonly service: string;
	readonly aggregates: readonly string[];
	ask<Row>(
		route: string,
		query: Readonly<Record<string, string | undefined>>,
		body?: string,
	): Promise<readonly Row[]>;
}

interface Shown extends Versioned<unknown> {
	readonly service: string;
	readonly history: readonly HistoryEntry[];
}

interface Verification {
	readonly events: number;
	readonly chain: { readonly position: number; readonly hash: string };
	readonly findings: readonly string[];
	readonly isDone?: boolean;
}

/** Finds each service once: its instances share one database. */
async function findStores(
	{ data }: AskedProcesses,
	wanted?: string,
): Promise<readonly [Store, ...Store[]]> {
	const stores = new Map<string, Store>();
	for (const port of findOperationsPorts(data)) {
		for (const { service, aggregates } of await askOperations<Store>([port], 'GET /aggregates')) {
			const ask: Store['ask'] = (route, query, body) =>
				askOperations([port], route, { service, ...query }, body);
			if (service === (wanted ?? service)) stores.set(service, { service, aggregates, ask });
		}
	}
	const [first, ...others] = stores.values();
	if (first !== undefined) return [first, ...others];
	throw new UsageError(
		`No service ${wanted === undefined ? '' : `'${wanted}' `}with aggregates runs here.`,
	);
}

export async function show(
	stream: string,
	asked: AskedProcesses & { readonly at?: string; readonly count: number },
): Promise<void> {
	const [, aggregate = '', id] = /^([^/]+)\/(.+)$/s.exec(stream) ?? [];
	const query = { aggregate, id, count: String(asked.count), ...momentOf(asked.at) };
	const stores = await findStores(asked);
	const owners = stores.filter(({ aggregates }) => aggregates.includes(aggregate));
	if (owners.length === 0) {
		const known = stores.flatMap(({ aggregates }) => aggregates.map((name) => `${name}/ID`));
		throw new UsageError(`'${stream}' is no stream. Streams here are named ${known.join(', ')}.`);
	}
	const answers = await Promise.all(
		owners.map(({ ask }) => ask<Shown>('GET /aggregates/stream', query)),
	);
	const found = answers.flat().filter(({ version }) => version > 0);
	if (found.length === 0)
		throw new UsageError(`${stream} has no events${asked.at ? ` at ${asked.at}` : ''}.`);
	printRows(found, asked.json, () => found.map((one) => streamText(stream, one)).join('\n\n'));
}

function momentOf(at: string | undefined): { readonly version?: string; readonly atMs?: string } {
	if (at === undefined) return {};
	if (/^\d+$/.test(at)) return { version: at };
	if (/^\d{4}-\d\d-\d\d/.test(at) && Date.parse(at) >= 0) return { atMs: String(Date.parse(at)) };
	throw new UsageError(
		`--at is '${at}', but must be a version, or a time such as 2026-03-01T12:00Z.`,
	);
}

function streamText(stream: string, { service, version, state, history }: Shown): string {
	const text = (value: unknown): string => JSON.stringify(value) ?? 'none';
	const rows = history.map((entry) => [
		String(entry.version),
		new Date(entry.atMs).toISOString(),
		entry.name,
		entry.actor?.subject ?? '',
		entry.cause?.address ?? '',
		entry.changes
			.map(({ path, before, after }) => `${path} ${text(before)} → ${text(after)}`)
			.join(', '),
	]);
	const events = table([['VERSION', 'TIME', 'EVENT', 'ACTOR', 'CAUSE', 'CHANGES'], ...rows]);
	return `${events}\n\n${stream} of ${service} at version ${version}:\n${JSON.stringify(state, undefined, 2)}`;
}

export async function verify(asked: AskedProcesses & { readonly head?: string }): Promise<void> {
	const [, wanted, position, hash] =
		/^([a-z0-9-]+):(\d+):([0-9a-f]{64})$/.exec(asked.head ?? '') ?? [];
	if (asked.head !== undefined && wanted === undefined) {
		throw new UsageError('--head must be SERVICE:POSITION:HASH, as an earlier run has printed it.');
	}
	for (const store of await findStores(asked, wanted)) {
		const start = hash === undefined ? {} : { anchor: { position: Number(position), hash } };
		if (!(await verifyStore(store, start, asked.json))) process.exitCode = 1;
	}
}

/** Prints each finding at once, and returns whether there was none. */
async function verifyStore(
	{ service, ask }: Store,
	start: object,
	json: boolean | undefined,
): Promise<boolean> {
	let isIntact = true;
	for (let from = start; ; ) {
		const [step] = await ask<Verification>('GET /aggregates/verify', {
			from: JSON.stringify(from),
		});
		const { findings, ...progress } = step as Verification;
		for (const finding of findings)
			printRows([{ service, finding }], json, () => `${service}: ${finding}`);
		isIntact &&= findings.length === 0;
		from = progress;
		if (!progress.isDone) continue;
		const { events, chain } = progress;
		const head = isIntact && events > 0 ? `${service}:${chain.position}:${chain.hash}` : undefined;
		const verdict = `${service}: ${quantity(events, 'event')}, ${isIntact ? 'intact' : 'damaged'}.`;
		printRows([{ service, events, isIntact, head }], json, () =>
			head ? `${verdict} Head: ${head}` : verdict,
		);
		return isIntact;
	}
}

async function exportStreams(
	service: string,
	asked: AskedProcesses & { readonly keys?: boolean },
): Promise<void> {
	const [{ ask }] = await findStores(asked, service);
	async function* pages(): AsyncIterable<string> {
		for (let after: number | undefined = 0; after !== undefined; ) {
			const query = { after: String(after), keys: asked.keys ? '' : undefined };
			const events: readonly { readonly position: number }[] = await ask(
				'GET /aggregates/export',
				query,
			);
			yield events.map((event) => `${JSON.stringify(event)}\n`).join('');
			after = events.at(-1)?.position;
		}
	}
	await pipeline(pages, process.stdout, { end: false });
}

async function importStreams(service: string, path: string, asked: AskedProcesses): Promise<void> {
	const [{ ask }] = await findStores(asked, service);
	let [imported, read] = [0, 0];
	try {
		await using file = await open(path);
		for await (const lines of batchesOf(file.readLines())) {
			const [batch] = await ask<{ readonly imported: number }>(
				'POST /aggregates/import',
				{},
				lines.join('\n'),
			);
			imported += batch?.imported ?? 0;
			read += lines.length;
		}
	} catch (error) {
		throw new UsageError(
			`The import stopped after ${quantity(read, 'event')}, and may be repeated. ${(error as Error).message}`,
		);
	}
	const known = read - imported;
	printRows(
		[{ service, imported, known }],
		asked.json,
		() => `${service} got ${quantity(imported, 'event')}, and had ${known} already.`,
	);
}

async function* batchesOf(lines: AsyncIterable<string>): AsyncIterable<readonly string[]> {
	const batch: string[] = [];
	let length = 0;
	for await (const line of lines) {
		if (line !== '') batch.push(line);
		length += line.length;
		if (length < BATCH_LENGTH) continue;
		yield batch.splice(0);
		length = 0;
	}
	if (batch.length > 0) yield batch;
}

export { exportStreams as export, importStreams as import };
