import { limits } from '../limits.ts';
import { textOf } from '../recording/recording.ts';
import { shortNameOf, type Target } from '../workload/targets.ts';
import { type Anomaly, nameOfDifference } from './anomaly.ts';
import { type Draft, draftOf } from './calls.ts';
import { Comparison, type Oracles } from './comparison.ts';
import {
	isCall,
	nameOfRequest,
	questionOf,
	type ReferenceCall,
	type ReferenceRequest,
} from './counterexample.ts';
import type { Difference } from './difference.ts';
import type { Entry } from './entry.ts';
import { factsOfRows } from './facts.ts';
import type { HistoryParts } from './history.ts';
import { memoryProofOf } from './memory.ts';
import type { Execution, State } from './reference-run.ts';
import { RelatedCalls, type Subject, subjectOf } from './related-calls.ts';
import { databaseOf, readsEarly, readsTwice } from './verdicts.ts';

export interface SearchParts extends HistoryParts {
	readonly oracles: Oracles;
	readonly entries: readonly Entry[];
	readonly rivalsAtLimit: ReadonlyMap<Entry, Draft>;
	/** Takes each anomaly that a caller can see, with the entries before it. Returns whether it will be reported. */
	found(anomaly: Anomaly, earlier: readonly Entry[]): Promise<boolean>;
	/** Takes the names of requests with a difference that fails nothing. */
	hint(names: string): void;
}

/** The calls of each command that are tried as rivals of one request. */
const RIVALS_TRIED = 8;
/** How many requests of one kind are examined. More if it `readsEarly`. */
const TURNS = { alone: 2, usual: 4, afterRead: 24 };
const PROBES = { ofQuery: 6, ofCommand: 2, ofMemory: 40 };
/** How often the proof of one difference is attempted. */
const PROOFS_MAX = 3;

/** Chooses the requests of a history and their rivals, and gives them to the oracles. It takes turns between their kinds, until the first anomaly. */
export class Search {
	readonly #parts: SearchParts;
	readonly #related: RelatedCalls;
	readonly #counts = new Map<string, number>();
	/** The state that the process still has, because no call has changed it. */
	#unchanged: State | undefined;
	#lastEvent = Infinity;
	#hasFound = false;

	constructor(parts: SearchParts) {
		this.#parts = parts;
		this.#related = new RelatedCalls(parts.entries, parts.choices);
	}

	/** Call it directly after the history, whose process it examines first. */
	async run(): Promise<void> {
		const { choices, reference, rivalsAtLimit } = this.#parts;
		await this.#examineMemory();
		const entries = [...this.#parts.entries, ...(await this.#missedTimers())];
		const effective = entries.filter(
			({ execution }) => readsTwice(execution) || execution.steps.some((step) => step.hasEffect),
		);
		// A request that has taken the last of something comes first.
		const ranks = new Map(
			entries.map((entry, index) => [
				entry,
				(rivalsAtLimit.has(entry) ? 2 : Number(isLastAccepted(entry, entries[index + 1]))) +
					choices.below(1),
			]),
		);
		const ranked = effective.toSorted(
			(left, right) => Number(ranks.get(left)) - Number(ranks.get(right)),
		);
		const isSuspect = (own: readonly Entry[]): boolean =>
			own.some(({ execution }) => readsEarly(execution));
		const kinds = [
			...Map.groupBy(ranked, ({ request, execution }) => kindOf(request, execution)).values(),
		];
		kinds.sort((left, right) => Number(isSuspect(right)) - Number(isSuspect(left)));
		this.#lastEvent = reference.events + limits.referenceEventsAlone;
		await this.#examineAlone(kinds);
		this.#lastEvent = reference.events + limits.referenceEventsOfPairs;
		for (let turn = 0; turn < TURNS.usual; turn++) {
			for (const own of kinds) {
				const turns = isSuspect(own) ? TURNS.afterRead / TURNS.usual : 1;
				for (let left = turns; left > 0 && own.length > 0 && !this.#isOver; left--)
					await this.#examine(own.pop() as Entry);
			}
		}
	}

	get #isOver(): boolean {
		return this.#parts.reference.events > this.#lastEvent || this.#hasFound;
	}

	/** Counts something, and returns whether it has happened less often than that before. */
	#isWithin(key: string, max: number): boolean {
		this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
		return Number(this.#counts.get(key)) <= max;
	}

	async #examineMemory(): Promise<void> {
		const { entries, oracles, host, calls, targets, found } = this.#parts;
		const outputs = entries.at(-1)?.after.outputs ?? new Map();
		const again = (call: ReferenceCall): ReferenceCall =>
			calls.make(draftOf(call, targets), outputs);
		const callsOf = (some: readonly Entry[]): readonly ReferenceCall[] =>
			some.map(({ request }) => request).filter(isCall);
		const asked = callsOf(entries).filter((call) => oracles.reference.isQuery(call));
		const distinct = new Map(asked.map((call) => [questionOf(call), call]));
		const queries = [...distinct.values()].slice(0, PROBES.ofMemory);
		// The last call of each command that has had an effect.
		const effective = callsOf(entries.filter(({ execution }) => execution.changes.length > 0));
		const commands = new Map(effective.map((call) => [call.operation, call])).values();
		const probes = [...queries, ...commands, ...queries].map(again);
		const history = entries.map(({ after }) => after);
		for (const states of oracles.hasInstances ? [undefined, history] : [undefined]) {
			const proof = await memoryProofOf(oracles, probes, { host, isPatient: false, states });
			if (proof !== undefined && (await found({ ...proof, requests: [], probes }, entries))) {
				this.#hasFound = true;
				return;
			}
		}
	}

