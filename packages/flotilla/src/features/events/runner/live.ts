import { CallContext } from '../../../call/call-context.ts';
import type { Context } from '../../../context/context.ts';
import { databaseLimits } from '../../../database/limits.ts';
import type { Reader } from '../../../database/session/session.ts';
import type { UnitOfWork } from '../../../work/unit-of-work.ts';
import type { Emitter } from './emitter.ts';

/** Streams the result of `work`, now and after each change, until the reader leaves. */
export async function* live<T>(
	unit: UnitOfWork,
	{ changes, outcomes, streams }: Pick<Emitter, 'changes' | 'outcomes' | 'streams'>,
	context: Context,
	key: string,
	work: (t: Reader) => Promise<T> | T,
): AsyncGenerator<T, void, undefined> {
	const sinceCommand = outcomes.take(context, key);
	using watcher = sinceCommand ?? changes.watch(key, context.principal?.tenant);
	// The wait for an outcome is short, and work is in flight, so it polls by itself.
	const isAwaited = context instanceof CallContext && context.followsCommand;
	using _open = isAwaited ? undefined : streams.add(watcher);
	const timeoutMs = isAwaited ? databaseLimits.pollIntervalMs : Infinity;
	const mayLag = !isAwaited && (context.consistency ?? 'strong') !== 'strong';
	if (sinceCommand) await watcher.wait(timeoutMs, context.cancellation);
	let last: string | undefined;
	let hasChanged = true;
	while (context.cancellation.reason === undefined) {
		if (mayLag && hasChanged) streams.lagging?.add(watcher);
		const value = await unit.read(context, work);
		const text = JSON.stringify(value) ?? '';
		if (text !== last) {
			last = text;
			yield value;
		}
		hasChanged = await watcher.wait(timeoutMs, context.cancellation);
	}
}
