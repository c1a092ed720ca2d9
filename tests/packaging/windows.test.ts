// Node's own checks read `process.platform`, so a process can take the paths of Windows here. That is no run on Windows.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { environmentOf } from './commands.ts';

const packages = new URL('../../packages/', import.meta.url);
const asWindows = "Object.defineProperty(process, 'platform', { value: 'win32' });";

async function node(args: readonly string[], env = process.env): Promise<string> {
	return (await promisify(execFile)(process.execPath, args, { env })).stdout;
}

test('the command of a checkout starts without execve', async () => {
	const once = `if (!process.env.IS_SECOND) { process.env.IS_SECOND = '1'; ${asWindows} }`;
	const launcher = join(import.meta.dirname, '../../packages/flotilla/bin/flotilla.js');
	const args = ['--import', `data:text/javascript,${encodeURIComponent(once)}`, launcher];
	assert.match(await node([...args, '--version'], environmentOf(process.execPath)), /\d+\.\d+/);
});

test('a supervisor asks its child to stop without a signal', async () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-windows-'));
	const files = {
		'child.ts': `
			import { endAfterParent } from '${packages}server/src/up/orphan-watch.ts';
			endAfterParent();
			const alive = setInterval(() => {}, 1_000);
			process.on('SIGTERM', () => { console.log('drained, connected:', process.connected); clearInterval(alive); });
			process.send('ready');`,
		'parent.ts': `
			import { AppChild } from '${packages}server/src/up/child-process.ts';
			const ready = Promise.withResolvers();
			const entry = new URL('./child', import.meta.url);
			const child = new AppChild({ entry, request: {}, onMessage: ready.resolve, onErrorOutput: console.log });
			await ready.promise;
			${asWindows}
			await child.stop('SIGTERM', 60_000);
			console.log('code:', (await child.ended).code);`,
		'package.json': '{ "type": "module" }',
	};
	for (const [name, text] of Object.entries(files)) writeFileSync(join(directory.path, name), text);
	const output = await node(['--conditions=flotilla-src', join(directory.path, 'parent.ts')]);
	assert.equal(output, 'drained, connected: false\ncode: 0\n');
});
