import { sleep } from '../../call/sleep.ts';
import { type Cancellation, unlessCancelled } from '../../context/cancellation.ts';
import type { Clock } from '../../host/clock.ts';
import { isTransient } from './followed-log.ts';
import { streamingLimits } from './limits.ts';

/** Repeats a request while its service is unavailable, until the caller cancels. */
export async function retryWhileUnavailable<T>(
	{ clock, cancellation }: { readonly clock: Clock; readonly cancellation: Cancellation },
	request: () => Promise<T>,
): Promise<T> {
	while (cancellation.reason === undefined) {
		try {
			return await unlessCancelled(cancellation, request());
		} catch (error) {
			if (!isTransient(error)) throw error;
		}
		await sleep(clock, streamingLimits.backoffMaxMs, cancellation);
	}
	throw cancellation.reason;
}
