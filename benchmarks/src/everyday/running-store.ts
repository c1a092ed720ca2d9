import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import connect from 'postgres';
import type { Contender } from '../harness/cost.ts';
import { HttpClient, type HttpRequest } from '../load/http-client.ts';
import { type DatabaseOptions, privateDatabase } from '../load/private-database.ts';
import { forkServer } from '../load/server-child.ts';
import { ARTICLES, articleOf, ITEMS, itemOf, recordsOf, SHIPMENTS, shipmentOf } from './records.ts';
import type { Item, StoreOptions } from './store/model.ts';

/** The service on one framework, and the state that its acknowledged commands have given it. */
export interface RunningStore extends Contender {
	readonly port: number;
	/** Returns the number of the next operation. */
	next(): number;
	/** Returns the current state of an item. */
	item(id: number): Item;
	readonly acknowledged: { sales: number; articles: number; readonly taken: Map<number, number> };
	/** @throws {Error} The status is no success, or the JSON of the response differs. */
	expect(request: HttpRequest, expected: unknown): Promise<void>;
	/** @throws {Error} The tables lack an effect of an acknowledged command, or have another one. */
	prove(): Promise<void>;
}

/** Starts a server and its database, which last as long as `opened`. */
export async function startStore(
	opened: AsyncDisposableStack,
	{ subject, module }: { readonly subject: string; readonly module: string },
	options: DatabaseOptions,
): Promise<RunningStore> {
	const database = await privateDatabase(opened, {
		distanceMs: 0,
		settings: ['autovacuum=off'],
		...options,
	});
	const given: StoreOptions = { url: database.url, isPooled: options.isPooled === true };
	const server = opened.adopt(await forkServer(module, JSON.stringify(given)), (child) =>
		child.end(),
	);
	const client = opened.adopt(new HttpClient(server.port), (open) => open.close());
	const sql = opened.adopt(connect(database.directUrl, { max: 1 }), (open) => open.end());
	await fill(sql);
	const acknowledged = { sales: 0, articles: ARTICLES, taken: new Map<number, number>() };
	let operations = 0;
	return {
		subject,
		database,
		port: server.port,
		acknowledged,
		ids: () => [server.id],
		next: () => operations++,
		item: (id) => {
			const item = itemOf(id);
			return { ...item, stock: item.stock - (acknowledged.taken.get(id) ?? 0) };
		},
		expect: async (request, expected) => {
			const { status, body } = await client.ask(request);
			const text = Buffer.from(body, 'latin1').toString();
			assert.ok(
				status < 300,
				`${subject} responds to ${request.path} with ${status}: ${text.slice(0, 500)}`,
			);
			assertSame(JSON.parse(text), expected, `${subject} responds wrongly to ${request.path}`);
		},
		prove: async () => {
			const [found] = await sql`
				select (select count(*)::int from sales) as sales, (select count(*)::int from articles) as articles,
					(select sum(${itemOf(1).stock} - stock)::int from items) as taken`;
			const taken = acknowledged.taken.values().reduce((sum, pieces) => sum + pieces, 0);
			assertSame({ ...found }, { ...acknowledged, taken }, `the tables of ${subject} are wrong`);
		},
	};
}

/** Compares without a diff, which would take seconds for a long list. */
export function assertSame(actual: unknown, expected: unknown, message: string): void {
	if (!isDeepStrictEqual(actual, expected))
		assert.fail(`${message}: ${JSON.stringify(actual)?.slice(0, 500)}`);
}

async function fill(sql: connect.Sql): Promise<void> {
	const tables = {
		items: recordsOf(itemOf, ITEMS),
		shipments: recordsOf(shipmentOf, SHIPMENTS),
		articles: recordsOf(articleOf, ARTICLES),
	};
	for (const [table, records] of Object.entries(tables)) {
		const rows = records.map((record) =>
			Object.fromEntries(
				Object.entries(record).map(([key, value]) => [connect.fromCamel(key), value]),
			),
		);
		await sql`insert into ${sql(table)} select * from jsonb_populate_recordset(null::${sql(table)}, ${sql.json(rows)})`;
	}
	await sql`vacuum analyze items, shipments, articles`;
}
