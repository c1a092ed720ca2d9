import { setTimeout } from 'node:timers/promises';
import { adminClient, allPages, type ProjectionProgress, ProjectionsAdmin } from 'flotilla/admin';
import { printRows } from '../terminal/print-rows.ts';
import { duration, quantity, rate } from '../terminal/quantity.ts';
import { firstLine, table } from '../terminal/table.ts';
import { UsageError } from '../usage-error.ts';
import { connectTo, type TargetArguments } from './operations-port.ts';
import { found, type ListArguments, printList } from './print-page.ts';

const PROGRESS_EVERY_MS = 1_000;

type Progress = ProjectionProgress & { readonly service: string };

const nameOf = ({ service, projection }: Progress): string => `${service}/${projection}`;
const projectionsOf = (options: TargetArguments) =>
	adminClient(ProjectionsAdmin, connectTo(options));

export async function projections(options: ListArguments): Promise<void> {
	const client = projectionsOf(options);
	await printList(
		(page) => client.list({}, page),
		options,
		(all) => {
			if (all.length === 0) return 'No service here has a projection.';
			const rows = all.map((row) => [
				nameOf(row),
				String(row.version),
				row.state,
				progressText(row),
			]);
			return table([['PROJECTION', 'VERSION', 'STATE', 'PROGRESS'], ...rows]);
		},
	);
}

export async function rebuild(wanted: string, options: TargetArguments): Promise<void> {
	const client = projectionsOf(options);
	const { service, projection } = await findProjection(wanted, options);
	const [begun] = found(await client.rebuild({ projection }, { service }), missing(wanted));
	for (;;) {
		const page = await allPages((next) => client.list({}, next), { service });
		const row = found(page, missing(wanted)).find(
			(one) => one.projection === projection && one.generation === begun.generation,
		);
		if (row === undefined)
			throw new UsageError(`Another rebuild of ${projection} has replaced this one.`);
		const isDone = row.state === 'live';
		printRows(
			[row],
			options.json,
			() => `${nameOf(row)}: ${isDone ? 'rebuilt' : progressText(row)}`,
		);
		if (isDone) return;
		if (row.error !== undefined) {
			process.stderr.write('Queries still read the old tables. See `flotilla work`.\n');
			process.exitCode = 1;
			return;
		}
		await setTimeout(PROGRESS_EVERY_MS);
	}
}

/** @param wanted The name of a projection, or `SERVICE/NAME`. */
async function findProjection(wanted: string, options: TargetArguments): Promise<Progress> {
	const client = projectionsOf(options);
	const page = await allPages((next) => client.list({}, next));
	const items = page.items.filter((row) => wanted === row.projection || wanted === nameOf(row));
	const matches = found({ ...page, items }, missing(wanted));
	const names = new Set(matches.map(nameOf));
	if (names.size > 1)
		throw new UsageError(`Name one of these projections: ${[...names].join(', ')}.`);
	return matches[0];
}

function missing(wanted: string): string {
	return `No service here has a projection '${wanted}'. See \`flotilla events projections\`.`;
}

function progressText({
	lagPositions = 0,
	lagSeconds = 0,
	perSecond,
	secondsLeft = 0,
	error,
}: Progress): string {
	if (error !== undefined) return `failed: ${firstLine(error)}`;
	if (lagPositions === 0) return 'up to date';
	const behind = `${quantity(lagPositions, 'position')} behind`;
	if (perSecond === undefined) return `${behind} (${duration(lagSeconds * 1_000)})`;
	return `${behind}, ${rate(perSecond)} a second, ${duration(secondsLeft * 1_000)} left`;
}
