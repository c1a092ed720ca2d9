import assert from 'node:assert/strict';
import { appendFileSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ManualClock } from '../call/testing-manual-clock.ts';
import { nodeHost } from '../node/node-host.ts';
import { runLimits } from './limits.ts';
import { Suspects } from './suspects.ts';

const endless = () => new Promise(() => {});

/** A data folder after a kill. Each start follows another kill. */
async function killed() {
	const folder = mkdtempDisposableSync(join(tmpdir(), 'flotilla-suspects-'));
	const host = { disk: nodeHost().disk, clock: new ManualClock() };
	const start = async (): Promise<Suspects> => {
		const suspects = await Suspects.read(host, folder.path);
		suspects.start();
		return suspects;
	};
	assert.equal((await start()).isWatching, false);
	/** Begins the works in a new process, and returns the seconds for which each pauses. */
	const pauses = async (...works: readonly string[]): Promise<readonly number[]> => {
		const suspects = await start();
		return works.map((work) => {
			try {
				void suspects.run(work, endless);
				return 0;
			} catch (error) {
				return Number(/pauses for (\d+) s/.exec(String(error))?.[1]);
			}
		});
	};
	const file = join(folder.path, 'running.txt');
	return { start, pauses, file, clock: host.clock, [Symbol.dispose]: folder.remove };
}

test('the pauses of work that keeps ending its process grow to an hour, and outlast other kills', async () => {
	using world = await killed();
	const { pauses, clock } = world;
	assert.deepEqual(await pauses('poison'), [0]);
	for (const seconds of [2, 8, 32, 128, 512, 2_048, 3_600, 3_600]) {
		assert.deepEqual(await pauses('poison'), [0]);
		assert.deepEqual(await pauses('poison'), [seconds]);
		clock.advance(seconds * 1_000 - 1);
		assert.deepEqual(await pauses('poison'), [seconds]);
		clock.advance(1);
	}
});

test('a kill pauses one work, and the end of a work clears it', async () => {
	using world = await killed();
	const { pauses, start, clock } = world;
	await pauses('poison', 'innocent');
	await pauses('poison', 'innocent');
	assert.deepEqual(await pauses('poison', 'innocent', 'new'), [0, 2, 0]);
	clock.advance(2_000);
	assert.deepEqual(await pauses('poison', 'new'), [2, 0]);
	await (await start()).run('innocent', () => {});
	await pauses('innocent');
	assert.deepEqual(await pauses('innocent'), [0]);
});

test('a process watches its first work and its suspects, and after a clean stop nothing', async () => {
	using world = await killed();
	const { pauses, start, file } = world;
	await pauses('poison');
	const suspects = await start();
	for (let count = 0; count < runLimits.crashWorkWatched; count++)
		await suspects.run('early', () => {});
	const before = readFileSync(file, 'utf8');
	void suspects.run('late', endless);
	assert.equal(readFileSync(file, 'utf8'), before);
	void suspects.run('poison', endless);
	appendFileSync(file, '["torn');
	assert.deepEqual(await pauses('poison'), [2]);
	await suspects.close();
	assert.equal((await start()).isWatching, false);
});
