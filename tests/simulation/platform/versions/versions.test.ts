import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { type Report, runSeed, simulation } from '@flotilla/simulator';
import { Ledger } from './old.ts';

const old = import.meta.resolve('./old.ts');
const compatible = import.meta.resolve('./compatible.ts');
const incompatible = import.meta.resolve('./incompatible.ts');

/** Adds amounts while the instances change to the new version one by one. */
function upgradeTo(version: string) {
	const app = { old, new: version };
	const options = { instances: 2, forMs: 12_000, settleMs: 60_000 };
	return simulation('an upgrade', app, options, async (world) => {
		let total = 0;
		world.eventually('the books have every amount', () => {
			const [seen] = world.rows('books')`select coalesce(sum(amount), 0) as total from seen`;
			assert.equal(seen?.total, total);
		});
		const ledger = world.client(Ledger);
		for (let count = 0; count < 24; count++) {
			await world.sleep(500);
			const idempotencyKey = `${count}`;
			await world.retry(() => ledger.add({ amount: count }, { idempotencyKey }));
			total += count;
		}
		await world.healed();
	});
}

async function reports(version: string, faults: 'all' | 'none'): Promise<readonly Report[]> {
	const made: Report[] = [];
	for (let seed = 1; seed <= 4; seed++) {
		made.push(await runSeed(upgradeTo(version), { seed, faults, entries: 50_000 }));
	}
	return made;
}

test('a new version that adds a field to an event is clean with all faults', async () => {
	for (const { failures, seed, entries } of await reports(compatible, 'all')) {
		assert.deepEqual(failures, [], `seed ${seed}`);
		const upgraded = entries.filter(({ kind }) => kind === 'upgrade').map(({ machine }) => machine);
		assert.deepEqual([...new Set(upgraded)].sort(), ['books-1', 'books-2', 'ledger-1', 'ledger-2']);
	}
});

test('a migration with which the old version cannot live is found', async () => {
	const source = readFileSync(fileURLToPath(compatible), 'utf8');
	const column = 'alter table entries add column remark text';
	const narrower = source.replace(column, 'create unique index one on entries (id)');
	const replacements = new Map([[compatible, narrower.replace('compatible: true,', '')]]);
	assert.equal(narrower.includes(column), false);
	for (let seed = 1; seed <= 20; seed++) {
		const { failures } = await runSeed(upgradeTo(compatible), {
			seed,
			faults: 'none',
			replacements,
		});
		if (failures.some(({ name }) => name === 'both versions can start')) return;
	}
	assert.fail('not within 20 seeds');
});

test('a new version that renames a field of an event is found without faults', async () => {
	// If the emitters change last, no subscriber gets an event of another version.
	const found = (await reports(incompatible, 'none')).filter((report) => {
		return report.failures.length > 0;
	});
	assert.ok(found.length >= 2, `${found.length} of 4 seeds found it`);
	for (const { failures, logs } of found) {
		assert.deepEqual(
			failures.map(({ kind, name }) => [kind, name]),
			[['crash', 'books on ledger@1/added threw FLOTILLA_EVENT_UNREADABLE']],
		);
		const words = JSON.stringify(logs.map(({ message, fields }) => [message, fields]));
		assert.match(words, /cents|amount/, 'the log names the missing field');
	}
});

test('the old version alone is clean', async () => {
	for (const { failures } of await reports(old, 'all')) {
		assert.deepEqual(failures, []);
	}
});
