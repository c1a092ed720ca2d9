import { type Timeline, timelineOf } from '../explanation/timeline.ts';
import type { Operation } from '../history/operation.ts';
import { limits } from '../limits.ts';
import { type AnyModel, rejected } from '../models/model.ts';
import type { Explanation } from '../verdict.ts';
import type { DeadEnd, Search } from './search.ts';
import { type Allowance, findShortestPrefix, type RefutedPrefix } from './shortest-prefix.ts';

/** An operation in an order, and the state of the object after it. */
export interface Step<Input = unknown, Output = unknown> {
	readonly operation: Operation<Input, Output>;
	readonly state: string;
}

/** An order of maximum length that cannot be continued. */
export interface StuckOrder<Input = unknown, Output = unknown> {
	readonly steps: readonly Step<Input, Output>[];
	readonly state: string;
	/** The operations that had to come next. None of them could return its response in that state. */
	readonly rejected: readonly Operation<Input, Output>[];
}

/** The result for one object. */
export interface PartitionReport<Input = unknown, Output = unknown> {
	/** The name of the object; empty if the model has only one. */
	readonly partition: string;
	/** `false` if it is refuted, or if the check ended before it was decided. */
	readonly isLinearizable: boolean;
	/** The number of operations, without failed ones. */
	readonly operations: number;
	/** The longest prefix of the history with a valid order, in that order. */
	readonly longest: readonly Operation<Input, Output>[];
}

/** Explains why no order of the operations matches their responses. */
export interface LinearizabilityExplanation<Input = unknown, Output = unknown> extends Explanation {
	readonly anomaly: 'not-linearizable';
	readonly model: string;
	readonly partition: string;
	/** The shortest prefix of this object's history that no order explains. */
	readonly prefix: readonly Operation<Input, Output>[];
	/** `false` if the budget ended before shorter prefixes were excluded. */
	readonly isShortest: boolean;
	/** The operation whose response ends the prefix. */
	readonly culprit: Operation<Input, Output>;
	/** An order that explains all responses except the last; `undefined` if none was found. */
	readonly before: readonly Step<Input, Output>[] | undefined;
	readonly stuck: readonly StuckOrder<Input, Output>[];
	readonly partitions: readonly PartitionReport<Input, Output>[];
}

/** Explains a failed search. */
export function explain(
	model: AnyModel,
	partition: string,
	whole: Search,
	partitions: readonly PartitionReport[],
	allowance: Allowance,
): LinearizabilityExplanation {
	const prefix = findShortestPrefix(model, whole, allowance);
	const { search, before, culprit, isShortest } = prefix;
	const beforeSteps = before && stepsOf(model, before.operations, before.order);
	const stuck = search.deadEnds.map((deadEnd) => stuckOrder(model, search, deadEnd));
	const place = partition === '' ? `the ${model.name}` : `${model.name} ${partition}`;
	const summary = `${place} is not linearizable: no order of the ${search.operations.length} operations until then explains ${name(model, culprit)}`;
	return {
		anomaly: 'not-linearizable',
		summary,
		lines: linesOf(model, prefix, beforeSteps, stuck),
		timeline: pictureOf(model, prefix),
		model: model.name,
		partition,
		prefix: search.operations,
		isShortest,
		culprit,
		before: beforeSteps,
		stuck,
		partitions,
	};
}

function stepsOf(
	model: AnyModel,
	operations: readonly Operation[],
	order: readonly number[],
): Step[] {
	const states = statesOf(model, operations, order);
	return order.map((index, at) => ({
		operation: operations[index] as Operation,
		state: model.describeState(states[at + 1]),
	}));
}

/** Returns the states along a valid order, including the first. */
function statesOf(
	model: AnyModel,
	operations: readonly Operation[],
	order: readonly number[],
): unknown[] {
	const states = [model.init];
	for (const [at, index] of order.entries()) {
		const { input, output } = operations[index] as Operation;
		const after = model.step(states[at], input, output);
		if (after !== rejected) states.push(after);
	}
	return states;
}

function stuckOrder(model: AnyModel, search: Search, { order, state }: DeadEnd): StuckOrder {
	const done = new Set(order);
	const blocking = search.events[search.furthestEvent]?.operation;
	const limit = search.operations[blocking ?? 0]?.returnedAt ?? Infinity;
	const next = search.operations.filter(
		({ calledAt, outcome, input, output }, index) =>
			!done.has(index) &&
			outcome === 'ok' &&
			calledAt <= limit &&
			model.step(state, input, output) === rejected,
	);
	return {
		steps: stepsOf(model, search.operations, order),
		state: model.describeState(state),
		rejected: next,
	};
}

