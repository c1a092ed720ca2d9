import { type Sql, sql } from 'flotilla';
import { adminClient, ProjectionsAdmin } from 'flotilla/admin';
import type { SqlRow } from 'flotilla/engine';
import { beginsWith, codeOf, itemsAt, nameOf } from 'flotilla/internal/sql';
import type { Projection } from 'flotilla/projections';
import type { ReadRows } from '../kernel/assertions.ts';
import { textOf } from '../recording/recording.ts';
import type { RecordedStatement } from '../recording/records.ts';
import { identifiersIn } from '../story/word-lists.ts';
import type { WorkloadWorld } from './workload-world.ts';

/** How much later the rebuild happens, so that a handler that reads the clock gets another day. */
const LATER_MS = 90_000_000;

/**
 * Rebuilds every projection, and fails the run if its tables differ from those that it has built event by event.
 *
 * @param drain Waits until no work is due.
 */
export async function checkRebuilds(
	host: WorkloadWorld,
	drain: () => Promise<unknown>,
): Promise<void> {
	const { world, app } = host;
	const all = app.services.flatMap(({ contract, projections = [] }) =>
		projections.map((projection) => ({
			service: contract.name,
			projection: projection as Projection,
		})),
	);
	if (all.length === 0) return;
	world.skipTime(LATER_MS);
	await drain();
	await compareRebuilds(host, all, drain);
	// A rebuild reads the logs in the order of the handlers, which is usually the one that their author expects.
	const merging = all.filter(({ projection }) => readsSeveralLogs(projection));
	if (merging.length === 0) return;
	host.reverseLogs(true);
	await compareRebuilds(host, merging, drain);
	host.reverseLogs(false);
}

function readsSeveralLogs({ handlers }: Projection): boolean {
	return new Set(handlers.values().map(({ type }) => type.service)).size > 1;
}

async function compareRebuilds(
	host: WorkloadWorld,
	all: readonly { readonly service: string; readonly projection: Projection }[],
	drain: () => Promise<unknown>,
): Promise<void> {
	const { world } = host;
	const tables = all.flatMap(({ service, projection }) =>
		Object.entries(projection.tables).map(([name, table]) => {
			const read = () => rowsOf(world.rows(service), table, projection.layout[name]?.columns);
			return {
				service,
				projection,
				name,
				statement: sql`select * from ${table}`,
				read,
				before: read(),
				eventsBefore: eventsFor(projection, host),
			};
		}),
	);
	for (const { service, projection } of all) {
		const input = { projection: projection.name };
		await world.retry(() => adminClient(ProjectionsAdmin, world).rebuild(input, { service }));
	}
	await drain();
	for (const { service, projection, name, statement, read, before, eventsBefore } of tables) {
		// A schedule has changed its data in the meantime.
		if (eventsFor(projection, host) !== eventsBefore) continue;
		const after = read();
		const [lost, gained] = [firstMissing(before, after), firstMissing(after, before)];
		if (lost === undefined && gained === undefined) continue;
		host.fail('always', `the projection ${projection.name} equals its rebuild`, {
			message: [
				`Its table '${name}' differs. Handlers must depend only on the event and the tables, and not on the order between services.`,
				`before:  ${textOf(lost) || 'no such row'}`,
				`rebuilt: ${textOf(gained) || 'no such row'}`,
			].join('\n'),
			reads: [{ database: host.recording.databaseOf(service), statement, rows: after }],
			blamed: identifiersIn(lost ?? gained),
		});
	}
}

/** Reads a table. An integer beyond 2^53 - 1 fails a query, so such a table is read as text. */
function rowsOf(rows: ReadRows, table: Sql, definitions = ''): readonly SqlRow[] {
	try {
		return rows`select * from ${table}`;
	} catch (error) {
		const columns = itemsAt(codeOf(definitions, 'postgres'), 0)
			.filter((item) => !beginsWith(item, 'constraint|primary|foreign|unique|check'))
			.map(([name]) => nameOf(name));
		if (columns.length === 0) throw error;
		const texts = columns.map((column) => `cast("${column}" as text) as "${column}"`);
		const strings = [`select ${texts.join(', ')} from `, ''];
		return rows(Object.assign(strings, { raw: strings }), table);
	}
}

/** Counts the transactions with an event that a projection handles. */
function eventsFor({ handlers }: Projection, { recording }: WorkloadWorld): number {
	const isHandled = ({ shape, statement }: RecordedStatement): boolean =>
		shape.verb === 'insert' &&
		shape.target === 'flotilla_log' &&
		statement.values.some((value) => handlers.has(value as string));
	return recording.transactions.filter(({ statements }) => statements.some(isHandled)).length;
}

/** The first row, in the order of their texts, that `rows` has more often than `others`. */
function firstMissing<Row>(rows: readonly Row[], others: readonly Row[]): Row | undefined {
	const [own, known] = [Map.groupBy(rows, textOf), Map.groupBy(others, textOf)];
	const isMissing = (text: string) => (own.get(text)?.length ?? 0) > (known.get(text)?.length ?? 0);
	return own.get([...own.keys()].sort().find(isMissing) ?? '')?.[0];
}
