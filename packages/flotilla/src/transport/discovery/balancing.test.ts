import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import type { RandomSource } from '../../host/random.ts';
import { type Endpoint, staticRegistry } from '../../host/registry.ts';
import { defaultLimits } from '../../limits.ts';
import { StallWatch } from '../stall-watch.ts';
import { CalledService } from './called-service.ts';
import type { Target } from './target.ts';

/**
 * Runs callers for 10 virtual seconds against instances with the given latencies. Like real ones, each instance responds to its
 * first call late, and stalls for up to 200 ms now and then.
 *
 * @returns The share of the calls that each instance got.
 */
function shares(latenciesMs: readonly number[], callers: number, seed: number): readonly number[] {
	const clock = new ManualClock();
	let state = seed * 7_919;
	const next = (): number => {
		state = (state * 48_271) % 0x7fff_ffff;
		return state / 0x7fff_ffff;
	};
	const serves = new Set(['echo@1']);
	const stallWatch = new StallWatch(clock, () => {});
	const instances = latenciesMs.map((ms) => ({
		ms,
		serves,
		stallWatch,
		inFlight: 0,
		calls: 0,
		awakeMs: 0,
	}));
	const to = (endpoint: Endpoint) => ({
		endpoint,
		connection: instances[endpoint.port],
		connectedAtMs: 0,
	});
	const service = new CalledService(
		'echo@1',
		{ concurrency: defaultLimits.callsPerService },
		{
			host: { clock, random: { next } as RandomSource },
			registry: staticRegistry({ echo: instances.map((_, port) => ({ host: 'echo', port })) }),
			links: { to } as never,
			zone: undefined,
		},
	);
	let calls = 0;
	const call = (): void => {
		const nowMs = clock.monotonicMs();
		const target = service.choose() as Target;
		const instance = instances[target.link.endpoint.port] ?? assert.fail();
		const end = target.begin(nowMs);
		if (instance.calls++ === 0 || next() < 0.004 / callers) instance.awakeMs = nowMs + 200 * next();
		instance.inFlight++;
		calls++;
		clock.setTimer(Math.max(0, instance.awakeMs - nowMs) + instance.ms + 2 * next(), () => {
			instance.inFlight--;
			end('succeeded', clock.monotonicMs());
			call();
		});
	};
	for (let caller = 0; caller < callers; caller++) call();
	clock.advance(10_000);
	return instances.map((instance) => instance.calls / calls);
}

for (const callers of [4, 16]) {
	test(`an instance that is ten times slower stays out of the 99th percentile of ${callers} callers`, () => {
		const slow = [1, 2, 3, 4, 5].map((seed) => shares([50, 5, 5, 5], callers, seed)[0] ?? 1);
		assert.ok(Math.max(...slow) < 0.01, `it got ${slow} of the calls`);
	});

	test(`an instance that stalled for a moment gets its share of ${callers} callers again`, () => {
		const least = [1, 2, 3].map((seed) => Math.min(...shares([5, 5, 5, 5], callers, seed)));
		assert.ok(Math.min(...least) > 0.1, `one got ${least} of the calls`);
	});
}