function name(model: AnyModel, operation: Operation): string {
	return `\`${model.describe(operation)}\` of process ${operation.process}`;
}

function linesOf(
	model: AnyModel,
	{ search, culprit, isShortest }: RefutedPrefix,
	before: readonly Step[] | undefined,
	stuck: readonly StuckOrder[],
): string[] {
	const lines: string[] = [];
	if (before) {
		lines.push(`Until ${name(model, culprit)} returned, this order explained every response:`);
		lines.push(...listed(model, before));
	}
	lines.push(
		isShortest
			? 'With its response every order gets stuck. What gets furthest:'
			: 'Every order gets stuck (the budget ended before the first wrong response was found). What gets furthest:',
	);
	for (const [index, { steps, state, rejected: next }] of stuck.entries()) {
		const shared = sharedBeginning(before ?? [], steps);
		const same = shared === 0 ? '' : `the same first ${shared}, then `;
		const rest = steps.length === shared ? 'nothing more' : `${steps.length - shared} more`;
		lines.push(`${index + 1}) ${same}${rest}, to the state ${state}:`);
		lines.push(...listed(model, steps, shared));
		for (const operation of next) lines.push(`   ${name(model, operation)} does not fit ${state}`);
	}
	const deadEnd = search.deadEnds[0];
	if (deadEnd) lines.push(...tooLate(model, search, deadEnd, culprit));
	return lines;
}

/**
 * Counts the equal steps at the beginning of two orders. Treats operations with and without a
 * response as equal.
 */
function sharedBeginning(a: readonly Step[], b: readonly Step[]): number {
	const differs = b.findIndex(({ operation: { process, calledAt } }, index) => {
		const other = a[index]?.operation;
		return other?.process !== process || other.calledAt !== calledAt;
	});
	return differs === -1 ? b.length : differs;
}

/** Lists the steps from `from` on. Cuts a long list and counts the rest. */
function listed(model: AnyModel, steps: readonly Step[], from = 0): string[] {
	const begin = Math.max(from, steps.length - limits.operationsListed);
	const left = begin === from ? [] : [`   … ${begin - from} before these`];
	const shown = steps.slice(begin).map(({ operation, state }, index) => {
		return `   ${begin + index + 1}. ${name(model, operation)}: ${state}`;
	});
	return [...left, ...shown];
}

/**
 * Looks for a state in which the response would have been right, and an operation that had returned
 * by then: the usual stale read.
 */
function tooLate(
	model: AnyModel,
	{ operations }: Search,
	{ order }: DeadEnd,
	culprit: Operation,
): string[] {
	if (order.some((index) => operations[index] === culprit)) return [];
	const states = statesOf(model, operations, order);
	const { input, output, calledAt } = culprit;
	const fits = states.findLastIndex((state) => model.step(state, input, output) !== rejected);
	if (fits === -1) return ['In 1) it fits none of the states on the way.'];
	const passed = order
		.slice(fits)
		.map((index) => operations[index] as Operation)
		.find(({ returnedAt }) => returnedAt < calledAt);
	if (passed === undefined) return [];
	const state = model.describeState(states[fits]);
	return [
		`In 1) it would fit ${state}, but ${name(model, passed)} had returned (at ${passed.returnedAt}) before it was called (at ${calledAt}).`,
	];
}

/** Shows the operations around the culprit, and an order that gets stuck. */
function pictureOf(model: AnyModel, { search, culprit }: RefutedPrefix): Timeline {
	const { operations, deadEnds } = search;
	const last = operations.toSorted((a, b) => endOf(a) - endOf(b)).slice(-limits.operationsDrawn);
	const order = (deadEnds[0]?.order ?? []).flatMap((index) => operations[index] ?? []);
	return timelineOf(last, (one) => model.describe(one), new Set([culprit]), { order });
}

/**
 * Returns the end of an operation. One of unknown outcome ends at its call, because it may be old
 * and irrelevant.
 */
function endOf({ calledAt, returnedAt, outcome }: Operation): number {
	return outcome === 'ok' ? returnedAt : calledAt;
}
