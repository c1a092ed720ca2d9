// Takes a lock, stops itself with SIGSTOP, and writes when it resumes: behind a fence, and without one.
import { writeSync } from 'node:fs';
import { optionsOf, startInstance } from './testing-instance.ts';
import { retry } from './testing-servers.ts';

await using instance = await startInstance(optionsOf(JSON.parse(process.argv[2] as string)));
await instance.act(async ({ lock }) => {
	await using held = await retry(() => lock('stopped', { ttlMs: 3_000 }));
	writeSync(1, `${held.token}\n`);
	process.kill(process.pid, 'SIGSTOP');
	const rejection = await retry(() =>
		instance.write('late, fenced', held).catch((error) => {
			if (error.code !== 'FLOTILLA_LOCK_LOST') throw error;
			return error.effect;
		}),
	);
	await retry(() => instance.write('late, not fenced'));
	writeSync(1, `effect ${rejection}, aborted ${held.signal.aborted}\n`);
});
