import { CallContext } from '../../../call/call-context.ts';
import type { Context } from '../../../context/context.ts';
import { givenId, storedId } from '../../../context/tenant-ids.ts';
import { InFlight } from '../../../host/in-flight.ts';
import { eventLimits } from '../limits.ts';
import type { LogEvent } from '../model/event.ts';
import type { ChangeSignal } from './change-signal.ts';
import type { Watcher } from './watcher.ts';

/**
 * Watches the ordering key of a command with `awaitOutcome` from its commit on. The gateway has the result of that
 * command, so the live query that it opens next need not read the same state again.
 */
export class AwaitedOutcomes {
	readonly #changes: ChangeSignal;
	/** By trace id and ordering key, the oldest first. */
	readonly #watchers = new InFlight<string, Watcher>();

	constructor(changes: ChangeSignal) {
		this.#changes = changes;
	}

	/** Called after a commit has signalled its changes. */
	committed(context: Context, [first]: readonly LogEvent[]): void {
		if (first === undefined || !(context instanceof CallContext)) return;
		if (context.operation.http?.awaitOutcome === undefined) return;
		const key = givenId(first.orderingKey);
		const name = nameOf(context, key);
		// An earlier command of the same trace has a watcher that this commit has woken.
		if (this.#watchers.has(name)) return;
		this.#watchers.set(name, this.#changes.watch(key, context.principal?.tenant));
		if (this.#watchers.size > eventLimits.awaitedOutcomes) {
			this.#remove(this.#watchers.oldestKey as string)?.close();
		}
	}

	/** Returns the watcher that began at the commit of the command which a call follows, if there is one. Close it. */
	take(context: Context, key: string): Watcher | undefined {
		if (!(context instanceof CallContext && context.followsCommand)) return undefined;
		return this.#remove(nameOf(context, key));
	}

	#remove(name: string): Watcher | undefined {
		const watcher = this.#watchers.get(name);
		this.#watchers.delete(name);
		return watcher;
	}
}

function nameOf({ trace, principal }: Context, key: string): string {
	return `${trace.traceId} ${storedId(principal?.tenant, key)}`;
}
