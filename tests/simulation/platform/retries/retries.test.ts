import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { Source } from './app.ts';

const app = import.meta.resolve('./app.ts');

/**
 * Accepts the errors of the app, and reports the kind of work of each. The simulator checks one error for each
 * attempt. Runs of a handler are no measure: an attempt may run its transaction twice.
 */
function failedAttempts(onAttempt: (kind: string) => void): RegExp {
	const pattern = /the (\w+) fails on purpose/;
	return Object.assign(new RegExp(pattern), {
		[Symbol.search](text: string): number {
			const [, kind] = pattern.exec(text) ?? [];
			if (kind !== undefined) onAttempt(kind);
			return text.search(pattern);
		},
	});
}

async function delaysOf(seed: number, instances: 'one process' | 2) {
	const times: Record<string, number[]> = {};
	let nowMs = (): number => 0;
	const expected = failedAttempts((kind) => {
		times[kind] = [...(times[kind] ?? []), nowMs()];
	});
	const options = { seed, faults: 'none', instances, expectedErrors: [expected] } as const;
	const { failures } = await simulate(app, options, async (world) => {
		nowMs = () => world.nowMs();
		await world.client(Source).submit();
		await world.sleep(90_000);
		const machines = new Set(['source', 'worker'].flatMap((one) => world.instances(one)));
		for (const machine of machines) world.faults.stop(machine);
		await world.sleep(50_000);
	});
	assert.deepEqual(failures, []);
	return (kind: string): number[] => {
		const own = times[kind] ?? [];
		return own.slice(1).map((ms, index) => Math.round((ms - (own[index] ?? 0)) / 1_000));
	};
}

for (const instances of ['one process', 2] as const) {
	test(`every kind of work follows its retry policy, and stays failed after a restart (instances: ${instances})`, async () => {
		for (const seed of [1, 2]) {
			const delays = await delaysOf(seed, instances);
			for (const kind of ['job', 'schedule', 'step', 'subscriber', 'projection']) {
				assert.deepEqual(delays(kind), [3, 6, 10], `${kind}, seed ${seed}`);
			}
		}
	});
}
