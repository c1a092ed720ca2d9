import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { Chats, Tickets } from './contracts.ts';

const app = import.meta.resolve('./tickets.ts');

for (const [databases, replicated] of [
	['servers', false],
	['replicated databases', true],
] as const) {
	test(`a migration from a directory numbers rows, on simulated ${databases}`, async () => {
		const { failures } = await simulate(
			app,
			{ seed: 1, replicated, forMs: 2_000 },
			async (world) => {
				const ids = new Set<number>();
				await world.times(8, async (index) => {
					const key = { idempotencyKey: `draw ${index}` };
					ids.add((await world.retry(() => world.client(Tickets).draw({ text: 'a' }, key))).id);
				});
				assert.equal(ids.size, 8);
			},
		);
		assert.deepEqual(failures, []);
	});
}

for (const [databases, options] of [
	['servers', {}],
	['embedded databases', { instances: 'one process' }],
	['replicated databases', { replicated: true }],
] as const) {
	test(`a rebuild of drizzle-kit keeps rows and cascades, on simulated ${databases}`, async () => {
		const chat = import.meta.resolve('./chat.ts');
		const { failures } = await simulate(
			chat,
			{ seed: 1, forMs: 2_000, ...options },
			async (world) => {
				const remove = () => world.client(Chats).remove({ id: 'b' });
				assert.deepEqual(await world.retry(remove), ['1', '2']);
			},
		);
		assert.deepEqual(failures, []);
	});
}
