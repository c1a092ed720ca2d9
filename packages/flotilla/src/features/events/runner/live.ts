import type { Context } from '../../../context/context.ts';
import { databaseLimits } from '../../../database/limits.ts';
import type { Reader } from '../../../database/session/session.ts';
import type { UnitOfWork } from '../../../work/unit-of-work.ts';
import type { Emitter } from './emitter.ts';

/** Streams the result of `work`, now and after each change, until the reader leaves. */
export async function* live<T>(
	unit: UnitOfWork,
	{ changes, outcomes }: Pick<Emitter, 'changes' | 'outcomes'>,
	context: Context,
	key: string,
	work: (t: Reader) => Promise<T> | T,
): AsyncGenerator<T, void, undefined> {
	const sinceCommand = outcomes.take(context, key);
	using watcher = sinceCommand ?? changes.watch(key, context.principal?.tenant);
	if (sinceCommand) await watcher.wait(databaseLimits.pollIntervalMs, context.cancellation);
	let last: string | undefined;
	while (context.cancellation.reason === undefined) {
		const value = await unit.read(context, work);
		const text = JSON.stringify(value) ?? '';
		if (text !== last) {
			last = text;
			yield value;
		}
		await watcher.wait(databaseLimits.pollIntervalMs, context.cancellation);
	}
}
