import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, type Environment, service } from 'flotilla';
import { locks } from 'flotilla/locks';
import { type RunOptions, run } from 'flotilla/run';
import { retry } from './testing-servers.ts';

const Trips = contract('trips', { version: 1, commands: { book: {} } });

async function book(
	handler: (tools: Environment<typeof Trips, Record<never, never>, typeof locks>) => Promise<void>,
	limits: RunOptions['limits'] = {},
): Promise<void> {
	const trips = service(Trips, { migrations: [], uses: [locks] }, (tools) => ({
		commands: { book: () => handler(tools) },
	}));
	await using directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-locks-'));
	await using fleet = await run(app('trips', [trips]), {
		dataDir: directory.path,
		logLevel: 'error',
		limits,
	});
	await fleet.client(Trips).book(undefined, { timeoutMs: 30_000 });
}

test('a command that took a lock begins no saga', async () => {
	const booked = book(async ({ lock, saga }) => {
		await using _held = await lock('seat');
		return await saga((s) => s.sleep('pause', 50));
	});
	await assert.rejects(booked, { code: 'FLOTILLA_HANDLER_FAILED', effect: 'unknown' });
});

test('a saga takes no lock between its steps', async () => {
	let outcome: unknown;
	const booked = book(
		({ lock, saga }) =>
			saga(async () => {
				outcome = await lock('seat').catch((error) => error);
			}),
		{ sagaStepAttempts: 1 },
	);
	await assert.rejects(booked, { code: 'FLOTILLA_SAGA_FAILED' });
	assert.match(String(outcome), /TypeError: The lock 'seat' was not taken: .* inside one step/);
});

test('a lock that a step forgot expires', () =>
	book(({ lock, saga }) =>
		saga(async (s) => {
			await s.step('forget', async () => void (await retry(() => lock('seat', { ttlMs: 1_000 }))));
			await s.step('take', async () => (await lock('seat')).release());
		}),
	));
