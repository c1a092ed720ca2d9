import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { defaultLimits } from '../../limits.ts';
import { aggregate } from './aggregate.ts';
import { aggregateLimits } from './limits.ts';
import { openBank } from './testing-bank.ts';

const state = z.object({ balance: z.number().min(0), name: z.string().optional() });
const moved = z.object({ by: z.number(), note: z.string().optional() });
const base = { state, initial: { balance: 0 } };
let folds = 0;
const Account = aggregate('account', {
	...base,
	events: {
		moved,
		named: {
			data: z.object({ owner: z.string(), name: z.string().optional() }),
			personal: { of: 'owner', fields: ['name'] },
		},
		closed: z.object({ id: z.string() }),
		forgotten: z.object({ owner: z.string() }),
	},
	evolve: {
		moved: (account, { by }) => {
			folds++;
			return { ...account, balance: account.balance + by };
		},
		named: (account, { name }) => ({ ...account, name }),
		closed: (account) => account,
		forgotten: (account) => account,
	},
});
const move =
	(by: number, length = 1) =>
	() =>
		Array.from({ length }, () => ({ moved: { by } }));
const at = (balance: number, version: number) => ({ state: { balance }, version });

test('events of aggregates and emitted ones are rows of one log, in the order of the code', async () => {
	await using opened = new AsyncDisposableStack();
	const { tx, read, rows } = await openBank(opened, Account);
	const seen = await tx((t) => {
		const first = Account.change(t, 'a', move(5));
		t.emit.forgotten({ owner: 'o' });
		return Promise.all([
			first,
			Account.change(t, 'a', () => [{ closed: { id: 'a' } }]),
			Account.at(t, 'a'),
		]);
	});
	assert.deepEqual(seen, [at(5, 1), at(5, 2), at(5, 2)]);
	assert.deepEqual(await tx((t) => Account.change(t, 'b', () => [])), at(0, 0));
	assert.deepEqual(await read((t) => Account.at(t, 'b')), at(0, 0));
	assert.deepEqual(
		rows('select position, event, ordering_key, stream, version from flotilla_log'),
		[
			[1, 'account/moved', 'a', 'account/a', 1],
			[2, 'bank@1/forgotten', 'o', null, null],
			[3, 'bank@1/closed', 'a', 'account/a', 2],
		],
	);
});

test('another version than the expected one is the declared error stale', async () => {
	await using opened = new AsyncDisposableStack();
	const { tx } = await openBank(opened, Account);
	const expecting = (expect: number) => tx((t) => Account.change(t, 'a', move(1), { expect }));
	await expecting(0);
	for (const wrong of [0, 2])
		await assert.rejects(expecting(wrong), { code: 'stale', data: { version: 1 } });
	assert.deepEqual(await expecting(1), at(2, 2));
});

test('neither a rollback nor a changed object leaves a wrong state in memory', async () => {
	await using opened = new AsyncDisposableStack();
	const { tx, read } = await openBank(opened, Account);
	const changed = await tx((t) =>
		Account.change(t, 'a', (account) => [{ moved: { by: ++account.balance } }]),
	);
	changed.state.balance = 70;
	assert.deepEqual(await read((t) => Account.at(t, 'a')), at(1, 1));
	await assert.rejects(
		tx((t) => Account.change(t, 'a', move(9)).then(() => assert.fail('late'))),
		/late/,
	);
	assert.deepEqual(await read((t) => Account.at(t, 'a')), at(1, 1));
});

