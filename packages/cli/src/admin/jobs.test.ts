import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { type Ended, flotilla, inDirectory } from '../sim/testing-command.ts';

const Letter = z.object({ to: z.string() });
const Mail = contract('mail', {
	version: 1,
	commands: { send: { input: Letter, errors: { unknownAddress: Letter } }, sweep: {} },
});
const Orders = contract('orders', {
	version: 1,
	commands: { place: { input: z.object({ to: z.string(), delayMs: z.int() }) } },
});
const orders = service(Orders, { needs: { mail: Mail }, migrations: [] }, ({ tx }) => ({
	commands: {
		place: ({ to, delayMs }) => tx((t) => t.enqueue.mail.send({ to }, { delayMs, key: to })),
	},
}));

/** A mail service that learns addresses. */
function mailTo(sent: string[], known: ReadonlySet<string>) {
	return service(Mail, { migrations: [] }, ({ tx }) => ({
		commands: {
			send: async ({ to }, { errors }) => {
				if (!known.has(to)) throw errors.unknownAddress({ to });
				await tx(() => {});
				sent.push(to);
			},
			sweep: async () => {
				await tx(() => {});
				sent.push('sweep');
			},
		},
		schedules: { sweep: { cron: '0 0 1 1 *', timeZone: 'UTC' } },
	}));
}

const rowsOf = ({ stdout }: Ended): readonly Readonly<Record<string, unknown>>[] =>
	stdout
		.split('\n')
		.filter((line) => line !== '')
		.map((line) => JSON.parse(line));

test('the lists show the cause of a failed handler, and one item shows the whole error', async () => {
	await inDirectory({}, async (directory) => {
		const fail = () => Promise.reject(new Error('no paper'));
		const mail = service(Mail, { migrations: [] }, () => ({
			commands: { send: fail, sweep: fail },
		}));
		const dataDir = join(directory, '.flotilla/shop');
		await using fleet = await run(app('shop', [orders, mail]), { dataDir, logLevel: 'error' });
		await fleet.client(Orders).place({ to: 'bob', delayMs: 0 });
		let listed = '';
		while (!listed.includes('no paper')) listed = (await flotilla(directory, 'work')).stdout;
		assert.match(listed, /\d +Error: no paper$/m);
		const shown = await flotilla(directory, 'work', 'show', /^job +(\S+)/m.exec(listed)?.[1] ?? '');
		assert.match(shown.stdout, /mail@1\/send failed.*no paper/);
	});
});

test('an operator sees which jobs wait or have failed, retries one, and discards one', async () => {
	await inDirectory({}, async (directory) => {
		const jobs = (...args: readonly string[]) => flotilla(directory, 'jobs', ...args);
		const sent: string[] = [];
		const known = new Set<string>();
		const dataDir = join(directory, '.flotilla/shop');
		const shop = app('shop', [orders, mailTo(sent, known)]);
		await using fleet = await run(shop, { dataDir, logLevel: 'error' });
		const principal = { subject: 'ada', issuer: 'test', scopes: [] };
		const place = fleet.client(Orders, { principal }).place;
		await place({ to: 'bob', delayMs: 0 });
		await place({ to: 'carol', delayMs: 3_600_000 });

		let listed = rowsOf(await jobs('list', '--json'));
		while (listed[0]?.state !== 'failed') listed = rowsOf(await jobs('list', '--json'));
		const [bob, carol, sweep] = listed;
		assert.deepEqual([bob?.key, carol?.key, sweep?.id], ['bob', 'carol', 'every/sweep']);
		assert.deepEqual([bob?.phase, carol?.phase], ['rejected', 'delayed']);
		const table = (await jobs('list')).stdout;
		assert.match(table, /^ID +FROM +COMMAND +STATE +FAILURES +LAST ERROR\n/);
		assert.match(table, / orders +mail@1\/send +rejected +1 +unknownAddress \{"to":"bob"\}$/m);
		assert.match(table, / orders +mail@1\/send +due in (59 min|1 h)/);

		const shown = (await jobs('show', String(bob?.id))).stdout;
		assert.match(shown, /^input +\{"to":"bob"\}$/m);
		assert.match(shown, /^for +ada$/m);
		assert.match(shown, /^last error +unknownAddress/m);

		known.add('bob');
		assert.match((await jobs('retry', String(bob?.id))).stdout, /^mail@1\/send runs again\.$/m);
		await jobs('retry', 'every/sweep');
		while (sent.length < 2) await new Promise((resolve) => setImmediate(resolve));
		assert.deepEqual(sent.toSorted(), ['bob', 'sweep']);

		const dropped = (await jobs('discard', String(carol?.id))).stdout;
		assert.match(dropped, /never run again:[\s\S]*\{"to":"carol"\}/);
		listed = rowsOf(await jobs('list', '--json'));
		while (listed.length > 1) listed = rowsOf(await jobs('list', '--json'));
		assert.deepEqual([listed[0]?.id, listed[0]?.state], ['every/sweep', 'delayed']);

		const unknown = await jobs('retry', String(carol?.id));
		assert.equal(unknown.code, 2);
		assert.match(unknown.stderr, /There is no job '.+' that waits for a later time/);
		assert.equal((await jobs('discard', 'every/sweep')).code, 2);
	});
});
