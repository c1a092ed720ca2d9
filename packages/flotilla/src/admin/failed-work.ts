import type { Telemetry } from '../telemetry/telemetry.ts';

/** The kinds of durable work. All of them share `RetryPolicy`, `AttemptLog` and `FailedWork`. */
export type WorkKind = 'event' | 'job' | 'saga' | 'projection' | 'connector';

/** Durable work whose last attempt has failed. */
export interface FailedWork {
	readonly kind: WorkKind;
	/** Identifies it among the work of its kind in one service. */
	readonly id: string;
	/** The address of its command or event, or the name of its projection or topic. */
	readonly name: string;
	/** `retrying`: another attempt is scheduled. `failed`: it waits until an operator retries or discards it. */
	readonly state: 'retrying' | 'failed';
	/** The number of consecutive failed attempts. */
	readonly attempts: number;
	/** The error of the last one. */
	readonly error: string;
	/** The time of the next attempt in milliseconds since 1970, if it is known. */
	readonly nextAttemptAtMs?: number | undefined;
}

const subjects: Readonly<Record<WorkKind, string>> = {
	event: 'the delivery of an event',
	job: 'a job',
	saga: 'a saga',
	projection: 'a projection',
	connector: 'a message of a connector',
};

/** Logs and counts a failure, in the same words and fields for every kind of work. */
export function reportFailure(
	telemetry: Telemetry,
	service: string,
	{
		kind,
		id,
		name,
		state,
		attempts,
		error,
	}: Omit<FailedWork, 'error'> & { readonly error?: string },
): void {
	const help = 'Failed attempts of durable work, by whether another one follows.';
	telemetry.metrics.counter('flotilla.work.failures', help, { service, kind, state }).value++;
	const fields = { service, kind, id, name, attempts, error };
	if (state === 'retrying') {
		// A projection makes no progress at all until it is past the event.
		const level = kind === 'projection' ? 'error' : 'warn';
		telemetry.log(level, `${subjects[kind]} failed and will be retried`, fields);
		return;
	}
	const remedy = 'Fix the cause, then run `flotilla work retry`.';
	telemetry.log('error', `${subjects[kind]} failed and will not be retried`, { ...fields, remedy });
}