test('a rejected change appends nothing, even if its transaction commits', async () => {
	await using opened = new AsyncDisposableStack();
	const { tx, rows } = await openBank(opened, Account);
	const ofLength = (length: number) => ({
		moved: { by: 1, note: 'x'.repeat(length - '{"by":1,"note":""}'.length) },
	});
	const rejected: readonly [() => unknown, RegExp][] = [
		[
			() => [ofLength(20), ofLength(5_000_000)],
			/account\/moved was not emitted: its data has \d+ characters, more than 1048576/,
		],
		[() => [ofLength(defaultLimits.eventLength + 1)], /limit 'eventLength'/],
		[move(-1), /state of account\/a is invalid: \/balance/],
		[move(1, defaultLimits.eventsPerTransaction + 1), /100000 events already/],
		[() => [{ moved: { by: '1' } }], /\/by/],
		[() => [{ moved: { by: 1 }, closed: { id: 'a' } }], /exactly one of: moved, named/],
		[async () => [], /without awaiting/],
	];
	for (const [decide, message] of rejected) {
		await tx((t) => assert.rejects(Account.change(t, 'a', decide as never), message));
	}
	await assert.rejects(
		tx((t) => Account.change(t, '', move(1))),
		/1 to 255 characters/,
	);
	assert.deepEqual(
		rows('select stream from flotilla_log union select stream from flotilla_streams'),
		[],
	);
	assert.deepEqual(
		await tx((t) => Account.change(t, 'a', () => [ofLength(defaultLimits.eventLength)])),
		at(1, 1),
	);
});

test('a state may be as long as its limit', async () => {
	await using opened = new AsyncDisposableStack();
	const Text = aggregate('text', {
		state: z.string(),
		initial: '',
		events: { moved },
		evolve: { moved: (text, { by }) => text + 'x'.repeat(by) },
	});
	const { tx } = await openBank(opened, Text);
	await tx((t) => Text.change(t, 'a', move(aggregateLimits.stateLength - 2)));
	await assert.rejects(
		tx((t) => Text.change(t, 'a', move(1))),
		/state of text\/a .* longer than/,
	);
});

test('every version and every time has its state, before and after a snapshot', async () => {
	await using opened = new AsyncDisposableStack();
	const { tx, read, clock } = await openBank(opened, Account);
	const startMs = clock.wallMs();
	// The clock goes back before the last change.
	for (const stepMs of [10, 10, 10, -25]) {
		clock.advance(stepMs);
		await tx((t) => Account.change(t, 'a', move(1, 55)));
	}
	for (const version of [0, 1, 100, 101, 219, 220, 221]) {
		const found = Math.min(version, 220);
		assert.deepEqual(await read((t) => Account.at(t, 'a', { version })), at(found, found));
	}
	for (const [afterMs, version] of [
		[9, 0],
		[10, 55],
		[29, 110],
		[30, 220],
	] as const) {
		const time = new Date(startMs + afterMs);
		assert.deepEqual(await read((t) => Account.at(t, 'a', { time })), at(version, version));
	}
	await assert.rejects(
		read((t) => Account.at(t, 'a', { time: new Date('soon') })),
		/valid Date/,
	);
});

test('the history reports actor, time, cause, correlation and changes, in pages', async () => {
	await using opened = new AsyncDisposableStack();
	const { tx, read, clock } = await openBank(opened, Account);
	await tx((t) => Account.change(t, 'a', move(1, 101)));
	await tx((t) => Account.change(t, 'a', () => [{ named: { owner: 'o', name: 'Ada' } }]));
	const first = await read((t) => Account.history(t, 'a'));
	const [last, named, none] = await read((t) => Account.history(t, 'a', { after: 100 }));
	assert.deepEqual([first.length, none], [100, undefined]);
	assert.deepEqual(last?.changes, [{ path: '/balance', before: 100, after: 101 }]);
	assert.partialDeepStrictEqual(named, {
		version: 102,
		name: 'named',
		data: { name: 'Ada' },
		atMs: clock.wallMs(),
		actor: { subject: 'ada' },
		cause: { address: 'bank@1/write' },
		changes: [{ path: '/name', after: 'Ada' }],
	});
	assert.deepEqual([last?.cause, last?.correlation], [first[0]?.cause, first[0]?.correlation]);
	assert.notEqual(last?.cause?.id, named?.cause?.id);
	assert.notEqual(last?.correlation, named?.correlation);
	await assert.rejects(
		read((t) => Account.history(t, 'a', { count: 101 })),
		/0 to 100/,
	);
});

