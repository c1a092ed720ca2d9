import { setTimeout } from 'node:timers/promises';
import {
	type AskedProcesses,
	askOperations,
	askProcesses,
	findOperationsPorts,
	type OperationsPort,
} from '../project/operations-port.ts';
import { printRows } from '../terminal/print-rows.ts';
import { duration, quantity, rate } from '../terminal/quantity.ts';
import { firstLine, table } from '../terminal/table.ts';
import { UsageError } from '../usage-error.ts';

const PROGRESS_EVERY_MS = 1_000;

interface ProjectionProgress {
	readonly service: string;
	readonly projection: string;
	readonly version: number;
	readonly generation: number;
	readonly state: 'building' | 'live';
	readonly lagPositions?: number;
	readonly lagSeconds?: number;
	readonly perSecond?: number;
	readonly secondsLeft?: number;
	readonly error?: string;
}

const nameOf = ({ service, projection }: ProjectionProgress): string => `${service}/${projection}`;
const idOf = (row: ProjectionProgress): string => `${nameOf(row)} ${row.generation}`;

export async function projections(asked: AskedProcesses): Promise<void> {
	const answers = await askProcesses<ProjectionProgress>(asked, 'GET /events/projections');
	// Each instance of a service reports the same projections.
	const all = [...new Map(answers.map((row) => [idOf(row), row])).values()];
	printRows(all, asked.json, () => {
		if (all.length === 0) return 'No service here has a projection.';
		const rows = all.map((row) => [nameOf(row), String(row.version), row.state, progressText(row)]);
		return table([['PROJECTION', 'VERSION', 'STATE', 'PROGRESS'], ...rows]);
	});
}

export async function rebuild(projection: string, asked: AskedProcesses): Promise<void> {
	const ports = [await portOf(projection, asked)];
	const [begun] = await askOperations<ProjectionProgress>(ports, 'POST /events/rebuild', {
		projection,
	});
	for (;;) {
		const all = await askOperations<ProjectionProgress>(ports, 'GET /events/projections');
		const row = all.find((one) => begun !== undefined && idOf(one) === idOf(begun));
		if (row === undefined)
			throw new UsageError(`Another rebuild of ${projection} has replaced this one.`);
		const isDone = row.state === 'live';
		printRows([row], asked.json, () => `${nameOf(row)}: ${isDone ? 'rebuilt' : progressText(row)}`);
		if (isDone) return;
		if (row.error !== undefined) {
			process.stderr.write('Queries still read the old tables. The service keeps trying.\n');
			process.exitCode = 1;
			return;
		}
		await setTimeout(PROGRESS_EVERY_MS);
	}
}

/** Finds one process with the projection: its instances share the tables. */
async function portOf(projection: string, { data }: AskedProcesses): Promise<OperationsPort> {
	const found = new Map<string, OperationsPort>();
	for (const port of findOperationsPorts(data)) {
		for (const row of await askOperations<ProjectionProgress>([port], 'GET /events/projections')) {
			if (projection === row.projection || projection === nameOf(row)) found.set(nameOf(row), port);
		}
	}
	const [port] = found.values();
	if (port === undefined)
		throw new UsageError(
			`No service here has a projection '${projection}'. See \`flotilla events projections\`.`,
		);
	if (found.size > 1)
		throw new UsageError(`Name one of these projections: ${[...found.keys()].join(', ')}.`);
	return port;
}

function progressText({
	lagPositions = 0,
	lagSeconds = 0,
	perSecond,
	secondsLeft = 0,
	error,
}: ProjectionProgress): string {
	if (error !== undefined) return `stuck: ${firstLine(error)}`;
	if (lagPositions === 0) return 'up to date';
	const behind = `${quantity(lagPositions, 'position')} behind`;
	if (perSecond === undefined) return `${behind} (${duration(lagSeconds * 1_000)})`;
	return `${behind}, ${rate(perSecond)} a second, ${duration(secondsLeft * 1_000)} left`;
}
