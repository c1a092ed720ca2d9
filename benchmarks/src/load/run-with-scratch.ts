import { postgres } from '@flotilla/postgres';
import type { App } from 'flotilla';
import { type Fleet, type RunOptions, run } from 'flotilla/run';
import type { Scratch } from './scratch.ts';

/** For calls, so that a busy machine slows a benchmark down but does not end it. */
export const timeoutMs = 60_000;

/** Runs an app with its databases in this place. */
export function runWithScratch(
	app: App,
	{ directory, databaseUrl }: Scratch,
	options: Partial<RunOptions> = {},
): Promise<Fleet> {
	return run(app, {
		...options,
		dataDir: directory,
		logLevel: 'error',
		...(databaseUrl && { databases: postgres({ url: databaseUrl, layout: 'schema' }) }),
	});
}
