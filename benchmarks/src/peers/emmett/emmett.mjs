// The store of ../../event-store on Emmett.
import { CommandHandler } from '@event-driven-io/emmett';
import { getPostgreSQLEventStore } from '@event-driven-io/emmett-postgresql';
import pg from 'pg';

const command = CommandHandler({
	initialState: () => ({ count: 0 }),
	evolve: ({ count }) => ({ count: count + 1 }),
});
const sell =
	'insert into sold as s values ($1, 1) on conflict (sku) do update set units = s.units + 1';

/** @type {import('../../event-store/event-store.ts').StoreModule['open']} */
export async function open({ databaseUrl, use }) {
	// Its connections may still be open when the database is dropped.
	const pool = new pg.Pool({ connectionString: databaseUrl }).on('error', () => {});
	pool.on('connect', (client) => client.on('error', () => {}));
	const store = getPostgreSQLEventStore(databaseUrl, { connectionOptions: { pool } });
	await store.schema.migrate();
	await pool.query('create table if not exists sold (sku text primary key, units bigint not null)');
	const number = async (text) => Number((await pool.query(text)).rows[0].n);
	const count = () => number('select count(*) as n from emt_messages');
	const consumers = [];
	/** Runs `handle` in the transaction of each checkpoint, until it returns `true`. */
	const consume = async (handle) => {
		// By default it waits 50 ms after every 100 events. Without that delay, an idle consumer would spin.
		const pulling = { batchSize: 512, ...(use !== 'appends' && { pullingFrequencyInMs: 0 }) };
		const consumer = store.consumer({ pulling });
		let isDone = false;
		consumer.reactor({
			processorId: `reader-${consumers.push(consumer)}`,
			eachMessage: async ({ data }, { connection }) => {
				isDone = await handle(data, connection.client);
			},
			stopAfter: () => isDone,
		});
		await consumer.start();
		await consumer.stop();
	};
	return {
		append: (lines) => {
			const events = lines.map((data) => ({ type: 'added', data }));
			const stream = `order-${lines[0].orderId}`;
			return use === 'commands'
				? command(store, stream, () => events)
				: store.appendToStream(stream, events);
		},
		count,
		follow: consume,
		rebuild: async () => {
			await pool.query('truncate sold');
			let left = await count();
			await consume(async ({ sku }, client) => {
				await client.query({ name: 'sell', text: sell, values: [sku] });
				return --left === 0;
			});
			return number('select sum(units) as n from sold');
		},
		close: async () => {
			await Promise.all(consumers.map((consumer) => consumer.stop()));
			await store.close();
			await pool.end();
		},
	};
}
