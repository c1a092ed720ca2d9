import { lastingAddress } from '../../../context/identity.ts';
import { errorTable } from '../../../errors/error-table.ts';
import { isFlotillaError } from '../../../errors/flotilla-error.ts';
import { isOfOneItem } from '../../../errors/one-item.ts';
import type { Limits } from '../../../limits.ts';
import {
	crashDelayMs,
	type Failures,
	type RetryPolicy,
	retryDelayMs,
	withDefaults,
} from '../../../work/retry-policy.ts';
import type { RetryPolicies } from './event-messages.ts';

/** The retry policies of one subscribing service, and the limits that complete them. */
export interface DeliveryRetries {
	readonly policies: RetryPolicies;
	readonly limits: Limits;
}

/** Whether an error says nothing about the event: any other one would fail, too. */
export function isOutage(error: unknown): boolean {
	if (!isFlotillaError(error) || error.code === 'FLOTILLA_NOT_LISTENING') return false;
	return errorTable[error.code].status === 503 && !isOfOneItem(error);
}

/** The delay until an event is delivered again; `undefined` if it has failed. */
export function deliveryDelayMs(
	{ policies, limits }: DeliveryRetries,
	{ event, attempts, error }: Failures & { readonly event: string },
	random: () => number,
): number | undefined {
	// During a rollout, an event waits for the version that subscribes to it.
	const counted = isFlotillaError(error, 'FLOTILLA_NOT_LISTENING') ? 0 : attempts;
	return retryDelayMs(
		completed(policies[lastingAddress(event)], limits),
		{ attempts, counted, error },
		random,
	);
}

/** The longest delay that `deliveryDelayMs` returns. */
export function longestDelayMs({ policies, limits }: DeliveryRetries): number {
	const all = [undefined, ...Object.values(policies)].map((policy) => completed(policy, limits));
	return Math.max(crashDelayMs(limits.workCrashes - 1), ...all.map(({ maxDelayMs }) => maxDelayMs));
}

function completed(policy: RetryPolicy | undefined, limits: Limits): Required<RetryPolicy> {
	return withDefaults(policy, {
		maxAttempts: limits.subscriberAttempts,
		initialDelayMs: 100,
		maxDelayMs: limits.subscriberBackoffMaxMs,
		jitter: 1,
	});
}
