import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import type { Upcaster } from '../../contract/definition.ts';
import { defaultLimits } from '../../limits.ts';
import { given } from '../../testing/given.ts';
import { type LogWriter, logOf } from '../events/runner/log-writer.ts';
import { aggregate } from './aggregate.ts';
import { modelOf } from './model.ts';
import { importTarget, openBank, type RunningBank } from './testing-bank.ts';
import { exportEvents, importEvent } from './transfer.ts';

const timesTen: Upcaster = ({ by }) => ({ by: Number(by) * 10 });
const plusOne: Upcaster = ({ by }) => ({ by: Number(by) + 1 });

const accountWith = (from: readonly Upcaster[], options: { unversioned?: number } = {}) =>
	aggregate('account', {
		state: z.number(),
		initial: 0,
		events: { moved: { data: z.object({ by: z.number() }), from, ...options } },
		evolve: { moved: (sum, { by }) => sum + by },
	});
const [V1, V2, V3] = [accountWith([]), accountWith([timesTen]), accountWith([timesTen, plusOne])];

const move = ({ tx }: RunningBank, account: typeof V1, by: number, length = 1) =>
	tx((t) => account.change(t, 'a', () => Array.from({ length }, () => ({ moved: { by } }))));
const balance = async ({ read }: RunningBank, account: typeof V1) =>
	(await read((t) => account.at(t, 'a'))).state;

/** Leaves the database as a release without schema versions has written it. */
function forgetVersions({ rows }: RunningBank): void {
	rows('update flotilla_log set schema_version = null');
	rows('delete from flotilla_schema_versions');
}

test('each event passes the upcasters from its own version on, also after an export', async () => {
	await using opened = new AsyncDisposableStack();
	const bank = await openBank(opened, V1);
	for (const account of [V1, V2, V3]) {
		await bank.restart(account);
		await move(bank, account, 2);
	}
	const history = await bank.read((t) => V3.history(t, 'a'));
	assert.deepEqual(
		history.map(({ data }) => data),
		[{ by: 21 }, { by: 3 }, { by: 2 }],
	);
	assert.equal(given(V3, [{ moved: { by: 2 } }]).state, 2);

	const events = await bank.read((t) => exportEvents(logOf(t).access, 0, false));
	const target = await openBank(opened, V3);
	const into = importTarget(modelOf(V3));
	const importing = (event: object) =>
		target.tx((t) => importEvent(logOf(t) as LogWriter, into, JSON.stringify(event)));
	await assert.rejects(importing({ ...events[0], schemaVersion: 2 }), /does not match its hash/);
	await assert.rejects(importing({ ...events[0], schemaVersion: 0 }), /not an event/);
	for (const event of events) await importing(event);
	assert.equal(await balance(target, V3), 26);
});

test('a new upcaster discards snapshots', async () => {
	await using opened = new AsyncDisposableStack();
	const bank = await openBank(opened, V1);
	await move(bank, V1, 1, defaultLimits.eventsPerSnapshot);
	assert.equal(bank.rows('select 1 from flotilla_snapshots').length, 1);
	await bank.restart(V2);
	assert.equal(await balance(bank, V2), 10 * defaultLimits.eventsPerSnapshot);
});

test('a rollback starts until a stream has an event of the newer version', async () => {
	await using opened = new AsyncDisposableStack();
	const bank = await openBank(opened, V2);
	await bank.restart(V1);
	await move(bank, V1, 1);
	await bank.restart(V2);
	await move(bank, V2, 1);
	await assert.rejects(bank.restart(V1), {
		code: 'FLOTILLA_AGGREGATE_UNREADABLE',
		message: /account\/moved of schema version 2, but this code reads only up to version 1/,
	});
	await bank.restart(V2);
	assert.equal(await balance(bank, V2), 11);
});

test('unversioned events have version 1 if there was no upcaster at the upgrade', async () => {
	await using opened = new AsyncDisposableStack();
	const bank = await openBank(opened, V1);
	await move(bank, V1, 1);
	forgetVersions(bank);
	await bank.restart(V1);
	await bank.restart(V2);
	assert.equal(await balance(bank, V2), 10);
});

