import { open } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import {
	type AggregateDetails,
	AggregatesAdmin,
	adminClient,
	allPages,
	pages,
} from 'flotilla/admin';
import { decodeText } from 'flotilla/internal';
import { byteLinesOf } from '../lines.ts';
import { printRows } from '../terminal/print-rows.ts';
import { quantity } from '../terminal/quantity.ts';
import { table } from '../terminal/table.ts';
import { UsageError } from '../usage-error.ts';
import { connectTo, type TargetArguments } from './operations-port.ts';
import { found, requireComplete } from './print-page.ts';

/** A batch of an import ends with the line that takes it beyond this many characters. */
const BATCH_LENGTH = 131_072;

const aggregatesOf = (options: TargetArguments) => adminClient(AggregatesAdmin, connectTo(options));

type Aggregates = ReturnType<typeof aggregatesOf>;

/** Lists the kinds of aggregates, of one service or of all. @throws {UsageError} There are none. */
async function findAggregates(client: Aggregates, service?: string) {
	const page = await allPages((next) => client.list({}, next), { service });
	return { items: found(page, noAggregates(service)), isComplete: page.isComplete };
}

function noAggregates(service: string | undefined): string {
	return `No service ${service === undefined ? '' : `'${service}' `}with aggregates runs here.`;
}

export async function show(
	stream: string,
	options: TargetArguments & {
		readonly at?: string;
		readonly tenant?: string;
		readonly count: number;
	},
): Promise<void> {
	const [, aggregate = '', id = ''] = /^([^/]+)\/(.+)$/s.exec(stream) ?? [];
	const client = aggregatesOf(options);
	const page = await client.show({
		aggregate,
		id,
		tenant: options.tenant,
		count: options.count,
		...momentOf(options.at),
	});
	if (page.items.length === 0 && page.isComplete) {
		const known = (await findAggregates(client)).items.map((one) => one.aggregate);
		if (!known.includes(aggregate)) {
			const names = known.map((name) => `${name}/ID`).join(', ');
			throw new UsageError(`'${stream}' is no stream. Streams here are named ${names}.`);
		}
	}
	const all = found(page, `${stream} has no events${options.at ? ` at ${options.at}` : ''}.`);
	printRows(all, options.json, () => all.map((one) => streamText(stream, one)).join('\n\n'));
}

function momentOf(at: string | undefined): { readonly version?: number; readonly atMs?: number } {
	if (at === undefined) return {};
	if (/^\d+$/.test(at)) return { version: Number(at) };
	if (/^\d{4}-\d\d-\d\d/.test(at) && Date.parse(at) >= 0) return { atMs: Date.parse(at) };
	throw new UsageError(
		`--at is '${at}', but must be a version, or a time such as 2026-03-01T12:00Z.`,
	);
}

function streamText(
	stream: string,
	{ service, version, state, history }: AggregateDetails & { readonly service: string },
): string {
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

export async function verify(options: TargetArguments & { readonly head?: string }): Promise<void> {
	const [, wanted, position, hash] =
		/^([a-z0-9-]+):(\d+):([0-9a-f]{64})$/.exec(options.head ?? '') ?? [];
	if (options.head !== undefined && wanted === undefined) {
		throw new UsageError('--head must be SERVICE:POSITION:HASH, as an earlier run has printed it.');
	}
	const client = aggregatesOf(options);
	const { items, isComplete } = await findAggregates(client, wanted);
	const anchor = hash === undefined ? undefined : { position: Number(position), hash };
	for (const service of new Set(items.map((one) => one.service))) {
		if (!(await verifyService(client, { service, anchor }, options.json))) process.exitCode = 1;
	}
	if (!isComplete) throw new UsageError('The unavailable services were not verified.');
}

type VerifyInput = Parameters<Aggregates['verify']>[0];

/** Prints each finding at once, and returns whether there was none. */
async function verifyService(
	client: Aggregates,
	{ service, anchor }: Pick<VerifyInput, 'anchor'> & { readonly service: string },
	json: boolean | undefined,
): Promise<boolean> {
	let isIntact = true;
	for (let input: VerifyInput = { anchor }; ;) {
		const page = await client.verify(input, { service });
		const [{ service: _, findings, ...progress }] = found(page, noAggregates(service));
		for (const finding of findings)
			printRows([{ service, finding }], json, () => `${service}: ${finding}`);
		isIntact &&= findings.length === 0;
		input = { from: { ...progress, findings: [] } };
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
	options: TargetArguments & { readonly keys?: boolean },
): Promise<void> {
	const client = aggregatesOf(options);
	await findAggregates(client, service);
	async function* lines(): AsyncIterable<string> {
		for await (const page of pages((next) => client.export({ keys: options.keys }, next), {
			service,
		})) {
			yield page.items.map(({ service: _, ...event }) => `${JSON.stringify(event)}\n`).join('');
			if (!page.isComplete) requireComplete(page);
		}
	}
	await pipeline(lines, process.stdout, { end: false });
}

async function importStreams(
	service: string,
	path: string,
	options: TargetArguments,
): Promise<void> {
	const client = aggregatesOf(options);
	await findAggregates(client, service);
	let [imported, read] = [0, 0];
	try {
		await using file = await open(path);
		for await (const lines of batchesOf(textLinesOf(file.createReadStream(), path))) {
			const [batch] = found(await client.import({ lines }, { service }), noAggregates(service));
			imported += batch.imported;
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
		options.json,
		() => `${service} got ${quantity(imported, 'event')}, and had ${known} already.`,
	);
}

async function* textLinesOf(chunks: AsyncIterable<Buffer>, path: string): AsyncIterable<string> {
	for await (const line of byteLinesOf(chunks)) yield decodeText(line, path).replace(/\r?\n$/, '');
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
