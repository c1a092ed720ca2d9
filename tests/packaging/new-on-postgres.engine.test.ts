import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { environmentOf, must } from './commands.ts';
import { emptyDirectory, newProject } from './consumer.ts';
import { startInShell } from './running.ts';

const { FLOTILLA_POSTGRES_URL: url } = process.env;
const skip = url === undefined && 'FLOTILLA_POSTGRES_URL is not set';

const directory = join(emptyDirectory('postgres'), 'on-postgres');
const env = { ...environmentOf(process.execPath), FLOTILLA_DATABASE: url };

before(async () => {
	if (!skip) await newProject(directory, '--database postgres');
});

after(() => rmSync(dirname(directory), { recursive: true, force: true }));

test('a new project runs on PostgreSQL without a published package', { skip }, async () => {
	const manifest = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
	assert.match(manifest.dependencies['@flotilla/postgres'], /^file:vendor\//);
	await using dev = startInShell('npm run dev -- --port 0', directory, env);
	await dev.says(/npx flotilla call cards\.\w+ /);
	const input = JSON.stringify({ card: 'ada', amountMinor: 1_000 });
	const card = await must(`npx flotilla call cards.topUp '${input}' --json`, directory);
	assert.deepEqual(JSON.parse(card), { card: 'ada', balanceMinor: 1_000 });
	await dev.stop('SIGINT');
});

/** Databases of an earlier run may still be there. */
const NAME = `bakery-${randomUUID().slice(0, 8)}`;

const PRICES = `
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const Price = z.object({ minor: z.int() });
const Prices = contract('prices', { version: 1, queries: { bread: { output: Price } } });
const prices = service(Prices, () => ({ queries: { bread: () => ({ minor: 350 }) } }));
`;

const OLD = `${PRICES}
const Orders = contract('orders', {
	version: 1,
	queries: { count: { output: z.object({ count: z.int() }), http: 'GET /count', auth: 'public' } },
	commands: {
		place: { input: z.object({}), output: z.object({ by: z.int() }), http: 'POST /orders', auth: 'public' },
	},
});
const migrations = [{ name: '0001', sql: 'create table orders (id text primary key);' }];
const orders = service(Orders, { migrations }, ({ tx, read }) => ({
	queries: {
		count: () => read((t) => t.one(z.object({ count: z.int() }))\`select count(*) as count from orders\`),
	},
	commands: {
		place: (_, { id }) =>
			tx(async (t) => {
				await t.run\`insert into orders (id) values (\${id})\`;
				return { by: process.pid };
			}),
	},
}));
export default app('${NAME}', [orders, prices]);
`;

/** Takes remarks, and asks a service of the old fleet for the price, which it stores and returns. */
const NEW = `${PRICES}
const Orders = contract('orders', {
	version: 1,
	queries: { count: { output: z.object({ count: z.int() }) } },
	commands: {
		place: {
			input: z.object({ remark: z.string().optional() }),
			output: z.object({ by: z.int(), minor: z.int() }),
		},
	},
});
const migrations = [
	{ name: '0001', sql: 'create table orders (id text primary key);' },
	{ name: '0002', sql: 'alter table orders add column minor bigint;', compatible: true },
];
const orders = service(Orders, { migrations, needs: { prices: Prices } }, ({ tx, read, call }) => ({
	queries: {
		count: () => read((t) => t.one(z.object({ count: z.int() }))\`select count(*) as count from orders\`),
	},
	commands: {
		place: async (_, { id }) => {
			const { minor } = await call.prices.bread();
			return tx(async (t) => {
				await t.run\`insert into orders (id, minor) values (\${id}, \${minor})\`;
				return { by: process.pid, minor };
			});
		},
	},
}));
export default app('${NAME}', [orders]);
`;

/** Packs the new build of the service, and installs it in a separate directory. */
async function install(): Promise<string> {
	const build = join(directory, 'build');
	const place = join(directory, 'orders');
	for (const made of [build, place]) mkdirSync(made);
	const manifest = { name: 'orders', version: '2.0.0', type: 'module', exports: './app.js' };
	writeFileSync(join(build, 'package.json'), JSON.stringify(manifest));
	writeFileSync(join(build, 'app.js'), NEW);
	writeFileSync(join(place, 'package.json'), '{ "private": true }');
	await must('npm pack --pack-destination ..', build);
	await must('npm install --no-audit --no-fund ../orders-2.0.0.tgz', place);
	return place;
}

test('a new build of one service joins a fleet of old ones under load, and leaves it, without a lost call', {
	skip,
}, async () => {
	// The old app takes the place of the template.
	for (const name of ['src', 'flotilla.config.ts', '.flotilla']) {
		rmSync(join(directory, name), { recursive: true, force: true });
	}
	writeFileSync(join(directory, 'app.ts'), OLD);
	const place = await install();
	await using fleet = startInShell('node_modules/.bin/flotilla up --port 0 --json', directory, env);
	const [, text = ''] = await fleet.says(/^(\{.*"url".*\})$/m);
	const gateway = JSON.parse(text).url;

	const processes = new Set<number>();
	let placed = 0;
	let isOver = false;
	const order = async (): Promise<void> => {
		const headers = { 'content-type': 'application/json', 'idempotency-key': randomUUID() };
		const response = await fetch(`${gateway}/v1/orders`, { method: 'POST', headers, body: '{}' });
		const said = await response.text();
		assert.ok(response.ok, said);
		processes.add(JSON.parse(said).by);
		placed++;
	};
	const load = Promise.all(
		Array.from({ length: 8 }, async () => {
			while (!isOver) await order();
		}),
	);
	const servedBy = async (count: number): Promise<void> => {
		while (processes.size < count) await Promise.race([load, order()]);
	};

	await servedBy(1);
	const [old = 0] = processes;
	const run = '../node_modules/.bin/flotilla run node_modules/orders/app.js --serve orders';
	await using joined = startInShell(run, place, env);
	await servedBy(2);
	// The new build serves alone until the old one is back, on a database that a newer one has changed.
	process.kill(old, 'SIGTERM');
	await servedBy(3);
	assert.equal(await joined.stop('SIGTERM'), 0, joined.output());
	await order();
	isOver = true;
	await load;
	assert.deepEqual(await (await fetch(`${gateway}/v1/count`)).json(), { count: placed });
	assert.equal(await fleet.stop('SIGTERM'), 0);
});
