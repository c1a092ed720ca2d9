import assert from 'node:assert/strict';
import type { World } from '@flotilla/simulator';

/** A call that has ended. */
export interface Timed {
	readonly id: string;
	readonly beganMs: number;
	readonly tookMs: number;
	readonly error: Error | undefined;
}

export async function timed(world: World, id: string, call: Promise<unknown>): Promise<Timed> {
	const beganMs = world.nowMs();
	const error = await call.then(
		() => undefined,
		(thrown: Error) => thrown,
	);
	return { id, beganMs, tookMs: world.nowMs() - beganMs, error };
}

/** Begins calls at a steady rate, whether or not earlier ones have ended. Each gets a new id. */
export async function steadyCalls(
	world: World,
	{ forMs, everyMs }: { readonly forMs: number; readonly everyMs: number },
	call: (id: string) => Promise<unknown>,
): Promise<readonly Timed[]> {
	const calls: Promise<Timed>[] = [];
	for (const endMs = world.nowMs() + forMs; world.nowMs() < endMs; await world.sleep(everyMs)) {
		const id = `${world.nowMs()}`;
		calls.push(timed(world, id, call(id)));
	}
	return Promise.all(calls);
}

export function assertPrompt(calls: readonly Timed[], withinMs: number, what: string): void {
	assert.ok(calls.length > 0, `there are no ${what}`);
	for (const { error, tookMs, beganMs } of calls) {
		const call = `of the ${what}, the one at ${Math.round(beganMs)} ms`;
		assert.equal(error, undefined, `${call} failed with ${error?.message}`);
		assert.ok(tookMs <= withinMs, `${call} took ${Math.round(tookMs)} ms`);
	}
}
