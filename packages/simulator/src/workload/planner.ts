import { messageOf } from '../kernel/assertions.ts';
import type { RecordedStatement, RecordedTransaction } from '../recording/records.ts';
import { errorOf } from '../recording/records.ts';
import type { Exchange } from '../scenario/call-monitor.ts';
import type { WorkloadOptions } from '../scenario/workload-options.ts';
import type { Aliases } from './aliases.ts';
import { isRetryable, type Outcome, type PlannedCall } from './callers.ts';
import type { Choices, Weighted } from './choices.ts';
import type { Entity } from './entity.ts';
import { withoutDroppedFields } from './inputs/dropped-fields.ts';
import { type Generated, Inputs, type Material } from './inputs/inputs.ts';
import type { Schema } from './inputs/literals.ts';
import { Lookups } from './inputs/lookups.ts';
import { Memory } from './inputs/memory.ts';
import { ends, isKey } from './inputs/names.ts';
import type { Roles } from './inputs/sources.ts';
import { type StoredEntities, storedEntitiesOf } from './inputs/stored-entities.ts';
import { UniqueFields } from './inputs/unique-fields.ts';
import { LeftAlone } from './left-alone.ts';
import { missingServicesRemedy } from './missing-services.ts';
import { type Move, Moves } from './moves.ts';
import { Newcomer } from './newcomer.ts';
import { Permissions } from './permissions.ts';
import { Principals, registersUsers } from './principals.ts';
import { unrequestedChanges } from './state-changes.ts';
import { problemOf, shortNameOf, type Target } from './targets.ts';
import { isBeginning, type Transition, Transitions } from './transitions.ts';
import type { UsersParts } from './users.ts';
import { isDenial } from './word-lists.ts';
import type { WorkloadWorld } from './workload-world.ts';

/** A call with the decisions behind it. */
export interface Plan extends PlannedCall {
	readonly anchor: Entity | undefined;
	/** Whether it may well succeed, so that a race with it is worth the calls. */
	readonly isPromising: boolean;
	/** Whether it reads the data with which the app starts, which belongs to nobody. */
	readonly isFirst: boolean;
	/** One for each id in its input. */
	readonly transitions: readonly Transition[];
	readonly learn: (isSuccess: boolean) => void;
}

/** The inputs that are made to find one that passes the refinements of its schema. */
const INPUT_ATTEMPTS = 20;
/** Deleting or cancelling mostly succeeds, and ends all other calls about the data. Each run has one of these shares for it. */
const ENDING_SHARES = [0.15, 0.35, 0.8];
/** The surplus up to which such a command has its full weight. At the end of a long process it is rare enough. */
const FREE_ENDINGS = 0.2;
/** On average. */
const OTHER_RIVALS = 1.5;
/** The same for a job, which no user can call as its own rival. */
const ONLY_RIVALS = 2.5;
/** The share of the calls that go where the least is known. */
const EXPLORING_SHARE = 0.65;
/** After this many successes without a failure, further rivals of a command only spread the calls over more rows. */
const UNCONTESTED = 6;
/** How much a rejection says about the stage of an id, if it may be about the caller. */
const DENIAL_WEIGHT = 1 / 3;
/** A command keeps this share of its weight although no known id suits it. Its ids may have other names. */
const UNPROMISING_SHARE = 0.1;
/** How far a command may be ahead of the average before its weight is halved. */
const SUCCESSES_GRANTED = 4;
const FOCUS_WEIGHT = 5;
/** About the weight of a command after ten successes. */
const STOP_WEIGHT = 1.5;

