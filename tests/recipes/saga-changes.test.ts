// The advice of docs/explanation/sagas.md for sagas in flight.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type App, app, contract, FlotillaError, type Saga, service } from 'flotilla';
import { z } from 'zod';
import { Replay } from '../production/testing-replay.ts';

type Code = (s: Pick<Saga<never, never>, 'step' | 'sleep' | 'wait'>) => Promise<unknown>;

const MINUTE_MS = 60_000;

/** A version with these sagas, by the names of their commands. */
function version(sagas: Readonly<Record<string, Code>>): App {
	const entries = Object.entries(sagas);
	const commands = Object.fromEntries(entries.map(([name]) => [name, {}]));
	const Accounts = contract('accounts', { version: 1, commands });
	const accounts = service(Accounts, { migrations: [] }, ({ saga }) => ({
		commands: Object.fromEntries(
			entries.map(([name, code]) => [name, () => saga(async (s) => void (await code(s)))]),
		),
	}));
	return app('accounts', [accounts]);
}

/** Runs a version for some minutes, after calling one of its commands if there is one. */
async function deploy(replay: Replay, of: App, { call = '', minutes = 0 }): Promise<void> {
	const fleet = await replay.start(of);
	for (const { contract } of of.services)
		Reflect.get(fleet.client(contract), call)?.().catch(() => {});
	const endMs = replay.clock.wallMs() + minutes * MINUTE_MS;
	await replay.until(() => replay.clock.wallMs() >= endMs, 100);
	await replay.stop(fleet);
}

const named =
	(name: string, timeoutMs: number): Code =>
	(s) =>
		s.wait(name, z.never(), { timeoutMs });

const removals: Readonly<Record<string, { before: Code; after: Code; grace: Code }>> = {
	'replaced with s.sleep(0)': {
		before: (s) => s.sleep(2 * MINUTE_MS),
		after: (s) => s.sleep(0),
		grace: (s) => s.sleep(4 * MINUTE_MS),
	},
	'removed, where both are named waits': {
		before: named('reminder', 2 * MINUTE_MS),
		after: async () => {},
		grace: named('grace period', 4 * MINUTE_MS),
	},
};

for (const [how, { before, after, grace }] of Object.entries(removals)) {
	test(`a sleep keeps its length when the one before it is ${how}`, async () => {
		await using replay = new Replay();
		let isDeleted = false;
		const closing = (reminder: Code) =>
			version({
				close: async (s) => {
					await reminder(s);
					await grace(s);
					await s.step('delete', () => {
						isDeleted = true;
					});
				},
			});
		await deploy(replay, closing(before), { call: 'close', minutes: 1 });
		await deploy(replay, closing(after), { minutes: 3 });
		assert.equal(isDeleted, false);
		await deploy(replay, closing(after), { minutes: 3 });
		assert.equal(isDeleted, true);
	});
}

test('the sagas of an old and a new command keep their code through a rollback', async () => {
	await using replay = new Replay();
	const ended: string[] = [];
	const ending =
		(name: string): Code =>
		async (s) => {
			await s.sleep(3 * MINUTE_MS);
			await s.step('end', () => ended.push(name));
		};
	const old = version({ close: ending('old') });
	const next = version({ close: ending('old'), closeV2: ending('new') });
	await deploy(replay, old, { call: 'close', minutes: 1 });
	await deploy(replay, next, { call: 'closeV2', minutes: 1 });
	await deploy(replay, old, { minutes: 3 });
	assert.deepEqual(ended, ['old']);
	await deploy(replay, next, { minutes: 1 });
	assert.deepEqual(ended, ['old', 'new']);
});

test('a step that throws FLOTILLA_UPSTREAM_FAILED outlasts an outage', async () => {
	await using replay = new Replay();
	const backAtMs = replay.clock.wallMs() + MINUTE_MS;
	let isPaid = false;
	const pay = () => {
		isPaid = replay.clock.wallMs() >= backAtMs;
		if (!isPaid) throw new FlotillaError('FLOTILLA_UPSTREAM_FAILED', 'The bank is unavailable.');
	};
	await deploy(replay, version({ pay: (s) => s.step('pay', pay) }), { call: 'pay', minutes: 3 });
	assert.equal(isPaid, true);
});
