import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { Cancellation } from '../context/cancellation.ts';
import type { Context } from '../context/context.ts';
import { TraceContext } from '../context/trace-context.ts';
import { contract } from '../contract/contract.ts';
import { migrate } from '../database/migrations/migrate.ts';
import { sql } from '../database/statements/sql.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { defaultLimits } from '../limits.ts';
import { nodeHost } from '../node/node-host.ts';
import { Telemetry } from '../telemetry/telemetry.ts';
import { idempotencyMigrations } from './idempotency-migrations.ts';
import { Quarantine } from './quarantine.ts';
import { ResultCipher } from './result-cipher.ts';
import { UnitOfWork } from './unit-of-work.ts';

const Notes = z.object({ text: z.string() });

async function openUnit(opened: AsyncDisposableStack, rerunShare = 0) {
	const directory = await mkdtemp(join(tmpdir(), 'unit-'));
	opened.defer(() => rm(directory, { recursive: true }));
	const host = { ...nodeHost(), logs: { write: () => {}, flush: async () => {} } };
	const database = await host.databases.open('notes', { directory, rerunShare });
	opened.defer(() => database.close());
	const service = [{ name: '0001', sql: 'create table notes (text text primary key)' }];
	await migrate(database, { platform: idempotencyMigrations, service }, host);
	const telemetry = new Telemetry(host);
	const unit = new UnitOfWork({
		quarantine: new Quarantine(host.clock),
		cipher: new ResultCipher({ service: 'notes', isEncrypting: false, crypto: host.crypto }),
		contract: contract('notes', { version: 1 }),
		database,
		host,
		telemetry,
		limits: defaultLimits,
	});
	const cancellation = new Cancellation();
	const context: Context = {
		trace: TraceContext.root(host.random),
		deadlineMs: Number.POSITIVE_INFINITY,
		cancellation,
		priority: 'normal',
		principal: undefined,
		peer: undefined,
		inTransaction: false,
	};
	const texts = async () =>
		(await unit.read(context, (t) => t.all(Notes)`select text from notes order by text`)).map(
			({ text }) => text,
		);
	return { unit, context, cancellation, texts };
}

test('the part of a feature commits with the rest, and hears of the commit once', async () => {
	await using opened = new AsyncDisposableStack();
	const { unit, context, texts } = await openUnit(opened, 1);
	const committed: string[][] = [];
	unit.join({
		begin: () => {
			const noted: string[] = [];
			return {
				members: { note: (text: string) => noted.push(text) },
				write: async (session) => {
					for (const text of noted) {
						await session.query(sql`insert into notes (text) values (${text})`);
					}
				},
				committed: () => void committed.push(noted),
			};
		},
	});
	let runs = 0;
	const outcome = await unit.transaction(context, undefined, (t) => {
		runs++;
		return (t as typeof t & { note(text: string): number }).note('a');
	});
	assert.deepEqual(outcome, { result: 1 });
	assert.equal(runs, 2, 'it ran again on purpose');
	assert.deepEqual(committed, [['a']]);
	const failing = unit.transaction(context, undefined, (t) => {
		(t as typeof t & { note(text: string): number }).note('b');
		throw new Error('the handler fails');
	});
	await assert.rejects(failing, /the handler fails/);
	assert.deepEqual([committed.length, await texts()], [1, ['a']]);
});

test('work under a recorded key does not run, and its record comes back', async () => {
	await using opened = new AsyncDisposableStack();
	const { unit, context, texts } = await openUnit(opened);
	const idempotency = {
		key: { scope: 's', key: 'k' },
		record: (value: string) => ({ inputDigest: 'd', outcome: 'answer', value }),
		expiresAtMs: Number.MAX_SAFE_INTEGER,
	};
	const write = (text: string) =>
		unit.transaction(context, idempotency, async (t) => {
			await t.run`insert into notes (text) values (${text})`;
			return text;
		});
	assert.deepEqual(await write('a'), { result: 'a' });
	const recorded = { inputDigest: 'd', outcome: 'answer', value: 'a' };
	assert.deepEqual(await write('b'), { recorded });
	assert.deepEqual(await texts(), ['a']);
});

test('a transaction whose caller has left does not begin', async () => {
	await using opened = new AsyncDisposableStack();
	const { unit, context, cancellation } = await openUnit(opened);
	cancellation.cancel(new FlotillaError('FLOTILLA_CANCELLED', 'The caller left.'));
	const late = unit.transaction(context, undefined, () => assert.fail('it ran'));
	await assert.rejects(late, (error) => isFlotillaError(error, 'FLOTILLA_CANCELLED'));
});
