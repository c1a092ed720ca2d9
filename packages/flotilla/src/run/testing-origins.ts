import type { InvokeOptions } from '../call/call-context.ts';
import type { Operation } from '../contract/compile-operations.ts';
import type { Contract } from '../contract/contract.ts';
import type { Clock } from '../host/clock.ts';
import type { Fleet } from './fleet.ts';

/** Calls a command with options that only the platform sets, such as `origin`. */
export function invokeAsPlatform(
	fleet: Fleet,
	[{ operations }, name]: readonly [Contract, string],
	input: unknown,
	options: InvokeOptions,
): Promise<unknown> {
	const caller = { peer: 'test', ...options } as never;
	return fleet.invoke(operations.get(name) as Operation, input, caller);
}

/** The options with which the platform repeats a call that came without a key now. */
export function madeNow(clock: Pick<Clock, 'wallMs'>): InvokeOptions {
	const atMs = Math.floor(clock.wallMs());
	return { idempotencyKey: `flotilla:fresh:${atMs}`, origin: { kind: 'client', atMs } };
}