test('a snapshot saves the replay of its events, until it is deleted or the code changes', async () => {
	await using opened = new AsyncDisposableStack();
	const { tx, read, rows, restart } = await openBank(opened, Account);
	const coldFolds = async (): Promise<number> => {
		await restart(Account);
		folds = 0;
		for (const _ of ['cold', 'from memory'])
			assert.deepEqual(await read((t) => Account.at(t, 'a')), at(107, 107));
		return folds;
	};
	for (const count of [99, 1, 7]) await tx((t) => Account.change(t, 'a', move(1, count)));
	assert.equal(await coldFolds(), 7);
	rows('delete from flotilla_snapshots');
	assert.equal(await coldFolds(), 107);
	await tx((t) => Account.change(t, 'a', () => []));
	assert.equal(await coldFolds(), 0);
	for (const [revision, factor] of [
		[0, 2],
		[1, 3],
	] as const) {
		const Scaled = aggregate('account', {
			...base,
			revision,
			events: { moved },
			evolve: { moved: ({ balance }, { by }) => ({ balance: balance + by * factor }) },
		});
		await restart(Scaled);
		assert.deepEqual(await tx((t) => Scaled.change(t, 'a', () => [])), at(107 * factor, 107));
	}
});

for (const [change, versions, revision, folded] of [
	['another release', ['first', 'second'], undefined, 107],
	['code of an unknown version', [undefined, undefined], undefined, 107],
	['the same release', ['first', 'first'], undefined, 7],
	['another release with the same `revision`', ['first', 'second'], 0, 7],
] as const) {
	test(`${change} replays ${folded} of 107 events, with what \`evolve\` calls now`, async () => {
		await using opened = new AsyncDisposableStack();
		let worth = (by: number) => by;
		const Helped = aggregate('account', {
			...base,
			...(revision !== undefined && { revision }),
			events: { moved },
			evolve: { moved: ({ balance }, { by }) => ({ balance: balance + worth(by) }) },
		});
		const { tx, read, code, restart } = await openBank(opened, Helped);
		code.version = versions[0];
		await restart(Helped);
		for (const count of [100, 7]) await tx((t) => Helped.change(t, 'a', move(1, count)));
		code.version = versions[1];
		worth = (by) => 2 * by;
		await restart(Helped);
		assert.deepEqual(await read((t) => Helped.at(t, 'a')), at(107 + folded, 107));
	});
}

test('beside the snapshots of another release, a replay continues from memory, unless that was rolled back', async () => {
	await using opened = new AsyncDisposableStack();
	const { tx, read, rows } = await openBank(opened, Account);
	const foldsOfRead = async (state: ReturnType<typeof at>): Promise<number> => {
		rows(`update flotilla_snapshots set code_hash = 'another'`);
		folds = 0;
		assert.deepEqual(await read((t) => Account.at(t, 'a')), state);
		return folds;
	};
	const head = () => rows('select version, hash from flotilla_streams')[0] ?? [];
	const setHead = ([version, hash]: unknown[]) =>
		rows(`update flotilla_streams set version = ${version}, hash = '${hash}'`);
	await tx((t) => Account.change(t, 'a', move(1, 100)));
	const earlier = head();
	await tx((t) => Account.change(t, 'a', move(1, 3)));
	const later = head();
	// The process has the state of 100 events in memory, as if another one had appended the rest.
	setHead(earlier);
	await foldsOfRead(at(100, 100));
	setHead(later);
	assert.equal(await foldsOfRead(at(103, 103)), 3);
	await assert.rejects(
		tx((t) => Account.change(t, 'a', move(5)).then(() => Promise.reject(new Error('undone')))),
		/undone/,
	);
	assert.equal(await foldsOfRead(at(103, 103)), 103);
});

test('a service does not start without an event that a stream has, unless it is retired', async () => {
	await using opened = new AsyncDisposableStack();
	const { tx, read, restart } = await openBank(opened, Account);
	await tx((t) => Account.change(t, 'a', move(1)));
	const without = { ...base, events: {}, evolve: {} };
	const error = {
		code: 'FLOTILLA_AGGREGATE_UNREADABLE',
		message: /Version 1 of account\/a is the event 'moved'/,
	};
	await assert.rejects(restart(aggregate('account', without)), error);
	const Retired = aggregate('account', { ...without, retired: ['moved'] });
	await restart(Retired);
	assert.deepEqual(await read((t) => Retired.at(t, 'a')), at(0, 1));
	await assert.rejects(restart(aggregate('account', without)), error);
});

