import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import type { FlotillaError } from '../errors/flotilla-error.ts';
import { run } from '../run/run.ts';
import { app } from '../service/app.ts';
import type { Call, Environment } from '../service/environment.ts';
import { service } from '../service/service.ts';
import type { Needs } from '../service/transaction.ts';

const Entry = z.object({ id: z.string() });
const Count = z.object({ count: z.int() });
const Book = contract('book', {
	version: 1,
	queries: { entries: { output: Count } },
	commands: { write: { input: Entry, output: Count, errors: { full: Entry } } },
});
type Write = (
	input: z.infer<typeof Entry>,
	environment: Environment<typeof Book, Needs>,
	call: Call<{ readonly errors: { readonly full: typeof Entry } }>,
) => Promise<z.infer<typeof Count>>;

/** A service with one command, `write`, on a real database. */
async function openBook(opened: AsyncDisposableStack, write: Write) {
	const dataDir = await mkdtemp(join(tmpdir(), 'command-'));
	opened.defer(() => rm(dataDir, { recursive: true, force: true }));
	const migrations = [{ name: '0001', sql: 'create table entries (id text primary key)' }];
	const book = service(Book, { migrations }, (environment) => ({
		queries: {
			entries: () => environment.read((t) => t.one(Count)`select count(*) as count from entries`),
		},
		commands: { write: (input, call) => write(input, environment as never, call as never) },
	}));
	const fleet = opened.use(await run(app('book', [book]), { dataDir, logLevel: 'error' }));
	return fleet.client(Book);
}

const insert: Write = ({ id }, { tx }) =>
	tx(async (t) => {
		await t.run`insert into entries (id) values (${id})`;
		return t.one(Count)`select count(*) as count from entries`;
	});

const codeOf = (call: Promise<unknown>): Promise<string> =>
	call.then(
		() => 'succeeded',
		({ code, effect }: FlotillaError) => `${code} ${effect}`,
	);

test('a repeated key gets the first result, and its command runs once', async () => {
	await using opened = new AsyncDisposableStack();
	let runs = 0;
	const book = await openBook(opened, (input, environment, call) => {
		runs++;
		return insert(input, environment, call);
	});
	const again = () => book.write({ id: 'a' }, { idempotencyKey: 'k' });
	const results = await Promise.all([again(), again(), again()]);
	await book.write({ id: 'b' });
	assert.deepEqual([...results, await again()], Array(4).fill({ count: 1 }));
	assert.equal(runs, 2);
	const other = codeOf(book.write({ id: 'c' }, { idempotencyKey: 'k' }));
	assert.equal(await other, 'FLOTILLA_IDEMPOTENCY_KEY_REUSED none');
});

test('a declared error is a result too, and its transaction leaves nothing', async () => {
	await using opened = new AsyncDisposableStack();
	let runs = 0;
	const book = await openBook(opened, ({ id }, { tx }, { errors }) => {
		runs++;
		return tx(async (t) => {
			await t.run`insert into entries (id) values (${id})`;
			throw errors.full({ id });
		});
	});
	for (let time = 0; time < 2; time++) {
		const rejected = book.write({ id: 'a' }, { idempotencyKey: 'k' });
		await assert.rejects(rejected, (error: FlotillaError) => String(error.code) === 'full');
	}
	assert.equal(runs, 1);
	assert.deepEqual(await book.entries(), { count: 0 });
});

test('a command that its caller cancels does not hold up the next one with its key', async () => {
	await using opened = new AsyncDisposableStack();
	const entered = Promise.withResolvers<void>();
	let runs = 0;
	const book = await openBook(opened, async (input, environment, call) => {
		if (++runs === 1) {
			entered.resolve();
			await new Promise(() => {});
		}
		return insert(input, environment, call);
	});
	const caller = new AbortController();
	const options = { idempotencyKey: 'k' };
	const first = codeOf(book.write({ id: 'a' }, { ...options, signal: caller.signal }));
	await entered.promise;
	const second = book.write({ id: 'a' }, options);
	caller.abort();
	assert.match(await first, /^FLOTILLA_CANCELLED/);
	assert.deepEqual(await second, { count: 1 });
});

