import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { blockingWindow } from './scenario.ts';

test('a transaction whose coordinator dies after the last vote blocks its rows until that is back', async () => {
	const { report, crashedMs, restartedMs, bobRespondedMs, adaRespondedMs } = await blockingWindow();
	assert.deepEqual(report.failures, []);
	assert.ok(bobRespondedMs - crashedMs < 1_000, 'other rows are free');
	assert.ok(adaRespondedMs > restartedMs, 'the rows of the transaction are not');
	assert.ok(adaRespondedMs - restartedMs < 5_000, 'the participants ask as soon as it is back');
	const warned = report.logs.filter(({ message }) => message.includes('is in doubt'));
	assert.deepEqual(warned.map(({ machine }) => machine).sort(), ['dollars-1', 'euros-1']);
});

test('the picture of the documents can be drawn again', async () => {
	const directory = await mkdtemp(join(tmpdir(), 'blocking-window-'));
	try {
		const drawn = join(directory, 'picture.svg');
		const script = fileURLToPath(new URL('./picture.ts', import.meta.url));
		await promisify(execFile)(process.execPath, [...process.execArgv, script, drawn]);
		const picture = await readFile(drawn, 'utf8');
		for (const text of ['both have voted', 'abort prepared', 'accounts are free']) {
			assert.ok(picture.includes(text), text);
		}
	} finally {
		await rm(directory, { recursive: true });
	}
});
