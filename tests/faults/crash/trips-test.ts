import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export interface TripsOptions {
	readonly dataDir: string;
	/** The number of trips. Each traveller wants five, and can pay for three. */
	readonly trips: number;
	/** Whether the process waits for the signal of the test instead of ending. On a busy machine, that may come late. */
	readonly mustBeKilled?: boolean;
	/** The database server; absent for embedded databases. */
	readonly database?: { readonly url: string; readonly prefix: string };
}

/** The ids of trips in the end: those that were acknowledged, and those of the rows of each service. */
export interface TripsReport {
	readonly booked: readonly string[];
	readonly recorded: readonly string[];
	readonly held: readonly string[];
	readonly paid: readonly string[];
}

const main = fileURLToPath(new URL('./trips-process.ts', import.meta.url));

/**
 * Kills a process again and again while it books trips as sagas, each time after some more results. In the end, every
 * trip has a result, and the rows of all services agree with the results. On a database server, another process books
 * the same trips all the time, and takes over those that the killed one had begun.
 */
export async function tripsTest(options: Omit<TripsOptions, 'dataDir'>): Promise<void> {
	const directory = await mkdtemp(join(tmpdir(), 'trips-kill-'));
	try {
		const { trips } = options;
		const all = { ...options, dataDir: join(directory, 'data') };
		const surviving =
			options.database && bookUntil({ ...all, dataDir: join(directory, 'surviving') }, Infinity);
		for (const share of [0.01, 0.2, 0.4, 0.6, 0.8]) {
			const report = await bookUntil({ ...all, mustBeKilled: true }, Math.ceil(trips * share));
			assert.equal(report, undefined, 'the process ended before it was killed');
		}
		agree(await bookUntil(all, Infinity), trips);
		if (surviving !== undefined) agree(await surviving, trips);
	} finally {
		await rm(directory, { recursive: true, force: true });
	}
}

function agree(report: TripsReport | undefined, trips: number): void {
	const { booked = [], recorded, held, paid } = report ?? {};
	assert.equal(booked.length, (trips * 3) / 5);
	assert.deepEqual(recorded, booked);
	assert.deepEqual(paid, booked);
	assert.deepEqual(
		held,
		booked.flatMap((id) => [id, id]),
	);
}

/** Runs a process until it has this many results, then kills it. Returns the report of one that ends by itself. */
async function bookUntil(options: TripsOptions, results: number): Promise<TripsReport | undefined> {
	const child = fork(main, [JSON.stringify(options)], { stdio: 'inherit' });
	let report: TripsReport | undefined;
	child.on('message', (message: number | TripsReport) => {
		if (typeof message !== 'number') report = message;
		else if (message >= results) child.kill('SIGKILL');
	});
	const [code] = await once(child, 'exit');
	assert.ok(code === null || code === 0, `the process ended with ${code}`);
	return report;
}
