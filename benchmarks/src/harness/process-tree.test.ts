import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { childrenOf, measureTree, titleOf, treeSize, type Usage } from './process-tree.ts';

const isLinux = process.platform === 'linux';
const skip = isLinux ? false : 'what processes use is read from /proc';

/** Uses 200 ms of CPU time on request, reports it, and keeps running. */
const grandchild = `process.stdin.once('data', () => {
		const endUs = process.cpuUsage().user + 200_000;
		while (process.cpuUsage().user < endUs);
		console.log('done');
	});
	console.log('ready');`;

/** Starts the grandchild, and ends with it. */
const parent = `const { spawn } = require('node:child_process');
	const child = spawn(process.execPath, ['-e', ${JSON.stringify(grandchild)}], { stdio: ['inherit', 'inherit', 'ignore'] });
	process.on('SIGTERM', () => child.kill());
	child.on('exit', () => process.exit());`;

test('what a process and its children use is theirs together', { skip }, async () => {
	const child = spawn(process.execPath, ['-e', parent], { stdio: ['pipe', 'pipe', 'ignore'] });
	const closed = once(child, 'close');
	try {
		const id = child.pid ?? 0;
		await once(child.stdout, 'data');
		assert.equal(treeSize({ roots: [id] }), 2);
		const usages = [id, process.pid].map((root) => measureTree(() => ({ roots: [root] })));
		child.stdin.write('go');
		await once(child.stdout, 'data');
		const [{ cpuUs, rssBytes }, above] = usages.map((usage) => usage()) as [Usage, Usage];
		assert.ok(cpuUs > 200_000, `${cpuUs} us`);
		assert.ok(rssBytes > 2 * 20 * 2 ** 20, `${rssBytes} bytes`);
		assert.ok(above.cpuUs > 200_000, 'this process is above both');
		const without = childrenOf(id);
		assert.equal(treeSize({ roots: [id], without }), 1);
		assert.match(titleOf(id), / -e const/);
	} finally {
		child.kill();
		await closed;
	}
});

test('the measurement of this process does not count its own work', { skip }, () => {
	const before = process.cpuUsage();
	const { cpuUs } = measureTree(() => ({ roots: [process.pid] }))();
	const { user, system } = process.cpuUsage(before);
	assert.ok(cpuUs < (user + system) / 2, `${cpuUs} of ${user + system} us`);
});

test('a process that is not there is an error', { skip }, async () => {
	const child = spawn(process.execPath, ['-e', '']);
	await once(child, 'exit');
	assert.throws(() => measureTree(() => ({ roots: [child.pid ?? 0] })), /has ended/);
});
