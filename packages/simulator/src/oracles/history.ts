import { limits } from '../limits.ts';
import type { WorkloadOptions } from '../scenario/workload-options.ts';
import { Aliases } from '../workload/aliases.ts';
import type { Outcome } from '../workload/callers.ts';
import type { Choices } from '../workload/choices.ts';
import type { Entity } from '../workload/entity.ts';
import { usualCallsFor } from '../workload/generated-users.ts';
import { type Plan, Planner } from '../workload/planner.ts';
import { registersUsers } from '../workload/principals.ts';
import { isJson } from '../workload/script/script.ts';
import { shortNameOf, type Target } from '../workload/targets.ts';
import type { WorkloadWorld } from '../workload/workload-world.ts';
import { type Calls, type Draft, draftOf, mayBeGenerated, scalarsOf } from './calls.ts';
import {
	isCall,
	nameOfRequest,
	type ReferenceCall,
	type ReferenceRequest,
} from './counterexample.ts';
import type { Entry } from './entry.ts';
import type { ReferenceRun, Reply, State } from './reference-run.ts';
import { RelatedCalls, subjectOf } from './related-calls.ts';
import { twinOf } from './twins.ts';
import { checksFirst } from './verdicts.ts';

export interface HistoryParts {
	readonly host: WorkloadWorld;
	readonly choices: Choices;
	readonly targets: readonly Target[];
	readonly reference: ReferenceRun;
	readonly calls: Calls;
}

/** Timers run after each round of calls. */
const ROUNDS = 2;
const TIMERS_OF_ROUND = 12;
const TIMERS_OF_COMMAND = 3;
const CATCH_UP = { passes: 5, attempts: 8, successes: 3 };
const REPEATS_MAX = 16;
const FOLLOW_UPS_MAX = 8;
const IMITATION_SHARE = 0.15;

/** Makes the calls of a generated workload one at a time, and saves the state after each. */
export class History {
	readonly entries: Entry[] = [];
	/** For each entry that has taken the last of something: the call that has then been rejected. */
	readonly rivalsAtLimit: Map<Entry, Draft> = new Map();

	readonly #parts: HistoryParts;
	readonly #aliases: Aliases;
	readonly #planner: Planner;
	readonly #count: number;
	readonly #imitated = new Set<Target>();
	readonly #lastEvent: number;
	#state: State;
	#attempts = 0;

	constructor(parts: HistoryParts, first: State, options: WorkloadOptions) {
		const operations = parts.targets.map(({ operation }) => operation);
		const commands = operations.filter(({ kind }) => kind === 'command');
		this.#parts = parts;
		this.#state = first;
		this.#lastEvent = parts.reference.events + limits.referenceEventsOfHistory;
		this.#aliases = new Aliases(operations);
		this.#planner = new Planner({ ...parts, aliases: this.#aliases }, options);
		this.#count = Math.min(options.calls ?? usualCallsFor(commands.length), limits.referenceCalls);
	}

