import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { App } from 'flotilla';
import type { Fleet } from 'flotilla/run';
import { skipSagaTime } from 'flotilla/testing';
import { Reader, Stories, storiesApp, type Teller } from './testing-stories.ts';

const retry = { initialDelayMs: 1 };
const dayMs = 86_400_000;
const of = (tenant: string) => ({
	principal: { subject: 'ada', issuer: 'test', scopes: [], tenant },
});

/** Tests streams, declared signals and skipped time. @param start Starts one instance, or two on one database. */
export async function testStreams(
	t: TestContext,
	start: (app: App) => Promise<readonly Fleet[]>,
): Promise<void> {
	let teller: Teller;
	const { app, next } = storiesApp((s, parts) => teller(s, parts));
	const fleets = await start(app);
	const [first, last] = [fleets[0] as Fleet, fleets.at(-1) as Fleet];
	let tenants = 0;
	/** Starts the saga `one` of a new tenant. */
	const begin = async (code: Teller) => {
		teller = code;
		const tenant = `tenant-${++tenants}`;
		const [here, there] = [first.client(Stories, of(tenant)), last.client(Stories, of(tenant))];
		await here.start({ id: 'one' });
		const act = (work: typeof next.act) => {
			next.act = work;
			return first.client(Stories).act();
		};
		return { here, there, act, whose: { tenant } };
	};

	await t.test('a reader resumes on another instance, and other tenants see nothing', async () => {
		const gate = Promise.withResolvers<void>();
		const { here, there } = await begin((s) =>
			s.step('tell', async ({ write }) => {
				for (let count = 0; count < 1_000; count++) write('a');
				await gate.promise;
				write('b');
			}),
		);
		const reader = await new Reader().read(here, ({ text }) => text !== '');
		assert.ok(reader.batches <= 2, 'the pieces share a batch');
		gate.resolve();
		await reader.read(there);
		const text = `${'a'.repeat(1_000)}b`;
		assert.partialDeepStrictEqual(reader, { text, state: 'completed' });
		assert.deepEqual(reader.dropped, []);
		assert.equal((await reader.read(there)).text, text);
		await assert.rejects(new Reader().read(last.client(Stories, of('other'))), {
			code: 'FLOTILLA_SAGA_NOT_FOUND',
		});
		await assert.rejects(Array.fromAsync(there.follow({ id: 'one', token: '1' })), {
			code: 'FLOTILLA_POSITION_INVALID',
		});
	});

	await t.test('a retry resets its readers, and keeps the pieces of other steps', async () => {
		const [seen, broken] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
		let attempts = 0;
		let late = (_: string): void => {};
		const { here, there } = await begin(async (s) => {
			await s.step('title', ({ write }) => write('Title.'));
			await Promise.all([
				s.step(
					'body',
					async ({ write }) => {
						if (++attempts > 1) {
							late('Late.');
							return write('Right.');
						}
						late = write;
						write('Wrong.');
						await broken.promise;
						throw new Error('The source broke.');
					},
					{ retry },
				),
				s.step('note', ({ write }) => seen.promise.then(() => write('Note.'))),
			]);
		});
		const atTitle = await new Reader().read(there, ({ text }) => text === 'Title.');
		const atWrong = await new Reader().read(there, ({ text }) => text.endsWith('Wrong.'));
		seen.resolve();
		const atNote = await new Reader().read(there, ({ text }) => text.endsWith('Note.'));
		const connected = await new Reader().read(here, ({ text }) => {
			if (text.endsWith('Note.')) broken.resolve();
			return false;
		});
		for (const reader of [atTitle, atWrong, atNote]) await reader.read(there);
		assert.deepEqual(
			[atTitle, atWrong, atNote, connected].map(({ text, dropped }) => [text, ...dropped]),
			[[], ['Title.Wrong.'], ['Title.Wrong.Note.'], ['Title.Wrong.Note.']].map((dropped) => [
				'Title.Note.Right.',
				...dropped,
			]),
		);
	});

	await t.test('a long stream arrives in pages, and only its last batch has the end', async () => {
		const piece = 'x'.repeat(40_000);
		const { there } = await begin((s, { dull }) =>
			s.step('tell', ({ write }) => {
				for (let count = 0; count < 64; count++) write(piece);
				throw dull();
			}),
		);
		await new Reader().read(there);
		const batches = await Array.fromAsync(there.follow({ id: 'one' }));
		assert.equal(batches.flatMap(({ pieces }) => pieces).length, 64);
		assert.deepEqual(
			batches.map(({ state }) => state).filter((state) => state !== 'running'),
			['rejected'],
		);
		assert.equal(batches.at(-1)?.state, 'rejected');
	});

	await t.test('a loop keeps the pieces of its last two rounds', async () => {
		const { there } = await begin(async (s, { round }) => {
			await s.step('tell', ({ write }) => write(`${round}`));
			if (round < 4) await s.continueAsNew({ round: round + 1 });
		});
		await new Reader().read(there);
		assert.equal((await new Reader().read(there)).text, '34');
	});

	await t.test('declared signals are checked, and a wait takes only its key', async () => {
		let got: unknown;
		const { there, act, whose } = await begin(async (s) => {
			const votes = await Promise.all(['a', 'b'].map((key) => s.wait('voted', { key })));
			const other = await s.waitForAny(['rated', 'stop']);
			got = [votes.map(({ isYes }) => isYes), other, await s.wait('stop')];
		});
		const invalid = (work: typeof next.act, message: RegExp) =>
			act((t) => assert.rejects(Promise.try(work, t), { code: 'FLOTILLA_INPUT_INVALID', message }));
		// @ts-expect-error
		await invalid((t) => t.signal('one', 'ratde', { stars: 1 }, whose), /the nearest is 'rated'/);
		// @ts-expect-error
		await invalid((t) => t.signal('one', 'rated', { stars: '1' }, whose), /stars: /);
		// @ts-expect-error
		await invalid((t) => t.signal('one', 'stop', 1, whose), /takes no data/);
		const long = { on: 'x'.repeat(256), isYes: true };
		await invalid((t) => t.signal('one', 'voted', long, whose), /at most 255/);
		await act(async (t) => {
			await t.signal('one', 'voted', { on: 'x'.repeat(255), isYes: true }, whose);
			await t.signal('one', 'voted', { on: 'b', isYes: true }, whose);
			await t.signal('one', 'voted', { on: 'b', isYes: true }, whose);
			await t.signal('one', 'voted', { on: 'a', isYes: false }, whose);
			await t.signal('one', 'rated', { stars: 5 }, whose);
			await t.signal('one', 'stop', null, whose);
		});
		await new Reader().read(there);
		assert.deepEqual(got, [[false, true], { name: 'rated', data: { stars: 5 } }, null]);
	});

	await t.test('a test skips sleeps, timeouts and retries, and no more than it asks', async () => {
		const passed = new Set<string>();
		let attempts = 0;
		const { here } = await begin(async (s) => {
			await s.sleep('first', 10 * dayMs);
			const fail = () => assert.ok(++attempts > 1);
			await s.step('flaky', fail, { retry: { initialDelayMs: dayMs, jitter: 0 } });
			passed.add('retry');
			assert.equal(await s.wait('rated', { timeoutMs: 19 * dayMs }), undefined);
			passed.add('timeout');
		});
		await skipSagaTime(last, Stories, 29 * dayMs);
		assert.deepEqual([...passed], ['retry']);
		await skipSagaTime(last, Stories, dayMs);
		assert.equal(await here.status({ id: 'one' }), 'completed');
		await assert.rejects(skipSagaTime(last, Stories, -1), TypeError);
	});

	for (const [name, pieces] of Object.entries({
		'of another type': [1],
		'beyond the limit of its step': Array(33).fill('x'.repeat(131_069)),
	})) {
		await t.test(`a piece ${name} fails the saga without a retry`, async () => {
			let written = 0;
			const { there } = await begin((s) =>
				s.step('tell', ({ write }) => {
					for (const piece of pieces) {
						write(piece);
						written++;
					}
				}),
			);
			await new Reader().read(there, ({ state }) => state === 'failed');
			assert.equal(written, pieces.length - 1);
		});
	}
}
