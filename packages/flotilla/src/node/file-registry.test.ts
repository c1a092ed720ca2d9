import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileRegistry } from './file-registry.ts';

test('a registry follows its file, and keeps the last content while that is malformed', async () => {
	await using opened = new AsyncDisposableStack();
	const directory = await mkdtemp(join(tmpdir(), 'registry-'));
	opened.defer(() => rm(directory, { recursive: true }));
	const path = join(directory, 'instances.json');
	const write = async (text: string): Promise<void> => {
		await writeFile(`${path}.new`, text);
		await rename(`${path}.new`, path);
	};
	// A registry keeps no process alive.
	opened.use(setInterval(() => {}, 60_000));
	const registry = fileRegistry(path);
	assert.deepEqual(registry.instancesOf('orders@1'), []);
	const changes = new EventTarget();
	registry.onChange?.(() => changes.dispatchEvent(new Event('change')));
	const at = { host: '127.0.0.1', port: 7400 };
	const changed = once(changes, 'change');
	await write(JSON.stringify({ orders: [at] }));
	await changed;
	assert.deepEqual(registry.instancesOf('orders@1'), [at]);
	assert.equal(registry.instancesOf('orders@1'), registry.instancesOf('orders@1'), 'the same list');
	const failed = new Promise<string>((resolve) => registry.onFailure?.(resolve));
	await write('{"orders":');
	assert.match(await failed, /instances.json is not a registry/);
	assert.throws(() => fileRegistry(path), { code: 'FLOTILLA_CONFIGURATION' });
	const wrong = [7400, { ...at, port: 74_000 }, { ...at, weight: '2' }, { ...at, zone: 1 }];
	for (const one of wrong) {
		await write(JSON.stringify({ orders: [one] }));
		assert.throws(() => fileRegistry(path), { code: 'FLOTILLA_CONFIGURATION' });
	}
	assert.deepEqual(registry.instancesOf('orders@1'), [at]);
});
