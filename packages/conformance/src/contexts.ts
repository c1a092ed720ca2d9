import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from 'flotilla/run';
import { contextApp, inScope, places, report, visit } from './context-app.ts';
import type { Register } from './engine-under-test.ts';

const TENANTS = 8;
const POLL_MS = 10;

export function contexts(register: Register): void {
	register(
		'callbacks run in the async context of their caller, and background work in an empty one',
		async ({ databases, dataDir }) => {
			const options = { databases, dataDir, logLevel: 'error' } as const;
			await using fleet = await inScope('starter', () => run(contextApp(), options));
			await Promise.all(
				Array.from({ length: TENANTS }, (_, number) => visit(fleet, `tenant-${number}`)),
			);
			let seen = await report(fleet);
			while (seen.reached.length < places.length && seen.wrong.length === 0) {
				await sleep(POLL_MS);
				seen = await report(fleet);
			}
			assert.deepEqual(seen, { reached: places, wrong: [] });
		},
	);
}
