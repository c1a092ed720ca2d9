import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { openStore, type Store } from '@flotilla/opentelemetry/collector';
import { shownPath, UsageError } from '@flotilla/server/cli';
import { type OpenProject, telemetryDirectory } from '@flotilla/server/project';
import type { Usage } from '../load/usage.ts';
import { keyOf, type Measurement, sum } from './plan.ts';

interface Range {
	readonly fromMs: number;
	readonly toMs: number;
}

/** The name of the gateway in telemetry. */
const GATEWAY = 'gateway';

/**
 * Returns the mean rate and use of an app in the last part of its telemetry.
 *
 * @throws {UsageError} There is no telemetry, or it has no requests.
 */
export async function measurementOfTelemetry(
	{ app, project, settings }: OpenProject,
	lastMs: number,
): Promise<Measurement> {
	const usual = [`${app.name}.fleet`, app.name].map((name) =>
		join(project.directory, '.flotilla', name),
	);
	const directory = (settings.dataDir ? [settings.dataDir] : usual)
		.map(telemetryDirectory)
		.find(existsSync);
	if (directory === undefined) reject(`'${app.name}' has no telemetry here`);
	await using store = await openStore({ directory, readOnly: true });
	const runs = (await allRows((page) => store.runs(page))).filter((run) => run.app === app.name);
	const toMs = Math.max(0, ...runs.map((run) => run.lastMs));
	// Processes that were started one by one are several runs.
	const starts = runs.filter((run) => run.lastMs >= toMs - lastMs).map((run) => run.firstMs);
	const startMs = Math.min(toMs, ...starts);
	const wanted = { fromMs: Math.max(toMs - lastMs, startMs), toMs };
	// The store counts in whole steps, and its own rates include the parts of them in which the app did not run.
	const { stepMs } = await store.metric({ ...wanted, name: 'process.cpu.time', limit: 1 });
	const range = { fromMs: Math.max(wanted.fromMs - (wanted.fromMs % stepMs), startMs), toMs };
	const routes = await allRows((page) => store.operations({ ...range, ...page, service: GATEWAY }));
	const rate = sum(routes, ({ calls }) => calls * 1_000) / (toMs - range.fromMs);
	if (!(rate > 0 && toMs > range.fromMs))
		reject(`The last telemetry in ${shownPath(directory)} has no requests`);
	return { rate, processes: await usagesOf(store, app.name, range) };
}

async function usagesOf(store: Store, app: string, range: Range): Promise<readonly Usage[]> {
	const cores = await meansOf(store, 'process.cpu.time', range);
	const busy = await meansOf(store, 'nodejs.eventloop.utilization', range);
	const memory = await meansOf(store, 'process.memory.usage', range);
	const databases = (await store.map(range)).edges.filter(({ kind }) => kind === 'database');
	const threads = (await allRows((page) => store.processes({ ...range, ...page })))
		.filter(({ run, attributes }) => run !== undefined && attributes['service.namespace'] === app)
		.map((one) => ({
			...one,
			process: `${one.run} ${one.attributes['host.name']} ${one.attributes['process.pid']}`,
		}));
	return threads.map((thread) => {
		const { instance, services, firstMs, lastMs } = thread;
		const lived =
			(Math.min(lastMs, range.toMs) - Math.max(firstMs, range.fromMs)) /
			(range.toMs - range.fromMs);
		const own = databases.filter(({ from }) => services.includes(from));
		const equals = threads.filter((one) => keyOf(one) === keyOf(thread)).length;
		return {
			services: services.filter((name) => name !== GATEWAY),
			// Each worker reports the CPU time of its whole process.
			cores:
				(lived * cores(instance)) / threads.filter((one) => one.process === thread.process).length,
			busy: lived * busy(instance),
			// Little's law.
			transactions:
				sum(own, ({ calls, meanMs }) => calls * meanMs) / (range.toMs - range.fromMs) / equals,
			memoryMiB: memory(instance) / 2 ** 20,
		};
	});
}

async function meansOf(
	store: Store,
	name: string,
	range: Range,
): Promise<(instance: string) => number> {
	const series = await allRows((page) => store.metric({ ...range, ...page, name }));
	return (instance) => {
		const points = series.find((one) => one.instance === instance)?.points ?? [];
		return sum(points, ({ value }) => value / points.length);
	};
}

async function allRows<Row>(
	ask: (page: { readonly cursor?: string }) => Promise<{ rows: Row[]; next?: string | undefined }>,
	page = {},
): Promise<readonly Row[]> {
	const { rows, next } = await ask(page);
	return next === undefined ? rows : [...rows, ...(await allRows(ask, { cursor: next }))];
}

function reject(problem: string): never {
	throw new UsageError(
		`${problem}. Name another directory with --data, or a file of \`flotilla load --out\` with --from.`,
	);
}
