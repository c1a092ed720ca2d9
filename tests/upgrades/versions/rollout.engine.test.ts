import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { postgres } from '@flotilla/postgres';
import { isFlotillaError } from 'flotilla';
import { type Fleet, run } from 'flotilla/run';
import { testOnPostgres } from '../../faults/crash/on-postgres.ts';
import { reopenInVersion2 } from './earlier-data.ts';
import { expectEffects, principalOf } from './testing-effects.ts';
import { effectsOfPayment, InEuros, till } from './till.ts';

testOnPostgres(
	'a rollout to version 2 and back gives each key of each tenant exactly one effect and one response',
	['bank', 'payments', 'audit', 'flotilla_registry'],
	async (database) => {
		await using opened = new AsyncDisposableStack();
		const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'major-rollout-')));
		let [started, charges] = [0, 0];
		const reach = (place: string): void => {
			if (place === 'charged' && ++charges % 3 === 0) throw new Error('interrupted');
		};
		const start = async (version: 1 | 2, serve: readonly string[]): Promise<Fleet> =>
			opened.use(
				await run(till(version, { waitMs: 400, reach }), {
					serve,
					dataDir: join(path, String(++started)),
					databases: postgres({ ...database, layout: 'schema' }),
					transport: { token: 'the token of this test', listen: { host: '127.0.0.1', port: 0 } },
					limits: { databaseConnections: 4 },
					logLevel: 'error',
				}),
			);
		const front = await start(1, ['bank', 'audit']);
		const instances = [await start(1, ['payments']), await start(1, ['payments'])];
		await front.ready();

		const responses = new Map<string, unknown>();
		const pay = async (tenant: string, number: number): Promise<void> => {
			const payments = front.client(InEuros, { principal: principalOf(tenant) });
			const due = { ref: `r${number}`, amount: number + 1 };
			const response = await payments
				.pay(due, { idempotencyKey: `key ${number}` })
				.catch((error) => {
					if (
						!isFlotillaError(error) ||
						error.code.includes('VERSION') ||
						error.code.includes('KEY')
					)
						throw error;
				});
			if (response === undefined) return setTimeout(20).then(() => pay(tenant, number));
			assert.equal(response.amount, due.amount);
			const name = `${tenant} ${number}`;
			assert.deepEqual(response, responses.get(name) ?? response);
			responses.set(name, response);
		};
		const tenants = ['acme', 'globex'];
		let sent = 0;
		/** Sends new keys, and repeats all earlier ones. */
		const sendMore = async (): Promise<void> => {
			sent += 4;
			const numbers = Array.from({ length: sent }, (_, number) => number);
			await Promise.all(tenants.flatMap((tenant) => numbers.map((number) => pay(tenant, number))));
		};
		const expected = (): string[] =>
			tenants.flatMap((tenant) =>
				Array.from({ length: sent }, (_, n) => effectsOfPayment(`r${n}`, tenant, n + 1)).flat(),
			);
		const replaceOldest = async (version: 1 | 2): Promise<void> => {
			instances.push(await start(version, ['payments']));
			await Promise.all([sendMore(), instances.shift()?.close()]);
		};

		await sendMore();
		await replaceOldest(2);
		await replaceOldest(2);
		await replaceOldest(1);
		await replaceOldest(1);
		await expectEffects(front, expected());
	},
);

const skip = !process.env.FLOTILLA_POSTGRES_URL && 'FLOTILLA_POSTGRES_URL is not set';
reopenInVersion2('postgres', { skip });
