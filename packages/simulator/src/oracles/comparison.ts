import { limits } from '../limits.ts';
import { textOf } from '../recording/recording.ts';
import { callersOf, type HandlerRun, hasEffect } from '../recording/records.ts';
import { isCall, type ReferenceCall, type ReferenceRequest } from './counterexample.ts';
import type { Difference } from './difference.ts';
import { crashIn, overtakingIn, rerunIn } from './disturbances.ts';
import { type Facts, factsOfEffect, factsOfReply, type VolatileFields } from './facts.ts';
import { leftoversIn } from './leftovers.ts';
import { factsOfResults, hasKey, looksAlike, observedRaceIn } from './observers.ts';
import type { Execution, ReferenceRun, Reply, Schedule, State } from './reference-run.ts';
import {
	areAlike,
	errorIn,
	haveSameStatuses,
	pausedReaderOf,
	peersOf,
	raceIn,
	readsTwice,
} from './verdicts.ts';

/** The parts that all comparisons of one run share. */
export interface Oracles {
	readonly reference: ReferenceRun;
	readonly volatile: VolatileFields;
	/** The names of the handlers that have had an effect in a compared schedule. */
	readonly checked: Set<string>;
	/** Whether the app runs as several instances, of which one may miss what another has done. */
	readonly hasInstances: boolean;
	/** Whether a handler is a part of successful commands too. Otherwise it may exist to record a failure. */
	isOnSuccessPath(run: HandlerRun): boolean;
}

/** A later call that responds differently. */
export interface Witness {
	readonly call: ReferenceCall;
	readonly reply: Reply;
	readonly expected: Reply;
}

/** A difference that has been repeated with other times, ids and random values. */
export interface Proof {
	readonly difference: Difference;
	/** Empty if the difference `isSeen`, or if no probe shows it. */
	readonly witnesses: readonly Witness[];
	/** The probe whose effect they show, if it is none of them. */
	readonly cause?: ReferenceCall;
}

type Preempted = Extract<Schedule, { kind: 'preempted' }>;

/** Each has other times and other generated ids than variant 0. */
export const VARIANTS: readonly number[] = [1, 2, 3];

/** They compare a disturbed request with the same one alone. */
const VERDICTS = { postponed: overtakingIn, crash: crashIn, rerun: rerunIn };

/** Runs the schedules of one or two requests from one state, and judges them. */
export class Comparison {
	readonly requests: readonly ReferenceRequest[];
	readonly #oracles: Oracles;
	readonly #state: State;
	readonly #executions = new Map<string, Execution>();

	constructor(oracles: Oracles, state: State, requests: readonly ReferenceRequest[]) {
		this.#oracles = oracles;
		this.#state = state;
		this.requests = requests;
	}

