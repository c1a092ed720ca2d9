import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { DownFile, readDownFile } from './down-file.ts';

const orders = { name: 'orders-1', how: 'by SIGKILL', staysDown: false };
const emptyDirectory = () => mkdtempDisposableSync(join(tmpdir(), 'flotilla-down-'));

test('a process is listed with its last end, until it runs again', () => {
	using root = emptyDirectory();
	{
		using file = new DownFile(root.path, 'shop');
		file.add(orders);
		file.add({ ...orders, staysDown: true });
		assert.deepEqual(readDownFile(root.path, 'shop'), [{ ...orders, staysDown: true }]);
		assert.deepEqual(readDownFile(root.path, 'desk'), []);
		file.remove(orders.name);
		assert.deepEqual(readDownFile(root.path, 'shop'), []);
	}
	assert.deepEqual(readdirSync(root.path), []);
});

test('the file of a supervisor that has ended lists nothing', () => {
	using root = emptyDirectory();
	const { pid: supervisorId } = spawnSync(process.execPath, ['--version']);
	const text = JSON.stringify({ supervisorId, processes: [orders] });
	writeFileSync(join(root.path, 'shop.down.json'), text, { mode: 0o600 });
	assert.deepEqual(readDownFile(root.path, 'shop'), []);
});
