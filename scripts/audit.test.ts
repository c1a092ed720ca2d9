import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const script = fileURLToPath(new URL('audit.mjs', import.meta.url));

/** Runs the audit against a registry that responds to vulnerability queries like this. */
async function audit(result: RequestListener): Promise<{ code: unknown; output: string }> {
	const registry = createServer((request, response) => {
		request.resume();
		if (request.method === 'POST') result(request, response);
		else response.writeHead(404).end('{}');
	});
	await once(registry.listen(0, '127.0.0.1'), 'listening');
	const { port } = registry.address() as AddressInfo;
	// npm remembers advisories.
	await using cache = await mkdtempDisposable(join(tmpdir(), 'audit-'));
	const env = {
		...process.env,
		npm_config_cache: cache.path,
		npm_config_registry: `http://127.0.0.1:${port}`,
	};
	const child = spawn(process.execPath, [script], { env, stdio: ['ignore', 'pipe', 'inherit'] });
	const ended = once(child, 'close');
	const output = await text(child.stdout);
	const [code] = await ended;
	registry.close();
	return { code, output };
}

function advisories(severity: string, ...names: readonly string[]): RequestListener {
	const cvss = { score: 0, vectorString: null };
	const advisory = { id: 1, url: 'https://advisories.example/1', title: 'A hole', severity };
	const found = { ...advisory, vulnerable_versions: '*', cwe: [], cvss };
	const body = JSON.stringify(Object.fromEntries(names.map((name) => [name, [found]])));
	return (_, response) =>
		void response.writeHead(200, { 'content-type': 'application/json' }).end(body);
}

test('a severe vulnerability fails the audit, others do not', async () => {
	const severe = await audit(advisories('high', 'undici'));
	assert.match(severe.output, /^audit: undici has a known vulnerability \(high\): https:/);
	assert.equal(severe.code, 1);
	const mild = await audit(advisories('moderate', 'undici'));
	assert.deepEqual(mild, { code: 0, output: 'audit: no severe vulnerability is known\n' });
});

test('without a response from the registry, the audit is skipped with a message', async () => {
	const { code, output } = await audit((_, response) => void response.writeHead(405).end());
	assert.match(output, /^audit: skipped/);
	assert.equal(code, 0);
});
