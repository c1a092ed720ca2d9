import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { counter } from '@flotilla/protocols/crdt';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import { DeclaredError } from '../contract/declared-error.ts';
import type { ErrorCode } from '../errors/error-table.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { crdts } from '../features/crdt/feature.ts';
import { formatLimits } from '../host/format-limits.ts';
import { run } from '../run/run.ts';
import type { RunOptions } from '../run/run-options.ts';
import { type App, app } from '../service/app.ts';
import type { Environment } from '../service/environment.ts';
import { service } from '../service/service.ts';

const Bank = contract('bank', {
	version: 1,
	queries: { check: { errors: { declined: z.object({}) } } },
	commands: { charge: {}, click: {} },
});
const buy = { input: z.object({ item: z.string() }), output: z.string() };
const errors = { soldOut: z.object({}) };
const Shop = contract('shop', { version: 1, commands: { buy: { ...buy, errors } } });

type ShopEnvironment = Environment<
	typeof Shop,
	{ readonly bank: typeof Bank; readonly shop: typeof Shop }
> & { readonly click: () => Promise<unknown> };
type Buy = (environment: ShopEnvironment, item: string) => Promise<string>;

const bank = service(Bank, { migrations: [], uses: [crdts] }, ({ tx, crdt }) => {
	const clicks = crdt('clicks', counter);
	return {
		queries: {
			check: (_, { errors }) => {
				throw errors.declined({});
			},
		},
		commands: { charge: () => tx(() => {}), click: async () => void (await clicks.add(1)) },
	};
});

type Options = Pick<RunOptions, 'middleware'>;

async function start(opened: AsyncDisposableStack, started: App, options: Options = {}) {
	const dataDir = await mkdtemp(join(tmpdir(), 'failure-effect-'));
	opened.defer(() => rm(dataDir, { recursive: true, force: true }));
	return opened.use(await run(started, { ...options, dataDir, logLevel: 'error' }));
}

async function openShop(opened: AsyncDisposableStack, buy: Buy, options?: Options) {
	const needs = { bank: Bank, shop: Shop };
	const shop = service(Shop, { needs, migrations: [], uses: [crdts] }, (environment) => {
		const clicks = environment.crdt('clicks', counter);
		const click = () => clicks.add(1);
		return { commands: { buy: ({ item }) => buy({ ...environment, click }, item) } };
	});
	const fleet = await start(opened, app('mall', [bank, shop]), options);
	return (item = 'book', signal?: AbortSignal) =>
		fleet.client(Shop).buy({ item }, signal && { signal });
}

const notText = 7 as never;

function bug(): never {
	throw new Error('a bug');
}

/** Ways to fail with an error that names the command itself, and that change nothing. */
const failures: Readonly<Record<string, readonly [ErrorCode, Buy]>> = {
	'an invalid result of tx': ['FLOTILLA_OUTPUT_INVALID', ({ tx }) => tx(() => notText)],
	'a tx without a result': [
		'FLOTILLA_TX_RESULT_MISMATCH',
		({ tx }) => tx(() => undefined as never),
	],
	'a response that is too long': [
		'FLOTILLA_OUTPUT_INVALID',
		({ tx }) => tx(() => 'x'.repeat(formatLimits.responseLength)),
	],
	'a bug in tx': ['FLOTILLA_HANDLER_FAILED', ({ tx }) => tx(bug)],
	'a failed recursive call': [
		'FLOTILLA_INPUT_INVALID',
		({ call }) => call.shop.buy({ item: notText }),
	],
};

for (const [name, [code, fail]] of Object.entries(failures)) {
	test(`${name} has the effect 'none' only if the handler has awaited nothing before`, async () => {
		await using opened = new AsyncDisposableStack();
		const buy = await openShop(opened, async (environment, item) => {
			if (item === 'paid') await environment.call.bank.charge();
			if (item === 'fetched') await setImmediate();
			return fail(environment, item);
		});
		await assert.rejects(buy('free'), { code, effect: 'none' });
		await assert.rejects(buy('paid'), { code, effect: 'unknown' });
		await assert.rejects(buy('fetched'), { code, effect: 'unknown' });
	});
}

