import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { meshAgent } from '@flotilla/mesh';
import { adsPath } from '../../../packages/mesh/src/xds/xds-server.ts';
import { TestMesh, until } from './testing-mesh.ts';

const clients = [
	['grpc-js-xds', process.execPath, 'xds-client.ts'],
	['python3-grpcio', process.env.FLOTILLA_GRPCIO, 'xds-client.py'],
] as const;

// Side by side, because most of a rotation is waiting.
describe('xDS', { concurrency: true }, () => {
	for (const [name, executable = '', script] of clients) {
		const skip = executable === '' && 'python3-grpcio is missing: npm run engines -- grpcio';
		test(`${name} balances, splits, moves, checks names, renews and reports a NACK`, {
			skip,
		}, async (t) => {
			await using mesh = await TestMesh.open(60_000);
			const start = (environment: object) => startClient(mesh, [executable, script], environment);
			const first = await mesh.run('products-a', { transport: { release: 'stable' } });
			await mesh.run('products-b', { transport: { release: 'stable' } });
			const { environment } = mesh.use(await meshAgent('erp', await mesh.joining('erp')));
			const ask = start(environment);
			assert.deepEqual(await ask('products Quote 1'), { 'erp for undefined': 1 });
			assert.deepEqual(await ask('products.shop.internal Find 1'), { PERMISSION_DENIED: 1 });
			const timed = async (what: string, work: () => Promise<unknown>): Promise<void> => {
				const startMs = performance.now();
				await work();
				t.diagnostic(`${what}: ${Math.round(performance.now() - startMs)} ms`);
			};
			// A client without a response would wait longer than its deadline.
			await timed('unknown service', async () =>
				assert.deepEqual(await ask('nothing Quote 1'), { UNAVAILABLE: 1 }),
			);

			const liar = await mesh.member('payments');
			const { httpsPort } = liar.plane.snapshot.instances[0] ?? {};
			await liar.register({ serves: ['payments'], host: '127.0.0.1', httpsPort });
			await mesh.change({ split: { products: { stable: 95, next: 5 } } });
			assert.deepEqual(await ask('payments Quote 1'), { UNAVAILABLE: 1 });

			await mesh.run('products-c', { transport: { release: 'next' } });
			await until(async () => (await ask('products Where 20'))['products-c']);
			await mesh.control.rotate();
			const {
				'products-a': a = 0,
				'products-b': b = 0,
				'products-c': c = 0,
				...failed
			} = await ask('products Where 2000');
			t.diagnostic(`stable ${a} and ${b}, next ${c}`);
			assert.deepEqual(failed, {});
			assert.ok(Math.abs(c - 100) <= 60 && Math.min(a, b) > 700);

			const bootstrap = JSON.parse(await readFile(environment.GRPC_XDS_BOOTSTRAP ?? '', 'utf8'));
			await writeFile(
				`${mesh.directory}/wrong.json`,
				JSON.stringify({ ...bootstrap, certificate_providers: {} }),
			);
			void start({ GRPC_XDS_BOOTSTRAP: `${mesh.directory}/wrong.json` })('products Quote 1');
			const works = async () =>
				assert.deepEqual(await ask('products Quote 5'), { 'erp for undefined': 5 });
			const reason = () => mesh.control.status().processes.find(({ nack }) => nack)?.nack;
			assert.match(await until(() => works().then(reason)), /^Cluster: .*instance/);

			while (mesh.control.status().authorities.length > 1) await sleep(250).then(works);
			await mesh.change({ split: { products: { stable: 100 } } });
			await mesh.run('products-d', { transport: { release: 'stable' } });
			await timed('new endpoint', () =>
				until(async () => (await ask('products Where 1'))['products-d']),
			);
			await first.close();
			await until(async () => (await ask('products Where 20'))['products-b'] === 10);
		});
	}
});

test('an agent serves 1,000 streams, and rejects malformed ones', async () => {
	await using mesh = await TestMesh.open();
	const joining = await mesh.joining('erp');
	mesh.use(await meshAgent('erp', joining));
	const session = connectHttp2('http://agent', {
		createConnection: () => connect(`${joining.directory}/xds.sock`),
	});
	mesh.defer(() => session.destroy());
	const open = () => session.request({ ':method': 'POST', ':path': adsPath }).resume();
	const [trailers] = await once(open().end(Buffer.from([0, 0, 0, 0, 1, 255])), 'trailers');
	assert.equal(trailers['grpc-status'], '3');
	const heads = await Promise.all(Array.from({ length: 1_001 }, () => once(open(), 'response')));
	assert.deepEqual(
		heads.flatMap(([head]) => head['grpc-status'] ?? []),
		['8'],
	);
});

function startClient(
	mesh: TestMesh,
	[executable, script]: readonly [string, string],
	environment: object,
) {
	const env = { PATH: process.env.PATH, PYTHONPATH: process.env.PYTHONPATH, ...environment };
	const child = mesh.use(
		spawn(executable, [`${import.meta.dirname}/${script}`], {
			env,
			stdio: ['pipe', 'pipe', 'inherit'],
		}),
	);
	const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
	return async (request: string): Promise<Record<string, number>> => {
		child.stdin.write(`${request}\n`);
		return JSON.parse((await lines.next()).value ?? '{}');
	};
}