	/** Lists the schedules to judge. There are none if a serial order does not end. */
	async schedules(): Promise<readonly Schedule[]> {
		const serial = await this.#serial(0);
		if (!serial.every(({ isComplete }) => isComplete)) return [];
		if (this.requests.length === 2) return serial.flatMap((one) => this.#preemptionsOf(one));
		const [{ schedule, steps, sent }] = serial as [Execution];
		const commits = steps.flatMap(({ transactions }) => transactions.filter(hasEffect));
		const crashes = commits
			.slice(0, limits.pausesOfRequest)
			.map((_, index): Schedule => ({ kind: 'crash', commit: index + 1 }));
		const retries = sent
			.slice(0, limits.pausesOfRequest)
			.flatMap((one, index): Schedule | [] =>
				hasKey(one) ? { kind: 'crash', sent: index + 1 } : [],
			);
		return [schedule, ...crashes, ...retries, { kind: 'rerun' }, ...postponementsOf(steps)];
	}

	/** Runs a schedule once, so its difference may be due to a time or a random value. */
	async differenceIn(schedule: Schedule, variant = 0): Promise<Difference | undefined> {
		const { volatile, checked } = this.#oracles;
		const serial = await this.#serial(variant);
		const execution = await this.#execute(schedule, variant);
		if (!serial.every(({ isComplete }) => isComplete)) return undefined;
		if (!execution.isComplete) return errorIn(kindOf(execution), execution, serial);
		for (const step of execution.steps)
			if (step.hasEffect) for (const { name } of callersOf(step.run)) checked.add(name);
		if (schedule.kind === 'serial') return await this.#leftoverIn(execution, variant);
		if (schedule.kind !== 'preempted')
			return VERDICTS[schedule.kind](execution, serial[0] as Execution, volatile);
		return await this.#raceIn(execution, { schedule, serial, variant });
	}

	async #raceIn(
		execution: Execution,
		parts: { schedule: Preempted; serial: readonly Execution[]; variant: number },
	): Promise<Difference | undefined> {
		const { schedule, serial, variant } = parts;
		const { volatile } = this.#oracles;
		const reader = pausedReaderOf(execution);
		const alikeOf = (others: readonly Execution[]): readonly Execution[] =>
			others.filter((other) => areAlike(execution, other, volatile));
		// The result of a saga may show the work of others between its steps.
		const like = alikeOf(serial);
		if (like.some((other) => !reader || looksAlike(execution, other, volatile))) return undefined;
		const leftover = like.length === 0 ? await this.#leftoverIn(execution, variant) : undefined;
		if (leftover !== undefined) return leftover;
		if (reader === undefined) return raceIn(execution, serial, volatile);
		const moments = await this.#momentsAround(schedule, variant);
		if (moments === undefined) return undefined;
		const references = [...serial, ...moments];
		if (alikeOf(references).length === 0) {
			const race = raceIn(execution, references, volatile);
			if (race || !references.some((one) => haveSameStatuses(one, execution))) return race;
			// Without a suspicion, no proof would find the fields in which these rows vary.
			learn(volatile, await this.#variantsOf(execution));
		}
		const alike = alikeOf(references);
		if (alike.length === 0) return undefined;
		return observedRaceIn(execution, { reader, references, alike, volatile });
	}

	/**
	 * Repeats a difference and its references in three variants. Each must have the same outcome in all of them.
	 *
	 * @param probes The later calls to try, in their order.
	 */
	async prove(suspected: Difference, probes: readonly ReferenceCall[]): Promise<Proof | undefined> {
		const { volatile } = this.#oracles;
		const { schedule } = suspected.execution;
		learn(volatile, await this.#variantsOf(suspected.execution));
		const difference = await this.differenceIn(schedule);
		if (difference === undefined) return undefined;
		if (difference.excuse !== undefined) return { difference, witnesses: [] };

		for (const execution of [difference.execution, ...difference.references]) {
			const variants = await this.#variantsOf(execution);
			learn(volatile, variants);
			if (execution.isComplete && !variants.every((one) => areAlike(one, execution, volatile)))
				return undefined;
		}
		for (const variant of [0, ...VARIANTS]) {
			const again = await this.differenceIn(schedule, variant);
			if (again?.run.name !== difference.run.name || again.excuse !== undefined) return undefined;
		}
		const witnesses = difference.isSeen ? [] : await this.#witnessesOf(difference, probes);
		return { difference, witnesses };
	}

	/** Runs a schedule again, so that the recording has nothing else. */
	repeat(schedule: Schedule): Promise<Difference | undefined> {
		this.#executions.delete(keyOf(schedule, 0));
		return this.differenceIn(schedule);
	}

	async #execute(schedule: Schedule, variant: number): Promise<Execution> {
		const key = keyOf(schedule, variant);
		const execution =
			this.#executions.get(key) ??
			(await this.#oracles.reference.execute(this.#state, this.requests, { schedule, variant }));
		this.#executions.set(key, execution);
		return execution;
	}

	#variantsOf({ schedule }: Execution): Promise<Execution[]> {
		return Array.fromAsync(VARIANTS, (variant) => this.#execute(schedule, variant));
	}

	#serial(variant: number): Promise<Execution[]> {
		const [first, second] = this.requests;
		const needsFirst =
			first &&
			second &&
			isCall(first) &&
			isCall(second) &&
			second.links?.some(({ call }) => call === first.id);
		const orders =
			second === undefined
				? [[0]]
				: needsFirst
					? [[0, 1]]
					: [
							[0, 1],
							[1, 0],
						];
		return Array.fromAsync(orders, (order) => this.#execute({ kind: 'serial', order }, variant));
	}

	/**
	 * Pauses the first request of a serial order before each of its steps. A timer has begun when its work was claimed. The last pause
	 * comes first, because the step after it is the last one that could have noticed the rival.
	 */
	#preemptionsOf(execution: Execution): readonly Schedule[] {
		const { schedule, steps } = execution;
		const [first = 0] = schedule.kind === 'serial' ? schedule.order : [];
		const rival = steps.findIndex(({ request }) => request !== first);
		const alone = rival < 0 ? steps : steps.slice(0, rival);
		const count = readsTwice({ ...execution, steps: alone })
			? alone.length
			: alone.findLastIndex((step) => step.hasEffect) + 1;
		return Array.from({ length: Math.min(count, limits.pausesOfRequest) }, (_, steps) => steps)
			.filter((steps) => steps > 0 || !isCall(this.requests[first] as ReferenceRequest))
			.reverse()
			.map((steps) => ({ kind: 'preempted', first, steps }));
	}

	/**
	 * Lets the rival run before the paused handler, and after each of its later steps. The serial orders are the outermost two.
	 *
	 * @returns `undefined` if one of these cannot be compared.
	 */
	async #momentsAround(
		{ first }: Preempted,
		variant: number,
	): Promise<readonly Execution[] | undefined> {
		const own = (await this.schedules()).filter(
			(one) => one.kind === 'preempted' && one.first === first,
		);
		const all = await Array.fromAsync(own, (one) => this.#execute(one, variant));
		const moments = all.filter((one) => pausedReaderOf(one) === undefined);
		const isWhole = own.length < limits.pausesOfRequest - 1;
		return isWhole && moments.every(({ isComplete }) => isComplete) ? moments : undefined;
	}

	async #leftoverIn(execution: Execution, variant: number): Promise<Difference | undefined> {
		const { volatile, isOnSuccessPath } = this.#oracles;
		const leftovers = leftoversIn(execution, volatile).filter(({ writer }) =>
			isOnSuccessPath(writer),
		);
		const [{ run, writer } = {}] = leftovers;
		if (run === undefined) return undefined;
		const guilty = execution.steps.find((step) => step.run === writer)?.request;
		const order = [...this.requests.keys()].filter((number) => number !== guilty);
		const without = await this.#execute({ kind: 'serial', order }, variant);
		if (!without.isComplete) return undefined;
		const fields = leftovers.map(({ field }) => field);
		// A request that has succeeded may have started the saga.
		const isRejected = execution.replies[guilty ?? 0]?.status === 'is rejected';
		const values = !isRejected && { values: leftovers.map(({ value }) => value) };
		return {
			kind: 'leftover',
			execution,
			references: [without],
			run,
			fields,
			isSeen: false,
			...values,
		};
	}

