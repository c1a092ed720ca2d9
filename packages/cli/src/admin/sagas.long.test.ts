import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { type Ended, flotilla, inDirectory } from '../sim/testing-command.ts';

const Trip = z.object({ id: z.string() });
const Trips = contract('trips', {
	version: 1,
	commands: { book: { input: Trip, output: Trip, timeoutMs: 60_000 } },
});

const rowsOf = ({ stdout }: Ended): readonly Readonly<Record<string, unknown>>[] =>
	stdout
		.split('\n')
		.filter((line) => line !== '')
		.map((line) => JSON.parse(line));

test('an operator sees how far a saga is, retries a failed one, and compensates another', async () => {
	await inDirectory({}, async (directory) => {
		const done: string[] = [];
		const isRepaired = new Set<string>();
		const trips = service(Trips, { migrations: [] }, ({ saga }) => ({
			commands: {
				book: ({ id }) =>
					saga(async (s) => {
						await s.step('hold', () => ({ seat: 7 }), {
							compensate: () => void done.push(`compensate ${id}`),
						});
						await s.step('print', () => {
							if (!isRepaired.has(id)) throw new Error('the printer burns');
						});
						return { id };
					}),
			},
		}));
		const sagas = (...args: readonly string[]) => flotilla(directory, 'sagas', ...args);
		const dataDir = join(directory, '.flotilla/agency');
		await using fleet = await run(app('agency', [trips]), {
			dataDir,
			logLevel: 'error',
			limits: { sagaStepAttempts: 2 },
		});
		const book = (id: string) => fleet.client(Trips).book({ id }, { idempotencyKey: id });
		// These callers may or may not hear of the failure before the operator acts, so they ask again afterwards.
		for (const id of ['ada', 'bob']) book(id).catch(() => {});

		let listed = rowsOf(await sagas('list', '--json'));
		while (listed.some(({ state }) => state !== 'failed')) {
			listed = rowsOf(await sagas('list', '--json'));
		}
		assert.match(
			(await sagas('list')).stdout,
			/ trips@1\/book +failed +.+ ago +2 +Error: the printer burns$/m,
		);
		const idOf = new Map<string, string>();
		for (const { id } of listed) {
			const [one] = rowsOf(await sagas('show', String(id), '--json'));
			const { id: trip } = (one?.input ?? {}) as { readonly id?: string };
			idOf.set(trip ?? '', String(id));
		}
		const shown = (await sagas('show', idOf.get('ada') ?? '')).stdout;
		assert.match(shown, /^\S+Z +hold +done +\{"seat":7\}$/m);
		assert.match(shown, /^\S+Z +print +begun/m);
		assert.match(shown, /Last error:\nError: the printer burns\n +at /);

		isRepaired.add('ada');
		assert.match(
			(await sagas('retry', idOf.get('ada') ?? '')).stdout,
			/^trips@1\/book resumes\.$/m,
		);
		assert.deepEqual(await book('ada'), { id: 'ada' });
		assert.match((await sagas('compensate', idOf.get('bob') ?? '')).stdout, /is being compensated/);
		await assert.rejects(book('bob'), { code: 'FLOTILLA_SAGA_COMPENSATED', message: /operator/ });
		assert.deepEqual(done, ['compensate bob']);

		const states = rowsOf(await sagas('list', '--json')).map(({ state }) => state);
		assert.deepEqual(states.toSorted(), ['compensated', 'completed']);
		const ended = await sagas('compensate', idOf.get('ada') ?? '');
		assert.equal(ended.code, 2);
		assert.match(ended.stderr, /There is no saga '.+' that goes forward here/);
	});
});

const naps = (before: string): string => `
	import { app, contract, service } from 'flotilla';
	const Naps = contract('naps', { version: 1, commands: { nap: {} } });
	export default app('naps', [
		service(Naps, { migrations: [] }, ({ saga, resilient }) => {
			const bank = resilient('bank');
			return {
				commands: {
					nap: () => saga(async (s) => { ${before}; await s.sleep('night', 1e9); }),
				},
			};
		}),
	]);`;

test('`sagas check` replays the sagas of a live app against other code, and runs no step', async () => {
	const step = "await s.step('pay', () => bank.run(() => process.exit(9)))";
	const files = { 'patched.ts': naps(`if (s.patched('pay')) ${step}`), 'unguarded.ts': naps(step) };
	await inDirectory(files, async (directory) => {
		const Naps = contract('naps', { version: 1, commands: { nap: {} } });
		const live = service(Naps, { migrations: [] }, ({ saga }) => ({
			commands: { nap: () => saga((s) => s.sleep('night', 1e9)) },
		}));
		const dataDir = join(directory, '.flotilla/naps');
		await using fleet = await run(app('naps', [live]), { dataDir, logLevel: 'error' });
		const napping = assert.rejects(fleet.client(Naps).nap(undefined, { timeoutMs: 60_000 }), {
			code: 'FLOTILLA_SAGA_TERMINATED',
		});
		const sagas = (...args: readonly string[]) => flotilla(directory, 'sagas', ...args);
		while (rowsOf(await sagas('list', '--state', 'waiting', '--json')).length === 0);

		const patched = await sagas('check', 'patched.ts');
		assert.deepEqual(
			[patched.code, patched.stdout],
			[0, 'This code can continue 1 of 1 unfinished saga.\n'],
		);
		const unguarded = await sagas('check', 'unguarded.ts');
		assert.equal(unguarded.code, 1);
		assert.match(
			unguarded.stdout,
			/naps@1\/nap: 1 saga cannot continue.*'sleep night', but the code continues with 'pay'/,
		);
		await sagas('terminate', '--all', '--yes');
		await napping;
	});
});
