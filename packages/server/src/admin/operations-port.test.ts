import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { findOperationsPorts } from './operations-port.ts';

test('the data directory of a fleet leads to all its processes', async () => {
	const fleet = await mkdtemp(join(tmpdir(), 'ports-'));
	try {
		for (const name of ['orders-1', 'orders-2']) {
			await mkdir(join(fleet, name));
			const port = { url: `http://${name}`, token: 't', processId: process.pid };
			await writeFile(join(fleet, name, 'operations.json'), JSON.stringify(port));
		}
		const urlsBelow = (data: string) => findOperationsPorts(data).map(({ url }) => url);
		assert.deepEqual(urlsBelow(fleet).sort(), ['http://orders-1', 'http://orders-2']);
		assert.deepEqual(urlsBelow(join(fleet, 'orders-2')), ['http://orders-2']);
		assert.throws(() => findOperationsPorts(join(fleet, 'orders-3')), /No process of yours/);
	} finally {
		await rm(fleet, { recursive: true });
	}
});
