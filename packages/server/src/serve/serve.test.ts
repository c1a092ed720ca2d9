import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Config } from '../config/config.ts';
import type { Server } from './instance.ts';
import { serve } from './serve.ts';
import texts from './testing-app.ts';
import { CAN_SHARE_PORTS } from './workers.ts';

const appModule = fileURLToPath(new URL('./testing-app.ts', import.meta.url));

function temporary(): Disposable & { readonly path: string; readonly config: Config } {
	const { path, remove } = mkdtempDisposableSync(join(tmpdir(), 'serve-'));
	const config = { projectDir: path, port: 0, logLevel: 'error', docs: false } as const;
	return { path, config, [Symbol.dispose]: remove };
}

function send({ gateway }: Server, length: number): Promise<Response> {
	return fetch(`${gateway?.url}/v1/send`, {
		method: 'POST',
		// A new connection for each request, so that the kernel spreads them over the threads.
		headers: { 'content-type': 'application/json', connection: 'close' },
		body: JSON.stringify({ text: 'x'.repeat(length) }),
	});
}

test('serve applies limits to the gateway and to the runtime, and the options of the API document', async () => {
	using directory = temporary();
	await using server = await serve(
		{ ...directory.config, app: texts, title: 'Texts', limits: { bodyBytes: 2_000_000 } },
		{ environment: { FLOTILLA_LIMITS_DRAIN_MS: '1234' } },
	);
	assert.equal((await send(server, 1_500_000)).status, 200);
	assert.equal(server.fleet.limits.drainMs, 1_234);
	const document = await (await fetch(`${server.gateway?.url}/openapi.json`)).text();
	assert.equal(JSON.parse(document).info.title, 'Texts');
	assert.equal(server.dataDir, join(directory.path, '.flotilla/texts'));
	assert.equal(server.collector, undefined);
});

test('a mistake in the configuration creates nothing', async () => {
	using directory = temporary();
	const mistakes: readonly (readonly [Config, RegExp])[] = [
		[{}, /has no 'app'/],
		[{ app: 'missing.ts' }, /FLOTILLA_CONFIGURATION: There is no module/],
		[{ app: texts, limits: { headersTimeoutMs: 60_000 } }, /requestTimeoutMs/],
		[{ app: texts, policies: { text: {} } }, /Did you mean 'texts'/],
		[{ app: texts, cpus: 2 }, CAN_SHARE_PORTS ? /'app' cannot be passed to worker/ : /Only Linux/],
	];
	for (const [config, message] of mistakes) {
		await assert.rejects(serve({ ...directory.config, ...config }), message);
	}
	const misspelled = { environment: {}, files: 'flotilla.config.ts' };
	await assert.rejects(serve({ app: texts }, misspelled), /Did you mean 'file'/);
	assert.deepEqual(readdirSync(directory.path), []);
});

test('worker threads get the same configuration', { skip: !CAN_SHARE_PORTS }, async () => {
	using directory = temporary();
	const file = join(directory.path, 'flotilla.config.mjs');
	writeFileSync(file, `export default { app: ${JSON.stringify(appModule)}, cpus: 2 };`);
	const environment = { FLOTILLA_LIMITS_BODY_BYTES: '2000000' };
	await using server = await serve(directory.config, { file, environment });
	const threads = new Set<unknown>();
	while (threads.size < 2) {
		const response = await send(server, 1_100_000);
		assert.equal(response.status, 200);
		threads.add(await response.json());
	}
});

test('serve loads only what is configured', async () => {
	using directory = temporary();
	const loadedBy = async (config: Config): Promise<string> => {
		const script = `
			import { registerHooks } from 'node:module';
			registerHooks({ load(url, context, next) { console.log(url); return next(url, context); } });
			const { serve } = await import(${JSON.stringify(import.meta.resolve('../index.ts'))});
			await (await serve(${JSON.stringify({ ...directory.config, app: appModule, ...config })})).close();`;
		const args = ['--conditions=flotilla-src', '--input-type=module', '--eval', script];
		return (await promisify(execFile)(process.execPath, args)).stdout;
	};
	const optional =
		/\/packages\/(?:mesh|opentelemetry|engines|console|cli|simulator|checkers)\/|\/commander\/|\/(?:replication|consensus)\//;
	const whole = await loadedBy({});
	assert.match(whole, /\/find-my-way\//);
	assert.doesNotMatch(whole, optional);
	const registry = join(directory.path, 'registry.json');
	writeFileSync(registry, '{}');
	const transport = { registry, token: 'a token of the test' };
	assert.doesNotMatch(await loadedBy({ serve: ['texts'], transport }), /\/find-my-way\//);
});

test('installing this package installs no command line, simulator, checkers or console', () => {
	const found = new Set(['@flotilla/server']);
	for (const name of found) {
		const file = new URL(`../../../../node_modules/${name}/package.json`, import.meta.url);
		const { dependencies, optionalDependencies, peerDependencies } = JSON.parse(
			readFileSync(file, 'utf8'),
		);
		// Even `npm ci --omit=dev` installs an optional peer, if the project has it for development.
		const needs = Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies });
		for (const need of needs) if (need.includes('flotilla')) found.add(need);
	}
	assert.ok(found.has('@flotilla/gateway'));
	assert.doesNotMatch([...found].join(), /cli|simulator|checkers|console|conformance/);
});