test('a key belongs to the command that takes effect, not to the one that came first', async () => {
	for (const fails of [true, false]) {
		await using opened = new AsyncDisposableStack();
		const entered = Promise.withResolvers<void>();
		const resumed = Promise.withResolvers<void>();
		const book = await openBook(opened, async (input, environment, call) => {
			if (input.id === 'first') {
				entered.resolve();
				await resumed.promise;
				if (fails) throw new Error('It fails before its transaction.');
			}
			return insert(input, environment, call);
		});
		const write = (id: string) => codeOf(book.write({ id }, { idempotencyKey: 'k' }));
		const first = write('first');
		await entered.promise;
		const second = write('second');
		resumed.resolve();
		const reused = 'FLOTILLA_IDEMPOTENCY_KEY_REUSED none';
		const expected = fails
			? ['FLOTILLA_HANDLER_FAILED unknown', 'succeeded']
			: ['succeeded', reused];
		assert.deepEqual(await Promise.all([first, second]), expected);
	}
});

test('a second transaction is rejected, and so is a result that differs from the first one', async () => {
	await using opened = new AsyncDisposableStack();
	const twice = await openBook(opened, async (input, environment, call) => {
		await insert(input, environment, call);
		return insert({ id: `${input.id} again` }, environment, call);
	});
	assert.equal(await codeOf(twice.write({ id: 'a' })), 'FLOTILLA_TX_SECOND done');
	assert.deepEqual(await twice.entries(), { count: 1 });
	const other = await openBook(opened, async (input, environment, call) => {
		await insert(input, environment, call);
		return { count: 7 };
	});
	assert.equal(await codeOf(other.write({ id: 'a' })), 'FLOTILLA_TX_RESULT_MISMATCH done');
});

test('a transaction that returns no result is rejected with a remedy, and changes nothing', async () => {
	await using opened = new AsyncDisposableStack();
	const book = await openBook(opened, async ({ id }, { tx }) => {
		await tx(async (t) => {
			await t.run`insert into entries (id) values (${id})`;
		});
		return { count: 1 };
	});
	const error = await book.write({ id: 'a' }).catch((thrown: FlotillaError) => thrown);
	assert.match(String(error), /return the result from the function that `tx` gets/);
	assert.deepEqual(await book.entries(), { count: 0 });
});

test('an invalid output is blamed on the transaction only if it came from there', async () => {
	await using opened = new AsyncDisposableStack();
	const late = await openBook(opened, async ({ id }, { tx }) => {
		await tx((t) => t.run`insert into entries (id) values (${id})`);
		return { count: 1 };
	});
	await assert.rejects(late.write({ id: 'a' }), /The value that `tx` returns as the output of/);
	const empty = await openBook(opened, async () => undefined as never);
	await assert.rejects(empty.write({ id: 'a' }), /The output of book@1\/write is invalid/);
});

test('a handler cannot open its transaction once its caller has heard that it failed', async () => {
	await using opened = new AsyncDisposableStack();
	const slowStep = Promise.withResolvers<void>();
	let late: Promise<string> | undefined;
	const book = await openBook(opened, async (input, environment, call) => {
		const inserting = slowStep.promise.then(() => insert(input, environment, call));
		late = codeOf(inserting);
		const [result] = await Promise.all([inserting, Promise.reject(new Error('A check failed.'))]);
		return result;
	});
	assert.equal(await codeOf(book.write({ id: 'a' })), 'FLOTILLA_HANDLER_FAILED unknown');
	slowStep.resolve();
	assert.equal(await late, 'FLOTILLA_TX_CLOSED none');
	assert.deepEqual(await book.entries(), { count: 0 });
});