test('an upgrade with ambiguous unversioned events does not start until the code declares their version', async () => {
	await using opened = new AsyncDisposableStack();
	const bank = await openBank(opened, V1);
	await move(bank, V1, 1);
	for (const [unversioned, expected] of [
		[1, 10],
		[2, 1],
	] as const) {
		forgetVersions(bank);
		await assert.rejects(
			bank.restart(V2),
			/reads differently as version 1 and 2. Set `unversioned`/,
		);
		const Declared = accountWith([timesTen], { unversioned });
		await bank.restart(Declared);
		assert.equal(await balance(bank, Declared), expected);
	}
});

test('a renamed personal field is upcast, and still erased', async () => {
	const cardWith = (field: string, from: readonly Upcaster[]) =>
		aggregate('card', {
			state: z.string(),
			initial: '',
			events: {
				signed: {
					data: z.object({ owner: z.string(), [field]: z.string().optional() }),
					personal: { of: 'owner', fields: [field] },
					from,
				},
			},
			evolve: { signed: (_, data) => data[field] ?? 'nobody' },
		});
	const Before = cardWith('name', []);
	const After = cardWith('signer', [({ name, ...old }) => ({ ...old, signer: name })]);
	await using opened = new AsyncDisposableStack();
	const { tx, read, restart } = await openBank(opened, Before);
	await tx((t) => Before.change(t, 'c', () => [{ signed: { owner: 'o', name: 'Ada' } }]));
	await restart(After);
	assert.equal((await read((t) => After.at(t, 'c'))).state, 'Ada');
	await tx((t) => t.emit.forgotten({ owner: 'o' }));
	assert.equal((await read((t) => After.at(t, 'c'))).state, 'nobody');
});

test('an import erases the person of an event whose key has been renamed since', async () => {
	const cardWith = (key: string, from: readonly Upcaster[]) =>
		aggregate('card', {
			state: z.string(),
			initial: '',
			events: { forgotten: { data: z.object({ [key]: z.string() }), key, erases: true, from } },
			evolve: { forgotten: (state) => state },
		});
	const Before = cardWith('owner', []);
	const After = cardWith('holder', [({ owner }) => ({ holder: owner })]);
	await using opened = new AsyncDisposableStack();
	const [source, target] = [await openBank(opened, Before), await openBank(opened, Before)];
	await source.tx((t) => Before.change(t, 'o', () => [{ forgotten: { owner: 'o' } }]));
	const [event] = await source.read((t) => exportEvents(logOf(t).access, 0, false));
	// A running service takes the key from its contract.
	const model = modelOf(After);
	const type = { ...(model.events.get('forgotten') ?? assert.fail()), key: 'holder' };
	const into = importTarget({ ...model, events: new Map([['forgotten', type]]) });
	await target.tx((t) => importEvent(logOf(t) as LogWriter, into, JSON.stringify(event)));
	assert.deepEqual(target.rows('select person from flotilla_persons'), [['o']]);
});

test('malformed upcasters and versions are rejected', () => {
	assert.throws(() => accountWith([7 as never]), /`from` must be a function or an array/);
	assert.throws(() => accountWith([timesTen], { unversioned: 3 }), /from 1 to 2/);
});

test('a renamed aggregate does not start empty', async () => {
	await using opened = new AsyncDisposableStack();
	const bank = await openBank(opened, V1);
	await move(bank, V1, 1);
	const Renamed = aggregate('ledger', {
		state: z.number(),
		initial: 0,
		events: { moved: z.object({ by: z.number() }) },
		evolve: { moved: (sum, { by }) => sum + by },
	});
	await assert.rejects(bank.restart(Renamed), {
		code: 'FLOTILLA_DATA_MISMATCH',
		message: /'account', which is gone, and 'ledger' would start empty/,
	});
	await bank.restart(V1);
	assert.equal(await balance(bank, V1), 1);
});