test('an old form of an event needs `from`, and a damaged stream has no state', async () => {
	await using opened = new AsyncDisposableStack();
	const { tx, read, rows, restart } = await openBank(opened, Account);
	await tx((t) => Account.change(t, 'a', move(1, 3)));
	const load = async (options: object) => {
		const events = { moved: { data: z.object({ cents: z.number() }), ...options } };
		const Cents = aggregate('account', {
			...base,
			events,
			evolve: { moved: ({ balance }, { cents }) => ({ balance: balance + cents }) },
		});
		await restart(Cents);
		return read((t) => Cents.at(t, 'a'));
	};
	const from = ({ by }: { by: number }) => ({ cents: by * 100 });
	await assert.rejects(
		load({}),
		/Version 1 of account\/a does not match the schema of 'moved': \/cents/,
	);
	assert.deepEqual(await load({ from }), at(300, 3));
	rows(`update flotilla_log set event = 'account/newer' where version = 3`);
	await assert.rejects(load({ from }), /Version 3 of account\/a is the event 'newer'/);
	for (const version of [3, 1]) {
		rows(`delete from flotilla_log where version = ${version}`);
		await assert.rejects(load({ from }), new RegExp(`Version ${version} of account/a is missing`));
	}
});

test('an erasure removes the fields of its person from all states and histories permanently', async () => {
	await using opened = new AsyncDisposableStack();
	const { tx, read } = await openBank(opened, Account);
	const name = (id: string, owner: string) =>
		tx((t) => Account.change(t, id, () => [{ named: { owner, name: 'Ada' } }, ...move(0, 99)()]));
	for (const [id, owner] of [
		['a', 'o'],
		['b', 'o'],
		['c', 'other'],
	] as const)
		await name(id, owner);
	assert.deepEqual(
		await tx((t) => Account.change(t, 'a', () => [{ forgotten: { owner: 'o' } }])),
		at(0, 101),
	);
	assert.deepEqual(await read((t) => Account.at(t, 'b')), at(0, 100));
	assert.deepEqual((await read((t) => Account.history(t, 'b')))[0]?.data, { owner: 'o' });
	assert.deepEqual(await name('b', 'o'), at(0, 200));
	assert.equal((await read((t) => Account.at(t, 'c'))).state.name, 'Ada');
});

test('a wrong definition is rejected before the service starts', async () => {
	await using opened = new AsyncDisposableStack();
	const { tx, restart } = await openBank(opened);
	await assert.rejects(
		tx((t) => Account.change(t, 'a', move(1))),
		/does not list it in `aggregates`/,
	);
	const data = z.object({ owner: z.string(), name: z.string(), town: z.string().default('') });
	const wrong: readonly [object, RegExp][] = [
		[{ events: { other: data } }, /`evolve` lacks 'other'/],
		[{ events: { closed: data } }, /'closed' differs from bank@1\/closed/],
		[{ events: { named: { data, personnel: {} } } }, /unknown key 'personnel'/],
		[{ events: { named: { data, erases: true } } }, /the contract must have it/],
		[{ events: { named: { data, personal: { of: 'who', fields: [] } } } }, /`of` is 'who'/],
		[
			{ events: { named: { data, personal: { of: 'owner', fields: ['name'] } } } },
			/'name' must be an optional/,
		],
		[
			{ events: { named: { data, personal: { of: 'owner', fields: ['town'] } } } },
			/'town' .* without a default/,
		],
		[{ retired: ['named'] }, /still in `evolve`/],
		[{ initial: {} }, /`initial` is unusable/],
	];
	for (const [part, message] of wrong) {
		const definition = { ...base, events: {}, evolve: { closed: Object, named: Object }, ...part };
		await assert.rejects(async () => restart(aggregate('account', definition)), {
			code: 'FLOTILLA_SERVICE_INVALID',
			message,
		});
	}
});

test('a directory opens that lacks a migration in the middle of those of the platform', async () => {
	await using opened = new AsyncDisposableStack();
	const { tx, rows, restart } = await openBank(opened, Account);
	for (const table of ['streams', 'snapshots', 'seals', 'event_names'])
		rows(`drop table flotilla_${table}`);
	rows(`delete from flotilla_migrations where name = 'flotilla-0021-aggregates'`);
	await restart(Account);
	assert.deepEqual(await tx((t) => Account.change(t, 'a', move(1))), at(1, 1));
});
