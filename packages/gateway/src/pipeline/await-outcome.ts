import {
	type HttpOperation,
	isPending,
	knownFields,
	type Operation,
	OutcomeAdmission,
} from 'flotilla/internal';
import type { CallOrigin, Fleet } from 'flotilla/run';
import { fixedLimits } from '../limits.ts';
import { withTimeout } from '../with-timeout.ts';

/** How the gateway waits for the outcome of a command, from its contract. */
export interface OutcomeWait {
	readonly condition: NonNullable<HttpOperation['awaitOutcome']>;
	/** The streaming query that returns newer results. */
	readonly watch: Operation;
	/** Holds new requests back while the work behind the outcomes falls behind. */
	readonly admission: OutcomeAdmission;
}

/** The commands whose outcome the gateway waits for. */
export function outcomeWaitsOf(fleet: Fleet): ReadonlyMap<Operation, OutcomeWait> {
	const waits = new Map<Operation, OutcomeWait>();
	for (const { operations } of fleet.contracts) {
		for (const operation of operations.values()) {
			const condition = operation.http?.awaitOutcome;
			const watch = condition && operations.get(condition.watch);
			if (!condition || !watch) continue;
			const admission = new OutcomeAdmission(fleet, operation.address);
			waits.set(operation, { condition, watch, admission });
		}
	}
	return waits;
}

/**
 * Follows the result of a command until it is final, for at most `waitMs`. Returns the newest result.
 *
 * Reads the current state once even if `waitMs` is 0: the result may come from an idempotency record,
 * and the state may have changed since. If the streaming query fails, returns the last known result.
 *
 * @param waitMs 0 to 30_000.
 */
export async function awaitOutcome(
	fleet: Fleet,
	{ condition, watch }: OutcomeWait,
	response: unknown,
	caller: CallOrigin,
	waitMs: number,
): Promise<unknown> {
	const { clock } = fleet.host;
	let latest = response;
	if (!isPending(latest, condition.while)) return latest;
	const endMs = clock.monotonicMs() + waitMs;
	try {
		// `followsCommand` skips the query's first read. A change without an event then shows only at its next poll, which a short wait would miss.
		const followsCommand = waitMs >= 2 * fixedLimits.currentStateMs;
		const origin = { ...caller, followsCommand, readsWhile: condition.while };
		const values = fleet.stream(watch, inputOf(watch, response), origin)[Symbol.asyncIterator]();
		try {
			let leftMs = Math.max(waitMs, fixedLimits.currentStateMs);
			do {
				const next = await withTimeout(clock, leftMs, values.next());
				if (next === undefined || next.done) break;
				latest = next.value;
				leftMs = endMs - clock.monotonicMs();
			} while (leftMs > 0 && isPending(latest, condition.while));
		} finally {
			// Not awaited: it may take as long as the next value.
			values.return?.().catch(() => {});
		}
	} catch (error) {
		const fields = { name: watch.address, error: error instanceof Error ? error.message : '' };
		fleet.telemetry.log('debug', 'waiting for an outcome failed', fields, caller.trace);
	}
	return latest;
}

/** The fields of the result that the streaming query takes as input. */
function inputOf(watch: Operation, response: unknown): unknown {
	if (watch.input === undefined) return undefined;
	const given = response as Record<string, unknown>;
	const names = [...knownFields(watch.input.json).keys()].filter((name) => name in given);
	return Object.fromEntries(names.map((name) => [name, given[name]]));
}