	/** Later calls may have cancelled each timer of a command. So it fires some in the states that have just got them. */
	async #missedTimers(): Promise<readonly Entry[]> {
		const { entries, reference } = this.#parts;
		const fired = entries.filter(({ execution }) => execution.changes.length > 0);
		const missed: Entry[] = [];
		for (const { before: old, after: before } of this.#hasFound ? [] : entries) {
			const added = before.timers.find(({ command }) =>
				old.timers.every((one) => one.command !== command),
			);
			if (added === undefined) continue;
			const request = { timer: added.command };
			const name = nameOfRequest(request);
			if (
				fired.some((one) => nameOfRequest(one.request) === name) ||
				!this.#isWithin(name, TURNS.alone)
			)
				continue;
			await reference.restore(await reference.approach(before, [request]));
			const execution = await reference.perform(request);
			if (execution.isComplete && (await reference.rest()))
				missed.push({ request, execution, before, after: reference.save() });
		}
		return missed;
	}

	/** Interrupts the requests of each kind. One that has taken the last of something could not take effect twice, so it comes last. */
	async #examineAlone(kinds: readonly (readonly Entry[])[]): Promise<void> {
		for (let turn = 0; turn < TURNS.alone; turn++) {
			for (const entry of kinds.flatMap((own) => own[turn] ?? [])) {
				if (!this.#isOver && !readsTwice(entry.execution))
					await this.#compare(entry, [entry.request], []);
			}
		}
	}

	async #examine(entry: Entry): Promise<void> {
		const { request, execution } = entry;
		// A call with one step cannot be paused. It still runs as the rival of others.
		const lastEffect = execution.steps.findLastIndex((step) => step.hasEffect);
		if (isCall(request) && !readsTwice(execution) && lastEffect < 1) return;
		for (const target of this.#parts.targets) {
			if (target.operation.kind === 'command' && !this.#isOver)
				await this.#examineRivals(entry, target);
		}
	}

	/** Looks for a rival that has an effect after the request, and for one that has an effect only before it. */
	async #examineRivals(entry: Entry, target: Target): Promise<void> {
		const { request, execution, before, after } = entry;
		const { calls, rivalsAtLimit } = this.#parts;
		const isOwn = isCall(request) && request.operation === shortNameOf(target.operation);
		const related = this.#related.about(subjectOf([request], [execution]), target, RIVALS_TRIED);
		const atLimit = isOwn && rivalsAtLimit.get(entry);
		const drafts = atLimit ? [atLimit, ...related] : related;
		// The same call may conflict at an earlier step than others do, or write the same values.
		const isSame = ({ input, principal }: Draft): boolean =>
			isOwn && textOf([input, principal]) === textOf([request.input, request.principal]);
		const idle: Draft[] = [];
		const rivals: (readonly [when: string, Draft, Execution])[] = [];
		for (const draft of drafts) {
			if (rivals.length >= (isOwn ? 3 : 1)) break;
			const tried = await this.#try(draft, after);
			if (tried === undefined) idle.push(draft);
			else rivals.push(['after', draft, tried]);
		}
		for (const draft of idle) {
			const tried = await this.#try(draft, before);
			if (tried !== undefined) rivals.unshift(['only before', draft, tried]);
			if (tried !== undefined && !isSame(draft)) break;
		}
		for (const [when, draft, tried] of rivals) {
			const rival = calls.make(draft, when === 'after' ? after.outputs : before.outputs);
			const shared = sharedTables(execution, tried);
			if (
				when === 'after' &&
				shared.length === 0 &&
				!readsEarly(execution) &&
				!mentions(tried, execution) &&
				!disturbs(tried, execution)
			)
				continue;
			const pair = [
				kindOf(request, execution),
				when,
				kindOf(rival, tried),
				isSame(draft),
				...shared,
			].join();
			if (
				draft === atLimit ||
				this.#isWithin(pair, readsEarly(execution) && shared.length > 0 ? 3 : 1)
			)
				await this.#compare(entry, [request, rival], [tried]);
		}
	}

	/** Runs a call alone. @returns `undefined` unless it has succeeded with an effect. */
	async #try(draft: Draft, state: State): Promise<Execution | undefined> {
		const { reference, calls } = this.#parts;
		if (this.#unchanged !== state) await reference.restore(state);
		const execution = await reference.perform(calls.make(draft, state.outputs));
		const hasEffect = execution.steps.some((step) => step.hasEffect);
		this.#unchanged = execution.isComplete && !hasEffect ? state : undefined;
		const isRejected = execution.replies[0]?.status === 'is rejected';
		return execution.isComplete && hasEffect && !isRejected ? execution : undefined;
	}

	/** @param others Executions of the other requests. */
	async #compare(
		entry: Entry,
		requests: readonly ReferenceRequest[],
		others: readonly Execution[],
	): Promise<void> {
		const { oracles, reference, entries, found, hint } = this.#parts;
		if (this.#hasFound) return;
		const comparison = new Comparison(
			oracles,
			await reference.approach(entry.before, requests),
			requests,
		);
		this.#unchanged = undefined;
		for (const schedule of await comparison.schedules()) {
			const suspected = await comparison.differenceIn(schedule);
			if (suspected === undefined || !this.#isWorthProof(suspected, requests)) continue;
			const subject = subjectOf(requests, [entry.execution, suspected.execution, ...others]);
			const probes = this.#probesFor(subject, entry.after);
			const proof = await comparison.prove(suspected, probes);
			if (proof === undefined) continue;
			const { difference, witnesses } = proof;
			const isVisible = difference.isSeen || witnesses.length > 0;
			if (difference.excuse === undefined && isVisible) {
				// The entry of a missed timer is not in the history, but its state is.
				const earlier = entries.slice(
					0,
					entries.findIndex(({ after }) => after === entry.before) + 1,
				);
				this.#hasFound = await found({ ...proof, requests, probes }, earlier);
				if (this.#hasFound) return;
				continue;
			}
			hint(requests.map(nameOfRequest).sort().join(' with '));
		}
	}

	#isWorthProof(suspected: Difference, requests: readonly ReferenceRequest[]): boolean {
		const name = nameOfDifference(suspected);
		const names = requests.map(nameOfRequest).sort();
		const fields = suspected.excuse
			? []
			: [name, ...factsOfRows(suspected.execution.changes).keys()];
		return this.#isWithin(
			[suspected.excuse, names, fields].join(),
			suspected.excuse ? 1 : PROOFS_MAX,
		);
	}

	#probesFor(subject: Subject, { outputs }: State): readonly ReferenceCall[] {
		const { targets, calls } = this.#parts;
		const ofKind = (kind: string, count: number): readonly Draft[] =>
			targets
				.filter(({ operation }) => operation.kind === kind && !operation.streaming)
				.flatMap((target) => this.#related.about(subject, target, count));
		const queries = ofKind('query', PROBES.ofQuery);
		// A command may respond as usual, and have another effect.
		return [...queries, ...ofKind('command', PROBES.ofCommand), ...queries].map((draft) =>
			calls.make(draft, outputs),
		);
	}
}

