import type { World } from '../scenario/scenario.ts';
import { type Callers, type Outcome, runKeyOf } from './callers.ts';
import type { Choices } from './choices.ts';
import type { Entity } from './entity.ts';
import type { Plan, Planner } from './planner.ts';
import type { CallLog, RacedRead } from './script/call-log.ts';
import type { Target } from './targets.ts';
import { isDenial } from './word-lists.ts';

const USERS = 3;
/** How long a user waits for a response before it continues with something else. */
const PATIENCE_MS = 800;
const FOLLOW_UPS_MAX = 10;
/** For each command in a run. */
const COLLEAGUES_MAX = 3;
/** The share of the runs that have them. With colleagues, the end of a long process is reached a little less often. */
const SHARE_WITH_COLLEAGUES = 0.5;
const RARE_IMITATION = 0.04;
const FREQUENT_IMITATION = 0.5;

interface TrafficParts {
	readonly world: World;
	readonly choices: Choices;
	readonly planner: Planner;
	readonly callers: Callers;
	readonly log: CallLog;
}

/** Concurrent users. They race for the same data, follow up on their results at once, and repeat their keys. */
export class Traffic {
	readonly #parts: TrafficParts;
	readonly #inFlight: Promise<unknown>[] = [];
	/** The probability that others imitate a command. */
	readonly #imitations = new Map<Target, number>();
	/** The calls of users, by the key of their runs. */
	readonly #sent = new Map<string, Plan>();
	/** How many more calls of each command `#moveAfterColleague` may add. */
	readonly #colleagues = new Map<Target, number>();
	#hasColleagues: boolean | undefined;
	#calls = 0;
	#isInRound = false;

	constructor(parts: TrafficParts) {
		this.#parts = parts;
	}

	/** Calls each of some operations once, all at the same time. */
	async callEach(targets: readonly Target[]): Promise<void> {
		const plans = targets.flatMap(
			(target) => this.#parts.planner.plan(target, undefined, true) ?? [],
		);
		await this.sendAll(plans);
	}

