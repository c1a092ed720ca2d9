import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { inShell, must } from '../../packaging/commands.ts';
import { type Running, startInShell } from '../../packaging/running.ts';
import { testOnPostgres } from './on-postgres.ts';
import { PersistentClient } from './persistent-client.ts';

const shop = new URL('../../../examples/shop/app/src', import.meta.url).href;
const launcher = fileURLToPath(
	new URL('../../../packages/flotilla/bin/flotilla.js', import.meta.url),
);
const flotilla = `'${process.execPath}' --conditions=flotilla-src '${launcher}'`;

/** The shop with some changed members of its service `orders`. */
const shopWith = (changes: string): string => `
import { smallShop } from '${shop}/app.ts';
const shop = smallShop({});
export default { ...shop, services: shop.services.map((one) => one.contract.name === 'orders' ? { ...one, ${changes} } : one) };`;

const NOTES =
	"migrations: [...one.migrations, { name: 'notes', sql: 'alter table checkouts add column note text' }]";

const filesFor = (database: object) => ({
	'old.mjs': shopWith(''),
	'new.mjs': shopWith(NOTES),
	'broken.mjs': shopWith(
		`${NOTES}, implement: (parts) => ({ ...one.implement(parts), start() { throw new Error('a bug'); } })`,
	),
	'flotilla.config.mjs': `
		import { postgres } from '${import.meta.resolve('@flotilla/postgres')}';
		import { customerTokens } from '${shop}/customer-tokens.ts';
		export default {
			port: 0, logLevel: 'warn', transport: { token: 'the token of this test' }, auth: { verifier: customerTokens },
			databases: postgres({ ...${JSON.stringify(database)}, layout: 'schema' }),
			limits: { databaseConnections: 4 },
		};`,
});

testOnPostgres(
	'a rollout of orders, a kill during it and the rollback fail no call and lose no order',
	['users', 'products', 'orders', 'payments', 'flotilla_registry'],
	async (database) => {
		await using opened = new AsyncDisposableStack();
		const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'shop-rollout-')));
		for (const [name, text] of Object.entries(filesFor(database)))
			await writeFile(join(path, name), text);
		let started = 0;
		const line = (version: string, serve = 'orders') =>
			`${flotilla} run ${version}.mjs --serve ${serve} --data data-${++started}`;
		const start = async (version: string, serve?: string): Promise<Running> => {
			const running = opened.use(startInShell(line(version, serve), path, process.env));
			await running.says(/Metrics/);
			return running;
		};
		const [, ...orders] = await Promise.all([
			start('old', 'users,products,payments'),
			start('old'),
			start('old'),
		]);
		const [, url = ''] = await (await start('old', 'none')).says(/OpenAPI +(\S+)\/openapi/);
		const client = new PersistentClient(url);
		const customers = opened.use(keepOrdering(client, await client.signUp()));
		const replaceOldest = async (version: string, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> => {
			const oldest = orders.shift() as Running;
			if (signal === 'SIGKILL') await oldest.stop(signal);
			orders.push(await start(version));
			await customers.served();
			if (signal === 'SIGTERM') assert.equal(await oldest.stop(signal), 0);
			await customers.served();
		};

		await customers.served();
		assert.match(await must(`${flotilla} migrate new.mjs`, path), /orders +notes\n1 migration ran/);
		assert.match((await inShell(line('broken'), path)).output, /a bug/);
		await replaceOldest('new', 'SIGTERM');
		await replaceOldest('old', 'SIGKILL');
		orders.reverse();
		for (const version of ['new', 'old', 'old']) await replaceOldest(version, 'SIGTERM');

		await customers.checkOrders();
		assert.equal(client.retries, 0, 'calls failed');
	},
);

/** Lets three customers order until their orders are checked. */
function keepOrdering(client: PersistentClient, token: string) {
	const events = new EventEmitter();
	const acknowledged = new Set<string>();
	let isOpen = true;
	const ordering = Promise.all(
		['COF-001', 'COF-002', 'COF-003'].map(async (sku) => {
			for (let n = 0; isOpen; n++) {
				const { id, status } = await client.decidedOrder(token, sku, `${sku}-${n}`);
				assert.equal(status, 'confirmed');
				acknowledged.add(id);
				events.emit('order');
				await setTimeout(100);
			}
		}),
	);
	return {
		/** Waits for some more orders. */
		async served(): Promise<void> {
			for (let n = 0; n < 6; n++) await Promise.race([once(events, 'order'), ordering]);
		},
		async checkOrders(): Promise<void> {
			isOpen = false;
			await ordering;
			for (const id of acknowledged) {
				assert.equal((await client.want(200, `/v1/orders/${id}`, { token })).status, 'confirmed');
			}
		},
		[Symbol.dispose](): void {
			isOpen = false;
			client.stopped = true;
		},
	};
}
