// Preloaded into each process of a shop. At each SIGUSR2 it appends a line with the function calls since the last one.
import { appendFileSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';

if (isMainThread) {
	const session = new Session();
	session.connect();
	await session.post('Profiler.enable');
	await session.post('Profiler.startPreciseCoverage', { callCount: true });
	process.on('SIGUSR2', async () => {
		const { result } = await session.post('Profiler.takePreciseCoverage');
		// Callbacks would count as calls in the next report.
		let calls = 0;
		for (const { functions } of result)
			for (const { ranges } of functions) calls += ranges[0]?.count ?? 0;
		appendFileSync(
			join(process.env.BENCH_CALLS_DIRECTORY ?? '', String(process.pid)),
			`${calls}\n`,
		);
	});
}
