import type { WorkloadOptions } from '../scenario/workload-options.ts';
import { isRetryable, type Outcome, type PlannedCall } from './callers.ts';
import type { Choices, Weighted } from './choices.ts';
import { canBeAbout, type Generated, Inputs } from './inputs.ts';
import type { Schema } from './literals.ts';
import { type Entity, Memory, type Scalar } from './memory.ts';
import { ends, isKey } from './names.ts';
import { Principals, registersUsers } from './principals.ts';
import type { StateChange } from './state-changes.ts';
import { shortNameOf, type Target } from './targets.ts';
import type { WorkloadWorld } from './workload-world.ts';

/** A call with the decisions behind it. */
export interface Plan extends PlannedCall {
	readonly anchor: Entity | undefined;
	/** Whether it may well succeed, so that a race with it is worth the calls. */
	readonly isPromising: boolean;
	/** Whether it reads the data with which the app starts, which belongs to nobody. */
	readonly isFirst: boolean;
	readonly learn: (isSuccess: boolean) => void;
}

/** The inputs that are made to find one that passes the refinements of its schema. */
const INPUT_ATTEMPTS = 20;
/** Deleting or cancelling mostly succeeds, and ends all other calls about the data. Each run has one of these shares for it. */
const ENDING_SHARES = [0.1, 0.25, 0.6];
/** On average. */
const OTHER_RIVALS = 1.5;
const REACTIONS_MAX = 3;
/** After this many successes without a failure, further rivals of a command only spread the calls over more rows. */
const UNCONTESTED = 6;
const FOCUS_WEIGHT = 5;
/** About the weight of a command after ten successes. */
const STOP_WEIGHT = 0.7;

/** Decides which calls a workload makes, and learns from their outcomes. */
export class Planner {
	readonly #host: WorkloadWorld;
	readonly #choices: Choices;
	readonly #inputs: Inputs;
	readonly #principals: Principals;
	readonly #memory = new Memory();
	/** Swarm testing: each run has its own mix of operations. */
	readonly #weights: ReadonlyMap<Target, number>;
	readonly #successes = new Map<Target, number>();
	/** The failures since the last success, or since other commands have made new data for it. */
	readonly #streaks = new Map<Target, number>();
	readonly #endingShare: number;
	/** The entities that await a reaction, and the number of reactions to each state. */
	readonly #news: Entity[] = [];
	readonly #reactions = new Map<string, number>();
	readonly #failures = new Map<Target, number>();
	#keys = 0;

	constructor(
		host: WorkloadWorld,
		choices: Choices,
		targets: readonly Target[],
		options: WorkloadOptions,
	) {
		const [focused, part] = host.focus?.split(':') ?? [];
		this.#host = host;
		this.#choices = choices;
		// Errors and compensations often need an amount that is too large.
		this.#inputs = new Inputs(choices, part === undefined ? choices.pick([0.3, 1]) : 4);
		this.#principals = new Principals(choices, options.principals);
		this.#endingShare = choices.pick(ENDING_SHARES);
		const weightOf = ({ operation: { kind, address } }: Target): number =>
			(kind === 'command' ? 3 : 0.7) *
			(0.4 + choices.below(1.2)) *
			(address === focused ? FOCUS_WEIGHT : 1);
		this.#weights = new Map(targets.map((target) => [target, weightOf(target)]));
		for (const exchange of host.earlier) this.#memory.add(exchange);
	}

