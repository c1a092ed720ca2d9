import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { startInShell } from '../../packaging/running.ts';
import type { Order } from './order-plan.ts';
import { PersistentClient } from './persistent-client.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const shop = join(root, 'examples/shop/app/src');
const flotilla = ['--conditions=flotilla-src', 'packages/flotilla/bin/flotilla.js'];

/** The fleet of the shop without its rates, which these customers would exceed. */
const configuration = `
import fleet from '${shop}/fleet.config.ts';
export default { ...fleet, app: '${shop}/fleet.ts', dataDir: 'data', port: 0, rates: [] };`;

test('the shop loses no acknowledged order when each of its processes is killed once', {
	timeout: 600_000,
}, async (t) => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'shop-fleet-'));
	const file = join(directory.path, 'flotilla.config.mjs');
	await writeFile(file, configuration);
	const line = [process.execPath, ...flotilla, 'up', '--config', file].join(' ');
	await using up = startInShell(line, root, process.env);
	const [, url = ''] = await up.says(/OpenAPI +(http:\S+)\/openapi\.json/);
	const victims = await processIds(join(directory.path, 'data'));
	assert.ok(victims.length >= 6, `only ${victims.length} processes`);
	const client = new PersistentClient(url);
	t.after(() => {
		client.stopped = true;
	});
	const token = await client.signUp();

	// Every eighth decided order kills a process, while the other three orders are in progress.
	const acknowledged = new Map<string, string>();
	const enough = 8 * (victims.length + 1);
	const keepOrdering = async (sku: string): Promise<void> => {
		for (let n = 0; acknowledged.size < enough; n++) {
			const { id, status } = await client.decidedOrder(token, sku, `${sku}-${n}`);
			acknowledged.set(id, status);
			const victim = acknowledged.size % 8 === 0 ? victims.pop() : undefined;
			if (victim !== undefined) process.kill(victim, 'SIGKILL');
		}
	};
	await Promise.all(['COF-001', 'COF-002', 'COF-003', 'COF-007'].map(keepOrdering));

	const { items } = await client.want(200, '/v1/orders?limit=100', { token });
	assert.deepEqual(new Map((items as Order[]).map(({ id, status }) => [id, status])), acknowledged);
	assert.ok([...acknowledged.values()].includes('confirmed'));
	assert.ok(client.retries > 0, 'no customer noticed a kill');
	t.diagnostic(`${acknowledged.size} orders, ${client.retries} repeated requests`);
	assert.equal(victims.length, 0);
});

async function processIds(data: string): Promise<number[]> {
	const args = [...flotilla, 'status', '--json', '--data', data];
	const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: root });
	return [...stdout.matchAll(/"processId": ?(\d+)/g)].map(([, id]) => Number(id));
}