	/** Finds probes that tell an execution from each reference. */
	async #witnessesOf(
		{ kind, execution, references, values, isMixed }: Difference,
		probes: readonly ReferenceCall[],
	): Promise<readonly Witness[]> {
		const { volatile } = this.#oracles;
		const peers = kind === 'leftover' ? references : peersOf(execution, references);
		const own = await this.#probe(execution, probes);
		const others = await Array.fromAsync(peers, (peer) => this.#probe(peer, probes));
		const differs = (index: number, other: readonly Probed[]): boolean => {
			const [left, right] = [own[index]?.facts, other[index]?.facts];
			if (left === undefined || right === undefined) return false;
			const hasValue = (field: string): boolean =>
				values?.some((value) => left.get(field)?.split(',').includes(textOf(value))) ?? true;
			return volatile.unexplained(left, [right]).some(hasValue);
		};
		const witnessOf = (index: number, other: readonly Probed[] | undefined): Witness => ({
			call: probes[index] as ReferenceCall,
			reply: own[index]?.reply as Reply,
			expected: other?.[index]?.reply as Reply,
		});
		const single = probes.findIndex((_, index) => others.every((other) => differs(index, other)));
		if (single >= 0 && others.length > 0) return [witnessOf(single, others[0])];
		// Services may see two requests in different orders. One handler may not, nor one that overwrites the other.
		if (kind !== 'stale read' && !isMixed) return [];
		const each = others.map((other) => probes.findIndex((_, index) => differs(index, other)));
		return each.includes(-1) ? [] : each.map((index, place) => witnessOf(index, others[place]));
	}

	/** Makes the probes after a schedule, in each variant. */
	async #probe(
		{ schedule, originMs }: Execution,
		probes: readonly ReferenceCall[],
	): Promise<readonly Probed[]> {
		const { reference, volatile } = this.#oracles;
		const variants = await Array.fromAsync(VARIANTS, async (variant) => {
			await reference.execute(this.#state, this.requests, { schedule, variant });
			return await repliesTo(probes, reference);
		});
		return stableOf(probes, variants, { volatile, originMs });
	}
}