/** Decides which calls a workload makes, and learns from their outcomes. */
export class Planner {
	readonly leftAlone: LeftAlone;
	readonly #host: WorkloadWorld;
	readonly #choices: Choices;
	readonly #inputs: Inputs;
	readonly #principals: Principals;
	readonly #targets: readonly Target[];
	readonly #aliases: Aliases;
	/** The successful calls, of which the memory is made. */
	readonly #exchanges: Exchange[];
	readonly #stored: StoredEntities | undefined;
	#storedEntities: readonly Entity[] = [];
	#memory!: Memory;
	readonly #permissions: Permissions;
	readonly #transitions = new Transitions();
	readonly #lookups = new Lookups();
	readonly #uniqueFields = new UniqueFields();
	#moves!: Moves;
	readonly #newcomer: Newcomer;
	/** Swarm testing: each run has its own mix of operations. */
	readonly #weights: ReadonlyMap<Target, number>;
	readonly #successes = new Map<Target, number>();
	/** The failures since the last success, or since other commands have made new data for it. */
	readonly #streaks = new Map<Target, number>();
	readonly #endingShare: number;
	readonly #failures = new Map<Target, number>();
	/** By the code of the error. */
	readonly #errorCounts = new Map<Target, Map<string, number>>();
	/** The commands that have succeeded without a known id, each with the transition of that call. */
	readonly #beginnings = new Map<Target, Transition>();
	readonly #commands: number;
	#commandSuccesses = 0;

