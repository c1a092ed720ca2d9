import assert from 'node:assert/strict';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { type Ended, ended, flotilla, inDirectory, start } from '../sim/testing-command.ts';

const Placed = z.object({ id: z.string(), total: z.number() });
const ordering = {
	version: 1,
	commands: { place: { input: Placed } },
	events: { placed: { data: Placed, key: 'id' } },
} as const;
const Orders = contract('orders', ordering);
const orders = service(Orders, { migrations: [] }, ({ tx }) => ({
	commands: { place: (order) => tx((t) => t.emit.placed(order)) },
}));

/** A mail service that fails for some recipients until the test repairs it. */
function mailTo(sent: string[], canSend: (id: string) => boolean) {
	const Mail = contract('mail', { version: 1 });
	return service(Mail, { needs: { orders: Orders }, migrations: [] }, () => ({
		on: {
			orders: {
				placed: ({ id, total }) => {
					if (!canSend(id)) throw new Error(`there is no address for ${id}`);
					sent.push(`${id} ${total}`);
				},
			},
		},
	}));
}

const rowsOf = ({ stdout }: Ended): readonly Readonly<Record<string, unknown>>[] =>
	stdout
		.split('\n')
		.filter((line) => line !== '')
		.map((line) => JSON.parse(line));

test('an operator sees which events wait, retries a failed one, and discards one', async () => {
	await inDirectory({}, async (directory) => {
		const events = (...args: readonly string[]) => flotilla(directory, 'events', ...args);
		const work = (...args: readonly string[]) => flotilla(directory, 'work', ...args);
		const sent: string[] = [];
		let isFixed = false;
		const mail = mailTo(sent, (id) => id !== 'bad' && (isFixed || id !== 'late'));
		const dataDir = join(directory, '.flotilla/shop');
		await using fleet = await run(app('shop', [orders, mail]), { dataDir, logLevel: 'error' });
		const place = (id: string, total: number) => fleet.client(Orders).place({ id, total });
		for (const id of ['good', 'late', 'bad']) await place(id, 1);
		await place('bad', 2);

		while (rowsOf(await work('--json')).length < 2);
		const table = (await work()).stdout;
		assert.match(
			table,
			/^event +mail\/late +orders +orders@1\/placed +retrying.* \d+ +Error: there is no address for late$/m,
		);
		assert.match((await events('list')).stdout, /^orders +mail .* 2 keys/m);

		const tail = rowsOf(await events('tail', '--json', '--key', 'bad'));
		assert.deepEqual(
			tail.map(({ position, data }) => [position, data]),
			[
				[3, '{"id":"bad","total":1}'],
				[4, '{"id":"bad","total":2}'],
			],
		);
		assert.match((await events('tail', '--count', '1')).stdout, /orders 4 {2}placed {2}bad/);

		// The platform also retries by itself: once fixed, the key may leave before the command comes.
		assert.match(
			(await work('retry', 'mail/late')).stdout,
			/^Retried the event mail\/late of orders/,
		);
		isFixed = true;
		while (!sent.includes('late 1')) await work('retry', 'mail/late');
		assert.match((await work('discard', 'mail/bad')).stdout, /^payload .*"total":1/m);
		while ((await work('show', 'mail/bad')).code !== 0);
		const [next] = rowsOf(await work('discard', 'mail/bad', '--json'));
		assert.deepEqual(next?.payload, { id: 'bad', total: 2 });
		let state = rowsOf(await events('list', '--json'));
		while (state[0]?.failedKeys !== 0 || state[0].backloggedKeys !== 0)
			state = rowsOf(await events('list', '--json'));
		assert.deepEqual(
			[state[0]?.reader, state[0]?.waiting, sent],
			['mail', 0, ['good 1', 'late 1']],
		);

		const unknown = await work('retry', 'mail/bad');
		assert.equal(unknown.code, 2);
		assert.match(unknown.stderr, /no failed work with the id 'mail\/bad'/);
	});
});

test('`work discard` discards one event, although several processes and logs have the key', async () => {
	await inDirectory({}, async (directory) => {
		const work = (...args: readonly string[]) => flotilla(directory, 'work', ...args);
		const Quotes = contract('quotes', ordering);
		const quotes = service(Quotes, { migrations: [] }, ({ tx }) => ({
			commands: { place: (quote) => tx((t) => t.emit.placed(quote)) },
		}));
		const failing = { placed: () => assert.fail('there is no address') };
		const needs = { orders: Orders, quotes: Quotes };
		const mail = service(contract('mail', { version: 1 }), { needs, migrations: [] }, () => ({
			on: { orders: failing, quotes: failing },
		}));
		const dataDir = join(directory, '.flotilla/shop');
		await using fleet = await run(app('shop', [orders, quotes, mail]), {
			dataDir,
			logLevel: 'error',
		});
		// Two ports now lead to each database, as those of two instances on one server do.
		await cp(join(dataDir, 'operations.json'), `${dataDir}-2/operations.json`);
		for (const total of [1, 2]) await fleet.client(Orders).place({ id: 'bad', total });
		await fleet.client(Quotes).place({ id: 'bad', total: 3 });
		while (rowsOf(await work('--json')).length < 2);

		const unclear = await work('discard', 'mail/bad');
		assert.match(
			unclear.stderr,
			/ambiguous\. Nothing was changed\. .*--service orders, or .*--service quotes/,
		);
		const discarded = rowsOf(await work('discard', 'mail/bad', '--service', 'orders', '--json'));
		assert.deepEqual(
			discarded.map(({ payload }) => payload),
			[{ id: 'bad', total: 1 }],
		);
	});
});

test('`events tail --follow` prints new events until Ctrl-C', async () => {
	await inDirectory({}, async (directory) => {
		const dataDir = join(directory, '.flotilla/shop');
		await using fleet = await run(app('shop', [orders]), { dataDir, logLevel: 'error' });
		await fleet.client(Orders).place({ id: 'first', total: 1 });
		const child = start(directory, 'events', 'tail', '--follow', '--json');
		const followed = ended(child);
		const lines: string[] = [];
		for await (const text of child.stdout ?? []) {
			lines.push(...String(text).trimEnd().split('\n'));
			if (lines.length === 1) await fleet.client(Orders).place({ id: 'second', total: 2 });
			else break;
		}
		child.kill('SIGINT');
		assert.equal((await followed).code, 130);
		assert.deepEqual(
			lines.map((line) => JSON.parse(line).orderingKey),
			['first', 'second'],
		);
	});
});

test('without a running app the commands say where they looked', async () => {
	await inDirectory({}, async (directory) => {
		const { code, stderr } = await flotilla(directory, 'events', 'list');
		assert.equal(code, 2);
		assert.match(stderr, /No app is running in /);
		const named = await flotilla(directory, 'events', 'list', '--data', 'nowhere');
		assert.match(named.stderr, /No process of yours is running on nowhere/);
	});
});
