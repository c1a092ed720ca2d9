import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { nodeHost } from '../../node/node-host.ts';
import { Telemetry } from '../../telemetry/telemetry.ts';
import { CrdtStore } from './crdt-store.ts';

test('a write is in the journal before another instance learns it, by a message or by a repair', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'shared-'));
	const host = nodeHost();
	const journals: string[] = [];
	const leaves = () => journals.push(readFileSync(join(directory.path, 'board.shared'), 'utf8'));
	const parts = {
		host,
		directory: directory.path,
		service: 'board',
		telemetry: new Telemetry(host),
	};
	const store = new CrdtStore({ ...parts, written: leaves });
	await store.open();
	await Promise.all([store.write(['note'], '"hello"'), store.differing({}, 0).then(leaves)]);
	await store.close();
	assert.deepEqual(
		journals.map((text) => text.includes('hello')),
		[true, true],
	);
});