	constructor(
		{
			host,
			choices,
			targets,
			aliases,
		}: Pick<UsersParts, 'host' | 'choices' | 'targets' | 'aliases'>,
		options: WorkloadOptions,
	) {
		const [focused, part] = host.focus?.split(':') ?? [];
		this.#host = host;
		this.#choices = choices;
		this.#commands = targets.filter(({ operation }) => operation.kind === 'command').length || 1;
		this.#targets = targets;
		this.#aliases = aliases;
		this.#exchanges = [...host.earlier];
		this.leftAlone = new LeftAlone(host.recording, choices);
		this.#newcomer = new Newcomer(host.world.seed);
		this.#permissions = new Permissions(choices);
		// Errors and compensations often need an amount that is too large.
		this.#inputs =
			part === undefined
				? new Inputs(choices, choices.pick([0.3, 1]))
				: new Inputs(choices, 4, focused);
		this.#stored = host.stored && storedEntitiesOf(host.stored, choices, options.principals);
		this.#principals = new Principals(choices, options.principals, {
			usesTenants: host.usesTenants(),
			stored: this.#stored,
		});
		this.#endingShare = choices.pick(ENDING_SHARES);
		const weightOf = ({ operation: { kind, address } }: Target): number =>
			(kind === 'command' ? 3 : 0.7) *
			(0.4 + choices.below(1.2)) *
			(address === focused ? FOCUS_WEIGHT : 1);
		this.#weights = new Map(targets.map((target) => [target, weightOf(target)]));
		this.#rebuildMemory();
	}

	/** A new alias changes which values are ids. It comes early, so the rejections that this forgets are few. */
	#rebuildMemory(): void {
		const operations = this.#targets.map(({ operation }) => operation);
		this.#memory = new Memory(operations, this.#aliases.names);
		this.#moves = new Moves(this.#targets, this.#memory, this.#transitions);
		this.#storedEntities = this.#memory.addStored(this.#stored?.entities ?? []);
		for (const exchange of this.#exchanges) this.#memory.add(exchange);
	}

	/** Chooses an operation. It prefers those that have succeeded rarely, as long as they do not only fail. */
	target(): Target {
		const all = [...this.#weights.keys()];
		const moves = Map.groupBy(this.#moves.open(), ({ target }) => target);
		const weights = all.map((one): Weighted<Target> => {
			const weight = this.#weightOf(one);
			if (this.#beginnings.has(one)) return [one, weight];
			const own = moves.get(one)?.map((move) => this.#weightedMove(move)[1]) ?? [weight];
			return [one, Math.min(weight, Math.max(...own) + UNPROMISING_SHARE * weight)];
		});
		const target = this.#choices.weighted(weights);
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

	/** The same call from the other subjects, if the caller may be the reason for its error. */
	substitutes(plan: Plan, code: string): readonly Plan[] {
		const { target, input } = plan;
		if (plan.transitions.some((one) => this.#transitions.isBlocked(one))) return [];
		if (target.operation.kind !== 'command' || this.#rolesOf(target, input).size === 0) return [];
		return this.#permissions.isWorthRetrying(code) ? this.crowd(plan) : [];
	}

	/** Takes a call and those of its `substitutes` that have failed, and the one that has not. */
	substituted(code: string, rejected: readonly Plan[], accepted: Plan | undefined): void {
		const [first] = rejected as readonly [Plan];
		const { target, input } = first;
		if (accepted === undefined) this.#rejected(first, 1 - DENIAL_WEIGHT);
		this.#permissions.retried(
			{ address: target.operation.address, code, roles: this.#rolesOf(target, input) },
			rejected.flatMap(({ principal }) => principal?.subject ?? []),
			accepted?.principal?.subject,
		);
	}

	/**
	 * Chooses a command that can be about an entity; `undefined` if there is none, or all are well tested.
	 *
	 * @param isRival Whether it races with another call. Then it may always be one that ends the entity.
	 */
	targetAbout(entity: Entity, isRival = false): Target | undefined {
		const mayEnd = isRival || this.#choices.chance(this.#endingShare);
		const moves = this.#moves.about(entity, true);
		return this.#oneOf(moves.filter(({ target }) => mayEnd || !this.#isRationed(target)))?.target;
	}

	committed(transaction: RecordedTransaction): void {
		for (const change of unrequestedChanges(transaction)) this.#memory.changed(change);
		this.leftAlone.committed(transaction);
	}

	returned(statement: RecordedStatement): void {
		this.#lookups.returned(statement);
		if (this.#aliases.names !== this.#memory.aliases) this.#rebuildMemory();
	}

	timePassed(): void {
		this.#transitions.forgive();
	}

	/** Often chooses a command for a known id, at a stage where little is known about it. */
	exploration(): Move | undefined {
		return this.#choices.chance(EXPLORING_SHARE) ? this.#oneOf(this.#moves.open()) : undefined;
	}

	/** For each row from a snapshot, one query and one command about it. Otherwise new data would soon take all calls. */
	aboutStoredRows(): readonly Plan[] {
		return this.#storedEntities.flatMap((entity) => {
			const fitting = this.#targets.filter((target) => this.#moves.fits({ target, entity }));
			const byKind = Map.groupBy(fitting, ({ operation }) => operation.kind);
			return [...byKind.values()].flatMap(
				(some) => this.plan(this.#choices.pick(some), entity) ?? [],
			);
		});
	}

	/** For each query that has never succeeded, a call about the newest entity that fits it. */
	overdueQueries(): readonly Plan[] {
		const { entities } = this.#memory;
		return this.#targets
			.filter((target) => target.operation.kind === 'query' && !this.#successes.has(target))
			.flatMap((target) => {
				const entity = entities.findLast((entity) => this.#moves.fits({ target, entity }));
				return (entity && this.plan(target, entity)) ?? [];
			});
	}

	/** The same input from each other subject of the tenant. Together they use up what is scarce. */
	crowd(plan: Plan): readonly Plan[] {
		return this.#principals
			.colleaguesOf(plan.principal)
			.filter((principal) => !this.#newcomer.avoids(plan.target.operation, principal))
			.map((principal) => ({ ...this.twinOf(plan), principal }));
	}

	/** The same command from a colleague, if it is about data that its caller has created. */
	fromColleague(plan: Plan): Plan | undefined {
		const { target, input, principal } = plan;
		if (target.operation.kind !== 'command' || principal === undefined) return undefined;
		if (!this.#memory.sources.isCreator(principal.subject, target.operation, input))
			return undefined;
		const [colleague] = this.#principals.colleaguesOf(principal);
		return colleague && { ...this.twinOf(plan), principal: colleague };
	}

	/** The same call from another tenant, if that has a caller for it. */
	fromOtherTenant(call: PlannedCall): PlannedCall | undefined {
		const principal = this.#principals.ofOtherTenant(call.principal);
		return principal && { ...call, principal };
	}

	/** Makes calls about a known entity that has one of some ids: of the command at `address` if possible, and of others. */
	rivalsAbout(ids: ReadonlySet<string>, address: string): readonly Plan[] {
		const keysOf = ({ fields }: Entity) =>
			new Map([...fields].filter(([name, value]) => isKey(name) && ids.has(String(value))));
		const entities = this.#memory.entities.filter((one) => keysOf(one).size > 0);
		if (entities.length === 0) return [];
		const entity = this.#choices.recent(entities);
		const moves = this.#moves.about({ ...entity, fields: keysOf(entity) }, true);
		const isSame = ({ target }: Move): boolean => target.operation.address === address;
		const others = moves.some(isSame) ? OTHER_RIVALS : ONLY_RIVALS;
		return moves
			.filter((move) => isSame(move) || this.#choices.chance(others / moves.length))
			.flatMap(({ target }) => this.plan(target, entity) ?? [])
			.map((plan) => ({ ...plan, learn: () => {} }));
	}

	/** Makes a call with a valid input; `undefined` if it finds none, or the call would disturb a row that is left alone. */
	plan(target: Target, about?: Entity, isFirst = false): Plan | undefined {
		const tenant = this.#principals.tenant(about);
		const entities = this.#memory.entities.filter(
			({ principal }) => principal === undefined || principal.tenant === tenant,
		);
		const material = { ...this.#knowledgeOf(target), entities, anchor: about, isMinimal: isFirst };
		const generated = this.#validInput(target, () =>
			this.#inputs.generate(target.operation, material),
		);
		const principal = this.#callerOf(target, tenant, generated);
		const learn = this.#choices.take();
		if (target.operation.kind === 'command' && this.leftAlone.isNamedIn(generated?.input))
			return undefined;
		const transitions = this.#moves.transitionsIn(target, generated?.input);
		const isPromising = this.#isPromising(target, transitions);
		return (
			generated && {
				...generated,
				target,
				principal,
				learn,
				isPromising,
				transitions,
				isFirst,
				idempotencyKey: this.#host.nextKey(),
			}
		);
	}

	#knowledgeOf(target: Target): Omit<Material, 'entities' | 'anchor' | 'isMinimal'> {
		const { address } = target.operation;
		return {
			aliases: this.#aliases.names,
			subjects: this.#principals.subjects,
			isUnique: ({ name }) => this.#uniqueFields.has(address, name),
			stageOf: (field, value) => this.#moves.stageOf(target, { field, value }),
			wouldFind: ({ name }, value) =>
				this.#lookups.wouldFind(address, this.#aliases.fieldOf(name), value),
		};
	}

	/** Whether a call has named one thing and created another, as a booking of a room does. */
	competes({ target, input }: Plan, { fields }: Entity): boolean {
		const given: readonly unknown[] = this.#memory.ids
			.keysOf(target.operation, input)
			.map(({ value }) => value);
		const own = fields.has('id')
			? [fields.get('id')]
			: [...fields].filter(([name]) => isKey(name)).map(([, value]) => value);
		return given.length > 0 && own.some((id) => !given.includes(id));
	}

	takesId({ target, input }: Plan): boolean {
		return this.#memory.ids.keysOf(target.operation, input).length > 0;
	}

	/** The same call under a new key. */
	twinOf(plan: Plan): Plan {
		return { ...plan, idempotencyKey: this.#host.nextKey(), learn: () => {} };
	}

	/** The same input under a new key, from the same caller or another one. */
	again(plan: Plan): Plan {
		const { target, principal } = plan;
		const isSame = principal === undefined || this.#choices.chance(0.5);
		const caller = isSame ? principal : this.#callerOf(target, principal.tenant, plan);
		this.#choices.take();
		return { ...this.twinOf(plan), principal: caller };
	}

	/** The same command from the same caller, with some of the fields and others generated again. */
	varied(plan: Plan): Plan {
		const { target, input } = plan;
		const other = this.plan(target);
		if (other === undefined || typeof input !== 'object' || input === null) return this.again(plan);
		const kept = Object.entries(input).filter(() => this.#choices.chance(0.5));
		const mixed = { ...(other.input as object), ...Object.fromEntries(kept) };
		const chosen = problemOf(target, mixed) === undefined ? mixed : other.input;
		return {
			...plan,
			input: chosen,
			transitions: this.#moves.transitionsIn(target, chosen),
			idempotencyKey: other.idempotencyKey,
			learn: () => {},
		};
	}

	/** Takes the outcome of a call. Returns its entity if it has succeeded, or may still. */
	ended(plan: Plan, outcome: Outcome): Entity | undefined {
		const { target, input, principal, learn, isFirst, transitions } = plan;
		const { operation } = target;
		if (outcome.kind !== 'rejected') learn(outcome.kind !== 'declared');
		if (outcome.kind !== 'result' && (this.#host.isHealed() || !isRetryable(outcome.code)))
			this.#hintAtFailure(target, outcome.code);
		const hasFailed = outcome.kind === 'declared' || outcome.kind === 'rejected';
		if (hasFailed) this.#failures.set(target, (this.#failures.get(target) ?? 0) + 1);
		else this.#successes.set(target, (this.#successes.get(target) ?? 0) + 1);
		this.#streaks.set(target, hasFailed ? (this.#streaks.get(target) ?? 0) + 1 : 0);
		if (outcome.kind === 'declared')
			this.#rejected(plan, isDenial(outcome.code) ? DENIAL_WEIGHT : 1);
		if (outcome.kind === 'declared') this.#uniqueFields.failed(operation.address, input);
		if (hasFailed) return undefined;
		if (operation.kind === 'command') {
			this.#commandSuccesses++;
			this.#uniqueFields.succeeded(operation.address, input, this.#memory.entities);
		}
		const output = outcome.kind === 'result' ? outcome.value : undefined;
		const exchange = { operation, principal: isFirst ? undefined : principal, input, output };
		this.#exchanges.push(exchange);
		const entity = this.#memory.add(exchange);
		for (const [other, streak] of this.#streaks) {
			if (this.#moves.fits({ target: other, entity })) this.#streaks.set(other, streak / 4);
		}
		const moves = ends(operation) ? [] : this.#moves.about(entity, false);
		const next = moves.flatMap((move) => this.#moves.transitionsOf(move));
		for (const transition of transitions) this.#transitions.succeeded(transition, next);
		if (transitions.every(isBeginning)) this.#beginnings.set(target, transitions[0] as Transition);
		if (registersUsers(operation)) this.#principals.registered(entity);
		return entity;
	}

	#rejected({ target, input, transitions }: Plan, weight: number): void {
		if (weight > DENIAL_WEIGHT) this.#memory.failed(target.operation, input);
		for (const transition of transitions) this.#transitions.failed(transition, weight);
	}

	#weightedMove(move: Move): Weighted<Move> {
		const { target } = move;
		const prospect = this.#moves.prospectOf(move);
		return [
			move,
			prospect === undefined ? this.#weightOf(target) : this.#shareOf(target) * prospect,
		];
	}

	/** Chooses one of some moves, or none: the less interesting they are, the likelier. */
	#oneOf(moves: readonly Move[]): Move | undefined {
		const options = moves.map((move) => this.#weightedMove(move));
		return this.#choices.weighted<Move | undefined>([...options, [undefined, STOP_WEIGHT]]);
	}

	#isPromising(target: Target, transitions: readonly Transition[]): boolean {
		const successes = this.#successes.get(target) ?? 0;
		if (successes > UNCONTESTED && !this.#failures.has(target)) return this.#choices.chance(0.3);
		return successes > 0 && transitions.every((one) => this.#transitions.hasSucceeded(one));
	}

	#rolesOf({ operation }: Target, input: unknown): Roles {
		return this.#memory.sources.rolesOf(operation, input, this.#principals.subjects);
	}

	#callerOf(target: Target, tenant: string | undefined, generated: Generated | undefined) {
		const { operation } = target;
		const roles = this.#rolesOf(target, generated?.input);
		const permitted = this.#permissions.likeliest(
			operation.address,
			roles,
			this.#principals.subjects,
		);
		const owner = this.#memory.ownerOf(operation, generated?.input);
		const caller = this.#principals.callerOf(operation, tenant, generated?.anchor, {
			permitted,
			firstUser: owner,
		});
		if (caller === undefined || !this.#newcomer.avoids(operation, caller)) return caller;
		const colleagues = this.#principals.colleaguesOf(caller);
		return colleagues.length === 0 ? caller : this.#choices.pick(colleagues);
	}

	#weightOf(target: Target): number {
		const [successes = 0, streak = 0] = [this.#successes.get(target), this.#streaks.get(target)];
		// A command that has only failed may need a state that the others have yet to create.
		const hope = 1.5 / (1 + (this.#failures.get(target) ?? 0) / 8);
		const need = (successes === 0 ? hope : successes ** -0.75) / (1 + streak);
		// The later transitions of a process may need more ids.
		const beginning = this.#beginnings.get(target);
		const ahead = beginning === undefined ? 0 : this.#transitions.interestIn(beginning);
		return this.#shareOf(target) * Math.max(need, ahead / (1 + streak));
	}

	#shareOf(target: Target): number {
		const share = this.#isRationed(target) ? this.#endingShare : 1;
		return ((this.#weights.get(target) as number) * share) / (1 + this.#surplusOf(target) ** 2);
	}

	#isRationed(target: Target): boolean {
		return ends(target.operation) && this.#surplusOf(target) >= FREE_ENDINGS;
	}

	/** Above 1 if a command has had more than its share of the successes. The first steps of a process always seem promising. */
	#surplusOf(target: Target): number {
		const mean = this.#commandSuccesses / this.#commands;
		return (this.#successes.get(target) ?? 0) / (SUCCESSES_GRANTED + mean);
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
			if (problem === undefined)
				return { input: withoutDroppedFields(target.operation, input), anchor };
			this.#choices.take()(false);
		}
		this.#streaks.set(target, (this.#streaks.get(target) ?? 0) + 1);
		this.#hint(
			target,
			`no valid input was found (${problem})`,
			`Give it one: ${examplesOf(target)}`,
		);
		return undefined;
	}

	/** Names the most frequent error, and a denial. Another rare one is mostly about a call that was meant to fail, such as with an unknown id. */
	#hintAtFailure(target: Target, code: string): void {
		const counts = this.#errorCounts.getOrInsertComputed(target, () => new Map());
		const count = (counts.get(code) ?? 0) + 1;
		counts.set(code, count);
		const [usual = code] = [...counts].reduce(
			(most, one) => (one[1] > most[1] ? one : most),
			[code, count],
		);
		const denial = counts.keys().find(isDenial);
		if (denial === undefined || isDenial(usual))
			this.#hint(target, `it failed with '${usual}'`, this.#remedyFor(target, usual));
		else this.#hint(target, `it failed with '${usual}' or '${denial}'`, CALLER_REMEDY);
	}

	#remedyFor(target: Target, code: string): string {
		if (isDenial(code)) return CALLER_REMEDY;
		if (!isRetryable(code)) return inputRemedyOf(target);
		const { recording, app } = this.#host;
		const failed = recording.runs.findLast(
			({ address, end }) => address === target.operation.address && errorOf(end),
		);
		return missingServicesRemedy(messageOf(errorOf(failed?.end)), app) ?? inputRemedyOf(target);
	}

	#hint({ operation }: Target, reason: string, remedy: string): void {
		this.#host.hint(operation.address, `${reason}. ${remedy}`);
	}
}

const CALLER_REMEDY =
	"Name a caller who may use it: world.runWorkload({ principals: [{ subject, issuer, scopes, claims }] }). If another command names that caller, give it an example with the subject, such as 'ada'";

function inputRemedyOf(target: Target): string {
	return `Create the data that it needs before the workload, or give it an input: ${examplesOf(target)}`;
}

function examplesOf({ operation }: Target): string {
	return `world.runWorkload({ examples: { '${shortNameOf(operation)}': [{ … }] } })`;
}

function returnsList({ kind, streaming, output }: Target['operation']): boolean {
	const { type, properties = {} } = (output?.json ?? {}) as Schema;
	const types = [type, ...Object.values(properties).map((one) => one.type)];
	return kind === 'query' && !streaming && types.includes('array');
}