	/** Chooses an operation. It prefers those that have succeeded rarely, as long as they do not only fail. */
	target(): Target {
		const all = [...this.#weights.keys()];
		const target = this.#choices.weighted(all.map((one) => this.#weighted(one)));
		const { kind, service } = target.operation;
		// A command that keeps failing may need an id that only a list has.
		const lists = all.filter(
			({ operation }) => operation.service === service && returnsList(operation),
		);
		const isStuck = kind === 'command' && (this.#streaks.get(target) ?? 0) >= 1;
		return isStuck && lists.length > 0 && this.#choices.chance(0.5)
			? this.#choices.pick(lists)
			: target;
	}

	/**
	 * Chooses a command that can be about an entity; `undefined` if there is none, or all are well tested.
	 *
	 * @param isRival Whether it races with another call. Then it may always be one that ends the entity.
	 */
	targetAbout(entity: Entity, isRival = false): Target | undefined {
		const commands = this.#commandsAbout(
			entity,
			isRival || this.#choices.chance(this.#endingShare),
		);
		const weightOf = (one: Target): number =>
			this.#weighted(one)[1] * this.#prospectOf(one, entity);
		const weight = commands.reduce((sum, one) => sum + weightOf(one), 0);
		if (!this.#choices.chance(weight / (weight + STOP_WEIGHT))) return undefined;
		const address = this.#choices.learned(
			`after ${entity.origin}`,
			commands.map((one) => [one.operation.address, weightOf(one)]),
		);
		return commands.find(({ operation }) => operation.address === address);
	}

	changed(changes: readonly StateChange[]): void {
		for (const change of changes) {
			const entity = this.#memory.changed(change);
			const count = this.#reactions.get(change.state) ?? 0;
			if (entity === undefined || count >= REACTIONS_MAX) continue;
			this.#reactions.set(change.state, count + 1);
			this.#news.push(entity);
		}
	}

	/** Chooses a reaction to a row that has got a rare state. It may be what a command that keeps failing has lacked. */
	reaction(): { readonly target: Target; readonly entity: Entity } | undefined {
		const entity = this.#news.shift();
		const commands = entity === undefined ? [] : this.#commandsAbout(entity, true);
		if (entity === undefined || commands.length === 0) return undefined;
		const target = this.#choices.weighted(
			commands.map((one) => [one, (1 + (this.#successes.get(one) ?? 0)) ** -2]),
		);
		return { target, entity };
	}

	/** The same input from each other subject of the tenant. Together they use up what is scarce. */
	crowd(plan: Plan): readonly Plan[] {
		return this.#principals.colleaguesOf(plan.principal).map((principal) => ({
			...plan,
			principal,
			idempotencyKey: this.#nextKey(),
			learn: () => {},
		}));
	}

	/** Makes calls about a known entity that has one of some ids: of the command at `address` if possible, and of others. */
	rivalsAbout(ids: ReadonlySet<string>, address: string): readonly Plan[] {
		const keysOf = ({ fields }: Entity) =>
			new Map([...fields].filter(([name, value]) => isKey(name) && ids.has(String(value))));
		const entities = this.#memory.entities.filter((one) => keysOf(one).size > 0);
		if (entities.length === 0) return [];
		const entity = this.#choices.recent(entities);
		const commands = this.#commandsAbout({ ...entity, fields: keysOf(entity) }, true);
		return commands
			.filter(
				({ operation }) =>
					operation.address === address || this.#choices.chance(OTHER_RIVALS / commands.length),
			)
			.flatMap((target) => this.plan(target, entity) ?? [])
			.map((plan) => ({ ...plan, learn: () => {} }));
	}

	/** Makes a call with a valid input; `undefined` if it finds none. */
	plan(target: Target, about?: Entity, isFirst = false): Plan | undefined {
		const tenant = this.#principals.tenant(about);
		const entities = this.#memory.entities.filter(
			({ principal }) => principal === undefined || principal.tenant === tenant,
		);
		const material = {
			entities,
			anchor: about,
			subjects: this.#principals.subjects,
			isMinimal: isFirst,
			stageOf: (value: Scalar) => this.#memory.stageOf(value, target.operation),
		};
		const generated = this.#validInput(target, () =>
			this.#inputs.generate(target.operation, material),
		);
		const principal = this.#callerOf(target, tenant, generated);
		const learn = this.#choices.take();
		const isPromising = this.#isPromising(target, generated?.anchor);
		return (
			generated && {
				...generated,
				target,
				principal,
				learn,
				isPromising,
				isFirst,
				idempotencyKey: this.#nextKey(),
			}
		);
	}

	/** The same input under a new key, from the same caller or another one. */
	again(plan: Plan): Plan {
		const { target, principal } = plan;
		const isSame = principal === undefined || this.#choices.chance(0.5);
		const caller = isSame ? principal : this.#callerOf(target, principal.tenant, plan);
		this.#choices.take();
		return { ...plan, principal: caller, idempotencyKey: this.#nextKey(), learn: () => {} };
	}

	/** The same command from the same caller, with some of the fields and others generated again. */
	varied(plan: Plan): Plan {
		const { target, input } = plan;
		const other = this.plan(target);
		if (other === undefined || typeof input !== 'object' || input === null) return this.again(plan);
		const kept = Object.entries(input).filter(() => this.#choices.chance(0.5));
		const mixed = { ...(other.input as object), ...Object.fromEntries(kept) };
		const isValid = problemOf(target, mixed) === undefined;
		return {
			...plan,
			input: isValid ? mixed : other.input,
			idempotencyKey: other.idempotencyKey,
			learn: () => {},
		};
	}

	/** Takes the outcome of a call. Returns its entity if it has succeeded, or may still. */
	ended({ target, input, principal, learn, isFirst }: Plan, outcome: Outcome): Entity | undefined {
		const { operation } = target;
		if (outcome.kind !== 'rejected') learn(outcome.kind !== 'declared');
		if (outcome.kind !== 'result' && (this.#host.isHealed() || !isRetryable(outcome.code)))
			this.#hint(target, `it failed with '${outcome.code}'`);
		const hasFailed = outcome.kind === 'declared' || outcome.kind === 'rejected';
		if (hasFailed) this.#failures.set(target, (this.#failures.get(target) ?? 0) + 1);
		else this.#successes.set(target, (this.#successes.get(target) ?? 0) + 1);
		this.#streaks.set(target, hasFailed ? (this.#streaks.get(target) ?? 0) + 1 : 0);
		if (outcome.kind === 'declared') this.#memory.failed(operation, input);
		if (hasFailed) return undefined;
		const output = outcome.kind === 'result' ? outcome.value : undefined;
		const entity = this.#memory.add({
			operation,
			principal: isFirst ? undefined : principal,
			input,
			output,
		});
		for (const [other, streak] of this.#streaks) {
			if (canBeAbout(other.operation, entity)) this.#streaks.set(other, streak / 4);
		}
		if (registersUsers(operation)) this.#principals.registered(entity);
		return entity;
	}

	#commandsAbout(entity: Entity, mayEnd: boolean): readonly Target[] {
		return [...this.#weights.keys()].filter(
			({ operation }) =>
				operation.kind === 'command' &&
				(mayEnd || !ends(operation)) &&
				canBeAbout(operation, entity),
		);
	}

	#isPromising(target: Target, anchor: Entity | undefined): boolean {
		const successes = this.#successes.get(target) ?? 0;
		if (successes > UNCONTESTED && !this.#failures.has(target)) return this.#choices.chance(0.3);
		return anchor === undefined ? successes > 0 : this.#prospectOf(target, anchor) === 1;
	}

	#prospectOf({ operation }: Target, { fields }: Entity): number {
		const ids = [...fields].filter(([name]) => isKey(name));
		return Math.min(1, ...ids.map(([, id]) => this.#memory.stageOf(id, operation).prospect));
	}

	#callerOf({ operation }: Target, tenant: string | undefined, generated: Generated | undefined) {
		const owner = this.#memory.ownerOf(generated?.input, operation.auth);
		return this.#principals.callerOf(operation, tenant, generated?.anchor, owner);
	}

	#weighted(target: Target): Weighted<Target> {
		const [successes = 0, streak = 0] = [this.#successes.get(target), this.#streaks.get(target)];
		// A command that has only failed may need a state that the others have yet to create.
		const hope = 1.5 / (1 + (this.#failures.get(target) ?? 0) / 8);
		const need = (successes === 0 ? hope : successes ** -0.75) / (1 + streak);
		const share = ends(target.operation) ? this.#endingShare : 1;
		return [target, (this.#weights.get(target) as number) * need * share];
	}

	#validInput(target: Target, generate: () => Generated): Generated | undefined {
		const { examples } = target;
		let problem: string | undefined;
		for (let attempt = 0; attempt < INPUT_ATTEMPTS; attempt++) {
			const { input: made, anchor } = generate();
			const example =
				examples.length > 0 && this.#choices.chance(0.7) && this.#choices.pick(examples);
			const input = example ? { ...(made as object), ...example } : made;
			problem = problemOf(target, input);
			if (problem === undefined) return { input, anchor };
			this.#choices.take()(false);
		}
		this.#streaks.set(target, (this.#streaks.get(target) ?? 0) + 1);
		this.#hint(target, `no valid input was found (${problem})`);
		return undefined;
	}

	#hint({ operation }: Target, reason: string): void {
		const example = `world.runWorkload({ examples: { '${shortNameOf(operation)}': [{ … }] } })`;
		this.#host.hint(
			operation.address,
			`${reason}. Create the data that it needs before the workload, or give it an input: ${example}`,
		);
	}

	#nextKey(): string {
		return `generated-${++this.#keys}`;
	}
}

function returnsList({ kind, streaming, output }: Target['operation']): boolean {
	const { type, properties = {} } = (output?.json ?? {}) as Schema;
	const types = [type, ...Object.values(properties).map((one) => one.type)];
	return kind === 'query' && !streaming && types.includes('array');
}

/** An asynchronous schema is left to the service. */
function problemOf({ operation }: Target, input: unknown): string | undefined {
	const checked = operation.input?.check(input);
	const [issue] = checked instanceof Promise ? [] : (checked?.issues ?? []);
	return issue && `${issue.path || 'the input'}: ${issue.message}`;
}