	/** Makes some calls at the same time. */
	async sendAll(plans: readonly Plan[]): Promise<void> {
		await Promise.all(plans.map((plan) => this.#send(plan, false)));
	}

	/** Makes about this many calls, and waits until all have ended. */
	async run(calls: number): Promise<void> {
		const { world, choices, planner } = this.#parts;
		const last = this.#calls + calls;
		const user = async (): Promise<void> => {
			while (this.#calls < last) {
				await world.sleep(choices.below(150));
				const move = planner.exploration();
				await this.#follow(move?.target ?? planner.target(), move?.entity, 0);
			}
		};
		this.#isInRound = true;
		await Promise.all(Array.from({ length: USERS }, user));
		await this.ended();
		this.#isInRound = false;
	}

	/** Sends calls that race with a handler, besides those of the users. */
	add(plans: readonly Plan[], rivalOf: RacedRead): void {
		const { planner, log } = this.#parts;
		const send = async (plan: Plan) => planner.ended(plan, await log.send(plan, { rivalOf }));
		this.#inFlight.push(...plans.map(send));
	}

	/** Makes work that sends further calls a part of the current round. Between rounds it does nothing. */
	addToRound(work: () => Promise<unknown>): void {
		if (this.#isInRound) this.#inFlight.push(work());
	}

	/** The call of a user that a handler runs for. @param key See `HandlerRun.key`. */
	planOf(key: string): Plan | undefined {
		return this.#sent.get(key);
	}

	/** Waits until no call is in flight. */
	async ended(): Promise<void> {
		while (this.#inFlight.length > 0) await Promise.all(this.#inFlight.splice(0));
	}

	/** Calls an operation, and often another command about its result. */
	async #follow(target: Target, about: Entity | undefined, depth: number): Promise<void> {
		const { world, planner } = this.#parts;
		const plan = planner.plan(target, about);
		if (plan === undefined) {
			this.#calls++;
			return;
		}
		const moving = this.#moveAfterColleague(plan).then((entity) => this.#imitate(plan, entity));
		this.#inFlight.push(moving);
		// After a failure, the entity may be ready for another command.
		const entity = (await Promise.race([moving, world.sleep(PATIENCE_MS)])) ?? about;
		if (entity === undefined || depth >= FOLLOW_UPS_MAX) return;
		const next = planner.targetAbout(entity);
		if (next !== undefined) await this.#follow(next, entity, depth + 1);
	}

	/**
	 * Lets somebody else try a command before its owner, until that has shown whether they may. Otherwise a forgotten check of
	 * the owner would rarely meet a row in the right state.
	 */
	async #moveAfterColleague(plan: Plan): Promise<Entity | undefined> {
		const { choices, planner } = this.#parts;
		const { target } = plan;
		const left = this.#colleagues.get(target) ?? COLLEAGUES_MAX;
		const colleague = left > 0 ? planner.fromColleague(plan) : undefined;
		if (colleague === undefined) return this.#move(plan);
		this.#hasColleagues ??= choices.chance(SHARE_WITH_COLLEAGUES);
		if (!this.#hasColleagues) return this.#move(plan);
		this.#colleagues.set(target, left - 1);
		const outcome = await this.#call(colleague, false);
		const entity =
			outcome.kind === 'result' ? planner.ended(colleague, outcome) : await this.#move(plan);
		if (entity !== undefined) this.#colleagues.set(target, 0);
		return entity;
	}

	#move(plan: Plan): Promise<Entity | undefined> {
		const { choices } = this.#parts;
		if (plan.target.operation.kind === 'query' || !plan.isPromising)
			return this.#sendAsPermitted(plan, false);
		const move = choices.weighted([
			['single', 6],
			['race', 3],
			['repeat', 1],
		] as const);
		if (move === 'race') return this.#race(plan);
		return move === 'repeat'
			? this.#repeat(plan)
			: this.#sendAsPermitted(plan, choices.chance(0.5));
	}

	/** Sometimes lets the other subjects do what has succeeded: always at first, and then as often as that has paid. */
	async #imitate(plan: Plan, entity: Entity | undefined): Promise<Entity | undefined> {
		const { choices, planner } = this.#parts;
		const { target } = plan;
		if (entity === undefined || target.operation.kind === 'query') return entity;
		if (!choices.chance(this.#imitations.get(target) ?? 1)) return entity;
		this.#imitations.set(target, RARE_IMITATION);
		const others = await Promise.all(planner.crowd(plan).map((one) => this.#send(one, false)));
		const all = [entity, ...others.filter((one) => one !== undefined)];
		if (planner.competes(plan, entity) && (all.length > 1 || choices.chance(0.7)))
			this.#imitations.set(target, FREQUENT_IMITATION);
		return choices.pick(all);
	}

	async #race(plan: Plan): Promise<Entity | undefined> {
		const { world, choices } = this.#parts;
		const rivals = Array.from({ length: choices.pick([1, 1, 2]) }, () => this.#rivalOf(plan));
		const sendSoon = async (rival: Plan): Promise<Entity | undefined> => {
			await world.sleep(choices.below(choices.pick([1, 10, 60])));
			return this.#send(rival, false);
		};
		const entities = await Promise.all([this.#send(plan, false), ...rivals.map(sendSoon)]);
		return entities.find((entity) => entity !== undefined);
	}

	/** The same call, a variation of it, or any command about the same data. */
	#rivalOf(plan: Plan): Plan {
		const { choices, planner } = this.#parts;
		const { anchor, target } = plan;
		const kind = choices.weighted([
			['same', 3],
			['varied', 3],
			['other', anchor === undefined ? 0 : 4],
		] as const);
		if (kind === 'same') return planner.again(plan);
		if (kind === 'varied' || anchor === undefined) return planner.varied(plan);
		const other = planner.targetAbout(anchor, true) ?? target;
		// Losing a race says nothing about the decisions behind a call.
		return { ...(planner.plan(other, anchor) ?? planner.again(plan)), learn: () => {} };
	}

	async #repeat(plan: Plan): Promise<Entity | undefined> {
		const { choices, planner, callers } = this.#parts;
		this.#calls += 2;
		const sending = this.#call(plan, false);
		if (choices.chance(0.5)) await sending;
		const [first, second] = await Promise.all([sending, this.#call(plan, false)]);
		callers.compare(plan, first, second);
		return planner.ended(plan, first);
	}

	/** Like `send`, but lets the other subjects make a call whose caller may lack the permission. */
	async #sendAsPermitted(plan: Plan, mayGiveUp: boolean): Promise<Entity | undefined> {
		const { planner } = this.#parts;
		this.#calls++;
		const first = await this.#call(plan, mayGiveUp);
		if (first.kind !== 'declared') return planner.ended(plan, first);
		const rejected = [plan];
		for (const other of planner.substitutes(plan, first.code)) {
			const outcome = await this.#call(other, false);
			const isPast = outcome.kind === 'declared' && isDenial(first.code) && !isDenial(outcome.code);
			if (isPast || outcome.kind === 'result' || outcome.kind === 'pending') {
				planner.substituted(first.code, rejected, other);
				return planner.ended({ ...other, learn: plan.learn }, outcome);
			}
			rejected.push(other);
		}
		if (rejected.length > 1) planner.substituted(first.code, rejected, undefined);
		return planner.ended(plan, first);
	}

	async #send(plan: Plan, mayGiveUp: boolean): Promise<Entity | undefined> {
		const { planner } = this.#parts;
		this.#calls++;
		return planner.ended(plan, await this.#call(plan, mayGiveUp));
	}

	#call(plan: Plan, mayGiveUp: boolean): Promise<Outcome> {
		this.#sent.set(runKeyOf(plan), plan);
		return this.#parts.log.send(plan, { mayGiveUp });
	}
}
