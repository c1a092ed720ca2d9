import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import { flotilla, inDirectory } from '../sim/testing-command.ts';

const Studio = contract('studio', {
	version: 1,
	commands: { order: {}, convert: { idempotent: true, concurrency: 3, timeoutMs: 600_000 } },
});

test('an operator pauses a lane, resumes it, and sees the progress of its job', async () => {
	await inDirectory({}, async (directory) => {
		const jobs = async (...args: readonly string[]) =>
			(await flotilla(directory, 'jobs', ...args)).stdout;
		const finish = Promise.withResolvers<void>();
		const studio = service(Studio, { needs: { studio: Studio }, migrations: [] }, ({ tx }) => ({
			commands: {
				order: () => tx((t) => t.enqueue.studio.convert()),
				convert: (_, { heartbeat }) => {
					heartbeat({ frames: 40 });
					return finish.promise;
				},
			},
		}));
		await using fleet = await run(app('shop', [studio]), {
			dataDir: join(directory, '.flotilla/shop'),
			logLevel: 'error',
		});
		using _ = { [Symbol.dispose]: finish.resolve };
		assert.match(
			await jobs('pause', 'studio.convert'),
			/^studio starts no more jobs of studio@1\/convert/,
		);
		await fleet.client(Studio).order();
		assert.match(await jobs('lanes'), /^studio@1\/convert +studio +paused +0 +3/m);
		await jobs('resume', 'studio.convert');
		while (!(await jobs('list')).includes('running: {"frames":40}'));
		const unknown = await flotilla(directory, 'jobs', 'pause', 'studio.convret');
		assert.match(unknown.stderr, /No service here enqueues or schedules 'studio.convret'/);
	});
});
