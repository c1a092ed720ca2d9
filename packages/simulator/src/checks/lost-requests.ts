import type { Recording } from '../recording/recording.ts';
import {
	type Action,
	type HandlerRun,
	hasEffect,
	hasSucceeded,
	isWritingRequest,
	responseOf,
} from '../recording/records.ts';
import type { Suspicion } from './suspicion.ts';

/** Finds jobs that succeed although their last request has failed, and leave no trace of that. Nothing sends it again. */
export function lostRequests({ runs }: Recording): Suspicion[] {
	return runs.flatMap((run) => {
		const last = run.actions.at(-1);
		if (run.cause?.kind !== 'enqueue' || last?.kind !== 'fetch' || !hasSucceeded(run)) return [];
		const failure = isWritingRequest(last.target) ? failureOf(last) : undefined;
		return failure === undefined || storesFailure(run, last) ? [] : suspicionOf(last, failure);
	});
}

/** Describes a failure that a retry may cure. */
function failureOf(request: Action): string | undefined {
	if (request.end === undefined) return undefined;
	const response = responseOf(request);
	if (response === undefined) return 'failed';
	if (response.ok) return undefined;
	const { status } = response;
	return status >= 500 || status === 429 ? `got the status ${status}` : undefined;
}

function storesFailure({ transactions }: HandlerRun, request: Action): boolean {
	return transactions
		.filter(hasEffect)
		.some(({ statements }) => statements.some(({ order }) => order > request.order));
}

function suspicionOf({ run, target, site }: Action, failure: string): Suspicion {
	return {
		check: 'ignored-condition',
		name: `${run.name} ignores a failed request`,
		summary: `${target} ${failure}, but the job ${run.name} succeeded and stored nothing. So the request is never sent again.`,
		lines: [{ role: 'sent', sites: [site], isOwn: true }],
		remedy: 'Let the job throw, also unless `response.ok`. It is then retried.',
		runs: [run],
		atMs: run.end?.atMs as number,
	};
}
