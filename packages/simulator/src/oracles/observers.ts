// The part of an outcome that callers and external servers have seen, beside the rows.
import { runOutside } from '../kernel/kernel.ts';
import { linesOf } from '../recording/call-site.ts';
import { type Action, isCompensation, mayHaveEffect } from '../recording/records.ts';
import { nameOfRequest, type ReferenceRequest } from './counterexample.ts';
import type { Difference } from './difference.ts';
import {
	cellsOf,
	type Facts,
	factsOfReply,
	fieldOf,
	leavesOf,
	sharedIdsIn,
	type VolatileFields,
} from './facts.ts';
import type { Execution, Sent } from './reference-run.ts';

/** For each request, the facts of its result. A rejection has none, because another request may cause any of them. */
export function factsOfResults({ replies, requests, originMs }: Execution): readonly Facts[] {
	return replies.map((reply, number) =>
		reply.status === 'succeeds'
			? factsOfReply(nameOfRequest(requests[number] as ReferenceRequest), reply, originMs)
			: new Map(),
	);
}

/**
 * Judges a handler that was paused after its read, and has left the same rows as some references.
 *
 * @param references All of them, the serial orders first.
 */
export function observedRaceIn(
	execution: Execution,
	parts: {
		readonly reader: Difference['run'];
		readonly references: readonly Execution[];
		readonly alike: readonly Execution[];
		readonly volatile: VolatileFields;
	},
): Difference | undefined {
	const { reader, references, alike, volatile } = parts;
	if (alike.some((other) => looksAlike(execution, other, volatile))) return undefined;
	const kind = 'stale read';
	const found = { kind, execution, references, run: reader, fields: [], isSeen: true } as const;
	const lines = new Set(references.flatMap(({ sent }) => sent.map(lineOf)));
	// A request that no reference makes may be a refund.
	if (execution.runs.some(isCompensation) || execution.sent.some((one) => !lines.has(lineOf(one))))
		return { ...found, excuse: 'compensation' };
	const hasSameEffects = alike.some((other) => haveSameKeys(execution, other));
	return reader.kind === 'command' && hasSameEffects && hasNoticed(execution, references, volatile)
		? undefined
		: found;
}

/** Whether two executions have given the same results, and have asked external servers for the same effects. */
export function looksAlike(left: Execution, right: Execution, volatile: VolatileFields): boolean {
	return (
		haveSameResults(left, right, volatile) &&
		volatile.areEqual(idsOf(left), idsOf(right)) &&
		haveSameKeys(left, right)
	);
}

export function haveSameResults(
	left: Execution,
	right: Execution,
	volatile: VolatileFields,
): boolean {
	const others = factsOfResults(right);
	return factsOfResults(left).every((facts, number) =>
		volatile.areEqual(facts, others[number] as Facts),
	);
}

/** Whether a crash has kept a request from its server for good. */
export function hasLostRequest(crashed: Execution, alone: Execution): boolean {
	const kindsOf = ({ sent }: Execution): ReadonlySet<string> => new Set(sent.map(kindOf));
	return !kindsOf(alone).isSubsetOf(kindsOf(crashed));
}

/** Finds a request that a retry has sent under another idempotency key. */
export function repeatedRequestIn(crashed: Execution, alone: Execution): Action | undefined {
	const countOf = ({ sent }: Execution, kind: string): number =>
		keysOf(sent.filter((one) => kindOf(one) === kind)).size;
	return crashed.sent.filter(hasKey).find((one) => {
		const usual = countOf(alone, kindOf(one));
		return usual > 0 && countOf(crashed, kindOf(one)) > usual;
	})?.action;
}

/** Each idempotency key asks for one effect. A request without one may be a search. */
export function hasKey({ action }: Sent): boolean {
	return action.options !== undefined && mayHaveEffect(action.target);
}

/** Whether a server without a double could have declined one of two requests that never both reach it in a reference. */
export function mayBeArbitrated(execution: Execution, references: readonly Execution[]): boolean {
	const haveBothAsked = ({ sent }: Execution): boolean => {
		const blind = sent.filter(({ action }) => action.isGuessed && action.options === undefined);
		return new Set(blind.map(({ request }) => request)).size > 1;
	};
	return haveBothAsked(execution) && !references.some(haveBothAsked);
}

/** Whether the paused request has responded otherwise than if it had come first. So a result may tell of a conflict. */
function hasNoticed(
	execution: Execution,
	references: readonly Execution[],
	volatile: VolatileFields,
): boolean {
	const { schedule } = execution;
	const paused = schedule.kind === 'preempted' ? schedule.first : 0;
	const ahead = references.find(
		(one) => one.schedule.kind === 'serial' && one.schedule.order[0] === paused,
	);
	const resultOf = (one: Execution): Facts => factsOfResults(one)[paused] as Facts;
	return ahead === undefined || !volatile.areEqual(resultOf(execution), resultOf(ahead));
}

/** The random ids that results share with each other and with rows. */
function idsOf({ changes, replies }: Execution): Facts {
	const results = replies.flatMap(({ status, value }, number) =>
		leavesOf(status === 'succeeds' ? value : undefined).map((leaf) => ({
			field: `${number} ${fieldOf(leaf.path)}`,
			value: leaf.value,
		})),
	);
	return new Map(sharedIdsIn([...cellsOf(changes), ...results]));
}

function haveSameKeys(left: Execution, right: Execution): boolean {
	const textOf = ({ sent }: Execution): string =>
		[...Map.groupBy(sent.filter(hasKey), lineOf)]
			.map(([line, own]) => `${line} ${keysOf(own).size}`)
			.sort()
			.join();
	return textOf(left) === textOf(right);
}

function keysOf(sent: readonly Sent[]): ReadonlySet<unknown> {
	return new Set(sent.filter(hasKey).map(({ action }) => action.options));
}

/** The handler with the command or the origin. It is coarser than `lineOf`, because a resumed saga has other stacks. */
export function kindOf({ action }: Pick<Sent, 'action'>): string {
	return `${action.run.name} ${action.target.split('/', 3).join('/')}`;
}

/** A URL may have random ids, so the code that sends a request stands for its kind. */
function lineOf({ action }: Sent): string {
	return runOutside(() => linesOf(action.site).map(({ url, line }) => `${url}:${line}`)).join();
}