/** The reply to a probe. It has no `facts` if they vary from one time to the next. */
export interface Probed {
	readonly reply: Reply | undefined;
	readonly facts: Facts | undefined;
}

/** Makes calls one at a time. A call that cannot be compared gets no reply. */
export async function repliesTo(
	probes: readonly ReferenceCall[],
	reference: ReferenceRun,
): Promise<readonly (Reply | undefined)[]> {
	const replies: (Reply | undefined)[] = [];
	for (const probe of probes) {
		const { isComplete, runs, replies: own } = await reference.perform(probe);
		replies.push(isComplete ? own[0] : undefined);
		if (!isComplete && runs.some(({ kind }) => kind !== 'query')) break;
	}
	return replies;
}

/** @param variants Three times the replies to all probes. */
export function stableOf(
	probes: readonly ReferenceCall[],
	variants: readonly (readonly (Reply | undefined)[])[],
	{ volatile, originMs }: { readonly volatile: VolatileFields; readonly originMs?: number },
): readonly Probed[] {
	return probes.map(({ operation }, index) => {
		const replies = variants.flatMap((all) => all[index] ?? []);
		const [reply] = replies;
		if (replies.length < variants.length) return { reply, facts: undefined };
		const all = replies.map((one) => factsOfReply(operation, one, originMs));
		volatile.learn(all);
		const isStable = all.every((facts) => volatile.areEqual(facts, all[0] as Facts));
		return { reply, facts: isStable ? all[0] : undefined };
	});
}

/** Postpones each step beside which other work was waiting, if two handlers of one service are still to come. */
function postponementsOf(steps: Execution['steps']): readonly Schedule[] {
	const mayCollide = (later: Execution['steps']): boolean =>
		[...Map.groupBy(new Set(later.map(({ run }) => run)), ({ service }) => service).values()].some(
			({ length }) => length > 1,
		);
	return steps
		.flatMap(({ contestedTurn: turn }, index): Schedule | [] =>
			turn !== undefined && mayCollide(steps.slice(index)) ? { kind: 'postponed', turn } : [],
		)
		.slice(0, limits.pausesOfRequest);
}

/** @param variants Those of one schedule. */
function learn(volatile: VolatileFields, variants: readonly Execution[]): void {
	volatile.learn(variants.map(factsOfEffect));
	const results = variants.map(factsOfResults);
	for (const number of results[0]?.keys() ?? [])
		volatile.learn(results.map((all) => all[number] as Facts));
}

function keyOf(schedule: Schedule, variant: number): string {
	return JSON.stringify([schedule, variant]);
}

function kindOf(execution: Execution): Difference['kind'] {
	const { kind } = execution.schedule;
	if (kind === 'crash' || kind === 'rerun') return kind;
	if (kind === 'postponed') return 'overtaken';
	return pausedReaderOf(execution) === undefined ? 'late step' : 'stale read';
}