/** Ways to fail after code that the platform cannot see into. */
const unseen: Readonly<Record<string, Buy>> = {
	'a bug': bug,
	'a bug after an await': () => setImmediate().then(bug),
	'a bug after a query': ({ call }) => call.bank.try.check().then(bug),
	'an error of the platform that the handler throws': async () => {
		await setImmediate();
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', 'The provider is down.');
	},
	'an invalid output': async () => notText,
	'a response that is too long': async () => 'x'.repeat(formatLimits.responseLength),
};

for (const [name, fail] of Object.entries(unseen)) {
	test(`${name} outside of tx has the effect 'unknown'`, async () => {
		await using opened = new AsyncDisposableStack();
		const buy = await openShop(opened, fail);
		await assert.rejects(buy(), { effect: 'unknown' });
	});
}

test("a failed recursive call after a commit has the effect 'done', and keeps its message", async () => {
	await using opened = new AsyncDisposableStack();
	const buy = await openShop(opened, async ({ tx, call }, item) => {
		await tx(() => item);
		return call.shop.buy({ item: notText });
	});
	await assert.rejects(buy(), { effect: 'done', message: /item: .*expected string/ });
});

test("the commit of a recursive call does not make the outer one 'done'", async () => {
	await using opened = new AsyncDisposableStack();
	const buy = await openShop(opened, async ({ tx, call }, item) => {
		if (item === 'outer') return call.shop.buy({ item: 'inner' });
		await tx(() => item);
		throw new Error('after the commit');
	});
	await assert.rejects(buy('inner'), { effect: 'done' });
	await assert.rejects(buy('outer'), { effect: 'unknown' });
});

test("a failed recursive call in a service without a database has the effect 'unknown'", async () => {
	const Kiosk = contract('kiosk', { version: 1, commands: { buy: { ...buy, idempotent: true } } });
	const kiosk = service(Kiosk, { needs: { kiosk: Kiosk } }, ({ call }) => ({
		commands: { buy: () => call.kiosk.buy({ item: notText }) },
	}));
	await using opened = new AsyncDisposableStack();
	const fleet = await start(opened, app('street', [kiosk]));
	const failure = { code: 'FLOTILLA_INPUT_INVALID', effect: 'unknown' };
	await assert.rejects(fleet.client(Kiosk).buy({ item: 'book' }), failure);
});

test("an error of a middleware after the commit has the effect 'done'", async () => {
	await using opened = new AsyncDisposableStack();
	const buy = await openShop(opened, ({ tx }, item) => tx(() => item), {
		middleware: async ({ operation }, next) => {
			await next();
			const details = { operation: operation.address };
			throw new FlotillaError('FLOTILLA_FORBIDDEN', 'The result is hidden.', { details });
		},
	});
	await assert.rejects(buy(), { code: 'FLOTILLA_FORBIDDEN', effect: 'done' });
});

const writes: Readonly<Record<string, (environment: ShopEnvironment) => Promise<unknown>>> = {
	'a command': ({ call }) => call.bank.charge(),
	'a change of a CRDT': ({ click }) => click(),
};

type Work = () => Promise<string>;
const callers: Readonly<
	Record<string, (environment: ShopEnvironment, work: Work) => ReturnType<Work>>
> = {
	'a handler': (_, work) => work(),
	'a saga step': ({ saga }, work) => saga((s) => s.step('pay', work)),
};

for (const [what, write] of Object.entries(writes)) {
	for (const [who, runIn] of Object.entries(callers)) {
		test(`${what} cannot begin after ${who} has failed without an effect`, async () => {
			await using opened = new AsyncDisposableStack();
			const failed = Promise.withResolvers<void>();
			let late: Promise<unknown> = Promise.resolve();
			const buy = await openShop(opened, (environment, item) =>
				runIn(environment, async () => {
					late = failed.promise.then(() => write(environment));
					await Promise.all([environment.call.bank.check(), late]);
					return item;
				}),
			);
			await assert.rejects(buy(), { effect: 'none' });
			failed.resolve();
			await assert.rejects(late, { code: 'FLOTILLA_CALLER_FAILED', effect: 'none' });
		});
	}

	test(`${what} cannot begin while a declared error is being recorded`, async () => {
		await using opened = new AsyncDisposableStack();
		let late: Promise<unknown> = Promise.resolve();
		const buy = await openShop(opened, async (environment) => {
			late = setImmediate().then(() => write(environment));
			late.catch(() => {});
			throw new DeclaredError('shop@1/buy', 'soldOut', {});
		});
		await assert.rejects(buy(), { code: 'soldOut' });
		await assert.rejects(late, { code: 'FLOTILLA_CALLER_FAILED' });
	});

	test(`${what} that an aborted \`atomic\` has left behind does not run alone`, async () => {
		await using opened = new AsyncDisposableStack();
		const buy = await openShop(opened, async (environment, item) => {
			const aborted = Promise.withResolvers<void>();
			let late: Promise<unknown> = Promise.resolve();
			const transfer = environment.atomic(() => {
				late = aborted.promise.then(() => write(environment));
				return Promise.all([environment.call.bank.check(), late]);
			});
			await assert.rejects(transfer, { code: 'declined' });
			aborted.resolve();
			await assert.rejects(late, { code: 'FLOTILLA_ATOMIC_CALL' });
			// The handler itself may continue.
			await write(environment);
			return item;
		});
		assert.equal(await buy(), 'book');
	});

	test(`${what} may begin after a handler has succeeded`, async () => {
		await using opened = new AsyncDisposableStack();
		const succeeded = Promise.withResolvers<void>();
		let late: Promise<unknown> | undefined;
		const buy = await openShop(opened, async (environment, item) => {
			late = succeeded.promise.then(() => write(environment));
			return item;
		});
		await buy();
		succeeded.resolve();
		await late;
	});
}

