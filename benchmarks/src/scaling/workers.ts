import assert from 'node:assert/strict';
import { pathOf, report, serve } from './commands.ts';

const CALLERS = 16;

/** Compares `cpus: 2` with `cpus: 1` on a service that only computes. */
export async function workers(): Promise<void> {
	const [one, two] = [await callsPerSecond(1), await callsPerSecond(2)];
	report({ callsPerSecond: { one, two }, ratio: two / one }, two / one >= 1.6);
}

async function callsPerSecond(cpus: number): Promise<number> {
	await using app = await serve('run', pathOf('hashing-app.ts'), '--cpus', `${cpus}`);
	const during = async (ms: number): Promise<number> => {
		const startMs = performance.now();
		let calls = 0;
		const keepCalling = async (): Promise<void> => {
			for (; performance.now() < startMs + ms; calls++) {
				assert.match(await (await fetch(`${app.url}/v1/one`)).text(), /rounds/);
			}
		};
		await Promise.all(Array.from({ length: CALLERS }, keepCalling));
		return Math.round((calls * 1_000) / (performance.now() - startMs));
	};
	await during(3_000);
	return await during(10_000);
}
