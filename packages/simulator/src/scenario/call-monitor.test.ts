import assert from 'node:assert/strict';
import { test } from 'node:test';
import { app, type Client, contract, type Principal, service } from 'flotilla';
import { z } from 'zod';
import { CallMonitor } from './call-monitor.ts';

const Notes = contract('notes', {
	version: 1,
	queries: {
		mine: { input: z.object({ page: z.int() }), output: z.object({ text: z.string() }) },
		count: { output: z.object({ notes: z.int() }) },
	},
});

const notes = app('notes', [
	service(Notes, () => ({
		queries: {
			mine: ({ page }, { principal }) => ({
				text: `${principal?.subject}, page ${page}`,
				rowid: 7,
			}),
			count: () => ({ notes: 2 }),
		},
	})),
]);

const ada: Principal = { subject: 'ada', issuer: 'test', scopes: [] };

/**
 * Returns the complaints of the monitor when `ada` requests page 1 after handlers have responded to
 * these calls.
 */
async function complaints(
	handled: readonly { readonly subject: string; readonly page: number }[],
	result: string,
): Promise<readonly string[]> {
	const found: string[] = [];
	const monitor = new CallMonitor(notes, (message) => found.push(message));
	const [watched] = monitor.watched(notes).services;
	const { queries } = watched?.implement({} as never) ?? {};
	for (const { subject, page } of handled) {
		const call = { input: { page }, principal: { ...ada, subject }, peer: undefined };
		await queries?.mine?.({ page } as never, call as never);
	}
	const mine = async () => ({ text: result });
	const client = { mine, try: {} } as unknown as Client<typeof Notes>;
	await monitor.checked(client, Notes, ada).mine({ page: 1 });
	assert.deepEqual(monitor.runs, { 'notes@1/mine': handled.length, 'notes@1/count': 0 });
	// A run without a request counts as a repeat, too.
	assert.equal(monitor.repeats, handled.length - (found.length === 0 ? 1 : 0));
	return found;
}

test('a result that a handler returned for this request passes, whatever the schema strips from it', async () => {
	const once = { subject: 'ada', page: 1 };
	assert.deepEqual(await complaints([once], 'ada, page 1'), []);
	assert.deepEqual(await complaints([once, once], 'ada, page 1'), []);
});

test('the result of another request, or of another caller, is a finding', async () => {
	const other = [{ subject: 'ada', page: 2 }] as const;
	assert.deepEqual(await complaints(other, 'ada, page 2'), [
		'notes@1/mine {"page":1} returned {"text":"ada, page 2"}, which no handler had returned for it',
	]);
	assert.equal((await complaints([{ subject: 'bob', page: 1 }], 'bob, page 1')).length, 1);
});
