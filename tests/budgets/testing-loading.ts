// Runs one scenario of loading.test.ts, and prints the modules that each of its steps has loaded.

import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { registerHooks } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The URLs of the modules, by the name of the step. */
export type LoadedModules = Record<string, string[]>;

const steps: LoadedModules = {};
const loaded: string[] = [];
registerHooks({
	load(url, context, next) {
		if (url.startsWith('file:')) loaded.push(url);
		return next(url, context);
	},
});

function endStep(name: string): void {
	steps[name] = loaded.splice(0);
}

async function gatewayScenario(): Promise<void> {
	const { z } = await import('zod');
	const { app, contract, service } = await import('flotilla');
	const { run } = await import('flotilla/run');
	const { gateway, jwt, proxy } = await import('@flotilla/gateway');
	const Hello = contract('hello', {
		version: 1,
		queries: { greet: { output: z.string(), auth: 'public', http: 'GET /hello' } },
	});
	const hello = service(Hello, () => ({ queries: { greet: () => 'hello' } }));
	await using data = await mkdtempDisposable(join(tmpdir(), 'loading-'));
	await using fleet = await run(app('hello', [hello]), { dataDir: data.path, logLevel: 'error' });
	await using server = await gateway(fleet, { port: 0, docs: false });
	const statusOf = async (path: string, init?: RequestInit) =>
		(await fetch(`${server.url}${path}`, init)).status;
	assert.equal(await statusOf('/v1/hello'), 200);
	endStep('rest');

	const routes = [proxy('/erp/*', { to: server.url, auth: 'public', strip: true })];
	await server.reconfigure({ docs: false, routes });
	assert.equal(await statusOf('/erp/v1/hello'), 200);
	endStep('proxy');

	await server.reconfigure({ docs: false, graphql: true });
	assert.equal(await statusOf('/graphql?query={__typename}'), 200);
	endStep('graphql');

	await server.reconfigure({ docs: false, mcp: { operations: ['hello.greet'] } });
	endStep('mcp');

	await server.reconfigure({
		auth: jwt({ issuer: 'a', audience: 'a', keys: async () => ({ keys: [] }) }),
	});
	assert.equal(await statusOf('/v1/hello', { headers: { authorization: 'Bearer a' } }), 401);
	endStep('jwt and docs');

	await using _ = await gateway(fleet, { port: 0, docs: false, grpc: true });
	endStep('grpc');
}

async function othersScenario(): Promise<void> {
	await import('@flotilla/opentelemetry');
	endStep('exporter');
	await import('@flotilla/mesh');
	endStep('mesh');
}

/** The steps have Node's own modules instead of files. */
async function builtinsScenario(): Promise<void> {
	const builtins = () => [...(process as unknown as { moduleLoadList: string[] }).moduleLoadList];
	await import('@flotilla/server');
	steps.server = builtins();
	await import('@flotilla/gateway');
	await import('@flotilla/mesh');
	await import('@flotilla/opentelemetry/collector');
	steps.all = builtins();
	await fetch('data:,');
	steps.client = builtins();
}

const scenarios = { gateway: gatewayScenario, others: othersScenario, builtins: builtinsScenario };
await scenarios[process.argv[2] as keyof typeof scenarios]();
console.log(JSON.stringify(steps));
