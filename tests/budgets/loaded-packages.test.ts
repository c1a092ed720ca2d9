import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import type { LoadedModules } from './testing-loading.ts';

/** The optional parts, by the URLs of our modules and those of their libraries. */
const parts = {
	gateway: /\/node_modules\/find-my-way\/|\/packages\/gateway\/src\/index\.ts/,
	proxy: /\/src\/proxy[/.]/,
	undici: /\/node_modules\/undici\//,
	graphql: /\/(?:src|node_modules)\/graphql\//,
	mcp: /\/src\/mcp\/|\/@modelcontextprotocol\//,
	grpc: /\/src\/grpc[/.]/,
	protobuf: /\/(?:src|@bufbuild)\/protobuf[/.]/,
	jose: /\/node_modules\/jose\//,
	'api-page': /\/packages\/api-page\//,
	'node:tls': /^NativeModule tls$/,
	fetch: /^NativeModule internal\/deps\/undici\//,
};

/** Runs a scenario in a new process. Returns the parts of which each step has loaded at least one module. */
async function partsLoadedBy(scenario: string): Promise<Record<string, string[]>> {
	const script = `${import.meta.dirname}/testing-loading.ts`;
	const args = ['--conditions=flotilla-src', script, scenario];
	const { stdout } = await promisify(execFile)(process.execPath, args);
	const steps: LoadedModules = JSON.parse(stdout.trim().split('\n').at(-1) ?? '');
	const partsIn = (urls: readonly string[]): string[] =>
		Object.entries(parts)
			.filter(([, pattern]) => urls.some((url) => pattern.test(url)))
			.map(([name]) => name);
	return Object.fromEntries(Object.entries(steps).map(([step, urls]) => [step, partsIn(urls)]));
}

test('a gateway loads an optional part only when it is configured, also by a later change', async () => {
	assert.deepEqual(await partsLoadedBy('gateway'), {
		rest: ['gateway'],
		proxy: ['proxy', 'undici'],
		graphql: ['graphql'],
		mcp: ['mcp'],
		'jwt and docs': ['jose', 'api-page'],
		grpc: ['grpc', 'protobuf'],
	});
});

test('neither the exporter of telemetry nor the mesh loads the gateway', async () => {
	const { exporter, mesh } = await partsLoadedBy('others');
	assert.deepEqual(exporter, ['protobuf']);
	assert.equal(mesh?.includes('gateway'), false);
});

test("no server loads Node's HTTP client at its start, and one without a gateway no TLS", async () => {
	assert.deepEqual(await partsLoadedBy('builtins'), {
		server: [],
		all: ['node:tls'],
		client: ['node:tls', 'fetch'],
	});
});
