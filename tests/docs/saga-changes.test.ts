// The table in docs/build/sagas.md of changes to sagas in flight.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import type { RunOptions } from 'flotilla/run';
import { z } from 'zod';
import { Replay } from '../features/sagas/testing-replay.ts';
import {
	type Code,
	Flows,
	FlowsApp,
	type FlowsTransaction,
	Ledger,
} from '../features/sagas/testing-sagas.ts';

type Steps = Parameters<Code>[0];
type Changes = ConstructorParameters<typeof FlowsApp>[1];

const MINUTE_MS = 60_000;
const unchecked = { sagaReplayChecks: 0 };

interface Deploy {
	readonly changes?: Changes;
	readonly limits?: RunOptions['limits'];
	readonly version?: string;
	/** Runs in a transaction after the start. */
	readonly act?: (t: FlowsTransaction) => Promise<unknown>;
	readonly minutes: number;
}

/** Runs a version for some minutes. Returns the texts of the ledger. */
async function deploy(
	replay: Replay,
	code: Code,
	{ changes, limits = {}, version, act, minutes }: Deploy,
) {
	const flows = new FlowsApp({ code }, changes);
	const fleet = await replay.settled(
		replay.start(flows.app, 'data', { limits, codeVersion: () => version }),
	);
	if (act !== undefined) await replay.settled(flows.transact(fleet.client(Flows), act));
	const endMs = replay.clock.wallMs() + minutes * MINUTE_MS;
	await replay.until(() => replay.clock.wallMs() >= endMs, 200);
	const texts = await replay.settled(fleet.client(Ledger).texts());
	await replay.stop(fleet);
	return texts;
}

const start = (t: FlowsTransaction) => t.startSaga.run({ code: 'code' }, { id: 'one' });
const cancel = (t: FlowsTransaction) => t.cancelSaga('one');

const Cents = z.object({ cents: z.int() });
const Split = z.object({ net: z.int(), tax: z.int() });

/** The parts of the first version. A test replaces some. */
const first = {
	before: async () => {},
	quote: async (s: Steps) => (await s.step('quote', () => ({ cents: 500 }))).cents,
	charge: (s, { call }) =>
		s.step('charge', () => call.ledger.add({ text: 'charge' }), {
			compensate: () => call.ledger.add({ text: 'refund' }),
		}),
	remind: (s: Steps) => s.sleep('reminder', 2 * MINUTE_MS),
} satisfies Record<string, Code>;

function checkout(replaced: Partial<Record<keyof typeof first, Code>> = {}): Code {
	const { before, quote, charge, remind }: Record<keyof typeof first, Code> = {
		...first,
		...replaced,
	};
	return async (s, parts) => {
		await before(s, parts);
		const cents = await quote(s, parts);
		await charge(s, parts);
		await remind(s, parts);
		await s.sleep('grace period', 4 * MINUTE_MS);
		await s.step('invoice', () => parts.call.ledger.add({ text: `invoice ${cents}` }));
	};
}

const screen: Code = async (s, { errors }) => {
	if (await s.step('screen', () => true)) throw errors.declined({ code: 'risky' });
};

const splitQuote =
	(options: object): Code =>
	async (s) => {
		const quote = () => ({ net: 420, tax: 80 });
		const { net, tax } = await s.step('quote', quote, { output: Split, ...options });
		return net + tax;
	};

const withCurrency = z.object({ code: z.string(), currency: z.string() });

