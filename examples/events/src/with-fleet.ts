import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { app, type Service } from 'flotilla';
import { type Fleet, run } from 'flotilla/run';

/** Runs services on a temporary data directory until `work` ends. */
export async function withFleet(
	services: readonly Service[],
	work: (fleet: Fleet) => Promise<void>,
): Promise<void> {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'example-'));
	await using fleet = await run(app('example', services), {
		dataDir: directory.path,
		logLevel: 'error',
	});
	await work(fleet);
}
