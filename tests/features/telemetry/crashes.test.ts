import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { openStore } from '@flotilla/opentelemetry/collector';
import type { Output } from '@flotilla/opentelemetry/queries';
import { RunningCommand } from '../../../packages/cli/src/run/testing-running-command.ts';
import { logBody, postLogs, scratch } from './testing-telemetry.ts';

const collect = (directory: string) =>
	new RunningCommand({ directory }, 'collect', '--data', '.', '--port', '0', '--json');
const started = async (command: RunningCommand): Promise<{ url: string; processId: number }> =>
	JSON.parse(await command.says('stdout', /^.*\n/));

test('kill -9 during writes loses nothing that the collector has acknowledged', async () => {
	using directory = scratch();
	const acknowledged: string[] = [];
	for (const killAt of [40, 130]) {
		await using command = collect(directory.path);
		const { url, processId } = await started(command);
		const send = async (): Promise<never> => {
			for (;;) {
				const text = crypto.randomUUID();
				assert.equal(await postLogs(url, logBody(text)), 200);
				if (acknowledged.push(text) === killAt) process.kill(processId, 'SIGKILL');
			}
		};
		await Promise.all(Array.from({ length: 8 }, () => assert.rejects(send(), TypeError)));
		await command.ended();
		assert.equal(command.stderr, '');
	}
	await using store = await openStore({
		directory: join(directory.path, 'telemetry'),
		readOnly: true,
	});
	const kept = new Set((await store.logs({})).rows.map(({ message }) => message));
	assert.deepEqual(
		acknowledged.filter((text) => !kept.has(text)),
		[],
	);
	using database = new DatabaseSync(join(directory.path, 'telemetry/telemetry.db'));
	assert.equal(database.prepare('pragma integrity_check').get()?.integrity_check, 'ok');
});

const skip = spawnSync('prlimit', ['--version']).status !== 0 && 'needs prlimit';

test('when the disk is full, the collector continues with one warning, and its file stays intact', {
	skip,
}, async () => {
	using directory = scratch();
	await using command = collect(directory.path);
	const { url, processId } = await started(command);
	const token = readFileSync(join(directory.path, 'telemetry/console-token'), 'utf8').trim();
	// OTLP cannot reuse a connection of the console.
	const messages = async (): Promise<string[]> => {
		const response = await fetch(`${url}/api/v1/logs`, {
			headers: { authorization: `Bearer ${token}`, connection: 'close' },
		});
		return ((await response.json()) as Output<'logs'>).rows.map(({ message }) => message);
	};
	assert.equal(await postLogs(url, logBody('before')), 200);
	assert.deepEqual(await messages(), ['before']);
	assert.equal(spawnSync('prlimit', [`--pid=${processId}`, '--fsize=0']).status, 0);
	for (let count = 0; count < 5; count++) assert.equal(await postLogs(url, logBody('after')), 200);
	assert.deepEqual(await messages(), Array(5).fill('after'));
	assert.equal(await command.stop('SIGTERM'), 0);
	assert.equal(command.stderr.match(/stays in memory/g)?.length, 1);
	await using store = await openStore({ directory: join(directory.path, 'telemetry') });
	assert.deepEqual(
		(await store.logs({})).rows.map(({ message }) => message),
		['before'],
	);
});
