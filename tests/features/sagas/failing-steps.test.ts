import assert from 'node:assert/strict';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { app, contract, type Saga, service } from 'flotilla';
import { z } from 'zod';
import { oddErrors, Replay } from './testing-replay.ts';

const Flows = contract('flows', {
	version: 1,
	commands: {
		begin: { output: z.array(z.string()), timeoutMs: 3_600_000 },
		notify: { input: z.object({ name: z.string() }) },
	},
});

/** Begins a saga with this code. */
async function begin(
	replay: Replay,
	code: (s: Pick<Saga<never, never>, 'step' | 'sleep' | 'wait'>) => Promise<string[]>,
) {
	let id = '';
	const flows = service(Flows, { migrations: [] }, ({ saga, tx }) => ({
		commands: {
			begin: (_, { commandId }) => {
				id = commandId;
				return saga(code);
			},
			notify: ({ name }) => tx(async (t) => void (await t.signal(id, name, name))),
		},
	}));
	const limits = { sagaStepAttempts: 5 };
	const client = (await replay.start(app('flows', [flows]), 'data', { limits })).client(Flows);
	const ended: unknown[] = [];
	const end = (outcome: unknown) => ended.push(outcome);
	void client.begin().then(end, end);
	return { ended, notify: (name: string) => client.notify({ name }) };
}

// https://github.com/temporalio/sdk-typescript/issues/1325: a thrown value could not be serialized, and hid the failure.
for (const [name, make] of Object.entries(oddErrors)) {
	test(`a step that throws ${name} runs five times, then its saga has failed`, async () => {
		await using replay = new Replay();
		let runs = 0;
		await begin(replay, (s) =>
			s.step('charge', () => {
				runs++;
				throw make();
			}),
		);
		await replay.until(
			() => runs > 5 || replay.logged('a saga failed and will not be retried').length > 0,
			100,
		);
		assert.equal(runs, 5);
		assert.deepEqual(replay.logged('a saga could not be recorded'), []);
	});
}

test('a saga whose journal cannot be written retries after delays, and resumes after the repair', async () => {
	await using replay = new Replay();
	const { ended } = await begin(replay, async (s) => {
		await s.sleep('pause', 5_000);
		return [await s.step('charge', () => 'charged')];
	});
	using file = new DatabaseSync(join(replay.directory, 'data/flows.sqlite'), { timeout: 10_000 });
	await replay.until(() => file.prepare('select 1 from flotilla_saga_steps').all().length > 0);
	file.exec(`create trigger broken before insert on flotilla_saga_steps
		begin select raise(abort, 'broken'); end`);
	const failures = () => replay.logged('a saga failed and will be retried');
	await replay.until(() => failures().length >= 4, 10);
	const times = failures().map(({ timeMs }) => timeMs);
	// Half of the delay of a second is random.
	for (const [index, timeMs] of times.slice(1).entries())
		assert.ok(timeMs - (times[index] ?? 0) >= 500, `${times}`);
	file.exec('drop trigger broken');
	await replay.until(() => ended.length > 0, 100);
	assert.deepEqual(ended, [['charged']]);
});

test('the name of a step may end in half an emoji', async () => {
	await using replay = new Replay();
	const name = 'greet 😀'.slice(0, 7);
	const { ended } = await begin(replay, async (s) => [await s.step(name, () => 'greeted')]);
	await replay.until(() => ended.length + replay.logged('a saga could not be recorded').length > 0);
	assert.deepEqual(ended, [['greeted']]);
});

// https://github.com/dapr/java-sdk/issues/967: in a loop, the wait that had lost a race took the next event.
test('a wait that has lost a race takes the next signal, so a loop keeps it for its next race', async () => {
	await using replay = new Replay();
	const { ended, notify } = await begin(replay, async (s) => {
		const waits = new Map(['yes', 'no'].map((name) => [name, s.wait(name, z.string())]));
		const votes: string[] = [];
		while (votes.length < 6) {
			const vote = await Promise.race(waits.values());
			votes.push(vote);
			waits.set(vote, s.wait(vote, z.string()));
		}
		return votes;
	});
	await replay.until(() => replay.clock.timers > 0);
	const votes = ['yes', 'no', 'yes', 'no', 'no', 'yes'];
	for (const vote of votes) {
		await notify(vote);
		replay.clock.advance(5_000);
	}
	await replay.until(() => ended.length > 0, 100);
	assert.deepEqual(ended, [votes]);
});