/** Requests of one kind have run the same handlers, with the same success. */
function kindOf(request: ReferenceRequest, { steps, replies }: Execution): string {
	const names = steps.map(({ run, changes }) => `${run.name}${changes.length > 0 ? '!' : ''}`);
	return [nameOfRequest(request), replies[0]?.status, ...new Set(names)].join();
}

function isLastAccepted({ request }: Entry, next: Entry | undefined): boolean {
	return (
		next?.execution.replies[0]?.status === 'is rejected' &&
		nameOfRequest(next.request) === nameOfRequest(request)
	);
}

/** The tables in which both have changed the same row. */
function sharedTables(left: Execution, right: Execution): readonly string[] {
	const isShared = ({ table, key }: Execution['changes'][number]): boolean =>
		right.changes.some((other) => other.table === table && other.key === key);
	// A compensated request has no net change.
	const changes = left.steps.flatMap((step) => step.changes);
	return [...new Set(changes.filter(isShared).map(({ table }) => table))];
}

/** Whether a rival has changed the database of a query that `readsTwice`. */
function disturbs(rival: Execution, query: Execution): boolean {
	const [database] = query.steps.map(databaseOf);
	return (
		readsTwice(query) &&
		rival.steps.some((step) => databaseOf(step) === database && step.changes.length > 0)
	);
}

/** Whether one has changed a row that refers to the key of a row that the other has changed. */
function mentions(left: Execution, right: Execution): boolean {
	const refers = (from: Execution, to: Execution): boolean =>
		from.changes.some(({ before, after }) =>
			Object.values(after ?? before ?? {}).some((value) =>
				to.changes.some(({ key }) => key === textOf([value])),
			),
		);
	return refers(left, right) || refers(right, left);
}
