import { limits } from '../limits.ts';
import { textOf } from '../recording/recording.ts';
import type { WorkloadWorld } from '../workload/workload-world.ts';
import { type Anomaly, isDismissedAnomaly, nameOfDifference } from './anomaly.ts';
import { mayBeGenerated, scalarsOf } from './calls.ts';
import { Comparison, type Oracles } from './comparison.ts';
import {
	type Counterexample,
	isCall,
	nameOfRequest,
	type ReferenceRequest,
} from './counterexample.ts';
import type { Entry } from './entry.ts';
import { memoryProofOf } from './memory.ts';
import type { State } from './reference-run.ts';

const SLICES_MAX = 3;

/** Runs counterexamples from the first state of a run, and makes them smaller. */
export class Replay {
	readonly #host: WorkloadWorld;
	readonly #oracles: Oracles;
	readonly #first: State;

	constructor(host: WorkloadWorld, oracles: Oracles, first: State) {
		this.#host = host;
		this.#oracles = oracles;
		this.#first = first;
	}

	/** Tries all schedules. The recording then ends with the one that has failed. */
	async anomalyOf(example: Counterexample): Promise<Anomaly | undefined> {
		const { requests, probes } = example;
		const { sources } = this.#host.recording;
		const states = await this.#statesOf(example);
		const state = states?.at(-1);
		if (state === undefined) return undefined;
		if (requests.length === 0) {
			const options = { host: this.#host, isPatient: true };
			let proof = await memoryProofOf(this.#oracles, probes, options);
			if (this.#oracles.hasInstances)
				proof ??= await memoryProofOf(this.#oracles, probes, { ...options, states });
			return proof && !isDismissedAnomaly(proof.difference, sources)
				? { ...proof, requests, probes }
				: undefined;
		}
		const comparison = new Comparison(this.#oracles, state, requests);
		for (const schedule of await comparison.schedules()) {
			const suspected = await comparison.differenceIn(schedule);
			if (suspected === undefined) continue;
			const { difference, witnesses = [] } = (await comparison.prove(suspected, probes)) ?? {};
			if (difference === undefined || difference.excuse !== undefined) continue;
			if ((!difference.isSeen && witnesses.length === 0) || isDismissedAnomaly(difference, sources))
				continue;
			return {
				difference: (await comparison.repeat(schedule)) ?? difference,
				witnesses,
				requests,
				probes,
			};
		}
		return undefined;
	}

	/** Returns the fewest calls that it finds for an anomaly; `undefined` if not even all of them repeat it. */
	async shrunk(anomaly: Anomaly, earlier: readonly Entry[]): Promise<Counterexample | undefined> {
		const { requests, witnesses, difference, cause } = anomaly;
		const all = earlier.map(({ request }) => request);
		const isMemory = difference.kind === 'memory';
		const whole = earlier.filter(({ before, after }) => isMemory || before.images !== after.images);
		const last = Math.max(-1, ...witnesses.map(({ call }) => anomaly.probes.indexOf(call)));
		const exampleOf = (
			some: readonly ReferenceRequest[],
			probes: Counterexample['probes'],
		): Counterexample => ({
			setup: withSources(some, [...requests, ...probes], all),
			requests,
			probes,
		});
		const shown = [...new Set([cause ?? [], witnesses.map(({ call }) => call)].flat())];
		let attempts = 0;
		const fails = async (some: readonly ReferenceRequest[]): Promise<boolean> =>
			attempts++ < limits.shrinkAttemptsOfAnomaly &&
			(await this.#mayRepeat(anomaly, exampleOf(some, shown)));

		const everything = whole.map(({ request }) => request);
		// The first call of each operation usually makes something that the others need, without their naming it.
		const firsts = [...Map.groupBy(everything, nameOfRequest).values()].flatMap((own) =>
			own.slice(0, 1),
		);
		let fewest: readonly ReferenceRequest[] = everything;
		const slices = slicesOf(anomaly, whole);
		const padded = (some: readonly ReferenceRequest[]) =>
			everything.filter((one) => some.includes(one) || firsts.includes(one));
		for (const slice of [...slices, padded(slices[1] ?? [])]) {
			if (fewest !== everything) break;
			if (await fails(slice)) fewest = slice;
		}
		for (let size = Math.ceil(fewest.length / 3); size > 0; size = Math.floor(size / 2)) {
			for (let end = fewest.length; end > 0; end -= size) {
				const fewer = fewest.toSpliced(Math.max(0, end - size), Math.min(size, end));
				const isFewer =
					exampleOf(fewer, shown).setup.length < exampleOf(fewest, shown).setup.length;
				if (!isFewer || (await fails(fewer))) fewest = fewer;
			}
		}
		// A command among the probes may need those before it.
		const probes = anomaly.probes.slice(0, last + 1);
		for (const example of [
			exampleOf(fewest, shown),
			exampleOf(fewest, probes),
			exampleOf(padded(fewest), probes),
			exampleOf(everything, probes),
		]) {
			const again = await this.anomalyOf(example);
			if (again && nameOfDifference(again.difference) === nameOfDifference(difference))
				return example;
		}
		return undefined;
	}

	/** Like `anomalyOf`, but for one schedule, and without the effort of a proof. */
	async #mayRepeat({ difference }: Anomaly, example: Counterexample): Promise<boolean> {
		const { requests, probes } = example;
		const states = await this.#statesOf(example);
		const state = states?.at(-1);
		if (state === undefined) return false;
		const beside = difference.kind === 'other instance' && { states };
		const options = { host: this.#host, isPatient: false, ...beside };
		const again =
			requests.length === 0
				? (await memoryProofOf(this.#oracles, probes, options))?.difference
				: await new Comparison(this.#oracles, state, requests).differenceIn(
						difference.execution.schedule,
					);
		return (
			again !== undefined &&
			again.excuse === undefined &&
			again.isSeen === difference.isSeen &&
			nameOfDifference(again) === nameOfDifference(difference)
		);
	}

	/** Returns the state after the setup. Without requests, those on the way come before it. */
	async #statesOf({ setup, requests }: Counterexample): Promise<readonly State[] | undefined> {
		const { reference } = this.#oracles;
		await reference.restore(this.#first);
		const states = [this.#first];
		for (const request of setup) {
			const { steps } = await reference.perform(request);
			const hasEffect = !isCall(request) || steps.some((step) => step.hasEffect);
			if (hasEffect && !(await reference.rest())) return undefined;
			if (hasEffect && requests.length === 0) states.push(reference.save());
		}
		return [...states, await reference.approach(reference.save(), requests)];
	}
}

/** Adds the calls whose responses have the ids that others need. @param all In their order. */
function withSources(
	some: readonly ReferenceRequest[],
	later: readonly ReferenceRequest[],
	all: readonly ReferenceRequest[],
): readonly ReferenceRequest[] {
	const kept = new Set([...some, ...later]);
	for (const request of kept) {
		for (const link of (isCall(request) && request.links) || []) {
			const source = all.find((one) => isCall(one) && one.id === link.call);
			if (source !== undefined) kept.add(source);
		}
	}
	return all.filter((request) => kept.has(request));
}

/** Returns growing parts of a history: nothing, and then the calls that share more and more values with an anomaly. */
function slicesOf(
	{ requests, probes, difference }: Anomaly,
	entries: readonly Entry[],
): readonly (readonly ReferenceRequest[])[] {
	const valuesOf = (calls: readonly ReferenceRequest[], { changes }: Entry['execution']) => {
		const leaves = calls.filter(isCall).flatMap(scalarsOf);
		const ofCaller = leaves.filter(({ path }) => path[0] === 'principal').map(({ value }) => value);
		const keys = changes.flatMap(({ key }): unknown => JSON.parse(key));
		const all = [...leaves.map(({ value }) => value), ...keys].filter(
			(value) => typeof value === 'string' || mayBeGenerated(value),
		);
		// Most calls have one of a few callers, so a caller relates them only as the whole key of a row.
		const isKey = (value: unknown): boolean => changes.some(({ key }) => key === textOf([value]));
		return new Set(all.filter((value) => isKey(value) || !ofCaller.includes(value as string)));
	};
	let used = valuesOf(requests.length > 0 ? requests : probes, difference.execution);
	const slices: (readonly ReferenceRequest[])[] = [[]];
	while (slices.length <= SLICES_MAX) {
		const related = entries.filter(
			({ request, execution }) => !valuesOf([request], execution).isDisjointFrom(used),
		);
		if (related.length === slices.at(-1)?.length) break;
		slices.push(related.map(({ request }) => request));
		used = related.reduce((all, one) => all.union(valuesOf([one.request], one.execution)), used);
	}
	return slices;
}