	async run(): Promise<void> {
		const { recording } = this.#parts.host;
		const planner = this.#planner;
		recording.onResult = (statement) => {
			this.#aliases.returned(statement);
			planner.returned(statement);
		};
		recording.onCommit = (transaction) => planner.committed(transaction);
		const first = (target: Target): boolean =>
			target.operation.kind === 'query' || registersUsers(target.operation);
		for (const target of this.#parts.targets.filter(first))
			await this.#move(planner.plan(target, undefined, true));
		for (let round = 1; round <= ROUNDS; round++) {
			while (this.#attempts < (this.#count * round) / ROUNDS) {
				const move = planner.exploration();
				await this.#follow(move?.target ?? planner.target(), move?.entity);
			}
			await this.#catchUp();
			await this.#exhaust();
			await this.#runTimers();
		}
		recording.onResult = undefined;
		recording.onCommit = undefined;
	}

	/** Calls an operation, and often further commands about its result. */
	async #follow(first: Target, about: Entity | undefined): Promise<void> {
		let [target, entity]: [Target | undefined, Entity | undefined] = [first, about];
		for (let depth = 0; target !== undefined && depth < FOLLOW_UPS_MAX; depth++) {
			entity = (await this.#move(this.#planner.plan(target, entity))) ?? entity;
			target = entity && this.#planner.targetAbout(entity);
		}
	}

	/** Lets others try a call that is rejected, and sometimes one that succeeds. */
	async #move(plan: Plan | undefined): Promise<Entity | undefined> {
		const planner = this.#planner;
		this.#attempts++;
		if (plan === undefined) return undefined;
		const outcome = await this.#send(plan);
		for (const other of outcome.kind === 'declared'
			? planner.substitutes(plan, outcome.code)
			: []) {
			const instead = await this.#send(other);
			if (instead.kind === 'result') return planner.ended({ ...other, learn: plan.learn }, instead);
		}
		const entity = planner.ended(plan, outcome);
		if (outcome.kind !== 'result' || plan.target.operation.kind === 'query') return entity;
		if (this.#imitated.has(plan.target) && !this.#parts.choices.chance(IMITATION_SHARE))
			return entity;
		this.#imitated.add(plan.target);
		for (const other of planner.crowd(plan)) planner.ended(other, await this.#send(other));
		return entity;
	}

	/** Calls the commands that have rarely succeeded, each time about the rows of two earlier calls. */
	async #catchUp(): Promise<void> {
		const { targets, choices } = this.#parts;
		const successes = (): readonly Entry[] =>
			this.entries.filter(
				({ execution }) =>
					execution.replies[0]?.status !== 'is rejected' && execution.changes.length > 0,
			);
		for (let pass = 0; pass < CATCH_UP.passes && successes().length > 0; pass++) {
			const related = new RelatedCalls(this.entries, choices);
			for (const target of targets.filter(({ operation }) => operation.kind === 'command')) {
				const name = shortNameOf(target.operation);
				const isBehind = (): boolean =>
					successes().filter(({ request }) => nameOfRequest(request) === name).length <
					CATCH_UP.successes;
				for (let left = CATCH_UP.attempts; left > 0 && isBehind(); left--) {
					// Only the planner makes up values, which a first call or a unique key needs.
					if (left === CATCH_UP.attempts) {
						await this.#move(this.#planner.plan(target));
						continue;
					}
					const kinds = [
						...Map.groupBy(successes(), ({ request }) => nameOfRequest(request)).values(),
					];
					const about = [choices.pick(kinds), choices.pick(kinds)].map((own) =>
						choices.recent(own),
					);
					const subject = subjectOf(
						about.map(({ request }) => request),
						about.map(({ execution }) => execution),
					);
					const draft = related.about(subject, target, 2).at(-1);
					if (draft !== undefined) await this.#send(draft);
				}
			}
		}
	}

	/** A stale check matters only at a limit. So it repeats the largest and the first call of each command that checks first, until they are rejected. */
	async #exhaust(): Promise<void> {
		const sizeOf = ({ input }: ReferenceCall): number =>
			Math.max(
				0,
				...scalarsOf({ input }).map(({ value }) =>
					mayBeGenerated(value) ? 0 : Number(value) || 0,
				),
			);
		const calls = this.entries
			.filter(({ execution }) => checksFirst(execution) && execution.changes.length > 0)
			.filter(({ execution }) => execution.replies[0]?.status !== 'is rejected')
			.map(({ request }) => request)
			.filter(isCall);
		const send = async (call: ReferenceCall): Promise<unknown> => {
			const outcome = await this.#send(this.#draftOf(call));
			return outcome.kind === 'result' ? outcome.value : undefined;
		};
		for (const own of Map.groupBy(calls, nameOfRequest).values()) {
			const largest = own.toSorted((left, right) => sizeOf(left) - sizeOf(right)).slice(-1);
			for (const call of new Set([...largest, ...own.slice(0, 1)])) {
				const twins = (call.links ?? []).map(
					(link) => () => twinOf(call, link, { entries: this.entries, send }),
				);
				for (const prepare of [async () => call, ...twins]) if (await this.#repeat(prepare)) break;
			}
		}
	}

	/** Each call is prepared before the last one is made, so that the two can race. @returns Whether any has had an effect. */
	async #repeat(prepare: () => Promise<ReferenceCall | undefined>): Promise<boolean> {
		let accepted: Entry | undefined;
		let call = await prepare();
		for (let left = REPEATS_MAX; call !== undefined && left > 0; left--) {
			const [draft, next] = [this.#draftOf(call), await prepare()];
			const { kind } = await this.#send(draft);
			const entry = this.entries.at(-1);
			if (kind !== 'result' || entry?.execution.changes.length === 0) {
				if (accepted !== undefined) this.rivalsAtLimit.set(accepted, draft);
				break;
			}
			[accepted, call] = [entry, next];
		}
		return accepted !== undefined;
	}

	#draftOf(call: ReferenceCall): Draft {
		return draftOf(call, this.#parts.targets);
	}

	async #send(plan: Draft): Promise<Outcome> {
		const { calls } = this.#parts;
		// A counterexample could not be saved with it.
		if (!isJson(plan.input) || plan.target.operation.streaming) return outcomeOf(undefined);
		const call = calls.make(plan, this.#state.outputs);
		const reply = await this.#perform(call);
		calls.responded(call, reply?.status === 'succeeds' ? reply.value : undefined);
		return outcomeOf(reply);
	}

	async #runTimers(): Promise<void> {
		const fired: string[] = [];
		const isWanted = ({ command }: { readonly command: string }): boolean =>
			fired.filter((one) => one === command).length < TIMERS_OF_COMMAND;
		while (fired.length < TIMERS_OF_ROUND) {
			const timer = this.#state.timers.find(isWanted)?.command;
			if (timer === undefined) break;
			fired.push(timer);
			await this.#perform({ timer });
		}
		if (fired.length > 0) this.#planner.timePassed();
	}

	/** Takes back a request whose work fails or does not end. The runs with faults report that. */
	async #perform(request: ReferenceRequest): Promise<Reply | undefined> {
		const { reference } = this.#parts;
		if (reference.events > this.#lastEvent) return undefined;
		const before = this.#state;
		const execution = await reference.perform(request);
		const hasEffect = !isCall(request) || execution.steps.some((step) => step.hasEffect);
		if (!execution.isComplete || (hasEffect && !(await reference.rest()))) {
			await reference.restore(before);
			return undefined;
		}
		this.#state = hasEffect ? reference.save() : { ...before, outputs: reference.outputs };
		this.entries.push({ request, execution, before, after: this.#state });
		return execution.replies[0];
	}
}

function outcomeOf(reply: Reply | undefined): Outcome {
	const { status, value, code = '' } = reply ?? {};
	if (status === 'succeeds') return { kind: 'result', value };
	if (status === 'waits') return { kind: 'pending', code };
	const isDeclared = status === 'is rejected' && !code.startsWith('FLOTILLA_');
	return isDeclared ? { kind: 'declared', code, data: value } : { kind: 'rejected', code };
}
