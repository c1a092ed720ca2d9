import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { postgres } from '@flotilla/postgres';
import { backUp, restore } from '@flotilla/server/backup';
import type { Databases } from 'flotilla/engine';
import { run } from 'flotilla/run';
import shop from '../../../examples/shop/app/src/app.ts';
import { eventually } from '../../../examples/shop/app/src/testing-shop.ts';
import { dropDatabases, openPlaces, skip, url } from './testing-places.ts';

/** Three shops in a group are costly. */
const BACKUPS = process.env.FLOTILLA_FULL
	? { SQLite: 10, PostgreSQL: 10, replicated: 3 }
	: { SQLite: 5, PostgreSQL: 5, replicated: 2 };

const eventsOf = (name: string) =>
	`select ordering_key from orders.flotilla_log where event = 'orders@1/${name}'`;
const logs = ['orders', 'products', 'payments'];

/** Queries without rows in every state of the shop. Most relate two databases, in either direction, so they fail if these show different moments. */
const violations = {
	'reserved pieces are those of the reservations':
		'select sku from stock where reserved <> (select coalesce(sum(quantity), 0) from reservations r where r.sku = stock.sku)',
	'the ledger sums to zero': 'select sum(amount_minor) as total from entries having total <> 0',
	'each reservation and payment has its order': `select order_id from reservations union select order_id from payments except ${eventsOf('opened')}`,
	'each confirmed order is paid': `${eventsOf('confirmed')} except select order_id from entries where booking = 'capture'`,
	'each confirmed order is reserved': `${eventsOf('confirmed')} except ${eventsOf('cancelled')} except select order_id from reservations`,
	'each refund has its cancellation': `select order_id from payments where state = 'refunded' except ${eventsOf('cancelled')}`,
	'each applied event is in the log': logs
		.map((name) => `select key from ${name}.flotilla_once where scope like 'event orders@%'`)
		.join(' union ')
		.concat(' except select id from orders.flotilla_log'),
	'each card that has lost its value was redeemed': `
		select 1 where (select count(*) from "cards".flotilla_once where scope like '%/issue%') - (select count(*) from cards where amount_minor > 0)
			<> (select count(*) from wallets.flotilla_once where scope like '%/redeem%')`,
};

const unfinished = {
	'each order is decided': `${eventsOf('opened')} except ${eventsOf('confirmed')}`,
	'each cancelled order is refunded': `${eventsOf('cancelled')} except select order_id from payments where state = 'refunded'`,
	'nothing is charged twice':
		"select order_id from entries where account = 'cash' and booking = 'capture' group by 1 having count(*) > 1",
};

function check(dataDir: string, acknowledged: readonly string[], rules = violations): void {
	using all = new DatabaseSync(':memory:');
	for (const name of [...logs, 'wallets', 'cards'])
		all.exec(`attach '${dataDir}/${name}.sqlite' as "${name}"`);
	for (const [rule, query] of Object.entries(rules))
		assert.deepEqual(all.prepare(query).all(), [], rule);
	const orders = new Set(
		all
			.prepare(eventsOf('opened'))
			.all()
			.map((row) => row.ordering_key),
	);
	assert.deepEqual(
		acknowledged.filter((id) => !orders.has(id)),
		[],
	);
}

/** Delays the statement that takes each snapshot, as distant servers would. On one machine, the snapshots would mostly agree by luck. */
function unevenly(databases: Databases, t: TestContext): Databases {
	const open = databases.open.bind(databases);
	t.mock.method(databases, 'open', async (...given: Parameters<typeof open>) => {
		const database = await open(...given);
		const { openSession } = database;
		async function openDelayed() {
			const session = await openSession?.();
			const runUncommitted = async (text: string) => {
				if (text.includes('row_security')) await sleep(Math.random() * 150);
				return session?.runUncommitted?.(text);
			};
			return { ...session, runUncommitted };
		}
		return Object.defineProperty(database, 'openSession', { value: openDelayed });
	});
	return databases;
}

for (const [engine, backups] of Object.entries(BACKUPS)) {
	test(`backups of the busy shop show one moment: ${engine}`, {
		skip: engine === 'PostgreSQL' && skip,
	}, async (t) => {
		await using places = openPlaces();
		const prefix = `test_busy_${process.pid}_`;
		const dataDir = places.newPath();
		const source = {
			dataDir,
			// Not the member that takes the orders.
			memberDirs: engine === 'replicated' ? [`${dataDir}/a`] : undefined,
			databases: engine === 'PostgreSQL' ? unevenly(postgres({ url, prefix }), t) : undefined,
		};
		if (source.databases) places.defer(() => dropDatabases(prefix));
		const child = fork(
			new URL('./testing-busy-shop.ts', import.meta.url),
			[dataDir, ...({ PostgreSQL: [url, prefix], replicated: [engine] }[engine] ?? [])],
			{ execArgv: ['--conditions=flotilla-src'] },
		);
		const ended = once(child, 'exit');
		places.defer(async () => void (child.kill() && (await ended)));
		const orders: string[] = [];
		child.on('message', (id) => orders.push(String(id)));
		const taken = [];
		while (taken.length < backups) {
			for (let left = randomInt(1, 16); left > 0; left--)
				await Promise.race([once(child, 'message'), ended]);
			const [file, acknowledged] = [places.newPath(), [...orders]];
			taken.push({ file, acknowledged, ...(await backUp(shop, file, source)) });
		}
		child.kill();
		assert.equal((await ended)[0], 0, 'A call of the shop has failed.');
		t.diagnostic(
			`${orders.length} orders; pauses of ${taken.map(({ lockedMs }) => lockedMs).join(', ')} ms`,
		);
		assert.ok(orders.length > 2 * backups);
		for (const { file, acknowledged } of taken) {
			const target = places.embedded();
			await restore(shop, file, target);
			check(target.dataDir, acknowledged);
			if (file !== taken.at(-1)?.file) continue;
			// The checkouts that were in flight continue.
			await using _running = await run(shop, target);
			await eventually(async () =>
				check(target.dataDir, acknowledged, { ...violations, ...unfinished }),
			);
		}
	});
}
