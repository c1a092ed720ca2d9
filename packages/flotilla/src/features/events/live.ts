import type { Context } from '../../context/context.ts';
import { databaseLimits } from '../../database/limits.ts';
import type { Reader } from '../../database/session.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import type { ChangeSignal } from './change-signal.ts';

/** Streams the result of `work`, now and after each change, until the reader leaves. */
export async function* live<T>(
	unit: UnitOfWork,
	signal: ChangeSignal,
	context: Context,
	key: string,
	work: (t: Reader) => Promise<T> | T,
): AsyncGenerator<T, void, undefined> {
	using watcher = signal.watch(key);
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
