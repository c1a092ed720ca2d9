import { timelineOf } from '../explanation/timeline.ts';
import type { Operation } from '../history/operation.ts';
import { checkWellFormed, compareSpans } from '../history/well-formed.ts';
import { limits } from '../limits.ts';
import { States } from '../linearizability/states.ts';
import { allObjects } from '../models/all-objects.ts';
import { type AnyModel, type Model, rejected } from '../models/model.ts';
import type { Explanation, Verdict } from '../verdict.ts';
import { type Lane, lanesOf } from './lanes.ts';

/** Explains why no order that respects session order matches the responses. */
export interface SequentialExplanation<Input = unknown, Output = unknown> extends Explanation {
	/** The longest valid beginning of an order. */
	readonly longest: readonly Operation<Input, Output>[];
}

/**
 * Checks whether a history is sequentially consistent (Lamport, 1979): in some order of all
 * operations that keeps the order of each process, the model returns the same responses. Real time
 * does not matter, so a client may read an old state unless it contradicts its earlier operations.
 * Unlike linearizability, this cannot be checked for each object separately. NP-complete; cheap for
 * few processes, regardless of their length.
 *
 * @throws {HistoryError} if no clients can have seen this history: see `checkWellFormed`
 */
export function checkSequential<State, Input, Output>(
	model: Model<State, Input, Output>,
	history: readonly Operation<Input, Output>[],
	{ budget = limits.statesSearched }: { readonly budget?: number } = {},
): Verdict<SequentialExplanation<Input, Output>> {
	checkWellFormed(history);
	// The operations of its explanation are those of the history.
	return searchOrder(allObjects(model), history, budget) as Verdict<
		SequentialExplanation<Input, Output>
	>;
}

function searchOrder(
	model: AnyModel,
	history: readonly Operation[],
	budget: number,
): Verdict<SequentialExplanation> {
	const lanes = lanesOf(history);
	const states = new States(model);
	const visited = new Set<string>();
	const isNew = ({ progress, state }: Place): boolean =>
		visited.size < visited.add(`${progress}/${states.numberOf(state)}`).size;
	let deepest: Place = {
		progress: lanes.map(() => 0),
		state: model.init,
		previous: undefined,
		depth: 0,
	};
	const open = [deepest];
	isNew(deepest);
	for (let place = open.pop(); place; place = open.pop()) {
		if (place.depth > deepest.depth) deepest = place;
		if (isComplete(lanes, place)) return { verdict: 'ok' };
		if (visited.size > budget) {
			return { verdict: 'unknown', reason: `no order was found within ${budget} states` };
		}
		for (const next of successors(model, lanes, place)) if (isNew(next)) open.push(next);
	}
	return { verdict: 'violation', explanation: explain(model, lanes, deepest) };
}

/** The progress of each lane, and the resulting state. */
interface Place {
	readonly progress: readonly number[];
	readonly state: unknown;
	readonly previous: Place | undefined;
	/** The number of operations so far. */
	readonly depth: number;
}

function isComplete(lanes: readonly Lane[], { progress }: Place): boolean {
	return lanes.every(
		({ isOptional, operations }, lane) => isOptional || progress[lane] === operations.length,
	);
}

function nextOf(
	lanes: readonly Lane[],
	index: number,
	progress: readonly number[],
): Operation | undefined {
	const lane = lanes[index];
	if (!lane) return undefined;
	if (lane.after && (progress[lane.after.lane] as number) < lane.after.count) return undefined;
	return lane.operations[progress[index] as number];
}

function successors(model: AnyModel, lanes: readonly Lane[], place: Place): Place[] {
	const found: Place[] = [];
	for (const lane of lanes.keys()) {
		const operation = nextOf(lanes, lane, place.progress);
		if (!operation) continue;
		const state = model.step(place.state, operation.input, operation.output);
		if (state === rejected) continue;
		const progress = place.progress.with(lane, (place.progress[lane] as number) + 1);
		const next = { progress, state, previous: place, depth: place.depth + 1 };
		// An operation that never changes the state goes first as soon as its output is right. Delaying
		// it cannot help.
		const { input, output, outcome } = operation;
		if (outcome === 'ok' && model.changesNothing?.(input, output)) return [next];
		if (outcome === 'ok' || !model.equals(state, place.state)) found.push(next);
	}
	return found;
}

function explain(model: AnyModel, lanes: readonly Lane[], deepest: Place): SequentialExplanation {
	const longest: Operation[] = [];
	for (let place = deepest; place.previous; place = place.previous) {
		const { progress } = place.previous;
		const lane = place.progress.findIndex((count, index) => count !== progress[index]);
		const operation = lanes[lane]?.operations[progress[lane] as number];
		if (operation) longest.unshift(operation);
	}
	const describe = (operation: Operation): string =>
		`process ${operation.process}: ${model.describe(operation)}`;
	const hidden = Math.max(0, longest.length - limits.operationsListed);
	const lines = ['the furthest that any order gets:'];
	if (hidden > 0) lines.push(`  (${hidden} operations)`);
	lines.push(...longest.slice(hidden).map((one) => `  ${describe(one)}`));
	lines.push(`which makes ${model.describeState(deepest.state)}, where these cannot come next:`);
	const blocked = [...lanes.keys()].flatMap((lane) => nextOf(lanes, lane, deepest.progress) ?? []);
	lines.push(...blocked.map((one) => `  ${describe(one)}`));
	const drawn = [...longest, ...blocked].sort(compareSpans);
	const responded = blocked.filter(({ outcome }) => outcome === 'ok');
	const timeline = timelineOf(drawn, model.describe, new Set(responded), {
		order: longest,
	});
	const summary =
		'no order of all operations that keeps that of each process explains the responses';
	return { anomaly: 'not-sequential', summary, lines, longest, timeline };
}
