import { sql } from 'flotilla';
import { adminClient, ProjectionsAdmin } from 'flotilla/admin';
import type { Projection } from 'flotilla/projections';
import { identifiersIn } from '../recording/identifiers.ts';
import { textOf } from '../recording/recording.ts';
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
			const read = () => world.rows(service)`select * from ${table}`;
			return {
				service,
				projection,
				name,
				statement: sql`select * from ${table}`,
				read,
				before: read(),
			};
		}),
	);
	const eventsBefore = emitted(host);
	for (const { service, projection } of all) {
		const input = { projection: projection.name };
		await world.retry(() => adminClient(ProjectionsAdmin, world).rebuild(input, { service }));
	}
	await drain();
	// A schedule has changed the data in the meantime.
	if (emitted(host) !== eventsBefore) return;
	for (const { service, projection, name, statement, read, before } of tables) {
		const after = read();
		const [lost, gained] = [firstMissing(before, after), firstMissing(after, before)];
		if (lost === undefined && gained === undefined) continue;
		host.fail('always', `the projection ${projection.name} equals its rebuild`, {
			message: [
				`Its table '${name}' differs. Handlers must depend only on the event and the tables, and not on the order between services.`,
				`before:  ${textOf(lost) || 'no such row'}`,
				`rebuilt: ${textOf(gained) || 'no such row'}`,
			].join('\n'),
			reads: [{ service, statement, rows: after }],
			blamed: identifiersIn(lost ?? gained),
		});
	}
}

function emitted({ recording }: WorkloadWorld): number {
	return recording.transactions.filter(({ statements }) =>
		statements.some(({ shape }) => shape.verb === 'insert' && shape.target === 'flotilla_log'),
	).length;
}

/** The first row, in the order of their texts, that `rows` has more often than `others`. */
function firstMissing<Row>(rows: readonly Row[], others: readonly Row[]): Row | undefined {
	const [own, known] = [Map.groupBy(rows, textOf), Map.groupBy(others, textOf)];
	const isMissing = (text: string) => (own.get(text)?.length ?? 0) > (known.get(text)?.length ?? 0);
	return own.get([...own.keys()].sort().find(isMissing) ?? '')?.[0];
}
