import { linesOf } from '../../recording/call-site.ts';
import type { Recording } from '../../recording/recording.ts';
import {
	type Action,
	type HandlerRun,
	hasSucceeded,
	isCompensation,
	isFailedRequest,
	isWritingRequest,
	outermostOf,
	responseOf,
	writesOf,
} from '../../recording/records.ts';
import { isQuantity, isState, scalarsIn } from '../../recording/values.ts';
import type { Suspicion } from '../suspicion.ts';

/** Finds jobs and compensations that succeed although a request has failed, and leave no trace of that. Nothing sends it again. */
export function lostRequests({ runs }: Recording): Suspicion[] {
	const jobs = runs.filter(
		(run) => hasSucceeded(run) && (run.cause?.kind === 'enqueue' || isLastResort(run)),
	);
	return [...Map.groupBy(jobs, ({ name }) => name).values()].flatMap((alike) => {
		const failed = alike.flatMap(({ actions }) => actions.filter(isGivenUp));
		if (failed.length === 0) return [];
		const successes = alike
			.flatMap(({ actions }) => (actions.some(isFailedRequest) ? [] : actions))
			.filter(({ kind, target }) => kind === 'fetch' && isWritingRequest(target));
		const usual = new Set(['', ...successes.map(aftermathOf)]);
		return failed
			.filter((request) => usual.has(aftermathOf(request)) && !isOfPackage(request.run))
			.map(suspicionOf);
	});
}

/** The app can neither change nor dismiss the handler of an installed service, such as that of webhooks. */
function isOfPackage({ transactions, actions }: HandlerRun): boolean {
	// The stack of a library's request may lack the app, but that of a transaction does not.
	const sites = [...transactions, ...actions].map(({ site }) => site);
	return transactions.length > 0 && sites.every((site) => linesOf(site).length === 0);
}

/** Nobody reads the result of a compensation itself. A command that it calls may report a failure in its result. */
function isLastResort(run: HandlerRun): boolean {
	const { end, kind } = run;
	const hasResult = end !== undefined && 'result' in end && end.result !== undefined;
	return isCompensation(run) && (kind === 'step' || outermostOf(run) === run || !hasResult);
}

/** Whether a request has failed, and its job has tried neither that again, nor another server. */
function isGivenUp(request: Action): boolean {
	const { run, target, order } = request;
	if (!isFailedRequest(request) || !isWritingRequest(target)) return false;
	if (run.cause?.kind !== 'enqueue' && isSideline(request)) return false;
	const isNextOfLoop = (later: Action): boolean =>
		later.kind === 'fetch' && later.target !== target && hostOf(later) === hostOf(request);
	return run.actions.every(
		(one) => one.order <= order || one.kind !== 'fetch' || isNextOfLoop(one),
	);
}

/** A compensation must not depend on a notice of what it has undone. */
function isSideline({ run, order }: Action): boolean {
	const isEarlier = (one: Action): boolean =>
		one.kind === 'fetch' &&
		one.order < order &&
		isWritingRequest(one.target) &&
		!isFailedRequest(one);
	return run.actions.some(isEarlier);
}

function hostOf({ target }: Action): string | undefined {
	return target.split('/', 3)[2];
}

/** Describes what a job has written and done after a request, without ids and times. Empty if that is nothing. */
function aftermathOf({ run, order }: Action): string {
	const writes = run.transactions
		.flatMap(writesOf)
		.filter((one) => one.order > order)
		.map(({ original, statement }) => [
			original.strings,
			statement.values.map((value) => (isState(value) || isQuantity(value) ? value : '')),
		]);
	const actions = run.actions
		.filter((one) => one.order > order && one.kind !== 'fetch')
		.map(({ kind, target, input }) => [kind, target, scalarsIn(input).filter(isState)]);
	return [...writes, ...actions].map((one) => JSON.stringify(one)).join();
}

function suspicionOf(request: Action): Suspicion {
	const { run, target, site } = request;
	const status = responseOf(request)?.status;
	const work = run.cause?.kind === 'enqueue' ? 'job' : 'compensation';
	const failure = status === undefined ? 'failed' : `got the status ${status}`;
	return {
		check: 'ignored-condition',
		name: `${run.name} ignores a failed request`,
		summary: `${target} ${failure}, but the ${work} ${run.name} succeeded and stored nothing about that. So the request is never sent again.`,
		lines: [{ role: 'sent', sites: [site], isOwn: true }],
		remedy: `Let the ${work} throw if \`fetch\` rejects or \`response.ok\` is false. It is then retried.`,
		runs: [run],
		atMs: run.end?.atMs as number,
	};
}