const unsafe: Readonly<Record<string, readonly [Code, RegExp, Changes?]>> = {
	'adds a step in front': [
		checkout({ before: screen }),
		/'quote', but the code continues with 'screen'/,
	],
	'throws in front': [
		checkout({ before: (_, { errors }) => Promise.reject(errors.declined({ code: '' })) }),
		/'quote', but the code throws 'declined'/,
	],
	'removes a sleep': [
		checkout({ remind: async () => {} }),
		/'sleep reminder', but the code continues with 'sleep grace period'/,
	],
	'renames a step': [
		checkout({ charge: (s, { call }) => s.step('pay', () => call.ledger.add({ text: 'pay' })) }),
		/'charge', but the code continues with 'pay'/,
	],
	'drops a compensation': [
		checkout({ charge: (s) => s.step('charge', () => {}) }),
		/'charge' has registered a compensation/,
	],
	'changes a result': [
		checkout({ quote: splitQuote({}) }),
		/'quote' does not match its schema \(net/,
	],
	'requires another field of the input': [
		checkout(),
		/input does not match/,
		{ input: withCurrency },
	],
};

for (const [change, [code, reason, changes]] of Object.entries(unsafe)) {
	test(`a version that ${change} does not start, and when forced leaves the saga to a compatible one`, async () => {
		await using replay = new Replay();
		await deploy(replay, checkout(), { act: start, minutes: 1 });
		await assert.rejects(deploy(replay, code, { changes, minutes: 0 }), (error: Error) => {
			assert.match(error.message, /^FLOTILLA_SAGA_INCOMPATIBLE.*\n {2}flows@1\/run one: /);
			assert.match(error.message, reason);
			return true;
		});
		assert.deepEqual(await deploy(replay, code, { changes, limits: unchecked, minutes: 2 }), [
			'charge',
		]);
		assert.deepEqual(await deploy(replay, checkout(), { minutes: 6 }), ['charge', 'invoice 500']);
	});
}

const safe: Readonly<Record<string, readonly [Code, Changes?]>> = {
	'adds a step behind a patch': [
		checkout({ before: async (s, parts) => s.patched('screen') && screen(s, parts) }),
	],
	'removes a sleep behind a patch': [
		checkout({ remind: async (s) => s.patched('no reminder') || first.remind(s) }),
	],
	'shortens a sleep': [checkout({ remind: (s) => s.sleep('reminder', 0) })],
	'upcasts a result': [
		checkout({
			quote: splitQuote({ from: (old: unknown) => ({ net: Cents.parse(old).cents, tax: 0 }) }),
		}),
	],
	'upcasts the input': [
		checkout(),
		{ input: withCurrency, from: (old) => ({ ...old, currency: 'EUR' }) },
	],
};

for (const [change, [code, changes]] of Object.entries(safe)) {
	test(`a version that ${change} continues a saga as it began`, async () => {
		await using replay = new Replay();
		await deploy(replay, checkout(), { act: start, minutes: 1 });
		assert.deepEqual(await deploy(replay, code, { changes, minutes: 4.5 }), ['charge']);
		assert.deepEqual(await deploy(replay, code, { changes, minutes: 1 }), [
			'charge',
			'invoice 500',
		]);
	});
}

test('a stored compensation runs under code that reaches no step', async () => {
	await using replay = new Replay();
	const charge: Code = (s, { call }) =>
		s.step('charge', () => call.ledger.add({ text: 'charge' }), {
			compensateWith: ({ ledger }) => ledger.add({ text: 'refund' }),
		});
	await deploy(replay, checkout({ charge }), { act: start, minutes: 1 });
	const changes = { input: withCurrency };
	const texts = await deploy(replay, screen, {
		changes,
		limits: unchecked,
		act: cancel,
		minutes: 1,
	});
	assert.deepEqual(texts, ['charge', 'refund']);
});

test('a rollback starts, and continues patched sagas only if it knows the patch', async () => {
	await using replay = new Replay();
	const reviewing = (enabled: boolean) =>
		checkout({
			before: async (s) => s.patched('review', { enabled }) && s.step('review', () => {}),
		});
	await deploy(replay, reviewing(true), { act: start, minutes: 1 });
	assert.deepEqual(await deploy(replay, checkout(), { minutes: 7 }), ['charge']);
	assert.equal(replay.logged('sagas wait for the newer version that has run them').length, 1);
	assert.deepEqual(await deploy(replay, reviewing(false), { minutes: 6 }), [
		'charge',
		'invoice 500',
	]);
});

test('a start finds the one incompatible saga among more than it replays', async () => {
	await using replay = new Replay();
	const sleeping =
		(rare: string): Code =>
		(s, { n }) =>
			s.sleep(n === 29 ? rare : `common ${n}`, 60 * MINUTE_MS);
	const act = async (t: FlowsTransaction): Promise<void> => {
		for (let n = 0; n < 30; n++) await t.startSaga.run({ code: 'code', n });
	};
	await deploy(replay, sleeping('old'), { act, minutes: 1 });
	const limits = { sagaReplayChecks: 3 };
	await assert.rejects(deploy(replay, sleeping('new'), { limits, minutes: 0 }), /'sleep old'/);
});

test('a step outlasts an outage of an hour, and a hanging one holds up no other saga', async () => {
	await using replay = new Replay();
	const backAtMs = replay.clock.wallMs() + 60 * MINUTE_MS;
	const code: Code = (s, { call, n }) =>
		s.step('pay', async () => {
			if (n === 1) await new Promise(() => {});
			if (n === 2 && replay.clock.wallMs() < backAtMs)
				throw new TypeError('fetch failed', { cause: { code: 'ECONNREFUSED' } });
			await call.ledger.add({ text: `paid ${n}` });
		});
	const act = async (t: FlowsTransaction): Promise<void> => {
		for (const n of [1, 1, 1, 2, 3]) await t.startSaga.run({ code: 'code', n });
	};
	const limits = { sagaConcurrency: 1, sagaStepAttempts: 2 };
	assert.deepEqual(await deploy(replay, code, { act, limits, minutes: 1 }), ['paid 3']);
	assert.deepEqual(await deploy(replay, code, { limits, minutes: 62 }), ['paid 3', 'paid 2']);
});

test('a saga of a release without names for sleeps keeps their ends', async () => {
	await using replay = new Replay();
	await deploy(replay, checkout(), { act: start, minutes: 3 });
	using database = new DatabaseSync(join(replay.directory, 'data', 'flows.sqlite'));
	database.exec(`
		update flotilla_sagas set run = 0;
		update flotilla_saga_steps set step = 'sleep' where step = 'sleep reminder';
		update flotilla_saga_steps set step = 'sleep#2' where step = 'sleep grace period'`);
	assert.deepEqual(await deploy(replay, checkout(), { minutes: 2.5 }), ['charge']);
	assert.deepEqual(await deploy(replay, checkout(), { minutes: 1 }), ['charge', 'invoice 500']);
});

test('code that has run the sagas before starts again, although it cannot continue one', async () => {
	await using replay = new Replay();
	const dueMs = replay.clock.wallMs() + MINUTE_MS / 2;
	const code = checkout({
		before: async (s) => replay.clock.wallMs() < dueMs && s.sleep('too early', 0),
	});
	await deploy(replay, code, { version: 'a', act: start, minutes: 1 });
	await assert.rejects(deploy(replay, code, { version: 'b', minutes: 0 }), /'sleep too early'/);
	await deploy(replay, code, { version: 'a', minutes: 0 });
	assert.equal(replay.logged('sagas wait for a version that can continue them').length, 1);
});

test('a patch is deprecated only when no saga needs the old branch, and survives a rollback from there', async () => {
	const patching = checkout({
		quote: async (s) => (await first.quote(s)) + (s.patched('fee') ? 5 : 0),
	});
	const deprecating = checkout({
		quote: async (s) => {
			const cents = await first.quote(s);
			s.deprecatePatch('fee');
			return cents + 5;
		},
	});
	await using old = new Replay();
	await deploy(old, checkout(), { act: start, minutes: 1 });
	await assert.rejects(deploy(old, deprecating, { minutes: 0 }), /began before the patch 'fee'/);
	for (const versions of [
		[patching, deprecating, patching],
		[deprecating, patching, deprecating],
	]) {
		await using replay = new Replay();
		let texts: readonly string[] = [];
		for (const code of versions) texts = await deploy(replay, code, { act: start, minutes: 2.5 });
		assert.deepEqual(texts, ['charge', 'invoice 505']);
	}
});

test('a default of the input is the same in each attempt', async () => {
	await using replay = new Replay();
	let made = 0;
	const changes = { input: z.object({ code: z.string(), n: z.int().default(() => ++made) }) };
	const seen = new Set<number>();
	await deploy(replay, (s, { n }) => s.sleep(`nap ${seen.add(n).size}`, 1), {
		changes,
		act: start,
		minutes: 1,
	});
	assert.equal(seen.size, 1);
});