test('neither `atomic` nor its participants may change a CRDT, which an abort would not undo', async () => {
	await using opened = new AsyncDisposableStack();
	const rejections: unknown[] = [];
	const buy = await openShop(opened, ({ atomic, call, click }, item) =>
		atomic(async () => {
			await (item === 'here' ? click() : call.bank.click()).catch((error: FlotillaError) => {
				rejections.push((error.cause as FlotillaError | undefined)?.code ?? error.code);
				throw error;
			});
			return item;
		}),
	);
	await assert.rejects(buy('here'), { effect: 'none' });
	await assert.rejects(buy('there'), { effect: 'none' });
	assert.deepEqual(rejections, ['FLOTILLA_ATOMIC_CALL', 'FLOTILLA_ATOMIC_CALL']);
});

test('a cancelled handler may still undo its change of a CRDT', async () => {
	await using opened = new AsyncDisposableStack();
	const caller = new AbortController();
	const undone = Promise.withResolvers<unknown>();
	const buy = await openShop(opened, async ({ click }, item) => {
		await click();
		caller.abort();
		undone.resolve(click());
		return item;
	});
	await assert.rejects(buy('book', caller.signal), { effect: 'unknown' });
	await undone.promise;
});

test('a middleware may count the calls of a participant in a CRDT', async () => {
	await using opened = new AsyncDisposableStack();
	let count: (() => Promise<unknown>) | undefined;
	const transfer: Buy = ({ atomic, call, click }, item) => {
		count = click;
		return atomic(() => call.bank.charge().then(() => item));
	};
	const buy = await openShop(opened, transfer, {
		middleware: async (_, next) => {
			await count?.();
			return next();
		},
	});
	assert.equal(await buy(), 'book');
});

test("a middleware that translates the error of a compensated saga keeps the effect 'none'", async () => {
	await using opened = new AsyncDisposableStack();
	const declined: Buy = ({ saga, call }, item) =>
		saga((s) => s.step('pay', () => call.bank.check().then(() => item)));
	const buy = await openShop(opened, declined, {
		middleware: (_, next) =>
			next().catch((error: unknown) => {
				if (!isFlotillaError(error)) throw error;
				const { code, effect, details } = error;
				throw new FlotillaError(code, 'Abgelehnt.', { effect, details });
			}),
	});
	await assert.rejects(buy(), { code: 'FLOTILLA_SAGA_COMPENSATED', effect: 'none' });
});

test('a command that an aborted `atomic` has left behind does not join its retry', async () => {
	await using opened = new AsyncDisposableStack();
	const buy = await openShop(opened, async ({ atomic, call }, item) => {
		const retried = Promise.withResolvers<void>();
		let late: Promise<unknown> = Promise.resolve();
		const first = atomic(() => {
			late = retried.promise.then(() => call.bank.charge());
			return Promise.all([call.bank.check(), late]);
		});
		await assert.rejects(first, { code: 'declined' });
		return atomic(async () => {
			retried.resolve();
			await assert.rejects(late, { code: 'FLOTILLA_ATOMIC_CALL' });
			await call.bank.charge();
			return item;
		});
	});
	assert.equal(await buy(), 'book');
});
