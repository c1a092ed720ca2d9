import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Console } from '@flotilla/console/contract';
import { app, contract, service } from 'flotilla';
import { httpClient } from 'flotilla/client';
import { run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';
import { freeAddresses } from '../../../packages/flotilla/src/features/consensus/testing-group.ts';
import { found, troubledApp } from './testing-troubled-app.ts';

const Mail = z.object({
	to: z.string(),
	logins: z.array(z.object({ user: z.string(), word: z.string().meta({ format: 'password' }) })),
	pins: z.array(z.string().meta({ writeOnly: true })).nullable(),
	apiKey: z.string(),
});
const mail = { to: 'ada', logins: [{ user: 'ada', word: 'w' }], pins: ['1'], apiKey: 'k' };

const Mailer = contract('mailer', {
	version: 1,
	commands: { send: { input: Mail }, charge: { errors: { declined: z.object({}) } } },
});
const Keys = contract('keys', {
	version: 1,
	commands: { issue: { output: z.object({ apiKey: z.string() }), secret: ['apiKey'] } },
});
const Accounts = contract('accounts', {
	version: 1,
	commands: { open: {}, greet: {}, pay: { errors: { notPaid: z.object({}) } } },
});

const mailer = service(Mailer, { migrations: [] }, () => ({
	commands: {
		send: () => Promise.reject(new Error('SMTP 550 no such user')),
		charge: (_, { errors }) => Promise.reject(errors.declined({})),
	},
}));
const keys = service(Keys, { migrations: [] }, () => ({
	commands: { issue: () => ({ apiKey: 'k' }) },
}));
const accounts = service(
	Accounts,
	{ needs: { mailer: Mailer }, migrations: [] },
	({ tx, saga, call }) => ({
		commands: {
			open: () =>
				tx(async (t) => {
					t.enqueue.mailer.send(mail);
					await t.startSaga.pay(undefined, { id: 'order-17' });
					await t.startSaga.greet(undefined, { id: 'greeting' });
				}),
			greet: () => saga((s) => s.step('send', () => call.mailer.send(mail))),
			pay: (_, { errors }) =>
				saga(async (s) => {
					await s.step('charge', () => call.mailer.charge()).catch(() => {});
					throw errors.notPaid({});
				}),
		},
	}),
);

test('work that fails in another process can be understood in the console', async (t) => {
	const auth = async () => ({ subject: 'grace', issuer: 'test', scopes: ['viewer'] });
	await using own = await troubledApp({ auth });
	const { api, url } = own;
	const { listen = '' } = await freeAddresses(['listen']);
	const { hostname: host, port } = new URL(`http://${listen}`);
	const address = { host, port: Number(port) };
	const registry = staticRegistry({ mailer: [address] });
	const start = (name: string, transport: object) => {
		const dataDir = join(own.data, '..', name);
		own.directories.push(dataDir);
		return run(app('post', [accounts, mailer, keys]), {
			dataDir,
			serve: [name],
			telemetry: own.telemetry,
			transport: { token: 'the token of this test, which is long enough', registry, ...transport },
		});
	};
	await using _ = await start('mailer', { listen: address });
	await using fleet = await start('accounts', {});
	await fleet.client(Accounts).open();

	await t.test('a job has its real error, its trace, and for operators its input', async () => {
		const { id } = await found(
			() => api.jobs({ error: 'smtp 550', ignoreCase: true }),
			({ rows }) => rows[0],
		);
		assert.deepEqual((await api.jobs({ error: 'smtp 550' })).rows, []);
		const place = { service: 'accounts', kind: 'job', id } as const;
		const { item } = await api.item(place);
		assert.match(String(item?.error), /Caused by: Error: SMTP 550 no such user$/);
		assert.deepEqual(JSON.parse(String(item?.input.json)), {
			to: 'ada',
			logins: [{ user: 'ada', word: '(secret)' }],
			pins: '(secret)',
			apiKey: '(secret)',
		});
		await found(
			() => api.trace({ traceId: String(item?.traceId) }),
			({ trace }) => trace?.spans.some(({ name }) => name === 'mailer@1/send'),
		);
		const viewer = httpClient(Console, { baseUrl: url, token: () => 'grace' });
		const withheld = { withheld: 'Only operators see inputs.' };
		assert.deepEqual((await viewer.item(place)).item?.input, withheld);

		await own.plan({ guest: 'bob' });
		const event = { service: 'trips', kind: 'event', id: 'hotels/bob' } as const;
		const shown = await found(
			() => api.item(event),
			(result) => result.item ?? undefined,
		);
		assert.deepEqual(JSON.parse(String(shown.input.json)), { guest: 'bob' });
		assert.match(String(shown.traceId), /^[\da-f]{32}$/);
		const saga = await found(
			() => api.sagas({ service: 'trips' }),
			({ rows }) => rows[0],
		);
		assert.match(String((await api.saga({ id: saga.id })).saga?.input.json), /bob/);
		assert.deepEqual((await viewer.saga({ id: saga.id })).saga?.input, withheld);
	});

	await t.test('a saga has the real error of its step', async () => {
		await found(
			() => api.saga({ id: 'greeting' }),
			({ saga }) => saga?.error.endsWith('Caused by: Error: SMTP 550 no such user'),
		);
	});

	await t.test('a rejected saga names the error of its step, and Logs finds its id', async () => {
		const saga = await found(
			() => api.sagas({ service: 'accounts' }),
			({ rows }) => rows.find(({ state }) => state === 'rejected'),
		);
		assert.partialDeepStrictEqual(saga, { reason: 'notPaid', stepError: 'declined' });
		const { fields } = await found(
			() => api.logs({ text: 'order-17' }),
			({ rows }) => rows[0],
		);
		assert.partialDeepStrictEqual(fields, { step: 'charge', outcome: 'declined' });
	});
});
