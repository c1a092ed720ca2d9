import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { logOf } from '../events/runner/log-writer.ts';
import { deleteOldEvents } from '../events/store/log-deletion.ts';
import { aggregate } from './aggregate.ts';
import { aggregateLimits } from './limits.ts';
import { repositoriesMember } from './model.ts';
import { openBank, type RunningBank } from './testing-bank.ts';
import { type Verification, verifyNext } from './verification.ts';

const Tally = aggregate('tally', {
	state: z.number(),
	initial: 0,
	events: { counted: z.object({}) },
	evolve: { counted: (sum) => sum + 1 },
});

/** After one emitted event: `a` at positions 2 to 151, `b` at 152 and 153, `c` up to 753. Each change is sealed. */
async function sealedBank(opened: AsyncDisposableStack): Promise<RunningBank> {
	const bank = await openBank(opened, Tally);
	await bank.tx((t) => t.emit.forgotten({ owner: 'o' }));
	for (const [id, length] of Object.entries({ a: 150, b: 2, c: 600 })) {
		await bank.tx((t) =>
			Tally.change(t, id, () => Array.from({ length }, () => ({ counted: {} }))),
		);
		bank.clock.advance(aggregateLimits.sealDelayMs);
		// Each takes its turn after a transaction of the sealer.
		for (const _ of [1, 2, 3]) await bank.tx(() => {});
	}
	return bank;
}

function verify({ read }: RunningBank, from: Partial<Verification> = {}): Promise<Verification> {
	return read(async (t) => {
		const { access } = logOf(t);
		const repositories = [...Reflect.get(t, repositoriesMember).values()];
		const findings: string[] = [];
		for (
			let step = await verifyNext(access, repositories, from);
			;
			step = await verifyNext(access, repositories, step)
		) {
			findings.push(...step.findings);
			if (step.isDone) return { ...step, findings };
		}
	});
}

test('a change of any column, a deleted row and a deleted stream are found and named', async () => {
	await using opened = new AsyncDisposableStack();
	const bank = await sealedBank(opened);
	const { findings, events, sealed } = await verify(bank);
	assert.deepEqual([findings, events, sealed], [[], 752, 753]);
	bank.rows('create table original as select * from flotilla_log');
	const after = async (statement: string) => {
		for (const one of [
			'delete from flotilla_log',
			'insert into flotilla_log select * from original',
			statement,
		])
			bank.rows(one);
		return (await verify(bank)).findings;
	};
	const changed = 'Version 101 of tally/a, at position 102, does not match its hash.';
	for (const column of 'id event ordering_key data context emitted_at_ms person personal'.split(
		' ',
	)) {
		assert.deepEqual(await after(`update flotilla_log set ${column} = '1' where position = 102`), [
			changed,
		]);
	}
	for (const column of ['hash', 'stream', 'version', 'position']) {
		assert.notDeepEqual(
			await after(`update flotilla_log set ${column} = '999' where position = 102`),
			[],
		);
	}
	assert.deepEqual(await after('delete from flotilla_log where position = 102'), [
		'Version 101 of tally/a is missing.',
		'Events at positions 1 to 151 differ from their seal.',
	]);
	assert.deepEqual(await after(`delete from flotilla_log where stream = 'tally/b'`), [
		'Events at positions 152 to 153 differ from their seal.',
		'tally/b does not end with the event that was its version 2.',
	]);
	bank.rows(`delete from flotilla_streams where stream = 'tally/b'`);
	assert.deepEqual(await after('select 1'), ['tally/b has lost its head.']);
});

test('a head from outside finds a forgery that has covered its tracks', async () => {
	await using opened = new AsyncDisposableStack();
	const bank = await sealedBank(opened);
	const { chain: anchor } = await verify(bank);
	await bank.tx((t) => Tally.change(t, 'a', () => [{ counted: {} }]));
	assert.deepEqual((await verify(bank, { anchor })).findings, []);
	for (const table of ['log', 'streams'])
		bank.rows(`delete from flotilla_${table} where stream = 'tally/b'`);
	bank.rows('delete from flotilla_seals');
	assert.deepEqual((await verify(bank)).findings, []);
	assert.deepEqual((await verify(bank, { anchor })).findings, [
		'The log up to position 753 differs from the given head.',
	]);
});

test('retention ends at the first event of an aggregate', async () => {
	await using opened = new AsyncDisposableStack();
	const bank = await sealedBank(opened);
	for (const owner of ['p', 'q']) await bank.tx((t) => t.emit.forgotten({ owner }));
	await bank.tx((t) => deleteOldEvents(logOf(t).access.session, Number.MAX_SAFE_INTEGER));
	assert.deepEqual(bank.rows('select min(position), count(*) from flotilla_log'), [[2, 754]]);
});

test('a forged head or snapshot, which changes a state without touching an event, is named', async () => {
	await using opened = new AsyncDisposableStack();
	const bank = await sealedBank(opened);
	const head = 'tally/a does not end with the event that was its version 150.';
	const snapshot =
		'The snapshot of tally/a differs from its events. Set or raise `revision` to discard it.';
	for (const [table, change, finding] of [
		['streams', 'version = 151', head.replace('150', '151')],
		['streams', 'at_ms = 1', head],
		...["state = '1000'", "state = '{'", 'version = 149', 'version = 151', 'at_ms = 1'].map(
			(one) => ['snapshots', one, snapshot],
		),
	]) {
		bank.rows(`create table original as select * from flotilla_${table}`);
		bank.rows(`update flotilla_${table} set ${change} where stream = 'tally/a'`);
		assert.deepEqual((await verify(bank)).findings, [finding]);
		bank.rows(`replace into flotilla_${table} select * from original`);
		bank.rows('drop table original');
	}
});

test('a verification reaches the snapshots after a stream that fills its step', async () => {
	await using opened = new AsyncDisposableStack();
	const bank = await sealedBank(opened);
	for (let count = 0; count < aggregateLimits.verificationBatchSize; count += 500)
		await bank.tx((t) => Tally.change(t, 'b', () => Array(500).fill({ counted: {} })));
	bank.rows(`update flotilla_snapshots set state = '1'`);
	assert.deepEqual((await verify(bank)).findings.join().match(/tally\/./g), [
		'tally/a',
		'tally/b',
		'tally/c',
	]);
});
